import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createScope } from '@holdfast/core/base/scope';
import type { ActiveNode } from '@holdfast/core/cluster/election/commit-version';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { clusterMaterial } from '../http/testing/nodes.ts';
import { systemEnv } from '../testing/system-env.ts';
import { commitVersions, VersionClient } from './commit-versions.ts';
import { clusterPort, type Service } from './port.ts';

const material = await clusterMaterial();

async function activeNode(t: TestContext, commitVersion: () => string | undefined, other?: Partial<Service>) {
  const port = await freePort();
  const service = commitVersions(() => ({ forwardedBy: () => material, commitVersion }));
  const served = await clusterPort([{ host: '127.0.0.1', port }], systemEnv().log).serve([
    { ...service, ...other },
  ]);
  t.after(() => served.close());
  return { clusterAddress: `https://127.0.0.1:${port}`, material, cut: () => served.close() };
}

function standby(t: TestContext) {
  const { log } = systemEnv();
  const client = new VersionClient(log);
  t.after(() => client.close());
  const ask = (active: ActiveNode, scope = createScope()) => client.ask(active, scope.signal);
  const onceConnected = (active: ActiveNode) =>
    until('it has connected', () => ask(active).catch(() => undefined));
  return { log, ask, onceConnected };
}

test('a standby node connects in the background, and gets the version as of each query', async (t) => {
  const versions = ['a:1', undefined, 'a:2'];
  const [a, b] = [await activeNode(t, () => versions.shift()), await activeNode(t, () => 'b:1')];
  const { ask, onceConnected } = standby(t);
  await assert.rejects(ask(a), /no idle connection/);
  assert.deepEqual([await onceConnected(a), await ask(a), await ask(a)], ['a:1', undefined, 'a:2']);
  assert.equal(await onceConnected(b), 'b:1');
  await b.cut();
  await assert.rejects(ask(b));
});

test('the response to an abandoned query is never mistaken for that of the next', async (t) => {
  const scope = createScope();
  let asked = 0;
  const active = await activeNode(t, () => {
    asked += 1;
    if (asked === 2) void scope.end();
    return `a:${asked}`;
  });
  const { ask, onceConnected } = standby(t);
  assert.equal(await onceConnected(active), 'a:1');
  await assert.rejects(ask(active, scope));
  assert.equal(await onceConnected(active), 'a:3');
});

test('a node without the service, or of another cluster, gives no version', async (t) => {
  const older = await activeNode(t, () => 'a:1', { name: 'other.holdfast.internal' });
  const foreign = { ...(await activeNode(t, () => 'a:1')), material: await clusterMaterial() };
  for (const active of [older, foreign]) {
    const { log, ask } = standby(t);
    await assert.rejects(ask(active));
    await until('the handshake has failed', async () =>
      JSON.stringify(log.lines).includes('could not connect'),
    );
    await assert.rejects(ask(active));
  }
});

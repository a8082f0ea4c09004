/**
 * Raft clusters of earlier releases open with all their data (`stored/main.ts` writes the samples). The founding node of
 * 0.2.0 stored no rows of the Merkle index, so the row of the rotated keyring is stale.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { callPlain } from '../../../tools/cluster/api.ts';
import { until } from '../../../tools/cluster/node.ts';
import { needEtcd } from '../../../tools/need.ts';
import { Sample } from '../stored/sample.ts';

const REBUILT = /the Merkle tree is being rebuilt/;

test('a rotated cluster of 0.2.0 with a Shamir seal opens, and converts itself', async (t) => {
  await convert(Sample.unpack(t, 'raft-0.2.0-shamir'), ['n1', 'n2', 'n3']);
});

test('one node of such a cluster with a static seal recovers with peers.json, converts itself and restarts', async (t) => {
  const sample = Sample.unpack(t, 'raft-0.2.0-static');
  const peers = [{ id: 'n1', address: '127.0.0.1:28221' }];
  writeFileSync(join(sample.folder, 'n1/raft/peers.json'), JSON.stringify(peers));
  await convert(sample, ['n1']);
  await sample.stop();
  sample.log = '';
  await assertWhole(sample, await start(sample, ['n1']));
  assert.doesNotMatch(sample.log, REBUILT);
});

for (const version of ['0.3.0', '0.5.0']) {
  test(`a rotated cluster of ${version} opens as it is`, async (t) => {
    const sample = Sample.unpack(t, `raft-${version}-shamir`);
    await assertWhole(sample, await start(sample, ['n1', 'n2', 'n3']));
    assert.doesNotMatch(sample.log, REBUILT);
  });
}

async function convert(sample: Sample, names: readonly string[]): Promise<void> {
  const nodes = await start(sample, names);
  await until(
    () => `the rows are deleted:\n${sample.log}`,
    async () => /the data of the earlier format is deleted/.test(sample.log),
  );
  await assertWhole(sample, nodes);
  assert.equal(
    sample.log.match(/is converted to format 4.*needs_copy=false/g)?.length,
    names.length,
    sample.log,
  );
}

function start(sample: Sample, names: readonly string[]): Promise<readonly string[]> {
  const env = { HOLDFAST_ETCD: needEtcd() };
  return Promise.all(
    names.map(async (name) => {
      const node = await sample.start(name, { env });
      for (const key of sample.json('held').keys) await callPlain(node, 'sys/unseal', '', 'PUT', { key });
      return node;
    }),
  );
}

/** The nodes take turns. */
async function assertWhole(sample: Sample, nodes: readonly string[]): Promise<void> {
  const { token, secrets } = sample.json('held');
  let turn = 0;
  const read = async (path: string) =>
    (await callPlain(nodes[turn++ % nodes.length] ?? '', path, token)).data;
  for (const node of nodes)
    await until(
      () => `${node} serves:\n${sample.log}`,
      () => callPlain(node, 'kv?list=true', token).catch(() => undefined),
    );
  const names = await read('kv?list=true');
  const found: Record<string, string> = {};
  for (const name of names.keys) found[name] = (await read(`kv/${name}`)).value;
  assert.deepEqual(found, secrets);
  assert.equal((await read('sys/key-status')).term, 2);
  assert.equal((await read('sys/replication/merkle-check')).merkle_corruption_report.corrupted_root, false);
  assert.doesNotMatch(sample.log, /damaged/);
}

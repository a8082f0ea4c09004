/** A failover and the failback afterwards, by the commands of docs/failover.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Site, startPair } from '../../tools/cluster/builder.ts';
import { expectExit } from '../../tools/cluster/cli.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';

const CEREMONY = 'sys/replication/dr/secondary/generate-operation-token';

async function dr(site: Site, words: string, status = 0): Promise<string> {
  const options = { env: { XDG_CACHE_HOME: site.node.folder }, stdin: site.keys.join('\r\n') };
  const done = expectExit(await site.cli(['operator', 'dr', ...words.split(' ')], options), status);
  return done.stdout || done.stderr;
}

const read = (site: Site, path: string) => site.read(`sys/replication/dr/${path}`, '');

test('failover, follow and failback: one command each, and a report with the exact loss', async (t) => {
  const { a, b } = await startPair(t);
  assert.match(
    await dr(b, 'readiness'),
    /^b can take over: yes\. Complete until [\d: -]+ UTC, 0 WAL entries behind\./,
  );
  assert.match(
    await dr(b, 'failover -dry-run', 2),
    /a is alive and connected.* nothing\.\n\nThis was a dry run\. .* would be refused/s,
  );
  assert.match(await dr(a, 'serving'), /^a \(https:\S+\) serves now/);
  const { clusters } = await a.read('sys/replication/dr/topology?health=true');
  assert.deepEqual([clusters[0].health[0].role, clusters[1].health[0].role], ['primary', 'secondary']);
  assert.equal((await read(a, 'topology?health=true')).clusters[0].health, undefined);

  await b.node.stop();
  await a.put('late', 1);
  await a.node.stop();
  await b.resume();
  assert.match(await dr(b, 'status'), /Serves Now +unknown: the link to a at \S+ is down/);
  assert.match(await dr(b, 'failover -cluster=a', 1), /not the name you gave/);
  assert.match(await dr(b, 'failover -cluster=B'), /^b took over from a at .*in epoch 2/);
  await b.put('after', 2);
  assert.match(await dr(a, 'status', 2), /\nb \(https:\S+\) serves now/);

  await a.node.start();
  await until(
    'the sealed a points to b',
    async () => (await read(a, 'serving')).serving?.api_address === b.node.address,
  );
  await a.unseal();
  await until('a is fenced', async () => (await a.drStatus()).role === 'fenced');
  assert.match(await dr(a, 'put-back', 2), /is fenced.*operator dr follow/s);
  const keyless = await a.cli(['operator', 'dr', 'follow'], { env: { XDG_CACHE_HOME: a.node.folder } });
  assert.match(keyless.stderr, /regular tokens in -dr-token/);
  assert.match(await dr(a, 'follow'), /1 WAL entry of a never reached b/);
  const { missing } = JSON.parse(await dr(b, 'report -format=json'));
  assert.deepEqual([missing.exact, missing.records], [true, 1]);

  assert.match(await dr(a, `failback -dr-token=${a.rootToken}`, 2), /denied.*including the root token/s);
  const failback = dr(a, 'failback -key-link');
  const attempt = () => a.must('GET', `${CEREMONY}/attempt`);
  await until('the link is made', async () => (await attempt()).started);
  const { nonce } = await attempt();
  for (const key of a.keys.slice(1)) await a.must('PUT', `${CEREMONY}/update`, { key, nonce, deliver: true });
  assert.match(await failback, /Downtime +at most .*\nMissing +Nothing is missing/);
  assert.deepEqual([await a.get('late'), await a.get('after')], [undefined, 2]);
  await settled(a, b);
});

test('a primary that has left the set and keeps serving stops a failover, also one with a prepared token', async (t) => {
  const { a, b } = await startPair(t);
  const token = await b.operationToken();
  await a.must('POST', 'sys/replication/dr/primary/disable');
  await until('b has lost its link', async () => (await b.drStatus()).lag_unknown_since !== null);
  assert.match(await dr(b, 'status'), /Lag in Records +unknown since [\d: -]+ UTC/);
  for (const foundsAnotherSet of [false, true]) {
    if (foundsAnotherSet) await a.must('POST', 'sys/replication/dr/primary/enable');
    assert.match(await dr(b, 'serving'), /^a \S+ serves now, outside this replication set/);
    assert.match(await dr(b, `failover -dr-token=${token}`, 2), /still\s+serves\s+clients/);
    const refused = await b.call('POST', 'sys/replication/dr/failover', { dr_operation_token: token });
    assert.equal(refused.status, 400);
  }
  assert.match(await dr(b, `failover -force -dr-token=${token}`), /Overridden +serving: a /);
});

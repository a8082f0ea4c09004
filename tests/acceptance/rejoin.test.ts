/** The old primary returns: fences, stranded writes, failback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { demoteDrained, rejoin, startPair } from '../../tools/cluster/builder.ts';
import { expectExit } from '../../tools/cluster/cli.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { W4, W5 } from './warnings.ts';

const UPDATE_PRIMARY = 'sys/replication/dr/secondary/update-primary';

test('a demoted primary rejoins by differences, without a wipe', async (t) => {
  const { a, b } = await startPair(t);
  const blob = 'y'.repeat(20_000);
  for (let i = 0; i < 100; i++) await a.put(`bulk/${i}`, blob);
  await settled(a, b);
  const setId = (await a.drStatus()).cluster_id;
  const demoted = await a.must('POST', 'sys/replication/dr/primary/demote', {});
  assert.deepEqual([demoted.data, demoted.warnings], [null, [W4]]);
  await until('the demoted cluster is idle', async () => (await a.drStatus()).state === 'idle');
  const idle = await a.drStatus();
  assert.deepEqual([idle.mode, idle.cluster_id, 'secondary_id' in idle], ['secondary', setId, false]);
  assert.equal(await a.statusOf('sys/health', ''), 472);
  await b.promote();
  for (let i = 0; i < 5; i++) await b.put(`new/${i}`, i);
  await rejoin(a, b, 'a-again');
  const status = await a.drStatus();
  assert.equal(status.cluster_id, setId);
  assert.equal(status.secondary_id, 'a-again');
  assert.ok(
    status.bytes_received < 500_000,
    `rejoining took ${status.bytes_received} bytes for 2 MB of data`,
  );
  assert.equal((await b.drStatus()).secondaries[0].node_id, 'a-again');
});

test('update-primary: forget the primary, wrong sets, wrong forms', async (t) => {
  const { a, b } = await startPair(t);
  const token = await b.operationToken();
  const update = (body: object) => b.tryOperation(UPDATE_PRIMARY, token, body);
  assert.equal((await update({})).status, 400);
  assert.equal((await update({ token: 'x', update_primary_addrs: ['127.0.0.1:1'] })).status, 400);
  assert.equal((await update({ token: '' })).status, 200);
  await until('it is idle', async () => (await b.drStatus()).state === 'idle');
  assert.equal((await b.drStatus()).mode, 'secondary');
  await a.put('while-idle', 1);
  const again = await a.activationToken('again');
  assert.equal((await update({ token: again, ca_file: a.node.tls.caFile })).status, 200);
  await settled(a, b);
  const moved = await update({ update_primary_addrs: [`127.0.0.1:${a.node.clusterPort}`] });
  assert.equal(moved.status, 200, moved.text);
  await settled(a, b);

  const { a: stranger } = await startPair(t);
  const foreign = await stranger.activationToken('foreign');
  const refused = await update({ token: foreign, ca_file: stranger.node.tls.caFile });
  assert.equal(refused.status, 400, refused.text);
  await until(
    'it goes on with its own set',
    async () => (await b.drStatus()).cluster_id === undefined || (await b.drStatus()).mode === 'secondary',
  );
  await a.put('still', 1);
  await settled(a, b);
});

test('a primary that comes back after a promotion is fenced on contact and keeps its unreplicated writes', async (t) => {
  const { a, b } = await startPair(t);
  await a.put('both', 1);
  await settled(a, b);
  // The old primary continues alone: its DR secondary is stopped, as if the sites were partitioned.
  await b.node.stop('SIGKILL');
  for (let i = 0; i < 3; i++) assert.equal((await a.put(`only-a/${i}`, i)).status, 200);
  await a.node.stop('SIGKILL');
  await b.resume();
  await b.promote();
  assert.equal((await b.put('only-b', 1)).status, 200);
  await a.resume();
  await until('the old primary is fenced', async () => (await a.drStatus()).fenced?.epoch?.counter === 2);
  const write = await a.put('too-late', 1);
  assert.equal(write.status, 503);
  assert.match(write.json.errors[0], /fenced/);
  assert.equal(await a.statusOf('sys/health', ''), 503);
  // A restart does not forget it.
  await a.restart();
  assert.equal((await a.drStatus()).fenced.epoch.counter, 2);

  await rejoin(a, b, 'a-again');
  const status = await a.drStatus();
  assert.equal(status.stranded_sets, 1, JSON.stringify(status));
  const token = await a.operationToken();
  // Both sites lead to it, with the commands that the guide gives.
  await until('the new primary knows', async () => (await b.drStatus()).last_promotion.stranded_records > 0);
  const there = await b.cli(['operator', 'dr', 'stranded']);
  assert.match(
    there.stdout,
    /^There are no stranded writes here\.\n\d+ WAL entries kept on a-again at https:/,
  );
  assert.match((await b.cli(['operator', 'dr', 'status'])).stdout, /^Stranded Writes .* kept on a-again /m);
  assert.match((await a.cli(['operator', 'dr', 'stranded', `-dr-token=${token}`])).stdout, /^id /);
  const stranded = 'sys/replication/dr/secondary/stranded';
  const [set] = (await a.read(stranded, token)).sets;
  assert.equal(await a.statusOf(`${stranded}/${set.id}/records`, ''), 400);
  const { records } = await a.read(`${stranded}/${set.id}/records`, token);
  const data = records.filter((row: { path: string | null }) => row.path?.startsWith('secret/data/'));
  assert.deepEqual(
    data.map((row: { path: string; version: number; value: unknown }) => [row.path, row.version, row.value]),
    [0, 1, 2].map((i) => [`secret/data/only-a/${i}`, 1, { value: i }]),
  );
  await b.node.stop('SIGKILL');
  await a.promote();
  assert.equal(await a.get('only-b'), 1);
  assert.equal(await a.get('both'), 1);
  assert.equal(await a.get('only-a/0'), undefined);
});

test('key holders bring a replaced primary back when no token is left that it knows', async (t) => {
  const { a, b } = await startPair(t);
  await a.node.stop('SIGKILL');
  await b.promote();
  // A token that only the new primary knows is invalid on the old one.
  const later = await b.createToken({ policies: ['root'] });
  await a.resume();
  await until('the old primary is fenced', async () => (await a.drStatus()).role === 'fenced');
  const demote = 'sys/replication/dr/primary/demote';
  assert.equal((await a.call('POST', demote, {}, { token: '' })).status, 400);
  assert.equal((await a.call('POST', demote, {}, { token: later })).status, 403);
  // A root token cannot be stored there. That is reported before a key is submitted, and the other ceremony stays available.
  const root = await a.cli(['operator', 'generate-root', '-init'], { token: '' });
  assert.equal(root.status, 2);
  assert.match(root.stderr, /generate-root -dr-token/);
  const operation = await a.operationToken();
  const early = await a.tryOperation(UPDATE_PRIMARY, operation, { token: 'x' });
  assert.equal(early.status, 400);
  assert.match(early.json.errors[0], /demote this cluster/);
  expectExit(await a.cli(['write', demote, `dr_operation_token=${operation}`], { token: '' }));
  assert.equal((await a.drStatus()).role, 'replaced');
  const token = await b.activationToken('a-again');
  const body = { dr_operation_token: operation, token, ca_file: b.node.tls.caFile };
  await a.must('POST', UPDATE_PRIMARY, body, { token: '' });
  await settled(b, a);
});

test('ten failovers and failbacks under a writer lose no acknowledged write', async (t) => {
  const pair = await startPair(t);
  let { a: primary, b: standby } = pair;
  const acknowledged: string[] = [];
  let round = 0;
  for (; round < 10; round++) {
    let stop = false;
    const target = primary;
    const writer = (async () => {
      for (let i = 0; !stop; i++) {
        const path = `loop/${round}/${i}`;
        const answer = await target.put(path, path).catch(() => undefined);
        if (answer?.status === 200) acknowledged.push(path);
        else if (answer !== undefined) break;
      }
    })();
    await until('some writes', async () => acknowledged.length > round * 5 + 5);
    // A planned switchover demotes first, so nothing is lost.
    await demoteDrained(primary, standby);
    stop = true;
    await writer;
    await standby.promote();
    await rejoin(primary, standby, `round-${round}`);
    [primary, standby] = [standby, primary];
  }
  for (const path of acknowledged) assert.equal(await primary.get(path), path, path);
  assert.ok(acknowledged.length > 50);
  await settled(primary, standby);
});

test('disabling a primary ends the replication set', async (t) => {
  const { a, b } = await startPair(t);
  const setId = (await a.drStatus()).cluster_id;
  const answer = await a.must('POST', 'sys/replication/dr/primary/disable', {});
  assert.deepEqual([answer.data, answer.warnings], [null, [W5]]);
  await until('it is disabled', async () => (await a.drStatus()).mode === 'disabled');
  assert.deepEqual(await a.drStatus(), { mode: 'disabled' });
  await a.must('POST', 'sys/replication/dr/primary/enable', {});
  const fresh = await a.drStatus();
  assert.notEqual(fresh.cluster_id, setId);
  assert.deepEqual(fresh.known_secondaries, []);
  await until(
    'the old secondary lost its primary',
    async () => (await b.drStatus()).connection_state !== 'ready',
  );
  const token = await a.activationToken('secondary');
  const update = await b.tryOperation(UPDATE_PRIMARY, await b.operationToken(), {
    token,
    ca_file: a.node.tls.caFile,
  });
  assert.equal(update.status, 400, 'a member of another set must not join without a wipe');
});

test('a DR secondary that leaves its set serves alone', async (t) => {
  const { a, b } = await startPair(t);
  await a.put('x', 1);
  await settled(a, b);
  const answer = await b.operate('sys/replication/dr/secondary/disable', await b.operationToken());
  assert.deepEqual(answer.warnings, [W5]);
  await until('it serves', async () => (await b.statusOf('sys/health', '')) === 200);
  assert.deepEqual(await b.drStatus(), { mode: 'disabled' });
  assert.equal(await b.get('x'), 1);
});

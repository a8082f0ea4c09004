/** The barrier of the system tests: what it waits for, and what it says meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  follow,
  joinPerformanceSet,
  startRaftCluster,
  startSite,
  staticSeal,
} from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { type Part, settled, unsettled } from '../../tools/cluster/settled.ts';
import { insist } from '../../tools/cluster/site.ts';
import { Relay } from '../chaos/relay.ts';
import { unseal } from './nodes/handover.ts';

const EXAMINATIONS = 10;

/** The barrier holds, for reasons that match `expected`, until `release` has run. */
async function assertHolds(
  parts: readonly [Part, ...Part[]],
  expected: readonly RegExp[],
  release: () => Promise<void> | void,
): Promise<void> {
  let hasReturned = false;
  const waiting = settled(...parts).then(() => {
    hasReturned = true;
  });
  for (let turn = 0; turn < EXAMINATIONS; turn++) {
    const reasons = (await unsettled(...parts)).toSorted();
    assert.equal(reasons.length, expected.length, `${reasons}`);
    for (const [at, pattern] of expected.entries()) assert.match(reasons[at] ?? '', pattern);
  }
  assert.equal(hasReturned, false);
  await release();
  await waiting;
}

test('the barrier waits for a DR secondary and a performance secondary', async (t) => {
  const link = await Relay.of(t);
  const [a, b, c] = await Promise.all([
    startSite(t, 'a', { advertisedCluster: link.address }),
    startSite(t, 'b'),
    startSite(t, 'c'),
  ]);
  link.forwardTo(a.node.clusterPort);
  await a.mountSecrets();
  assert.deepEqual(await unsettled(a, b), ['b is not a secondary']);
  await follow(a, b);
  await joinPerformanceSet(a, c);

  await t.test('while they lag', async () => {
    link.partition();
    assert.equal((await a.put('late', 1)).status, 200);
    const { last_wal } = await a.drStatus();
    // On a slow machine they notice the partition meanwhile.
    const lags = ['b', 'c'].map(
      (name) => new RegExp(`^${name} (is at WAL index \\d+, and a at|does not stream)`),
    );
    await assertHolds([a, b, c], lags, () => link.heal());
    assert.ok((await b.drStatus()).last_wal >= last_wal);
  });

  await t.test('while one is sealed', async () => {
    await b.stop();
    await b.node.start();
    await assertHolds([a, b], [/^b is sealed$/], () => b.unseal());
  });

  await t.test('but not for a server that has exited', async () => {
    b.node.mayExit = true;
    process.kill(b.node.pid ?? assert.fail(), 'SIGKILL');
    await until('b has exited', () => !b.node.running);
    await assert.rejects(settled(a, b), /b has exited by itself/);
  });
});

test('the barrier waits for every running node of a Raft cluster', async (t) => {
  const raft = await startRaftCluster(t, 'raft', 3);
  const former = await raft.serving();
  const others = raft.servers.filter((site) => site !== former);
  await former.stop('SIGKILL');
  await settled(raft);
  const views = await Promise.all(others.map((site) => site.must('GET', 'sys/leader')));
  assert.equal(views.filter(({ is_self }) => is_self).length, 1);

  const { raft_applied_index: index } = views.find(({ is_self }) => is_self);
  await former.node.start();
  await assertHolds([raft], [new RegExp(`^${former.node.name} is sealed$`)], () => unseal(former));
  assert.ok((await former.must('GET', 'sys/leader')).raft_applied_index >= index);
});

test('the barrier does not wait for a standby node that is prepared for a seal migration', async (t) => {
  const seal = staticSeal();
  const raft = await startRaftCluster(t, 'raft', 3, { node: () => ({ extraConfig: seal }) });
  const leader = await raft.serving();
  const standby = raft.servers.find((site) => site !== leader) ?? assert.fail();
  const both = `${seal.replace('{', '{\n  disabled = "true"')}\n${staticSeal('two')}`;
  await standby.stop();
  standby.node.reconfigure(seal, both);
  await standby.node.start();
  for (const key of standby.keys.slice(0, standby.threshold))
    await insist(standby, 'sys/unseal', { key, migrate: true });
  await standby.becomesUnsealed();
  assert.equal((await standby.sealStatus()).migration, true);
  await settled(raft);
});

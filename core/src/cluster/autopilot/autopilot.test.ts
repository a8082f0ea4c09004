import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import type { AutopilotIntervals } from '../../model/ha/autopilot.ts';
import {
  type AutopilotSettings,
  changeSettings,
  DEFAULT_SETTINGS,
  putInheritedSettings,
} from '../../model/ha/autopilot-settings.ts';
import type { Member } from '../../model/ha/nodes.ts';
import type { RaftCandidate } from '../../model/ha/raft.ts';
import { systemNode } from '../../requests/system/testing/system-node.ts';
import { candidate, MemoryRaft, storeAt } from '../testing/memory-raft.ts';
import { Autopilot } from './autopilot.ts';
import { compareVersions } from './upgrade.ts';

const CLEANUP = { cleanupDeadServers: true, minQuorum: 3, deadServerLastContactThresholdMs: 60_000 };
const THREE = ['a', 'b', 'c'].map((id) => candidate(id));
const newer = (id: string, zone = '') => candidate(id, { upgradeVersion: '0.10.0', zone });
const zoned = (id: string) => candidate(id, { zone: id.slice(0, 1) });

/** Autopilot on the first of `voters`. After a step-down it runs on the last voter. */
async function cluster(
  t: TestContext,
  voters: readonly RaftCandidate[],
  settings: Partial<AutopilotSettings> = {},
  intervals: AutopilotIntervals = {},
  multiplier = 1,
) {
  const node = await systemNode();
  await node.open();
  const { barrier: store } = node;
  const base = testEnv();
  const raft = new MemoryRaft(...voters);
  const stoppedAt = new Map<string, number>();
  const sealed = new Set<string>();
  const role = { isChanging: false };
  let pausedMs = 0;
  const monotonic = () => base.clock.monotonic() + pausedMs;
  const env = { ...base, clock: { now: base.clock.now, monotonic } };
  const members = async (): Promise<readonly Member[]> =>
    raft.ids().map((id) => ({
      id,
      hostname: id,
      apiAddress: '',
      clusterAddress: `https://${id}.example:8201`,
      version: '1.18.3',
      active: false,
      sealed: sealed.has(id),
      lastEchoAgoMs: monotonic() - (stoppedAt.get(id) ?? monotonic()),
    }));
  const lead = (id: string): Autopilot => {
    const ha = { members, multiplier, confirmLease: () => undefined };
    const started = new Autopilot({
      env,
      store,
      raft: raft.of(id),
      ha,
      intervals,
      isChangingRole: () => role.isChanging,
      stepDown: () => failOver(),
    });
    started.start(true);
    return started;
  };
  let autopilot = lead(voters[0]?.id ?? '');
  const failOver = async (id = raft.voters().at(-1) ?? '') => {
    await autopilot.stop();
    autopilot = lead(id);
  };
  const configure = (change: Partial<AutopilotSettings>) =>
    store.transact((tx) => changeSettings(tx, change, true));
  if (Object.keys(settings).length > 0) await configure(settings);
  t.after(() => autopilot.stop());
  return {
    raft,
    sealed,
    role,
    env: base,
    failOver,
    configure,
    store,
    async changeRole(isServing: boolean) {
      await autopilot.stop();
      autopilot.start(isServing);
    },
    seconds: (count: number) => base.clock.advance(count * 1000),
    state: async () => autopilot.state('1.18.3'),
    checks: () => autopilot.checks(),
    pause(ms: number) {
      pausedMs += ms;
    },
    kill(...ids: readonly string[]) {
      for (const id of ids) {
        raft.down.add(id);
        stoppedAt.set(id, monotonic());
      }
    },
    revive(id: string) {
      raft.down.delete(id);
      stoppedAt.delete(id);
    },
  };
}

test('the first three voters are promoted at once, and later ones when they are stable', async (t) => {
  const { raft, seconds, state } = await cluster(t, [candidate('a')]);
  raft.add(candidate('b'));
  raft.add(candidate('c'));
  await seconds(1.5);
  assert.deepEqual(raft.voters(), ['a', 'b', 'c']);
  assert.equal((await state()).failure_tolerance, 1);
  raft.add(candidate('d'));
  await seconds(9);
  assert.equal(raft.voters().length, 3);
  await seconds(4);
  assert.equal(raft.voters().length, 4);
});

test('a performance multiplier gives an unhealthy voter longer before a spare takes its place', async (t) => {
  const { raft, seconds, sealed } = await cluster(t, ['a1', 'b1', 'c1'].map(zoned), {}, {}, 5);
  raft.add(zoned('c2'));
  await seconds(15);
  sealed.add('c1');
  await seconds(12);
  assert.deepEqual(raft.voters(), ['a1', 'b1', 'c1']);
  await seconds(12);
  assert.deepEqual(raft.voters(), ['a1', 'b1', 'c2']);
});

test('a stabilization time that was set applies to every node, and starts again after a failure', async (t) => {
  const { raft, seconds, sealed } = await cluster(t, [candidate('a')], { serverStabilizationTimeMs: 10_000 });
  raft.add(candidate('b'));
  await seconds(8);
  sealed.add('b');
  await seconds(2);
  sealed.clear();
  await seconds(8);
  assert.deepEqual(raft.voters(), ['a']);
  await seconds(5);
  assert.deepEqual(raft.voters(), ['a', 'b']);
});

test('a node adds failure tolerance only while its store is complete and follows the log', async (t) => {
  const { raft, state } = await cluster(
    t,
    [...'abc'].map((id) => candidate(id)),
  );
  for (const id of 'ab') raft.update(id, { store: storeAt(5000, { swapped: 10 }) });
  const copy = { source: 'b', phase: 'receiving', percent: 40 } as const;
  for (const [change, problem] of [
    [{ store: storeAt(4990) }, undefined],
    [{ store: 'unknown' }, 'store-unknown'],
    [{ store: storeAt(10) }, 'trailing'],
    [{ store: storeAt(9) }, 'store-incomplete'],
    [{ store: storeAt(5000, { problem: 'no space left on device' }) }, 'store-stalled'],
    [{ store: storeAt(5000, { state: 'damaged' }) }, 'store-damaged'],
    [{ store: storeAt(5000), isLogDamaged: true }, 'log-damaged'],
    [{ store: storeAt(0, { state: 'incomplete', copy }), isLogDamaged: false }, 'store-incomplete'],
  ] as const) {
    raft.update('c', change);
    const { servers, failure_tolerance: tolerance } = await state();
    assert.deepEqual([servers['c']?.problem, tolerance], [problem, problem ? 0 : 1]);
  }
  assert.deepEqual((await state()).servers['c']?.store, { state: 'incomplete', copy });
});

test('changes wait for autopilot_reconcile_interval', async (t) => {
  const { raft, seconds } = await cluster(t, [candidate('a')], {}, { reconcileIntervalMs: 20_000 });
  await seconds(1);
  raft.add(candidate('b'));
  await seconds(17);
  assert.deepEqual(raft.voters(), ['a']);
  await seconds(4);
  assert.deepEqual(raft.voters(), ['a', 'b']);
});

test('a permanent non-voter is not promoted until an operator allows it', async (t) => {
  const { raft, seconds, state } = await cluster(t, [candidate('a')]);
  raft.add(candidate('r', { nonVoter: true }));
  raft.update('r', { hasMember: false, raft: undefined });
  await seconds(30);
  const { healthy, voters, non_voters, servers } = await state();
  assert.deepEqual(
    [healthy, voters, non_voters, servers['r']?.node_type],
    [true, ['a'], ['r'], 'read-replica'],
  );
  raft.update('r', { nonVoter: false });
  await seconds(2);
  assert.deepEqual(raft.voters(), ['a', 'r']);
});

test('each problem makes a server unhealthy, in the state, the metrics and readiness', async (t) => {
  for (const problem of ['no-contact', 'sealed', 'raft-unreachable', 'other-term', 'trailing'] as const) {
    const { raft, seconds, state, kill, sealed, env, checks } = await cluster(t, THREE);
    await seconds(2);
    const before = await state();
    assert.deepEqual([before.healthy, checks()[0]?.state], [true, 'go']);
    if (problem === 'no-contact') kill('c');
    if (problem === 'sealed') sealed.add('c');
    if (problem === 'raft-unreachable') raft.down.add('c');
    if (problem === 'other-term') raft.update('c', { raft: { term: 1, appliedIndex: 5000 } });
    if (problem === 'trailing') raft.update('c', { raft: { term: 2, appliedIndex: 3999 } });
    await seconds(12);
    const { healthy, failure_tolerance, servers } = await state();
    assert.deepEqual([healthy, failure_tolerance, servers['c']?.problem], [false, 0, problem]);
    assert.notEqual(servers['c']?.stable_since, before.servers['c']?.stable_since);
    assert.equal(servers['b']?.stable_since, before.servers['b']?.stable_since);
    assert.equal(env.metrics.value('vault.autopilot.healthy'), 0);
    assert.equal(env.metrics.value('vault.autopilot.failure_tolerance'), 0);
    assert.match(`${checks()[0]?.state} ${checks()[0]?.reason}`, /^warn Node c /);
  }
});

test('the last contact is that of the Raft member, not the heartbeat, and a removed server leaves no gauge', async (t) => {
  const { raft, seconds, kill, env } = await cluster(t, [...THREE, candidate('d')], CLEANUP);
  const lastContact = () => env.metrics.value('vault.raft.leader.lastContact');
  const hasGauges = () => env.metrics.measurements.some(({ labels }) => Object.values(labels).includes('d'));
  kill('d');
  raft.down.delete('d');
  await seconds(2);
  assert.equal(lastContact(), 0);
  kill('d');
  await seconds(5);
  assert.deepEqual([lastContact(), hasGauges()], [5000, true]);
  await seconds(70);
  assert.deepEqual([lastContact(), hasGauges()], [0, false]);
});

test('a dead voter is removed only when min_quorum voters remain', async (t) => {
  const { raft, seconds, kill, state } = await cluster(t, THREE, CLEANUP);
  kill('c');
  await seconds(70);
  assert.equal((await state()).servers['c']?.node_status, 'left');
  assert.deepEqual(raft.ids(), ['a', 'b', 'c']);
  raft.add(candidate('d'));
  await seconds(15);
  assert.deepEqual(raft.ids(), ['a', 'b', 'd']);
  assert.equal((await state()).failure_tolerance, 1);
});

test('inherited cleanup starts one threshold after the promotion', async (t) => {
  const { raft, seconds, kill, store, changeRole } = await cluster(t, [...THREE, candidate('d')]);
  await changeRole(false);
  await store.transact(async (tx) => putInheritedSettings(tx, { ...DEFAULT_SETTINGS, ...CLEANUP }));
  kill('d');
  await seconds(70);
  await changeRole(true);
  await seconds(55);
  assert.equal(raft.ids().length, 4);
  await seconds(10);
  assert.deepEqual(raft.ids(), ['a', 'b', 'c']);
});

test('nothing is removed without cleanup_dead_servers, and a sealed node never', async (t) => {
  const five = [...THREE, candidate('d'), candidate('e')];
  const { raft, seconds, kill, sealed, configure } = await cluster(t, five, {
    ...CLEANUP,
    cleanupDeadServers: false,
  });
  kill('e');
  sealed.add('d');
  await seconds(70);
  assert.equal(raft.ids().length, 5);
  await configure(CLEANUP);
  await seconds(5);
  assert.deepEqual(raft.ids(), ['a', 'b', 'c', 'd']);
});

test('a pause, a clock step and a new active node do not bring a removal forward', async (t) => {
  const { raft, seconds, kill, pause, env, failOver } = await cluster(t, [...THREE, candidate('d')], CLEANUP);
  kill('d');
  await seconds(10);
  pause(3_600_000);
  env.clock.setNow(env.clock.now() + 86_400_000);
  await seconds(40);
  await failOver('b');
  await seconds(55);
  assert.equal(raft.ids().length, 4);
  await seconds(10);
  assert.deepEqual(raft.ids(), ['a', 'b', 'c']);
});

test('each zone has one voter, a spare replaces it, and another zone stands in for a lost one', async (t) => {
  const { raft, seconds, kill, revive, state } = await cluster(t, [zoned('a1')]);
  for (const id of ['a2', 'b1', 'b2', 'c1', 'c2']) raft.add(zoned(id));
  await seconds(15);
  assert.deepEqual(raft.voters(), ['a1', 'b1', 'c1']);
  const formed = await state();
  assert.deepEqual([formed.failure_tolerance, formed.optimistic_failure_tolerance], [1, 4]);
  assert.deepEqual(formed.redundancy_zones?.['b'], {
    servers: ['b1', 'b2'],
    voters: ['b1'],
    failure_tolerance: 1,
  });
  kill('c1');
  await seconds(20);
  assert.deepEqual(raft.voters(), ['a1', 'b1', 'c2']);
  kill('c2');
  await seconds(20);
  assert.deepEqual(raft.voters(), ['a1', 'a2', 'b1']);
  const { servers, failure_tolerance } = await state();
  assert.deepEqual([servers['a2']?.node_type, failure_tolerance], ['zone-extra-voter', 1]);
  revive('c1');
  await seconds(20);
  assert.deepEqual(raft.voters(), ['a1', 'b1', 'c1']);
});

test('an upgrade waits for enough new nodes, then moves the votes and the leadership', async (t) => {
  const { raft, seconds, state } = await cluster(t, THREE);
  raft.add(newer('x'));
  raft.add(newer('y'));
  await seconds(20);
  assert.deepEqual((await state()).upgrade_info, {
    status: 'await-new-voters',
    target_version: '0.10.0',
    other_version_voters: ['a', 'b', 'c'],
    target_version_non_voters: ['x', 'y'],
  });
  raft.add(newer('z'));
  const statuses = new Set<string | undefined>();
  for (let step = 0; step < 80; step++) {
    await seconds(0.25);
    const { upgrade_info, failure_tolerance } = await state();
    statuses.add(upgrade_info?.status);
    assert.ok(failure_tolerance >= 1);
  }
  assert.deepEqual([...statuses].slice(-4), [
    'promoting',
    'demoting',
    'leader-transfer',
    'await-server-removal',
  ]);
  assert.deepEqual([raft.voters(), (await state()).leader], [['x', 'y', 'z'], 'z']);
  for (const id of ['a', 'b', 'c']) await raft.of('z').remove(id);
  assert.equal((await state()).upgrade_info?.status, 'idle');
});

test('an upgrade moves the leadership only after a running role change', async (t) => {
  const { raft, role, seconds, state } = await cluster(t, THREE);
  role.isChanging = true;
  for (const id of ['x', 'y', 'z']) raft.add(newer(id));
  await seconds(40);
  assert.equal((await state()).leader, 'a');
  role.isChanging = false;
  await seconds(5);
  assert.equal((await state()).leader, 'z');
});

test('an upgrade with zones moves the vote of each zone', async (t) => {
  const { raft, seconds } = await cluster(t, ['a1', 'b1', 'c1'].map(zoned));
  for (const id of ['a2', 'a3', 'b2']) raft.add(newer(id, id.slice(0, 1)));
  await seconds(20);
  assert.deepEqual(raft.voters(), ['a1', 'b1', 'c1']);
  raft.add(newer('c2', 'c'));
  await seconds(25);
  assert.deepEqual(raft.voters(), ['a2', 'b2', 'c2']);
});

test('an upgrade in place demotes nobody, and a newer node may replace a failed voter', async (t) => {
  const { raft, seconds, kill } = await cluster(t, THREE);
  for (const id of ['b', 'c']) raft.update(id, { version: '0.3.0' });
  await seconds(30);
  assert.deepEqual(raft.voters(), ['a', 'b', 'c']);
  raft.add(newer('x'));
  kill('c');
  await seconds(30);
  assert.deepEqual(raft.voters(), ['a', 'b', 'c', 'x']);
});

test('with disable_upgrade_migration a newer node is a voter like any other', async (t) => {
  const { raft, seconds, state } = await cluster(t, THREE, { disableUpgradeMigration: true });
  raft.add(newer('x'));
  await seconds(15);
  assert.deepEqual([raft.voters(), (await state()).upgrade_info?.status], [['a', 'b', 'c', 'x'], 'disabled']);
});

test('a change that is refused is logged once, and made when the quorum is back', async (t) => {
  const { raft, seconds, kill, revive, env } = await cluster(t, THREE.slice(0, 2));
  kill('b');
  raft.add(candidate('c'));
  await seconds(8);
  assert.equal(env.log.lines.filter(({ message }) => message.startsWith('failed')).length, 1);
  revive('b');
  await seconds(2);
  assert.deepEqual(raft.voters(), ['a', 'b', 'c']);
});

test('versions are ordered as semantic versions', () => {
  const ordered = ['0.2.0', '0.10.0', 'v1.0.0-rc.2', '1.0.0-rc.10', '1.0.0+ent', '1.0.1'];
  assert.deepEqual(ordered.toReversed().toSorted(compareVersions), ordered);
  assert.equal(compareVersions('1.0', '1.0.0+a'), 0);
});

test('a voter adds to the failure tolerance only once it has stored who votes', async (t) => {
  const { raft, state } = await cluster(t, THREE);
  for (const [hasOldVoters, expected] of [
    [true, 0],
    [false, 1],
  ] as const) {
    raft.update('b', { hasOldVoters });
    const { healthy, failure_tolerance, optimistic_failure_tolerance } = await state();
    assert.deepEqual([healthy, failure_tolerance, optimistic_failure_tolerance], [true, expected, expected]);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { ALARM_ACTIONS, ALARMS, type Request } from './api.ts';
import { type MaintenanceOptions, startMaintenance } from './maintenance.ts';
import { statusProblem } from './problem.ts';
import { EtcdWorld, NO_ANSWER } from './testing/world.ts';

const MIB = 1024 * 1024;
const SLOW_MS = 15_000;

/** Maintains three members with a quota of 1000 MiB for a while, and returns what was done to them. */
async function maintain(
  state: {
    size: number;
    used: number;
    compactsTo?: number;
    alarmed?: boolean;
    errors?: string[];
    isDenied?: boolean;
    leader?: string;
    down?: string;
    behind?: string;
    /** Member b is a learner, with a file of this size. */
    learnerSize?: number;
    /** This member ends its compaction only after `SLOW_MS`. */
    slow?: string;
    compactionMs?: number;
    forMs?: number;
    isWriter?: boolean;
    /** Heartbeats move the revision on. */
    ticking?: boolean;
  },
  options: Partial<MaintenanceOptions> = {},
) {
  const world = new EtcdWorld();
  const env = testEnv();
  const sizes = new Map<string, number>();
  if (state.learnerSize !== undefined) sizes.set('b', state.learnerSize);
  const done: string[] = [];
  const measured = new Set<string>();
  const usedAtFirst = state.used;
  let compacted = 0;
  world.behavior = ({ member, method, request, answer }) => {
    if (member === state.down) return NO_ANSWER;
    const revision = state.ticking ? world.now() : 9;
    const header = { memberId: member, revision: member === state.behind ? 0 : revision, term: 1 };
    if (method === 'range') return answer();
    const isLearner = member === 'b' && state.learnerSize !== undefined;
    if (method === 'status') {
      if (state.isDenied) throw statusProblem(7, 'etcdserver: permission denied');
      measured.add(member);
      const dbSize = (sizes.get(member) ?? state.size) * MIB;
      // Freed pages count as in use until later writes, and under the alarm there are none.
      const dbSizeInUse = state.alarmed ? dbSize : state.used * MIB;
      return {
        header,
        dbSize,
        dbSizeInUse,
        isLearner,
        leader: state.leader ?? 'a',
        errors: state.alarmed ? ['alarm:NOSPACE'] : (state.errors ?? []),
      };
    }
    if (isLearner) throw statusProblem(14, 'etcdserver: rpc not supported for learner');
    if (method === 'alarm' && (request as Request<'alarm'>).action === ALARM_ACTIONS.get) {
      return { header, alarms: [{ memberId: 'b', alarm: ALARMS.noSpace }] };
    }
    const compactingMs = member === state.slow ? Math.max(0, SLOW_MS - world.now()) : 0;
    if (method === 'compact') {
      const { revision: asked = 0 } = request as Request<'compact'>;
      if (asked <= compacted) {
        const problem = statusProblem(11, 'etcdserver: mvcc: required revision has been compacted');
        return new Promise((_, reject) => world.after(compactingMs, () => reject(problem)));
      }
      compacted = asked;
      state.used = state.compactsTo ?? state.used;
    }
    if (method === 'defragment') sizes.set(member, compactingMs > 0 ? usedAtFirst : state.used);
    if (method === 'alarm') state.alarmed = false;
    done.push(method === 'defragment' ? `defragment ${member}` : method);
    if (method !== 'compact' || state.compactionMs === undefined) return { header };
    return new Promise((resolve) => world.after(state.compactionMs ?? 0, () => resolve({ header })));
  };
  let room = 0;
  const limitGrowth = (bytes: number) => {
    room = bytes / MIB;
  };
  const maintenance = startMaintenance(world.client(), {
    engine: { limitGrowth, isWriter: state.isWriter ?? false },
    env,
    quotaBytes: 1000 * MIB,
    ...options,
  });
  await world.pass(state.forMs ?? 30_000);
  maintenance.close();
  return { done, room, measured: [...measured], metrics: env.metrics, log: env.log.lines };
}

const FULL = { size: 1001, used: 1001, compactsTo: 300, alarmed: true };
const ALL = ['defragment a', 'defragment b', 'defragment c'];

test('an alarm is cleared after compaction and the defragmentation of each member', async () => {
  const { done, room, metrics } = await maintain({ ...FULL });
  assert.deepEqual(done, ['compact', ...ALL, 'alarm']);
  assert.equal(room, 500);
  assert.equal(metrics.value('vault.etcd.used_bytes'), 300 * MIB);
  assert.equal(metrics.value('vault.etcd.limit_bytes'), 800 * MIB);
});

test('an alarm is cleared although one member compacts more slowly than the others', async () => {
  const { done, room } = await maintain({ ...FULL, slow: 'b' });
  assert.deepEqual(done, ['compact', ...ALL, 'alarm']);
  assert.equal(room, 500);
});

test('a learner, which refuses defragmentation, holds up no other member', async () => {
  const voters = ['defragment a', 'defragment c'];
  assert.deepEqual((await maintain({ size: 500, used: 50, learnerSize: 500 })).done, voters);
  assert.deepEqual((await maintain({ ...FULL, learnerSize: 900 })).done, ['compact', ...voters, 'alarm']);
  // A full learner would raise the alarm again at the next write.
  assert.deepEqual((await maintain({ ...FULL, learnerSize: 1001 })).done, ['compact', ...voters]);
});

test('an alarm stays while there is no free space', async () => {
  assert.deepEqual((await maintain({ size: 1001, used: 1001, alarmed: true })).done, ['compact', ...ALL]);
});

test('a member that is behind does not hold compaction up', async () => {
  assert.deepEqual((await maintain({ size: 700, used: 700, behind: 'c' })).done, ['compact']);
});

test('no member is defragmented while another is down, or without disk space for the copy', async () => {
  assert.deepEqual((await maintain({ size: 500, used: 50, down: 'c' })).done, []);
  const hasDiskSpace = (endpoint: string) => endpoint === 'b';
  assert.deepEqual((await maintain({ size: 500, used: 50 }, { hasDiskSpace })).done, ['defragment b']);
});

test("a follower's node, and a node on an externally managed cluster, only measure", async () => {
  const full = { size: 990, used: 900 };
  for (const { done, room } of [
    await maintain({ ...full, leader: 'b' }),
    await maintain(full, { readOnly: true }),
  ]) {
    assert.deepEqual({ done, room }, { done: [], room: -100 });
  }
});

test('a database that does not grow is compacted again soon only near its limit, and less often the longer it takes', async () => {
  const compactions = async (used: number, compactionMs: number) =>
    (await maintain({ size: used, used, compactionMs, ticking: true })).done.length;
  assert.equal(await compactions(700, 0), 1);
  assert.equal(await compactions(790, 0), 7);
  assert.equal(await compactions(790, 4000), 2);
});

test("a follower's node measures the other members only while it writes", async () => {
  const state = { size: 10, used: 10, leader: 'b' };
  assert.deepEqual((await maintain(state)).measured, ['a']);
  assert.deepEqual((await maintain({ ...state, isWriter: true })).measured, ['a', 'b', 'c']);
});

test('a member that denies its status is reported once, and one that is down is not', async () => {
  const { log } = await maintain({ size: 10, used: 10, isDenied: true });
  assert.equal(JSON.stringify(log).match(/size limit does not protect/g)?.length, 1);
  assert.deepEqual((await maintain({ size: 10, used: 10, down: 'b' })).log, []);
});

test("etcd's CORRUPT alarm is a gauge", async () => {
  const { metrics } = await maintain({ size: 10, used: 10, errors: ['memberID:7 alarm:CORRUPT '] });
  assert.equal(metrics.value('vault.etcd.corrupt_alarm'), 1);
});

test('a commit log is compacted once after its last write, and is then left alone', async () => {
  const { done, metrics } = await maintain({ size: 10, used: 10, forMs: 600_000 }, { engine: undefined });
  assert.deepEqual(done, ['compact']);
  assert.equal(metrics.value('vault.etcd.limit_bytes'), 1000 * MIB);
});

test('a commit log is defragmented when the writes have stopped', async () => {
  const defragmented = async (ticking: boolean) =>
    (await maintain({ size: 500, used: 5, ticking, forMs: 60_000 }, { engine: undefined })).done.filter(
      (task) => task !== 'compact',
    );
  assert.deepEqual(await defragmented(true), []);
  assert.deepEqual(await defragmented(false), ALL);
});

test('a small commit log is compacted only every five minutes', async () => {
  const { done } = await maintain({ size: 1, used: 1, ticking: true, forMs: 400_000 }, { engine: undefined });
  assert.deepEqual(done, ['compact']);
});

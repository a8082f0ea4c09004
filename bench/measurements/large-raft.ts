/** A single node with a large data set grows to three voters, and loses nodes. */
import assert from 'node:assert/strict';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atMost, type Target } from '../results/figure.ts';
import { type BacklogSizes, writeBacklog } from '../rig/backlog.ts';
import { contest } from '../rig/contest.ts';
import { dataSet } from '../rig/data-set.ts';
import { reads } from '../rig/load.ts';
import { committedIndex, hasApplied, poll, RaftCluster, raftOptions } from '../rig/raft.ts';
import { secretName, secretPath, VALUE } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { watchCpu } from '../rig/usage.ts';
import { nodeWithSet, RESTART, TAKE_OVER, WARM_READS } from './raft.ts';

const NODE_MB_MAX = 400;

const FOLDER_SECRETS = 1000;
const CHECKED_FOLDERS_MAX = 100;
/** The targets for durations that grow with the data apply up to this size. */
const JUDGED_SECRETS_MAX = 1_000_000;

export const largeRaft = measurement({
  about:
    'a node with many secrets grows to three voters; then reads, memory, restart, take-over and a backlog',
  sizes: { secrets: 1_000_000, records: 50_000, connections: 32, seconds: 3, rounds: 3 },
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, sizes) {
    const { secrets, connections, seconds, rounds } = sizes;
    const timed = (turn: () => Promise<number>, target?: Target) => async (name: string) =>
      void (await alternate(run, rounds, async () => ({ seconds: await turn() })))(
        'seconds',
        name,
        's',
        target,
      );
    const read = async (name: string): Promise<void> => {
      const ours = () => cluster.load({ calls: reads(secrets), connections, seconds });
      await contest(run, { name, rounds, ours, other: undefined, warmRequests: WARM_READS });
      const tell = await alternate(run, 1, () => cluster.footprint());
      tell('activeMb', 'anonymous memory, active node', 'MB', within(NODE_MB_MAX, secrets));
      tell('meanMb', 'anonymous memory, mean of the nodes', 'MB', within(NODE_MB_MAX, secrets));
      tell('diskMb', 'data directory', 'MB');
    };
    const cases = chosen(run, [
      { name: 'random KV read', measure: read },
      { name: RESTART, measure: timed(() => cluster.restart(), within(10, secrets)) },
      { name: TAKE_OVER, measure: timed(() => cluster.takeOver(), atMost(3)) },
      {
        name: 'backlog applied on a standby node',
        measure: (name: string) => catchUp(run, name, cluster, sizes),
      },
    ]);
    const first = await nodeWithSet(run, secrets);
    const begun = performance.now();
    const cluster: RaftCluster = await RaftCluster.around(run, first, raftOptions(run));
    const samples = [(performance.now() - begun) / 1000];
    run.report({ name: 'from one node to three voters', unit: 's', samples, target: within(120, secrets) });
    for (const { name, measure } of cases) await measure(name);
    await checkSecrets(await cluster.active(), secrets);
  },
});

export function within(bound: number, secrets: number): Target | undefined {
  return secrets <= JUDGED_SECRETS_MAX ? atMost(bound) : undefined;
}

/** A paused standby node misses writes. The measured time includes their replication to its etcd member. */
async function catchUp(run: Run, name: string, cluster: RaftCluster, sizes: BacklogSizes): Promise<void> {
  const standby = await cluster.standby();
  standby.node.signal('SIGSTOP');
  // A paused process would not end cleanly after a failure.
  run.cleanup.defer(() => standby.node.signal('SIGCONT'));
  const { records } = await writeBacklog(run, cluster, sizes);
  await cluster.untilIdle();
  const committed = await committedIndex(await cluster.active());
  const spent = watchCpu(standby.pid);
  standby.node.signal('SIGCONT');
  const seconds = await secondsOf(() => poll(() => hasApplied(standby, committed)));
  run.report({ name, unit: '/s', samples: [records / seconds] });
  run.report({
    name: 'CPU of a standby node with its etcd, for a WAL entry',
    unit: 'µs',
    samples: [spent(records)],
  });
}

/** Lists folders from all parts of the set, and reads the last secret of each. */
async function checkSecrets({ client }: Server, secrets: number): Promise<void> {
  const step = FOLDER_SECRETS * Math.ceil(secrets / FOLDER_SECRETS / CHECKED_FOLDERS_MAX);
  for (let first = 0; first < secrets; first += step) {
    const count = Math.min(FOLDER_SECRETS, secrets - first);
    const [folder] = secretName(first, 'folders').split('/');
    const keys: readonly string[] = (await client.json('GET', `secret/metadata/${folder}?list=true`)).data
      .keys;
    // The secrets of a backlog have a suffix.
    assert.equal(keys.filter((key) => !key.includes('-')).length, count);
    assert.equal((await client.json('GET', secretPath(first + count - 1))).data.data.value, VALUE);
  }
}

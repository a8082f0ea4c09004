/** Raft nodes that have missed writes, and how fast they catch up. */
import assert from 'node:assert/strict';
import type { Run } from '../measurement.ts';
import { atLeast, type Target } from '../results/figure.ts';
import { committedIndex, hasApplied, poll, RaftCluster, raftOptions } from './raft.ts';
import { expectEqual, headOf, statusOf, untilStatus } from './replication.ts';
import { Server } from './server.ts';
import { secondsOf } from './turns.ts';
import { watchCpu } from './usage.ts';

export const BACKLOG_TARGET: Target = atLeast(20_000);

export async function freshSite(run: Run): Promise<RaftCluster> {
  const options = raftOptions(run);
  return RaftCluster.around(run, await Server.fresh(run, 'node-1', options), options);
}

/** Stops a new DR secondary when each of its nodes has the primary's data. */
export async function stopWhenSynced(site: RaftCluster, primary: Server): Promise<void> {
  const active = await site.active();
  await untilStatus(active, (status) => status.initial_copy === undefined);
  await expectEqual(primary, active);
  const synced = await committedIndex(active);
  for (const server of site.servers) {
    server.keys = primary.keys;
    // A standby node may seal itself when the primary's data replaces its own.
    await poll(async () => {
      if ((await server.client.json('GET', 'sys/seal-status')).sealed) await server.unseal();
      return hasApplied(server, synced);
    });
  }
  await Promise.all(site.servers.map(({ node }) => node.stop('SIGKILL')));
}

/** Times the active node of a DR secondary, from the moment when it is seen to stream. What it has by then does not count. */
export async function timeSecondary(run: Run, primary: Server, secondary: Server): Promise<void> {
  const head = await headOf(primary);
  const streaming = await untilStatus(
    secondary,
    ({ state, connection_state: link }) => state === 'stream-wals' && link === 'ready',
  );
  const records = head - streaming.last_wal;
  assert(records > 0 || run.tiny, 'the backlog was applied before it could be timed: raise --records');
  const cpuUs = watchCpu(secondary.pid);
  const seconds = await secondsOf(() => untilStatus(secondary, (status) => status.last_remote_wal >= head));
  const spentUs = cpuUs(Math.max(1, records));
  await expectStreamed(primary, secondary);
  report(run, "a DR secondary's active node", records / seconds, spentUs);
}

/** A paused process would not end cleanly after a failure. */
export function pause(run: Run, { node }: Server): void {
  node.signal('SIGSTOP');
  run.cleanup.defer(() => node.signal('SIGCONT'));
}

/** Resumes a paused standby node that lacks so many WAL entries. Its time includes their way into its etcd member. */
export async function timeStandby(run: Run, active: Server, standby: Server, records: number): Promise<void> {
  const committed = await committedIndex(active);
  const cpuUs = watchCpu(standby.pid);
  standby.node.signal('SIGCONT');
  const seconds = await secondsOf(() => poll(() => hasApplied(standby, committed)));
  report(run, 'a standby node', records / seconds, cpuUs(records));
}

export async function expectStreamed(primary: Server, secondary: Server): Promise<void> {
  await expectEqual(primary, secondary);
  assert(
    !((await statusOf(secondary)).synchronizations > 0),
    'the secondary caught up by a Merkle sync: the backlog is longer than the WAL that a primary keeps',
  );
}

function report(run: Run, node: string, perSecond: number, cpuUs: number): void {
  run.report({
    name: `backlog applied on ${node}`,
    unit: '/s',
    samples: [perSecond],
    target: BACKLOG_TARGET,
  });
  run.report({ name: `CPU of ${node} with its etcd, for a WAL entry`, unit: 'µs', samples: [cpuUs] });
}

/** DR replication between two sites of three Raft nodes with a large data set: initial sync, lag, and catching up. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { needBundledEtcd } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { expectStreamed, freshSite, writeBacklog } from '../rig/backlog.ts';
import { shareCores } from '../rig/clients.ts';
import { dataSet } from '../rig/data-set.ts';
import { lagOf, streamOf } from '../rig/lag.ts';
import { committedIndex, hasApplied, poll, RaftCluster } from '../rig/raft.ts';
import { enablePrimary, expectEqual, headOf, invite, untilStatus } from '../rig/replication.ts';
import { secretPath } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { watchCpu } from '../rig/usage.ts';
import { within } from './large-raft.ts';

const SIZES = { secrets: 1_000_000, records: 20_000, rate: 200, connections: 64, seconds: 10, rounds: 3 };
const P99_PER_MEDIAN_MAX = 6;
const CATCH_UP_RATIO_MIN = 2;
const WARM_TURNS = 2;

export const largeDr = measurement({
  about: "two sites of three Raft nodes: initial sync, lag, and catching up beside the primary's write rate",
  sizes: SIZES,
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, sizes) {
    shareCores(run);
    const [cluster, site] = await Promise.all([RaftCluster.withSet(run, sizes.secrets), freshSite(run)]);
    const primary = await cluster.active();
    await initialSync(run, primary, site, sizes.secrets);
    await steadyLag(run, primary, await site.active(), sizes);
    await site.applied();
    await Promise.all(site.servers.map(({ node }) => node.stop('SIGKILL')));
    const { perSecond } = await writeBacklog(run, cluster, sizes);
    await cluster.untilIdle();
    await Promise.all(site.servers.map((server) => server.open()));
    await catchUp(run, primary, await site.active(), perSecond);
  },
});

/** Ends when each node of the secondary has the primary's data. */
async function initialSync(run: Run, primary: Server, site: RaftCluster, secrets: number): Promise<void> {
  const secondary = await site.active();
  await enablePrimary(primary);
  const streamsS = await secondsOf(await invite(primary, secondary));
  const target = within(60, secrets);
  run.report({ name: 'initial sync, until the secondary streams', unit: 's', samples: [streamsS], target });
  const checkS = await secondsOf(() => untilStatus(secondary, (status) => status.initial_copy === undefined));
  run.report({ name: 'initial sync, until it is verified', unit: 's', samples: [streamsS + checkS] });
  await expectEqual(primary, secondary);
  const synced = await committedIndex(secondary);
  for (const server of site.servers) {
    server.keys = primary.keys;
    // A standby node may seal itself when the primary's data replaces its own.
    await poll(async () => {
      if ((await server.client.json('GET', 'sys/seal-status')).sealed) await server.unseal();
      return hasApplied(server, synced);
    });
  }
}

async function steadyLag(run: Run, primary: Server, secondary: Server, sizes: typeof SIZES): Promise<void> {
  const { secrets, rate, seconds, rounds } = sizes;
  const stream = streamOf(primary, secondary, (n) => `${secretPath(randomInt(secrets))}-steady-${n}`);
  const turn = async () => {
    const lag = await lagOf(stream, rate, seconds);
    primary.dropAuditLines();
    await expectEqual(primary, secondary);
    return lag;
  };
  run.say('warming up');
  await primary.client.many(WARM_TURNS * rate * seconds, stream.write);
  await turn();
  const tell = await alternate(run, rounds, turn);
  const beside = { name: 'p50', samples: tell('p50Ms', 'lag p50', 'ms').samples };
  const { samples } = tell('p99Ms', 'lag p99', 'ms');
  const target = atMost(P99_PER_MEDIAN_MAX, 'ratio');
  run.report({ name: 'lag p99 beside its median', unit: 'ms', samples, beside, target });
  tell('questionMs', 'one status request to the secondary, p50', 'ms');
  tell('perSecond', 'acknowledged writes', '/s');
}

/** Measures the catch-up from the moment the secondary is seen to stream. Entries applied before then do not count. */
async function catchUp(run: Run, primary: Server, secondary: Server, writesPerSecond: number): Promise<void> {
  const head = await headOf(primary);
  const streaming = await untilStatus(
    secondary,
    ({ state, connection_state: link }) => state === 'stream-wals' && link === 'ready',
  );
  const records = head - streaming.last_wal;
  assert(records > 0 || run.tiny, 'the backlog was applied before it could be timed: raise --records');
  const spent = watchCpu(secondary.pid);
  const seconds = await secondsOf(() => untilStatus(secondary, (status) => status.last_remote_wal >= head));
  const samples = [spent(Math.max(1, records))];
  await expectStreamed(primary, secondary);
  run.report({
    name: 'backlog applied on the secondary',
    unit: '/s',
    samples: [records / seconds],
    beside: { name: 'written on the primary', samples: [writesPerSecond] },
    target: atLeast(CATCH_UP_RATIO_MIN, 'ratio'),
  });
  run.report({ name: 'CPU of its active node with its etcd, for a WAL entry', unit: 'µs', samples });
}

/** DR secondaries were away while the primary wrote: a single node, and a Raft cluster whose third node returns later still. */
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import {
  BACKLOG_TARGET,
  expectStreamed,
  freshSite,
  pause,
  stopWhenSynced,
  timeSecondary,
  timeStandby,
} from '../rig/backlog.ts';
import { copyStorage, fill } from '../rig/data-set.ts';
import { enablePrimary, expectEqual, headOf, invite, secondaryOf, untilStatus } from '../rig/replication.ts';
import { type Peer, peerOf, Server } from '../rig/server.ts';
import { inTurns, secondsOf } from '../rig/turns.ts';
import { atRest, watchCpu } from '../rig/usage.ts';

const REST_MS_MAX = 10_000;

type Sizes = Readonly<Record<'records' | 'rounds', number>>;

/** Measures a secondary that was enabled and stopped before the primary got its backlog. */
type Return = () => Promise<void>;

export const catchUp = measurement({
  about: 'a DR secondary of one node, one of three, and a standby node catch up with a backlog',
  sizes: { records: 100_000, rounds: 2 },
  prepare: (run) => casesOf(run).some(({ enable }) => enable === raftCluster) && needBundledEtcd(),
  async measure(run, sizes) {
    const primary = await Server.fresh(run, 'primary');
    await enablePrimary(primary);
    const returns: Return[] = [];
    for (const { enable } of casesOf(run)) returns.push(await enable(run, primary, sizes));
    await primary.node.stop();
    await fill(run, primary, { kind: 'backlog', layout: 'folders', count: sizes.records });
    save(primary);
    for (const measure of returns) await measure();
  },
});

function casesOf(run: Run) {
  return chosen(run, [
    { name: 'one node', enable: oneNode },
    { name: 'Raft cluster', enable: raftCluster },
  ]);
}

async function oneNode(run: Run, primary: Server, { records, rounds }: Sizes): Promise<Return> {
  const turnOf = async (peer?: Peer) => {
    const secondary = await secondaryOf(run, primary, peer);
    await expectEqual(primary, secondary);
    await secondary.node.stop();
    save(secondary);
    return async () => {
      const sample = await turn(primary, secondary, records);
      await rewind(secondary);
      await rewind(primary);
      return sample;
    };
  };
  const peer = run.peer === undefined ? undefined : peerOf(run);
  const ours = await turnOf();
  const other = peer?.native === false ? { name: peer.name, turn: await turnOf(peer) } : undefined;
  return async () => {
    const tell = await inTurns(run, rounds, ours, other);
    tell('durablePerSecond', 'records durable', '/s', atLeast(50_000));
    tell('perSecond', 'records applied', '/s', BACKLOG_TARGET);
    tell('primaryCpuUs', "primary's CPU for a record", 'µs');
    tell('durableCpuUs', "secondary's CPU for a record, until all are durable", 'µs');
    tell('secondaryCpuUs', "secondary's CPU for a record", 'µs');
  };
}

async function raftCluster(run: Run, primary: Server, { records }: Sizes): Promise<Return> {
  const site = await freshSite(run);
  await (await invite(primary, await site.active()))();
  await stopWhenSynced(site, primary);
  return async () => {
    await Promise.all(site.servers.map((server) => server.open()));
    await site.active();
    await site.atRest();
    const [active, standby] = [await site.active(), await site.standby()];
    pause(run, standby);
    await primary.open();
    await timeSecondary(run, primary, active);
    await site.atRest();
    await timeStandby(run, active, standby, records);
  };
}

function save({ node: { dataFolder } }: Server): void {
  copyStorage(dataFolder, `${dataFolder}-before`);
}

/** A clean stop lets a profile be written. */
async function rewind({ node }: Server): Promise<void> {
  await node.stop();
  copyStorage(`${node.dataFolder}-before`, node.dataFolder);
}

async function turn(primary: Server, secondary: Server, records: number) {
  await Promise.all([primary.open(), secondary.node.start()]);
  const head = await headOf(primary);
  await atRest(primary.pid, REST_MS_MAX);
  const cpuUs = { primary: watchCpu(primary.pid), secondary: watchCpu(secondary.pid) };
  const durableS = await secondsOf(async () => {
    await secondary.unseal();
    await untilStatus(secondary, (status) => (status.last_durable_wal ?? status.last_remote_wal) >= head);
  });
  const durableCpuUs = cpuUs.secondary(records);
  const behindS = await secondsOf(() => untilStatus(secondary, (status) => status.last_remote_wal >= head));
  const primaryCpuUs = cpuUs.primary(records);
  const secondaryCpuUs = cpuUs.secondary(records);
  await expectStreamed(primary, secondary);
  return {
    durablePerSecond: records / durableS,
    perSecond: records / (durableS + behindS),
    primaryCpuUs,
    durableCpuUs,
    secondaryCpuUs,
  };
}

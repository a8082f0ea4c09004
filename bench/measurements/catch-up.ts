/** How fast a single-node DR secondary catches up on the writes that it missed while it was down. */
import { measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { expectStreamed } from '../rig/backlog.ts';
import { copyStorage, fill } from '../rig/data-set.ts';
import { enablePrimary, expectEqual, headOf, secondaryOf, untilStatus } from '../rig/replication.ts';
import { type Peer, peerOf, Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { untilIdle, watchCpu } from '../rig/usage.ts';

const REST_MS_MAX = 10_000;

export const catchUp = measurement({
  about: 'a DR secondary of one node catches up with a backlog',
  sizes: { records: 100_000, rounds: 2 },
  async measure(run, { records, rounds }) {
    const primary = await Server.fresh(run, 'primary');
    await enablePrimary(primary);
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
    await primary.node.stop();
    await fill(run, primary, { kind: 'backlog', layout: 'folders', count: records });
    save(primary);
    const tell = await alternate(run, rounds, ours, other);
    tell('durablePerSecond', 'records durable', '/s', atLeast(50_000));
    tell('perSecond', 'records applied', '/s');
    tell('primaryCpuUs', "primary's CPU for a record", 'µs');
    tell('durableCpuUs', "secondary's CPU for a record, until all are durable", 'µs');
    tell('secondaryCpuUs', "secondary's CPU for a record", 'µs');
  },
});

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
  await untilIdle(primary.pid, REST_MS_MAX);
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

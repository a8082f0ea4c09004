/** A secondary was away while the primary wrote: from its unsealing until it has stored, and applied, the last record. */
import { measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { copyStorage, fill } from '../rig/data-set.ts';
import {
  enablePrimary,
  expectEqual,
  headOf,
  secondaryOf,
  statusOf,
  untilStatus,
} from '../rig/replication.ts';
import { Server } from '../rig/server.ts';
import { inTurns, secondsOf } from '../rig/turns.ts';
import { atRest, watchCpu } from '../rig/usage.ts';

const REST_MS_MAX = 10_000;

export const catchUp = measurement({
  about: 'a secondary catches up with a backlog',
  sizes: { records: 100_000, rounds: 2 },
  async measure(run, { records, rounds }) {
    const primary = await Server.fresh(run, 'primary');
    await enablePrimary(primary);
    const secondary = await secondaryOf(run, primary);
    await expectEqual(primary, secondary);
    const nodes = [secondary.node, primary.node];
    for (const node of nodes) await node.stop();
    await fill(run, primary, { kind: 'backlog', layout: 'folders', count: records });
    for (const { dataFolder } of nodes) copyStorage(dataFolder, `${dataFolder}-before`);
    const tell = await inTurns(run, rounds, async () => {
      for (const node of nodes) await node.stop('SIGKILL');
      for (const { dataFolder } of nodes) copyStorage(`${dataFolder}-before`, dataFolder);
      return turn(primary, secondary, records);
    });
    tell('durablePerSecond', 'records durable', '/s', atLeast(50_000));
    tell('perSecond', 'records applied', '/s', atLeast(20_000));
    tell('primaryCpuUs', "primary's CPU for a record", 'µs');
    tell('durableCpuUs', "secondary's CPU for a record, until all are durable", 'µs');
    tell('secondaryCpuUs', "secondary's CPU for a record", 'µs');
  },
});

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
  await expectEqual(primary, secondary);
  if ((await statusOf(secondary)).synchronizations > 0)
    throw new Error(
      'the secondary compared its data: the backlog is longer than the log that a primary keeps',
    );
  return {
    durablePerSecond: records / durableS,
    perSecond: records / (durableS + behindS),
    primaryCpuUs,
    durableCpuUs,
    secondaryCpuUs,
  };
}

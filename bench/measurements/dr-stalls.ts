/** How long the bulk work of replication blocks the clients of a primary and of its secondary. See `stalls` for the figures. */
import { measurement, type Run } from '../measurement.ts';
import { dataSet, fill, serverWithSet } from '../rig/data-set.ts';
import { enablePrimary, expectEqual, headOf, invite, untilStatus } from '../rig/replication.ts';
import { Server } from '../rig/server.ts';
import { Tally } from '../stalls/tally.ts';
import { watch, watchable } from '../stalls/watch.ts';

const GROUP_MEMBERS = 3000;

export const drStalls = measurement({
  about: 'how long a first copy, a backlog and a large record hold up the clients of both sides',
  sizes: { secrets: 100_000, records: 20_000, rounds: 3 },
  prepare: (run, { secrets }) => dataSet(run, secrets, 'flat'),
  async measure(run, { secrets, records, rounds }) {
    const tally = new Tally(run);
    for (let round = 0; round < rounds; round++) await replicate(run, secrets, records, tally);
    tally.report();
  },
});

async function replicate(run: Run, secrets: number, records: number, tally: Tally): Promise<void> {
  const options = { layout: 'flat', ...watchable(run, 'primary') } as const;
  await using primary = await serverWithSet(run, 'primary', secrets, options);
  await primary.open();
  await enablePrimary(primary);
  await using secondary = await Server.fresh(run, 'secondary', {
    cores: run.cores.load,
    ...watchable(run, 'secondary'),
  });
  const during = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    await using one = await watch(run, primary);
    await using other = await watch(run, secondary);
    await tally.during({ [`${name}, primary`]: one, [`${name}, secondary`]: other }, async () => {
      await work();
      const head = await headOf(primary);
      await untilStatus(secondary, (status) => status.last_remote_wal >= head);
    });
    await expectEqual(primary, secondary);
  };

  await during(`first copy of ${secrets} secrets`, await invite(primary, secondary));

  const ids: string[] = [];
  const { client } = primary;
  await client.many(Math.min(GROUP_MEMBERS, records), async () =>
    ids.push((await client.json('POST', 'identity/entity', {})).data.id),
  );
  await during(`a group of ${ids.length} members`, () =>
    client.call('POST', 'identity/group/name/g', { member_entity_ids: ids }),
  );

  await leaveBehind(run, primary, secondary, records);
  await during(`a backlog of ${records} records`, () => secondary.unseal());
}

/** Leaves the primary serving, and the secondary started and sealed. */
async function leaveBehind(run: Run, primary: Server, secondary: Server, records: number): Promise<void> {
  for (const { node } of [secondary, primary]) await node.stop();
  await fill(run, primary, { kind: 'backlog', layout: 'folders', count: records });
  await Promise.all([primary.open(), secondary.node.start()]);
}

/**
 * How long one large request blocks all others, for every kind of large request. While a case runs, another client polls the
 * server's health, and the server's main thread records how long its event loop was blocked. Its own stall excludes the time in
 * which other programs and threads had the processor.
 */
import { chosen, measurement, type Run } from '../measurement.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import type { Server } from '../rig/server.ts';
import { type Case, casesOf, type Sizes } from '../stalls/cases.ts';
import { Tally } from '../stalls/tally.ts';
import { watch, watchable } from '../stalls/watch.ts';

export const stalls = measurement({
  about: 'how long one large request holds up the others',
  sizes: { keys: 100_000, entities: 10_000, rounds: 3 },
  prepare: (run, { keys }) => dataSet(run, keys, 'flat'),
  async measure(run, sizes) {
    const tally = new Tally(run);
    for (let round = 0; round < sizes.rounds; round++) await playCases(run, sizes, tally);
    tally.report();
  },
});

/** Each round has a new server, because some cases are first uses. */
async function playCases(run: Run, sizes: Sizes, tally: Tally): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  run.cleanup.use(cleanup);
  const cases = chosen(run, casesOf(sizes, cleanup));
  const options = { layout: 'flat', ui: true, ...watchable(run, 'stalls') } as const;
  await using server = await serverWithSet(run, 'stalls', sizes.keys, options);
  await server.node.start();
  await using watched = await watch(run, server);
  const failures: string[] = [];
  for (const { name, prepare, run: request } of [...openingCases(server), ...cases]) {
    try {
      await prepare?.(server.client);
      await tally.during({ [name]: watched }, () => request(server.client));
    } catch (failure) {
      failures.push(`${name}: ${failure}`);
    }
  }
  if (failures.length > 0) throw new Error(failures.join('; '));
}

/** The first cases. They leave an unsealed server with the mounts that the other cases use. */
function openingCases(server: Server): readonly Case[] {
  return [
    {
      name: 'first request after a start',
      run: (client) => client.call('GET', 'sys/mounts').catch(() => undefined),
    },
    { name: 'unseal', run: () => server.unseal() },
    {
      name: 'first writes',
      async run(client) {
        await server.audit();
        await client.call('POST', 'sys/mounts/plain', { type: 'kv' });
        await client.call('POST', 'sys/mounts/transit', { type: 'transit' });
        await client.call('POST', 'transit/keys/aes', {});
      },
    },
  ];
}

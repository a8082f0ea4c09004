/**
 * How long one request holds up all others, for requests of every kind that is large. While a case runs, another client asks
 * for the server's health, and the server's main thread notes how long it did not look for new work. Its own stall leaves out
 * the time that other programs and threads had the processor.
 */
import { chosen, measurement } from '../measurement.ts';
import { atMost, percentile, shown } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import type { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';
import { type Case, casesOf } from '../stalls/cases.ts';
import { watch, watchable } from '../stalls/watch.ts';

export const stalls = measurement({
  about: 'how long one large request holds up the others',
  sizes: { keys: 100_000, entities: 10_000 },
  prepare: (run, { keys }) => dataSet(run, keys, 'flat'),
  async measure(run, sizes) {
    const cases = chosen(run, casesOf(sizes, run.cleanup));
    const server = await serverWithSet(run, 'stalls', sizes.keys, {
      layout: 'flat',
      ui: true,
      ...watchable(run),
    });
    await server.node.start();
    const sinceLastLook = await watch(run, server);
    const longest = {
      'most CPU in one stall': 0,
      'longest own stall': 0,
      'longest wait of another client': 0,
    };
    const failures: string[] = [];
    for (const { name, prepare, run: request } of [...openingCases(server), ...cases]) {
      try {
        await prepare?.(server.client);
        await sinceLastLook();
        const tookS = await secondsOf(() => request(server.client));
        const { pings, loop } = await sinceLastLook();
        const waitMs = percentile(pings, 1);
        const p99s = `ping ${shown(percentile(pings, 0.99))}, loop ${shown(loop.p99)}, own ${shown(loop.ownP99)}`;
        run.say(`${name}: took ${shown(tookS)} s; p99 in ms: ${p99s}; loop at most ${shown(loop.max)}`);
        const beside = { name: 'longest wait of another client', samples: [waitMs] } as const;
        run.report({ name, unit: 'ms', samples: [loop.ownMax], beside });
        run.report({ name: `${name}: CPU`, unit: 'ms', samples: [loop.cpuMax] });
        if (loop.collections.length > 0) run.say(`  with collections: ${loop.collections.join(', ')}`);
        longest['most CPU in one stall'] = Math.max(longest['most CPU in one stall'], loop.cpuMax);
        longest['longest own stall'] = Math.max(longest['longest own stall'], loop.ownMax);
        longest[beside.name] = Math.max(longest[beside.name], waitMs);
      } catch (failure) {
        failures.push(`${name}: ${failure}`);
      }
    }
    if (failures.length > 0) throw new Error(failures.join('; '));
    const among = run.only === '' ? '' : `, "${run.only}" only`;
    for (const [name, ms] of Object.entries(longest))
      run.report({ name: name + among, unit: 'ms', samples: [ms], target: atMost(20) });
  },
});

/** They leave an unsealed server with the mounts that the other cases use. */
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

/**
 * How long one request holds up all others, for requests of every kind that is large. While a case runs, another client asks
 * for the server's health, and the server's main thread notes how long it did not look for new work. Its own stall leaves out
 * the time that other programs and threads had the processor.
 */
import { chosen, measurement, type Run } from '../measurement.ts';
import { atMost, percentile, shown } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import type { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';
import { casesOf } from '../stalls/cases.ts';
import { watch, watchable } from '../stalls/watch.ts';

export const stalls = measurement({
  about: 'how long one large request holds up the others',
  sizes: { keys: 100_000, entities: 10_000 },
  prepare: (run, { keys }) => dataSet(run, keys, 'flat'),
  async measure(run, sizes) {
    const cases = chosen(run, casesOf(sizes, run.cleanup));
    const server = await watchedServer(run, sizes.keys);
    const sinceLastLook = await watch(run, server);
    const longest = { 'longest own stall': 0, 'longest wait of another client': 0 };
    const failures: string[] = [];
    for (const { name, prepare, run: request } of cases) {
      try {
        await prepare?.(server.client);
        await sinceLastLook();
        const tookS = await secondsOf(() => request(server.client));
        const { pings, loop } = await sinceLastLook();
        const waitMs = percentile(pings, 1);
        const p99s = `ping ${shown(percentile(pings, 0.99))}, loop ${shown(loop.p99)}, own ${shown(loop.ownP99)}`;
        run.say(`${name}: took ${shown(tookS)} s; p99 in ms: ${p99s}; loop at most ${shown(loop.max)}`);
        run.say(
          `  the longest stall had ${shown(loop.ownMaxCpu)} ms of CPU; collections in it: ${loop.ownMaxCollections.join(', ') || 'none'}`,
        );
        const beside = { name: 'longest wait of another client', samples: [waitMs] } as const;
        run.report({ name, unit: 'ms', samples: [loop.ownMax], beside });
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

/** An unsealed server with the mounts that the cases use. */
async function watchedServer(run: Run, keys: number): Promise<Server> {
  const server = await serverWithSet(run, 'stalls', keys, {
    layout: 'flat',
    ...watchable(run),
  });
  await server.open();
  await server.audit();
  await server.client.call('POST', 'sys/mounts/plain', { type: 'kv' });
  await server.client.call('POST', 'sys/mounts/transit', { type: 'transit' });
  await server.client.call('POST', 'transit/keys/aes', {});
  return server;
}

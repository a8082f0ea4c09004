/** Memory and the cost of a request where the secrets are far more than any cache holds. */
import { setTimeout as pause } from 'node:timers/promises';
import { measurement } from '../measurement.ts';
import { atMost, type Target } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { load, reads, writes } from '../rig/load.ts';
import { requestWorkers } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';
import { type Memory, memoryOf, untilIdle, watchMemory } from '../rig/usage.ts';

const REST_MS_MAX = 300_000;
/** V8 collects the garbage of a start after some 10 s without work. */
const IDLE_MS = 20_000;

/** Up to a million secrets the target includes mapped files. */
function targetsFor(secrets: number): { readonly rss?: Target; readonly anonymous?: Target } {
  if (secrets <= 1_000_000) return { rss: atMost(300), anonymous: atMost(300) };
  return secrets <= 10_000_000 ? { anonymous: atMost(400) } : {};
}

export const memory = measurement({
  about: 'memory with one worker: at rest, and under random reads and writes of a large data set',
  sizes: { secrets: 10_000_000, connections: 32, seconds: 2, rounds: 3 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const { rss, anonymous } = targetsFor(secrets);
    const report = (when: string, { rssMb, anonymousMb }: Memory): void => {
      run.report({ name: `RSS ${when}`, unit: 'MB', samples: [rssMb], target: rss });
      run.report({ name: `anonymous memory ${when}`, unit: 'MB', samples: [anonymousMb], target: anonymous });
    };
    const server = await serverWithSet(run, 'server', secrets, requestWorkers(1));
    await server.open();
    await server.audit();
    await untilIdle(server.pid, REST_MS_MAX);
    report('after the start', memoryOf(server.pid));
    await pause(IDLE_MS);
    report('at rest', memoryOf(server.pid));
    const peak = watchMemory(server.pid);
    for (const [name, calls] of Object.entries({ read: reads, write: writes })) {
      const turn = () => load(run, server, { calls: calls(secrets), connections, seconds });
      const tell = await alternate(run, rounds, turn);
      tell('perSecond', `random ${name}s`, '/s');
      tell('cpuUs', `CPU for a ${name}`, 'µs');
    }
    report('at its peak under load', peak());
  },
});

/** Memory and the cost of a request where the secrets are far more than any cache holds. */
import { setTimeout as pause } from 'node:timers/promises';
import { measurement } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { load, reads, writes } from '../rig/load.ts';
import { inTurns } from '../rig/turns.ts';
import { atRest, type Memory, memoryOf, watchMemory } from '../rig/usage.ts';

const REST_MS_MAX = 300_000;
/** V8 collects the garbage of a start after some 10 s without work. */
const IDLE_MS = 20_000;
/** The target holds up to this size. */
const TARGET_SECRETS = 1_000_000;

export const memory = measurement({
  about: 'memory at rest, and under random reads and writes of a large data set',
  sizes: { secrets: TARGET_SECRETS, connections: 32, seconds: 2, rounds: 3 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const target = secrets <= TARGET_SECRETS ? atMost(300) : undefined;
    const report = (when: string, { rssMb, anonymousMb }: Memory): void => {
      run.report({ name: `RSS ${when}`, unit: 'MB', samples: [rssMb], target });
      run.report({ name: `anonymous memory ${when}`, unit: 'MB', samples: [anonymousMb], target });
    };
    const server = await serverWithSet(run, 'server', secrets);
    await server.open();
    await server.audit();
    await atRest(server.pid, REST_MS_MAX);
    report('with the index just read', memoryOf(server.pid));
    await pause(IDLE_MS);
    report('at rest', memoryOf(server.pid));
    const peak = watchMemory(server.pid);
    for (const [name, calls] of Object.entries({ read: reads, write: writes })) {
      const turn = () => load(run, server, { calls: calls(secrets), connections, seconds });
      const tell = await inTurns(run, rounds, turn);
      tell('perSecond', `random ${name}s`, '/s');
      tell('cpuUs', `CPU for a ${name}`, 'µs');
    }
    report('at its peak under load', peak());
  },
});

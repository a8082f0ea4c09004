/** The cost of creating many objects of one kind, of using them, and of starting a server that has them. */
import type { Run } from '../measurement.ts';
import type { Target } from '../results/figure.ts';
import { contest } from './contest.ts';
import { callsOf, load } from './load.ts';
import { secretPath } from './secrets.ts';
import type { Server } from './server.ts';
import { secondsOf } from './turns.ts';
import { memoryOf, watchCpu } from './usage.ts';

const PROGRESS_MS = 5000;
const FEW = 10;

/**
 * Creates `count` objects through the API. Comparing the last quarter with the second reveals a growing cost; the first is a
 * warm-up.
 */
export async function grow(
  run: Run,
  server: Server,
  count: number,
  make: (n: number) => Promise<unknown>,
  target?: Target,
): Promise<void> {
  const before = memoryOf(server.pid);
  const cpuUs: number[] = [];
  let made = 0;
  const progress = setInterval(() => run.say(`${made} of ${count} made`), PROGRESS_MS);
  const seconds = await secondsOf(async () => {
    for (let quarter = 1; quarter <= 4; quarter++) {
      const share = Math.floor((count * quarter) / 4) - made;
      const spent = watchCpu(server.pid);
      await server.client.many(share, () => make(made++));
      cpuUs.push(spent(Math.max(1, share)));
      server.dropAuditLines();
    }
  }).finally(() => clearInterval(progress));
  const { rssMb, anonymousMb } = memoryOf(server.pid);
  const beside = { name: 'second quarter', samples: cpuUs.slice(1, 2) };
  run.report({ name: 'time to make them', unit: 's', samples: [seconds], target });
  run.report({ name: 'CPU to make one of the last quarter', unit: 'µs', samples: cpuUs.slice(3), beside });
  run.report({
    name: 'RSS',
    unit: 'MB',
    samples: [rssMb],
    beside: { name: 'before', samples: [before.rssMb] },
  });
  run.report({
    name: 'anonymous memory',
    unit: 'MB',
    samples: [anonymousMb],
    beside: { name: 'before', samples: [before.anonymousMb] },
  });
}

/** Reads with all of `tokens`, beside reads with a few of them. */
export function readWithAll(
  run: Run,
  server: Server,
  name: string,
  tokens: readonly string[],
  { connections, seconds, rounds }: Readonly<Record<'connections' | 'seconds' | 'rounds', number>>,
): Promise<void> {
  const among = (some: readonly string[]) => () => {
    const calls = callsOf(some.length, (n) => ({ path: secretPath(0), token: some[n] ?? '' }));
    return load(run, server, { calls, connections, seconds });
  };
  const other = { name: `${FEW} in use`, turn: among(tokens.slice(0, FEW)) };
  return contest(run, { name, rounds, ours: among(tokens), other });
}

export async function restart(run: Run, server: Server): Promise<void> {
  await server.node.stop();
  const seconds = await secondsOf(() => server.open().then(() => server.client.call('GET', secretPath(0))));
  run.report({ name: 'start to first read', unit: 's', samples: [seconds] });
  run.report({ name: 'RSS after the start', unit: 'MB', samples: [memoryOf(server.pid).rssMb] });
}

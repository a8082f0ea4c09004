/** Runs worlds, which are independent, in parallel on one process per processor. */
import { fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { Result } from './run.ts';
import type { Scenario } from './world/scenario.ts';

const WORKER = fileURLToPath(new URL('./worker.ts', import.meta.url));

const PROCESSES: number = availableParallelism();

/** A worker's response: a result, or the reason why it has none. */
export type WorkerAnswer =
  { readonly kind: 'result'; readonly result: Result } | { readonly kind: 'failure'; readonly text: string };

/**
 * Runs every scenario, each in a worker; `take` gets the results as they come and returns
 * false to stop. Rejects when a worker dies or throws: then nothing is known of its world.
 */
export async function runMany(
  scenarios: Iterable<Scenario>,
  take: (result: Result) => boolean | undefined,
): Promise<void> {
  const source = scenarios[Symbol.iterator]();
  let going = true;
  const next = (): Scenario | undefined => {
    if (!going) return undefined;
    const { value, done } = source.next();
    return done === true ? undefined : value;
  };
  const lane = async (): Promise<void> => {
    const first = next();
    if (first === undefined) return;
    await serve(first, next, (result) => {
      if (take(result) === false) going = false;
    });
  };
  try {
    await Promise.all(Array.from({ length: PROCESSES }, lane));
  } finally {
    going = false;
  }
}

/** Runs one worker, from its first scenario until none is left. */
function serve(
  first: Scenario,
  next: () => Scenario | undefined,
  take: (result: Result) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const worker = fork(WORKER, {
      execArgv: process.execArgv,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    let under: Scenario | undefined = first;
    worker.on('message', (message) => {
      const answer = message as WorkerAnswer;
      if (answer.kind === 'failure') {
        reject(new Error(`world ${under?.seed} of ${under?.profile}: ${answer.text}`));
        worker.disconnect();
        return;
      }
      take(answer.result);
      under = next();
      if (under === undefined) worker.disconnect();
      else worker.send(under);
    });
    worker.on('error', reject);
    worker.on('exit', (code, signal) => {
      if (code === 0) resolve();
      else
        reject(
          new Error(`a worker ended with ${code ?? signal} in world ${under?.seed} of ${under?.profile}`),
        );
    });
    worker.send(first);
  });
}

/** Does `work` for every item, one for each processor at once; results in the order of the items. */
export async function inParallel<T, R>(
  items: readonly T[],
  work: (item: T) => Promise<R>,
): Promise<readonly R[]> {
  const results = new Map<number, R>();
  let at = 0;
  const lane = async (): Promise<void> => {
    while (at < items.length) {
      const mine = at++;
      results.set(mine, await work(items[mine] as T));
    }
  };
  await Promise.all(Array.from({ length: Math.min(PROCESSES, items.length) }, lane));
  return [...results].sort(([a], [b]) => a - b).map(([, result]) => result);
}

/** V8's block counters, which guide the engine, make some code ten times as slow. A new thread has none. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { Target } from './target.ts';

/** Time that one of `TARGETS` works on `input` without the counters, ms. */
export async function uncountedMs({ name }: Target, input: Uint8Array): Promise<number> {
  await using worker = new Worker(new URL('./uncounted-worker.ts', import.meta.url), {
    workerData: { name, input },
    execArgv: [],
  });
  const [ms] = await once(worker, 'message');
  return ms;
}

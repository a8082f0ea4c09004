/**
 * Runs a full garbage collection at intervals, because under `--no-memory-reducer` an idle V8 runs none. Only a full collection
 * closes a replaced index file (`disk-file.ts`), and so frees its disk space.
 */
import { measureMemory } from 'node:vm';

const COLLECTION_INTERVAL_MS = 60_000;

/**
 * A measurement of the heap needs a full collection. V8 waits 10 to 20 s for one, so a busy server gets no extra collection, and
 * then marks incrementally. Unlike the memory reducer's collection, this one keeps the optimized code.
 */
export function collectPeriodically(intervalMs: number = COLLECTION_INTERVAL_MS): void {
  const collect = (): void => void measureMemory().then(schedule);
  const schedule = (): void => void setTimeout(collect, intervalMs).unref();
  schedule();
}

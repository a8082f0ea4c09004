/** A memory engine whose commits a test can intercept. */
import type { StorageEngine } from '../../storage/engine/engine.ts';
import { type MemoryDisk, memoryEngine } from '../../storage/engine/memory.ts';
import { wrapped } from '../../storage/ledger/testing/world.ts';

/** Returns an engine over `disk` that commits through `commit`, which receives the memory engine's commit function. */
export function engineWithCommit(
  disk: MemoryDisk,
  commit: (inner: StorageEngine['commit'], ...asked: Parameters<StorageEngine['commit']>) => Promise<void>,
): StorageEngine {
  const inner = memoryEngine('inmem', disk);
  return wrapped(inner, {
    commit: (...asked) => commit((...passed) => inner.commit(...passed), ...asked),
  });
}

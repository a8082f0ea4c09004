/** An engine that writes like another, and reads in its own way. */
import type { StorageEngine } from '../../storage/engine.ts';

export function withReads(
  engine: StorageEngine,
  reads: Pick<StorageEngine, 'get' | 'range' | 'latest'>,
): StorageEngine {
  return {
    ...reads,
    type: engine.type,
    limits: engine.limits,
    folders: engine.folders,
    acquire: () => engine.acquire(),
    commit: (writes, fence, need) => engine.commit(writes, fence, need),
    retreat: () => engine.retreat?.(),
    compact: async () => (await engine.compact?.()) ?? false,
    close: () => engine.close(),
  };
}

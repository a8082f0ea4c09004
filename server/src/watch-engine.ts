/** Detects a disk failure. The process must then exit, because only a restart can establish what is on the disk. */
import { Fault } from '@holdfast/core/base/refusal';
import { DamagedData, type StorageEngine } from '@holdfast/core/storage/engine/engine';

/**
 * Wraps an engine, and calls `failed` for the first commit or sync that fails because of the disk (not because of a stale fencing
 * token).
 */
export function watchEngine(engine: StorageEngine, failed: (reason: string) => void): StorageEngine {
  let isReported = false;
  const reportFailure = (error: unknown) => {
    if (!(error instanceof Fault) || isReported) return;
    isReported = true;
    failed(error.message);
  };
  const { folders } = engine;
  /**
   * A Raft node meets a failed disk in these calls, before any commit. Damaged data is not reported, because the node repairs it
   * without a restart.
   */
  const watched = (generation: number, work: Promise<void>) =>
    work.catch((error: unknown) => {
      if (folders?.isOpen(generation) && !(error instanceof DamagedData)) reportFailure(error);
      throw error;
    });
  return {
    type: engine.type,
    limits: engine.limits,
    folders: folders && {
      ...folders,
      sync: (generation) => watched(generation, folders.sync(generation)),
      checkFreeSpace: (generation, bytes, need) =>
        watched(generation, folders.checkFreeSpace(generation, bytes, need)),
    },
    get: (key) => engine.get(key),
    range: (range) => engine.range(range),
    acquire: () => engine.acquire(),
    compact: async () => (await engine.compact?.()) ?? false,
    close: () => engine.close(),
    async commit(...args) {
      try {
        await engine.commit(...args);
      } catch (error) {
        reportFailure(error);
        throw error;
      }
    },
  };
}

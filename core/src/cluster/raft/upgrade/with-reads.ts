/** Wraps a storage engine, replacing its read methods and keeping its writes. */
import type { StorageEngine, WrapperOf } from '../../../storage/engine/engine.ts';

export function withReads<Engine extends StorageEngine>(
  engine: Engine,
  reads: Pick<StorageEngine, 'get' | 'range' | 'latest'>,
): WrapperOf<Engine> {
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

/** A disk whose commits can be blocked. */
import type { StorageEngine } from '../../storage/engine/engine.ts';
import type { MemoryDisk } from '../../storage/engine/memory.ts';
import { engineWithCommit } from './engine-with-commit.ts';

export class SlowDisk {
  /** The number of blocked commits. */
  waiting = 0;
  #holding: PromiseWithResolvers<void> | undefined;

  hold(): void {
    this.#holding = Promise.withResolvers<void>();
  }

  release(): void {
    this.#holding?.resolve();
    this.#holding = undefined;
  }

  engine(disk: MemoryDisk): StorageEngine {
    return engineWithCommit(disk, async (commit, writes, fence) => {
      this.waiting += 1;
      await this.#holding?.promise;
      this.waiting -= 1;
      return commit(writes, fence);
    });
  }
}

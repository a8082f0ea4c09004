/** A disk whose commits can be made to wait. */
import type { StorageEngine } from '../../storage/engine/engine.ts';
import type { MemoryDisk } from '../../storage/engine/memory.ts';
import { engineWithCommit } from './engine-with-commit.ts';

export class SlowDisk {
  /** Commits that wait. */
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

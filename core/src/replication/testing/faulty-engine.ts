/** A storage engine whose process dies at a chosen commit: before it, or right after it became durable. */
import { Fault } from '../../base/refusal.ts';
import type { StorageEngine } from '../../storage/engine/engine.ts';
import type { MemoryDisk } from '../../storage/engine/memory.ts';
import { engineWithCommit } from './engine-with-commit.ts';

export class Fuse {
  /** Commits since it was armed. */
  commits = 0;
  /** Whether it has fired since it was armed. */
  blown = false;
  #dead = false;
  #at = Number.POSITIVE_INFINITY;
  #durable = false;

  /** Crashes at the `at`th commit from now. That commit takes effect only if `durable`; the caller never learns the outcome. */
  arm(at: number, durable: boolean): void {
    this.commits = 0;
    this.blown = false;
    this.#dead = false;
    this.#at = at;
    this.#durable = durable;
  }

  /** Stops injecting crashes. */
  disarm(): void {
    this.#at = Number.POSITIVE_INFINITY;
    this.#dead = false;
  }

  engine(disk: MemoryDisk): StorageEngine {
    return engineWithCommit(disk, async (commit, writes, fence) => {
      if (this.#dead) throw new Fault('the power is off');
      this.commits += 1;
      if (this.commits < this.#at) return commit(writes, fence);
      this.blown = true;
      this.#dead = true;
      if (this.#durable) await commit(writes, fence);
      throw new Fault('the power is off');
    });
  }
}

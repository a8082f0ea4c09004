/**
 * Batches single-key reads while earlier ones are in flight, because a round trip to the thread pool costs more than a read that
 * LevelDB serves from memory. A read starts immediately if nothing is in flight.
 */
import type { Bytes } from '@holdfast/core/base/bytes';

/** Batches in flight: as many as the pool has threads, so that reads from a cold disk run in parallel. */
const BATCHES_MAX = 4;
const KEYS_PER_BATCH_MAX = 64;

type PendingRead = {
  readonly key: string;
  readonly resolve: (value: Bytes | undefined) => void;
  readonly reject: (error: unknown) => void;
};

export class BatchedReads {
  readonly #readMany: (keys: string[]) => Promise<readonly (Bytes | undefined)[]>;
  #waiting: PendingRead[] = [];
  #batches = 0;

  /** `readMany` returns the values in the order of the keys, as of its call or later. */
  constructor(readMany: (keys: string[]) => Promise<readonly (Bytes | undefined)[]>) {
    this.#readMany = readMany;
  }

  /** The value of `key` as of now or later. */
  get(key: string): Promise<Bytes | undefined> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ key, resolve, reject });
      if (this.#batches < BATCHES_MAX) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#batches += 1;
    while (this.#waiting.length > 0) {
      const taken = this.#waiting.slice(0, KEYS_PER_BATCH_MAX);
      this.#waiting = this.#waiting.slice(taken.length);
      try {
        const values = await this.#readMany(taken.map(({ key }) => key));
        for (const [i, { resolve }] of taken.entries()) resolve(values[i]);
      } catch (error) {
        for (const { reject } of taken) reject(error);
      }
    }
    this.#batches -= 1;
  }
}

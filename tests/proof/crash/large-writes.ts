/** Writers whose values are large enough that the engine flushes and compacts. */

import type { Site } from '../../../tools/cluster/builder.ts';
import { inParallel } from '../../../tools/cluster/load.ts';
import type { Acknowledged } from './recording.ts';

const VALUE_BYTES = 6000;
const WRITERS = 4;
const PATHS = 97;

export class LargeWrites {
  readonly acknowledged: Acknowledged[] = [];
  readonly #site: () => Site;
  #next = 0;

  /** `site` is called before each write, and returns its target. */
  constructor(site: () => Site) {
    this.#site = site;
  }

  /** Writes until `end` have been written since the beginning. */
  async upTo(end: number): Promise<void> {
    const numbers = Array.from({ length: end - this.#next }, () => this.#next++);
    await inParallel(numbers, WRITERS, async (i) => {
      const path = `w${i % WRITERS}/k${i % PATHS}`;
      const value = `${i}:${'x'.repeat(i % 5 === 0 ? VALUE_BYTES * 4 : VALUE_BYTES)}`;
      await this.#site().must('POST', `secret/data/${path}`, { data: { value } });
      this.acknowledged.push({ path, value, time: Date.now() });
    });
  }
}

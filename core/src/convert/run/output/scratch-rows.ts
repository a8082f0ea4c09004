/** The scratch storage, with writes gathered into large commits. Those of a failed commit wait for the next. */
import type { Bytes } from '../../../base/bytes.ts';
import {
  type Entry,
  type FencingToken,
  prefixEnd,
  type Range,
  rangeAfter,
  type StorageEngine,
  type Write,
} from '../../../storage/engine/engine.ts';

const COMMIT_ROWS = 2048;
const COMMIT_BYTES = 1024 * 1024;
const PAGE_ROWS = 512;
const PAGE_BYTES = 256 * 1024;

export class ScratchRows {
  readonly #engine: StorageEngine;
  readonly #fence: FencingToken;
  readonly #waiting = new Map<string, Write>();
  #waitingBytes = 0;

  constructor(engine: StorageEngine, fence: FencingToken) {
    this.#engine = engine;
    this.#fence = fence;
  }

  async get(key: string): Promise<Bytes | undefined> {
    const waiting = this.#waiting.get(key);
    return waiting === undefined ? this.#engine.get(key) : waiting.value;
  }

  /** Later reads see all of `writes`, even when this fails. */
  async write(writes: readonly Write[]): Promise<void> {
    for (const write of writes) {
      this.#waiting.set(write.key, write);
      this.#waitingBytes += sizeOf(write);
    }
    if (this.#waiting.size >= COMMIT_ROWS || this.#waitingBytes >= COMMIT_BYTES) await this.#flush();
  }

  /** The first rows of `range`; none only when it is empty. */
  async page(range: Range): Promise<readonly Entry[]> {
    await this.#flush();
    return this.#engine.range({ ...range, limit: Math.min(range.limit, PAGE_ROWS), bytesMax: PAGE_BYTES });
  }

  async *pages(whole: Range): AsyncGenerator<readonly Entry[]> {
    for (let range = whole; ;) {
      const page = await this.page(range);
      const last = page.at(-1);
      if (last === undefined) return;
      yield page;
      range = rangeAfter(range, last.key);
    }
  }

  async #flush(): Promise<void> {
    let [batch, bytes]: [Write[], number] = [[], 0];
    for (const write of this.#waiting.values()) {
      batch.push(write);
      bytes += sizeOf(write);
      if (batch.length < 2 * COMMIT_ROWS && bytes < 2 * COMMIT_BYTES) continue;
      await this.#engine.commit(batch, this.#fence);
      [batch, bytes] = [[], 0];
    }
    if (batch.length > 0) await this.#engine.commit(batch, this.#fence);
    this.#waiting.clear();
    this.#waitingBytes = 0;
  }
}

export function rowsBelow(prefix: string): Range {
  return { from: prefix, to: prefixEnd(prefix), limit: PAGE_ROWS };
}

function sizeOf({ key, value }: Write): number {
  return key.length + (value?.length ?? 0);
}

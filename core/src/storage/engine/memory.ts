/**
 * The engine that keeps everything in memory: for dev mode, tests and the simulation.
 *
 * The data lives in a `MemoryDisk` that outlives the engine, so that a test can "restart" by opening a new
 * engine over the same disk.
 */
import { assert } from '../../base/assert.ts';
import type { Bytes } from '../../base/bytes.ts';
import { EMPTY } from '../../base/bytes.ts';
import {
  assertBatch,
  assertRange,
  ENGINE_LIMITS,
  type EngineLimits,
  type Entry,
  FencedError,
  type FencingToken,
  type Key,
  type Range,
  type RowEngine,
  type Write,
} from './engine.ts';
import { SortedMap } from './sorted-map.ts';

/** A simulated disk: the state that survives when the process dies. */
export class MemoryDisk {
  readonly rows: SortedMap<Bytes>;
  /** The newest fence handed out by any engine over this disk. */
  fence = 0;

  constructor(rows: SortedMap<Bytes> = new SortedMap()) {
    this.rows = rows;
  }

  /** The disk as a cloned machine would have it. */
  clone(): MemoryDisk {
    const copy = new MemoryDisk(this.rows.clone());
    copy.fence = this.fence;
    return copy;
  }
}

/** The entries of `range` in `rows`, as an engine gives them out: copies, within the limits of the range. */
export function entriesIn(rows: SortedMap<Bytes>, range: Range): readonly Entry[] {
  const entries: Entry[] = [];
  let bytes = 0;
  for (const [key, value] of rows.entries(range.from, range.to, range.reverse)) {
    const given = range.keysOnly === true ? EMPTY : value.slice();
    entries.push({ key, value: given });
    bytes += given.length;
    if (entries.length === range.limit || bytes >= (range.bytesMax ?? Number.POSITIVE_INFINITY)) break;
  }
  return entries;
}

/** An engine over `disk`; `type` is the name it reports. */
export function memoryEngine(type = 'inmem', disk: MemoryDisk = new MemoryDisk()): RowEngine {
  return new MemoryEngine(type, disk);
}

class MemoryEngine implements RowEngine {
  readonly type: string;
  readonly limits: EngineLimits = ENGINE_LIMITS;
  readonly #disk: MemoryDisk;
  #closed = false;

  constructor(type: string, disk: MemoryDisk) {
    this.type = type;
    this.#disk = disk;
  }

  async get(key: Key): Promise<Bytes | undefined> {
    assert(!this.#closed, 'get from a closed engine');
    return this.#disk.rows.get(key)?.slice();
  }

  async range(range: Range): Promise<readonly Entry[]> {
    assert(!this.#closed, 'range of a closed engine');
    assertRange(range, this.limits);
    return entriesIn(this.#disk.rows, range);
  }

  async acquire(): Promise<FencingToken> {
    assert(!this.#closed, 'acquire on a closed engine');
    this.#disk.fence += 1;
    return { token: this.#disk.fence };
  }

  async commit(writes: readonly Write[], fence: FencingToken): Promise<void> {
    assert(!this.#closed, 'commit to a closed engine');
    assertBatch(writes, this.limits);
    if (fence.token !== this.#disk.fence) throw new FencedError('another writer has taken over the storage');
    for (const { key, value } of writes) {
      if (value === undefined) this.#disk.rows.delete(key);
      else this.#disk.rows.set(key, value.slice());
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
  }
}

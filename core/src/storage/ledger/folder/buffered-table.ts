/**
 * A table plus a write-behind buffer of the rows that are in the WAL but not yet in the table. They are written in batches after
 * their commits.
 */
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import { type Entry, isWithin, type Key, type Range, rangeAfter, type Write } from '../../engine/engine.ts';
import { compareKeys, lowerBound } from '../../engine/key-order.ts';
import type { Table } from '../../engine/volume.ts';

const BATCH_ROWS = 256;
const BATCH_BYTES: number = 512 * 1024;
const WRITE_ROWS_MAX = 4096;
const WRITE_BYTES_MAX: number = 4 * 1024 * 1024;

type Rows = Map<Key, Bytes | undefined>;

/** One range read sorts this many new keys in, and checks the remaining ones individually. */
const STEP_KEYS = 64;

/**
 * Rows that are not yet written to their table; undefined is a deletion. Only range reads sort the keys, so writes alone pay
 * nothing for it.
 */
class BufferedRows extends Map<Key, Bytes | undefined> {
  readonly #sorted: Key[] = [];
  readonly #unsorted: Key[] = [];

  override set(key: Key, value: Bytes | undefined): this {
    const { size } = this;
    if (super.set(key, value).size > size) this.#unsorted.push(key);
    return this;
  }

  /** Returns the keys within `range`, in no particular order. */
  keysWithin(range: Range): readonly Key[] {
    const sorted = this.#sorted;
    for (const key of this.#unsorted.splice(-STEP_KEYS)) sorted.splice(lowerBound(sorted, key), 0, key);
    const end = range.to === undefined ? sorted.length : lowerBound(sorted, range.to);
    return sorted
      .slice(lowerBound(sorted, range.from), end)
      .concat(this.#unsorted.filter((key) => isWithin(key, range)));
  }
}

export class BufferedTable {
  readonly table: Table;
  readonly #syncWal: () => Promise<void>;
  readonly #mutex = new Mutex();
  #newer = new BufferedRows();
  #newerBytes = 0;
  /** Rows that are being written to the table. They stay here after a failure. */
  #older = new BufferedRows();
  #olderBytes = 0;

  constructor(table: Table, syncWal: () => Promise<void>) {
    this.#syncWal = syncWal;
    this.table = table;
  }

  get bytes(): number {
    return this.#newerBytes + this.#olderBytes;
  }

  /** Whether enough rows are buffered that the owner should call `drain`. */
  get isDue(): boolean {
    return this.#newer.size >= BATCH_ROWS || this.#newerBytes >= BATCH_BYTES;
  }

  set(key: Key, value: Bytes | undefined): void {
    this.#newer.set(key, value);
    this.#newerBytes += key.length + (value?.length ?? 0);
  }

  async get(key: Key): Promise<Bytes | undefined> {
    if (this.#newer.has(key)) return this.#newer.get(key)?.slice();
    return this.#older.has(key) ? this.#older.get(key)?.slice() : await this.table.get(key);
  }

  async range(range: Range): Promise<readonly Entry[]> {
    const buffered: Rows = new Map();
    for (const rows of [this.#older, this.#newer]) {
      for (const key of rows.keysWithin(range)) buffered.set(key, rows.get(key));
    }
    if (buffered.size === 0) return this.table.range(range);
    const { limit, bytesMax = Number.POSITIVE_INFINITY } = range;
    const entries: Entry[] = [];
    let bytes = 0;
    for await (const page of this.#merged(range, buffered)) {
      for (const entry of page) {
        bytes += entry.value.length;
        entries.push(
          !range.keysOnly && buffered.has(entry.key) ? { key: entry.key, value: entry.value.slice() } : entry,
        );
        if (entries.length === limit || bytes >= bytesMax) return entries;
      }
    }
    return entries;
  }

  /** Resolves when the table has every row that was set before the call. */
  drain(): Promise<void> {
    return this.#mutex.run(async () => {
      await this.#writeOlder();
      [this.#older, this.#newer] = [this.#newer, new BufferedRows()];
      [this.#olderBytes, this.#newerBytes] = [this.#newerBytes, 0];
      await this.#writeOlder();
    });
  }

  async #writeOlder(): Promise<void> {
    if (this.#older.size === 0) return;
    // Sync the WAL first, because a row may reach the disk as soon as the table has it.
    await this.#syncWal();
    let batch: Write[] = [];
    let bytes = 0;
    for (const [key, value] of this.#older) {
      bytes += value?.length ?? 0;
      if (batch.push({ key, value }) < WRITE_ROWS_MAX && bytes < WRITE_BYTES_MAX) continue;
      await this.table.write(batch);
      [batch, bytes] = [[], 0];
    }
    if (batch.length > 0) await this.table.write(batch);
    this.#older = new BufferedRows();
    this.#olderBytes = 0;
  }

  /** Merges the table's rows with the buffered ones, page by page. The values of buffered rows are not copied yet. */
  async *#merged(range: Range, buffered: Rows): AsyncGenerator<readonly Entry[]> {
    const sign = range.reverse === true ? -1 : 1;
    const added: Entry[] = [];
    for (const [key, value] of buffered)
      if (value) added.push({ key, value: range.keysOnly ? EMPTY : value });
    // Sorted in reverse, so that the next entry is the last element.
    added.sort((a, b) => sign * compareKeys(b.key, a.key));
    const limit = Math.min(range.limit + buffered.size - added.length, this.table.limits.rangeEntriesMax);
    for (let rest: Range | undefined = { ...range, limit }; rest !== undefined;) {
      const page: readonly Entry[] = await this.table.range(rest);
      const merged: Entry[] = [];
      let bytes = 0;
      for (const entry of page) {
        while (added.length > 0 && sign * compareKeys((added.at(-1) as Entry).key, entry.key) <= 0)
          merged.push(added.pop() as Entry);
        if (!buffered.has(entry.key)) merged.push(entry);
        bytes += entry.value.length;
      }
      yield merged;
      const isCut = page.length === limit || bytes >= (range.bytesMax ?? Number.POSITIVE_INFINITY);
      const last = page.at(-1);
      rest = isCut && last !== undefined ? rangeAfter(rest, last.key) : undefined;
    }
    yield added.reverse();
  }
}

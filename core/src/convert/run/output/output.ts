/**
 * The output of a conversion from Vault or OpenBao, in scratch storage. Each converted entry (an item) has a rank, its position
 * in the order of a run, and each of its writes is a version of a key. An item reads the last version before its own rank. So it
 * sees in a later run exactly what it would see in a run from scratch.
 *
 *   o/<key>                      the last version: the output
 *   v/<key length>/<key><rank>   earlier versions
 *   d/<key>                      the output has changed since `markApplied`
 */
import { type Bytes, EMPTY, sameValue, text } from '../../../base/bytes.ts';
import { RecentlyUsed } from '../../../base/recently-used.ts';
import { slabBytes, slabUtf8 } from '../../../base/slab.ts';
import type { Parse } from '../../../storage/barrier/store.ts';
import { type Entry, prefixEnd, type Range, type Write } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { OutputKeys } from './output-keys.ts';
import { rowsBelow, type ScratchRows } from './scratch-rows.ts';

/** Plaintext by key; undefined deletes. */
export type Writes = ReadonlyMap<string, Bytes | undefined>;

/** One version of a key. Its readers share it, with what they have parsed. */
export type Version = {
  readonly rank: string;
  readonly value: Bytes | undefined;
  form?: { readonly parse: Parse<unknown>; readonly parsed: unknown };
};

/** Keys below it are only for other items. They sort before those of the ledger. */
export const LINKS = 'links/';

const LAST = 'o/';
const CHANGED = 'd/';
const CACHE_BYTES_MAX = 4 * 1024 * 1024;
const CACHED_ENTRY_BYTES = 512;
/** A row is the length of the rank, the rank, and the ciphertext, of which a deletion has none. */
const LENGTH_BYTES = 3;

export class Output {
  readonly #rows: ScratchRows;
  readonly #keys: OutputKeys;
  readonly #lastVersions = new RecentlyUsed<Version>(CACHE_BYTES_MAX);
  #wasApplied = false;

  constructor(rows: ScratchRows, keys: OutputKeys) {
    this.#rows = rows;
    this.#keys = keys;
  }

  async read(key: string, rank: string): Promise<Version> {
    let last = this.#lastVersions.get(key);
    if (last === undefined) {
      last = this.#versionOf(key, await this.#rows.get(LAST + key));
      this.#lastVersions.set(key, last, CACHED_ENTRY_BYTES + (last.value?.length ?? 0));
    }
    return compareKeys(last.rank, rank) < 0
      ? last
      : this.#versionOf(key, (await this.#before(key, rank))?.value);
  }

  /** Returns a key's value as the last item left it. */
  async get(key: string): Promise<Bytes | undefined> {
    return this.#versionOf(key, await this.#rows.get(LAST + key)).value;
  }

  /** The first keys of the range that exist for the item at `rank`. */
  async keys({ from, to, limit }: Range, rank: string): Promise<readonly string[]> {
    const found: string[] = [];
    const range = { from: LAST + from, to: to === undefined ? prefixEnd(LAST) : LAST + to, limit };
    for await (const page of this.#rows.pages(range)) {
      for (const last of page) {
        const key = last.key.slice(LAST.length);
        const seen = compareKeys(rankIn(last.value), rank) < 0 ? last : await this.#before(key, rank);
        if (seen !== undefined && ciphertextIn(seen.value).length > 0 && found.push(key) === limit)
          return found;
      }
    }
    return found;
  }

  /** Applies writes in place, for a conversion that runs once and needs no versions. */
  overwrite(writes: Writes): Promise<void> {
    const rows: Write[] = [];
    for (const [key, value] of writes) {
      this.#lastVersions.delete(key);
      rows.push({ key: LAST + key, value: value && this.#rowOf(key, '', value) });
    }
    return this.#rows.write(rows);
  }

  /** The rows that turn the version of `key` at `rank` into `value`. None when it has that value. */
  async revise(key: string, rank: string, value: Bytes | undefined): Promise<readonly Write[]> {
    const last = await this.#rows.get(LAST + key);
    if (last === undefined) return this.#newLast(key, this.#rowOf(key, rank, value));
    const order = compareKeys(rankIn(last), rank);
    if (order < 0)
      return [
        { key: earlierKey(key, rankIn(last)), value: last },
        ...this.#newLast(key, this.#rowOf(key, rank, value)),
      ];
    const own = order === 0 ? last : await this.#rows.get(earlierKey(key, rank));
    if (own !== undefined && sameValue(this.#versionOf(key, own).value, value)) return [];
    const row = this.#rowOf(key, rank, value);
    return order === 0 ? this.#newLast(key, row) : [{ key: earlierKey(key, rank), value: row }];
  }

  /** Returns the rows that remove the version of `key` at `rank`. */
  async retract(key: string, rank: string): Promise<readonly Write[]> {
    const last = await this.#rows.get(LAST + key);
    if (last === undefined || rankIn(last) !== rank)
      return [{ key: earlierKey(key, rank), value: undefined }];
    const before = await this.#before(key, rank);
    return [...(before ? [{ key: before.key, value: undefined }] : []), ...this.#newLast(key, before?.value)];
  }

  /** The whole output as ciphertext, in key order. */
  async *entries(): AsyncGenerator<readonly Entry[]> {
    for await (const page of this.#rows.pages(ofLedger(LAST))) {
      yield page
        .map(({ key, value }) => ({ key: key.slice(LAST.length), value: ciphertextIn(value) }))
        .filter(({ value }) => value.length > 0);
    }
  }

  /** Yields the changes in plaintext. Before the first `markApplied` they are the whole output. */
  async *changes(): AsyncGenerator<Write> {
    const prefix = this.#wasApplied ? CHANGED : LAST;
    for await (const page of this.#rows.pages({ ...ofLedger(prefix), keysOnly: true })) {
      for (const row of page) {
        const key = row.key.slice(prefix.length);
        yield { key, value: await this.get(key) };
      }
    }
  }

  async markApplied(): Promise<void> {
    this.#wasApplied = true;
    for await (const page of this.#rows.pages(rowsBelow(CHANGED)))
      await this.#rows.write(page.map(({ key }) => ({ key, value: undefined })));
  }

  forgetPlaintext(): void {
    this.#lastVersions.clear();
  }

  #newLast(key: string, row: Bytes | undefined): readonly Write[] {
    this.#lastVersions.delete(key);
    const write = { key: LAST + key, value: row };
    return this.#wasApplied ? [write, { key: CHANGED + key, value: EMPTY }] : [write];
  }

  async #before(key: string, rank: string): Promise<Entry | undefined> {
    const [row] = await this.#rows.page({
      from: earlierKey(key, ''),
      to: earlierKey(key, rank),
      limit: 1,
      reverse: true,
    });
    return row;
  }

  #rowOf(key: string, rank: string, value: Bytes | undefined): Bytes {
    const name = rank === '' ? EMPTY : slabUtf8(rank);
    const stored = value === undefined ? EMPTY : this.#keys.encrypt(key, value);
    const row = slabBytes(LENGTH_BYTES + name.length + stored.length);
    row.set([name.length >>> 16, name.length >>> 8, name.length]);
    row.set(name, LENGTH_BYTES);
    row.set(stored, LENGTH_BYTES + name.length);
    return row;
  }

  #versionOf(key: string, row: Bytes | undefined): Version {
    if (row === undefined) return { rank: '', value: undefined };
    const stored = ciphertextIn(row);
    return { rank: rankIn(row), value: stored.length === 0 ? undefined : this.#keys.decrypt(key, stored) };
  }
}

function ofLedger(prefix: string): Range {
  return { ...rowsBelow(prefix), from: prefixEnd(prefix + LINKS) };
}

function earlierKey(key: string, rank: string): string {
  return `v/${key.length}/${key}${rank}`;
}

function rankEnd(row: Bytes): number {
  return LENGTH_BYTES + (((row[0] ?? 0) << 16) | ((row[1] ?? 0) << 8) | (row[2] ?? 0));
}

function rankIn(row: Bytes): string {
  return text(row.subarray(LENGTH_BYTES, rankEnd(row)));
}

function ciphertextIn(row: Bytes): Bytes {
  return row.subarray(rankEnd(row));
}

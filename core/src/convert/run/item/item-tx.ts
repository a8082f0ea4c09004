/**
 * The transaction in which one Vault or OpenBao entry (an item) is converted. It buffers the item's writes, and reads the output
 * of the items before it, as ordered by `rank`. Keys below LINKS are temporary indexes for later items, and never reach the
 * ledger.
 */
import { assert } from '../../../base/assert.ts';
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { PATH_BYTES_MAX } from '../../../base/limits.ts';
import { UNENCRYPTED_KEYS } from '../../../storage/barrier/barrier.ts';
import { checkEntrySize } from '../../../storage/barrier/barrier-tx.ts';
import { listNames, scanKeys } from '../../../storage/barrier/listing.ts';
import type { Parse, Tx } from '../../../storage/barrier/store.ts';
import { type Entry, isWithin, type Range } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Inputs } from '../inputs.ts';
import { LINKS, type Output, type Version } from '../output/output.ts';

export type ItemTxDeps = {
  readonly output: Output;
  readonly rank: string;
  readonly inputs: Inputs | undefined;
  readonly entryBytesMax: number | undefined;
  /** Called with a failure of the scratch storage. */
  readonly abort: (error: unknown) => never;
};

const REPLICATED = /^(?:shared|local)\//;
const KEY_CHARACTERS_MAX = 2 * PATH_BYTES_MAX;

export class ItemTx implements Tx {
  /** Converted data has never been in a performance replication set, so the reads that check for one are skipped. */
  readonly isOutsideSet = true;
  readonly writes: Map<string, Bytes | undefined> = new Map();
  readonly #deps: ItemTxDeps;
  /** For each open savepoint, what its keys had in `writes` before. */
  readonly #savepoints: Map<string, Bytes | undefined | 'unwritten'>[] = [];
  /**
   * A cache of this item's writes after parsing. The conversion of the mount tables looks up each of thousands of mounts in what
   * it has just written.
   */
  #parsed: Map<string, Omit<Version, 'rank'>> | undefined;

  constructor(deps: ItemTxDeps) {
    this.#deps = deps;
  }

  async get(key: string): Promise<Bytes | undefined> {
    return this.writes.has(key) ? this.writes.get(key) : (await this.#read(key)).value?.slice();
  }

  async parsed<T>(key: string, parse: Parse<T>): Promise<T | undefined> {
    const version: Omit<Version, 'rank'> = this.writes.has(key) ? this.#written(key) : await this.#read(key);
    if (version.value === undefined) return undefined;
    if (version.form?.parse !== parse) version.form = { parse, parsed: parse(version.value) };
    // This same parse function produced it.
    return version.form.parsed as T;
  }

  list(prefix: string, page?: Parameters<Tx['list']>[1]): Promise<readonly string[]> {
    return listNames((range) => this.#range(prefix, range), prefix, page);
  }

  scan(prefix: string, limit: number, after?: string): Promise<readonly string[]> {
    return scanKeys((range) => this.#range(prefix, range), prefix, limit, after);
  }

  put(key: string, value: Bytes): void {
    checkEntrySize(key, value, this.#deps.entryBytesMax);
    this.#write(key, value);
  }

  delete(key: string): void {
    this.#write(key, undefined);
  }

  /** Does nothing. Commit callbacks wake jobs, log and count, none of which applies to data that is not served yet. */
  afterCommit(): void {}

  /** Undoes the writes of `work` when it throws. */
  async savepoint<T>(work: () => Promise<T>): Promise<T> {
    const before = new Map<string, Bytes | undefined | 'unwritten'>();
    this.#savepoints.push(before);
    try {
      return await work();
    } catch (error) {
      for (const [key, value] of before) {
        if (value === 'unwritten') this.writes.delete(key);
        else this.writes.set(key, value);
      }
      throw error;
    } finally {
      assert(this.#savepoints.pop() === before, 'the parts and writes of an item take turns');
    }
  }

  /** Whether the innermost savepoint has changed an entry of the ledger. */
  hasWritten(): boolean {
    return [...(this.#savepoints.at(-1) ?? [])].some(
      ([key, before]) => !key.startsWith(LINKS) && this.writes.has(key) && this.writes.get(key) !== before,
    );
  }

  #write(key: string, value: Bytes | undefined): void {
    assert(
      (REPLICATED.test(key) || key.startsWith(LINKS)) && !UNENCRYPTED_KEYS.has(key),
      'an item writes encrypted, replicated entries',
    );
    if (key.length > KEY_CHARACTERS_MAX || !key.isWellFormed())
      throw new Unconvertible('its name is too long, or is not valid Unicode');
    for (const before of this.#savepoints)
      if (!before.has(key)) before.set(key, this.writes.has(key) ? this.writes.get(key) : 'unwritten');
    this.writes.set(key, value);
  }

  #written(key: string): Omit<Version, 'rank'> {
    const [value, known] = [this.writes.get(key), this.#parsed?.get(key)];
    if (known !== undefined && known.value === value) return known;
    const version = { value };
    this.#parsed = (this.#parsed ?? new Map()).set(key, version);
    return version;
  }

  #read(key: string): Promise<Version> {
    const { output, rank, inputs, abort } = this.#deps;
    inputs?.add('output', key);
    return output.read(key, rank).catch(abort);
  }

  async #range(prefix: string, range: Range): Promise<readonly Entry[]> {
    assert(prefix.endsWith('/'), 'a prefix ends with "/"');
    const { output, rank, inputs, abort } = this.#deps;
    inputs?.add('output', prefix);
    const own = [...this.writes.keys()].filter((key) => isWithin(key, range));
    const stored = await output.keys({ ...range, limit: range.limit + own.length }, rank).catch(abort);
    return [
      ...stored.filter((key) => !this.writes.has(key)),
      ...own.filter((key) => this.writes.get(key) !== undefined),
    ]
      .sort(compareKeys)
      .slice(0, range.limit)
      .map((key) => ({ key, value: EMPTY }));
  }
}

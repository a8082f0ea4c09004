/**
 * Plaintext entries read or found missing, with what was parsed from them. Only a node that serves, or is a DR secondary, has one.
 *
 * Invariant: an entry here is the durable one. The ledger names each key that changes, in the step in which it does.
 */

import type { Bytes } from '../base/bytes.ts';
import { BARRIER_CACHE_BYTES_MAX } from '../base/limits.ts';
import { RecentlyUsed } from '../base/recently-used.ts';
import { CacheAdmission } from './cache-admission.ts';
import type { Parse, ParsedForm } from './store.ts';

/** Memory of an entry beside its key and value: map, list, array and its buffer. */
const ENTRY_OVERHEAD_BYTES = 400;
/** Memory of a parsed document for each byte of its JSON, about. */
const PARSED_BYTES_PER_BYTE = 2;

/** Until this part of it is used, the cache takes every entry that is read. */
const OPEN_PART = 1 / 2;

/** The bytes are the cache's own: nobody may change them. An undefined value says that there is no such entry. */
export type Cached = {
  readonly value: Bytes | undefined;
  parse: Parse<unknown> | undefined;
  parsed: unknown;
};

/** Commits under way that write one key. `events` counts their beginnings and the changes of the key since the first. */
type Writing = { commits: number; events: number; readonly wanted: boolean };

/** The beginning of one commit, and the change that it makes itself. */
const EVENTS_OF_ONE_COMMIT = 2;

export class EntryCache {
  readonly #entries: RecentlyUsed<Cached | undefined>;
  readonly #writing = new Map<string, Writing>();
  readonly #openBytesMax: number;
  #admission: CacheAdmission | undefined;
  #enabled = false;

  constructor(bytesMax: number = BARRIER_CACHE_BYTES_MAX) {
    this.#entries = new RecentlyUsed(bytesMax);
    this.#openBytesMax = OPEN_PART * bytesMax;
  }

  get enabled(): boolean {
    return this.#enabled;
  }

  enable(enabled: boolean): void {
    this.#enabled = enabled;
    if (!enabled) this.clear();
  }

  get(key: string): Cached | undefined {
    return this.#entries.get(key);
  }

  /** What `parse` makes of `cached`, which `get` has just given for `key`. */
  parsed<T>(key: string, cached: Cached, parse: Parse<T>): T | undefined {
    const { value } = cached;
    if (value === undefined) return undefined;
    if (cached.parse !== parse) this.#setParsed(key, cached, parse, parse(value));
    // This very function made it.
    return cached.parsed as T;
  }

  /** `set` for an entry that was read after a miss, if it is likely to be read again. */
  offer(key: string, value: Bytes | undefined): void {
    if (this.#entries.weight > this.#openBytesMax) {
      this.#admission ??= new CacheAdmission();
      if (!this.#admission.admits(key)) return;
    }
    this.set(key, value);
  }

  set(key: string, value: Bytes | undefined): void {
    if (!this.#enabled) return;
    this.#entries.set(key, { value: value?.slice(), parse: undefined, parsed: undefined }, cost(key, value));
  }

  /**
   * Runs the `commit` of `writes`. An entry that was here stays, with its new value. When anything else has touched its key
   * meanwhile, only the ledger knows which value came last, and the next read asks there.
   */
  async through<T>(
    writes: ReadonlyMap<string, Bytes | undefined>,
    commit: () => Promise<T>,
    forms?: ReadonlyMap<Bytes, ParsedForm>,
  ): Promise<T> {
    const begun = [...writes].map(([key, value]) => ({ key, value, writing: this.#begin(key) }));
    try {
      const result = await commit();
      for (const { key, value, writing } of begun) {
        // The deletion of a missing entry is no change, so its events prove nothing.
        if (value === undefined || !writing.wanted) continue;
        if (writing.events === EVENTS_OF_ONE_COMMIT) this.set(key, value);
        const form = forms?.get(value);
        const cached = form && writing.events === EVENTS_OF_ONE_COMMIT ? this.get(key) : undefined;
        if (form && cached) this.#setParsed(key, cached, form.parse, form.build());
      }
      return result;
    } finally {
      for (const { key, writing } of begun) {
        writing.commits -= 1;
        if (writing.commits === 0) this.#writing.delete(key);
      }
    }
  }

  forget(key: string): void {
    const writing = this.#writing.get(key);
    // A key that is about to come back keeps its place: each deletion leaves a hole in the map that lookups walk over.
    if (writing?.wanted) this.#entries.set(key, undefined, cost(key, undefined));
    else this.#entries.delete(key);
    if (writing !== undefined) writing.events += 1;
  }

  clear(): void {
    this.#entries.clear();
    for (const writing of this.#writing.values()) writing.events = Number.POSITIVE_INFINITY;
  }

  #setParsed(key: string, cached: Cached, parse: Parse<unknown>, parsed: unknown): void {
    const { value } = cached;
    cached.parsed = parsed;
    cached.parse = parse;
    this.#entries.set(key, cached, cost(key, value) + PARSED_BYTES_PER_BYTE * (value?.length ?? 0));
  }

  #begin(key: string): Writing {
    const writing = this.#writing.get(key) ?? { commits: 0, events: 0, wanted: this.get(key) !== undefined };
    this.#writing.set(key, writing);
    writing.commits += 1;
    writing.events += 1;
    return writing;
  }
}

function cost(key: string, value: Bytes | undefined): number {
  return ENTRY_OVERHEAD_BYTES + 2 * key.length + (value?.length ?? 0);
}

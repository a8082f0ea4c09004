/**
 * A cache of plaintext entries, including missing ones, and of their parsed forms. Only a node that serves, or is a DR secondary,
 * has one. Each entry is charged to an owner (a tenant, or the system), whose share decides what is evicted. Derived values are
 * listings and other results that were computed from entries.
 *
 * Invariant: an entry here is the durable one. The ledger names each key that changes, in the step in which it does.
 */

import { assert } from '../../base/assert.ts';
import type { Bytes } from '../../base/bytes.ts';
import {
  BARRIER_CACHE_BYTES_MAX,
  DERIVED_CACHE_BYTES_MAX,
  LISTING_CACHE_BYTES_MAX,
} from '../../base/limits.ts';
import type { Namespace } from '../../base/namespace.ts';
import { RecentlyUsed } from '../../base/recently-used.ts';
import type { Owner } from '../../base/shares.ts';
import { ADOPTION_KEY, PENDING_ADOPTION_KEY } from './barrier.ts';
import { CacheAdmission } from './cache-admission.ts';
import { CacheShares, SPARED_MAX } from './cache-shares.ts';
import { DerivedCache } from './derived-cache.ts';
import type { Parse, ParsedForm } from './store.ts';

/** Memory of an entry beside its key and value: map, list, array and its buffer. */
const ENTRY_OVERHEAD_BYTES = 400;
/** Approximate memory of a parsed document per byte of its JSON. */
const PARSED_BYTES_PER_BYTE = 2;
/** An estimate of what OpenSSL holds for a key in use. RSA adds numbers in proportion to the size of the key. */
const KEY_BYTES = 3072;
const KEY_BYTES_PER_BYTE = 4;

/** Until this fraction of the cache is used, it admits every entry that is read. */
const OPEN_PART = 1 / 2;
/** The same for derived values. The rest of that cache is only for values that are requested repeatedly. */
const DERIVED_OPEN_PART = 1 / 5;
const REMEMBERED_MISSES = 4096;

/**
 * A cached entry. The cache owns the bytes, so callers must not change them. An undefined value means that the entry does not
 * exist.
 */
export type CachedEntry = {
  readonly value: Bytes | undefined;
  parse: Parse<unknown> | undefined;
  parsed: unknown;
};

type Entry = CachedEntry & {
  readonly key: string;
  readonly owner: Owner;
  bytes: number;
  spared: number;
  /** The index of the WAL entry that brought the value, where `through` has seen it. */
  writtenAt: number | undefined;
  /** A placeholder for a key that is about to be cached again. Deleting it would leave a hole in the map, which slows lookups. */
  isStale: boolean;
};

/**
 * Commits in progress that write one key. `events` counts their starts, and the changes of the key since the first. `wanted` is
 * set if the key was cached when the first began, so that its new value is cached too.
 */
type Writing = { commits: number; events: number; readonly wanted: boolean };

/** The number of events if only one commit touched the key: its start, and its change of the key. */
const EVENTS_OF_ONE_COMMIT = 2;

export type DerivedCaches = { readonly listings: DerivedCache; readonly values: DerivedCache };

export class EntryCache {
  readonly #entries = new RecentlyUsed<Entry>(Number.POSITIVE_INFINITY);
  readonly #writing = new Map<string, Writing>();
  readonly #bytesMax: number;
  #shares: CacheShares;
  #admission: CacheAdmission | undefined;
  #derived: DerivedCaches | undefined;
  #enabled = false;

  constructor(bytesMax: number = BARRIER_CACHE_BYTES_MAX) {
    this.#bytesMax = bytesMax;
    this.#shares = new CacheShares(bytesMax);
  }

  get enabled(): boolean {
    return this.#enabled;
  }

  /** The caches of derived values. They see the same changes, and `clear` closes them. Undefined while caching is off. */
  derived(): DerivedCaches | undefined {
    if (!this.#enabled) return undefined;
    this.#derived ??= {
      // Most folders are listed once, such as those of a token that is revoked.
      listings: new DerivedCache(LISTING_CACHE_BYTES_MAX, 0),
      values: new DerivedCache(DERIVED_CACHE_BYTES_MAX, DERIVED_OPEN_PART * DERIVED_CACHE_BYTES_MAX),
    };
    return this.#derived;
  }

  enable(enabled: boolean): void {
    this.#enabled = enabled;
    if (!enabled) this.clear();
  }

  get(key: string): CachedEntry | undefined {
    const entry = this.#entries.get(key);
    return entry?.isStale ? undefined : entry;
  }

  /** The entry, only if its value is the one that the WAL entry `index` wrote. */
  writtenAt(key: string, index: number): CachedEntry | undefined {
    const entry = this.#entries.get(key);
    return entry?.writtenAt === index && !entry.isStale ? entry : undefined;
  }

  /** Returns the parsed form of `cached`, which `get` has just returned for `key`. */
  parsed<T>(key: string, cached: CachedEntry, parse: Parse<T>): T | undefined {
    const { value } = cached;
    if (value === undefined) return undefined;
    if (cached.parse !== parse) this.#setParsed(key, cached, parse, parse(value));
    // The same parse function produced it.
    return cached.parsed as T;
  }

  /** Like `set`, for an entry that was read after a miss. A well-filled cache skips it unless it is likely to be read again. */
  offer(key: string, value: Bytes | undefined, reader?: Namespace): void {
    if (this.#shares.held() > OPEN_PART * this.#bytesMax) {
      this.#admission ??= new CacheAdmission(REMEMBERED_MISSES);
      if (!this.#admission.admits(key)) return;
    }
    this.set(key, value, reader);
  }

  /** Caches an entry. One that is already cached keeps its owner. */
  set(key: string, value: Bytes | undefined, reader?: Namespace, writtenAt?: number): void {
    if (!this.#enabled) return;
    const before = this.#entries.get(key);
    const entry: Entry = {
      value: value?.slice(),
      parse: undefined,
      parsed: undefined,
      isStale: false,
      key,
      owner: before?.owner ?? this.#shares.ownerOfKey(key, reader),
      bytes: before?.bytes ?? 0,
      spared: 0,
      writtenAt,
    };
    this.#entries.set(key, entry);
    this.#resize(entry, cost(key, value));
  }

  /**
   * Runs `commit`, and updates the cached entries among `writes` (write-through). If anything else has touched a key meanwhile,
   * only the ledger knows which value came last, so the next read goes there.
   */
  async through<T>(
    writes: ReadonlyMap<string, Bytes | undefined>,
    commit: () => Promise<T>,
    forms?: ReadonlyMap<Bytes, ParsedForm>,
    indexOf?: (result: T) => number | undefined,
  ): Promise<T> {
    const begun = [...writes].map(([key, value]) => ({ key, value, writing: this.#begin(key) }));
    try {
      const result = await commit();
      for (const { key, value, writing } of begun) {
        // The deletion of a missing entry is no change, so its events prove nothing.
        if (value === undefined || !writing.wanted) continue;
        if (writing.events === EVENTS_OF_ONE_COMMIT) this.set(key, value, undefined, indexOf?.(result));
        const form = forms?.get(value);
        const cached = form && writing.events === EVENTS_OF_ONE_COMMIT ? this.get(key) : undefined;
        if (form && cached) this.#setParsed(key, cached, form.parse, form.build());
      }
      return result;
    } finally {
      for (const { key, writing } of begun) {
        writing.commits -= 1;
        if (writing.commits > 0) continue;
        this.#writing.delete(key);
        const entry = writing.wanted ? this.#entries.get(key) : undefined;
        if (entry?.isStale) this.#delete(entry);
      }
    }
  }

  /**
   * Invalidates `key`, and the values derived from it. The two adoption keys mark a forced reindex, which may change any entry,
   * so they clear the whole cache.
   */
  forget(key: string): void {
    if (key === ADOPTION_KEY || key === PENDING_ADOPTION_KEY) this.clear();
    this.#derived?.listings.forget(key);
    this.#derived?.values.forget(key);
    const writing = this.#writing.get(key);
    const entry = this.#entries.get(key);
    if (entry && writing?.wanted) entry.isStale = true;
    else if (entry) this.#delete(entry);
    if (writing !== undefined) writing.events += 1;
  }

  forgetListings(): void {
    this.#derived?.listings.forgetListings();
    this.#derived?.values.forgetListings();
  }

  clear(): void {
    this.#derived?.listings.close();
    this.#derived?.values.close();
    this.#derived = undefined;
    this.#entries.clear();
    this.#shares = new CacheShares(this.#bytesMax);
    for (const writing of this.#writing.values()) writing.events = Number.POSITIVE_INFINITY;
  }

  #setParsed(key: string, cached: CachedEntry, parse: Parse<unknown>, parsed: unknown): void {
    const { value } = cached;
    cached.parsed = parsed;
    cached.parse = parse;
    const entry = this.#entries.get(key);
    if (entry === undefined || value === undefined) return;
    const keys = parse.keysIn?.(value) ?? 0;
    const perByte = PARSED_BYTES_PER_BYTE + (keys > 0 ? KEY_BYTES_PER_BYTE : 0);
    this.#resize(entry, cost(key, value) + perByte * value.length + KEY_BYTES * keys);
  }

  /** An entry above the size limit is not cached, and evicts no other. */
  #resize(entry: Entry, bytes: number): void {
    if (bytes > this.#bytesMax) {
      this.#delete(entry);
      return;
    }
    const shares = this.#shares;
    while (shares.held() + bytes - entry.bytes > this.#bytesMax) {
      const oldest = this.#entries.oldest();
      assert(oldest !== undefined, 'a full cache has entries');
      const stays =
        oldest === entry || (oldest.spared++ < SPARED_MAX && shares.spares(oldest.owner, entry.owner));
      if (stays) this.#entries.get(oldest.key);
      else this.#delete(oldest);
    }
    shares.change(entry.owner, bytes - entry.bytes);
    entry.bytes = bytes;
  }

  #delete({ key, owner, bytes }: Entry): void {
    this.#entries.delete(key);
    this.#shares.change(owner, -bytes);
  }

  #begin(key: string): Writing {
    const writing = this.#writing.getOrInsertComputed(key, () => ({
      commits: 0,
      events: 0,
      wanted: this.get(key) !== undefined,
    }));
    writing.commits += 1;
    writing.events += 1;
    return writing;
  }
}

function cost(key: string, value: Bytes | undefined): number {
  return ENTRY_OVERHEAD_BYTES + 2 * key.length + (value?.length ?? 0);
}

/**
 * A cache of values that were computed from stored entries. Each records the keys and folders (its sources) and the other derived
 * values (its parts) that it depends on.
 *
 * Invariants:
 * - `get` gives a value only while no commit has changed any of these. The ledger names each key in the step in which it changes.
 * - A value stays, and its bytes count once, while another one here was computed from it. So sharing cannot exceed the bound.
 */
import { assert } from '../../base/assert.ts';
import type { Namespace } from '../../base/namespace.ts';
import { RecentlyUsed } from '../../base/recently-used.ts';
import type { Owner } from '../../base/shares.ts';
import type { ReadSet } from '../ledger/ledger.ts';
import { CacheAdmission } from './cache-admission.ts';
import { CacheShares, SPARED_MAX } from './cache-shares.ts';

/** Memory overhead of a value with its map slots, of a source besides its key, and of a reference. */
const DERIVED_BYTES = 360;
const SOURCE_BYTES = 150;
const PART_BYTES = 8;
/** The cache remembers more misses than it can hold values, so whatever fits is admitted at about its second use. */
const BYTES_PER_MISS = 512;

/** A key, or a prefix that ends with "/". The cache has one for all values that were read from it since its last change. */
type Source = { readonly key: string; readonly isFolder: boolean; users: number; hasChanged: boolean };

/** One computed value, with its dependencies and its memory accounting. */
export class Derived {
  /** Undefined until it has been computed. */
  key: string | undefined;
  value: unknown;
  bytes = 0;
  /** Includes its parts. */
  totalBytes = 0;
  sources: Source[] = [];
  parts: Derived[] = [];
  /** Set when it was read from one entry and nothing else. */
  onlyKey: string | undefined;
  /**
   * It depends on a listing that no validation has confirmed yet. On a standby node, such a listing may show commits whose WAL
   * entries the node has not applied.
   */
  mayBeAhead = false;
  /** The tenant whose share of the cache it is charged to. Set while the cache holds it. */
  owner: Owner | undefined;
  /** How many cached values have it as a part. */
  users = 0;
  /** How often it was skipped by eviction. */
  spared = 0;
  /** The cache's count of changes when it was last found current. */
  checkedAt = -1;

  /** Records that the computation read the entry `key`, or listed the folder `key`. */
  readFrom(key: string, isFolder: boolean): void {
    // A standby node does not learn of changes below `own/`.
    assert(!key.startsWith('own/'), 'nothing is derived from own entries');
    const watched = isFolder ? (foldersOf(key).at(-1) ?? key) : key;
    this.sources.push({ key: watched, isFolder, users: 0, hasChanged: false });
    this.mayBeAhead ||= isFolder;
  }

  /** Stores the computed value, and calculates its memory use. */
  finish(key: string, value: unknown, valueBytes: number): void {
    this.key = key;
    this.value = value;
    const [first] = this.sources;
    if (first?.isFolder === false && this.sources.length + this.parts.length === 1) this.onlyKey = first.key;
    // Copy the array to drop its spare capacity.
    this.parts = this.parts.slice();
    this.bytes = DERIVED_BYTES + 2 * key.length + valueBytes + PART_BYTES * this.parts.length;
    for (const source of this.sources) this.bytes += SOURCE_BYTES + source.key.length;
    this.totalBytes = this.parts.reduce((sum, part) => sum + part.totalBytes, this.bytes);
    this.mayBeAhead ||= this.parts.some((part) => part.mayBeAhead || part.key === undefined);
  }
}

export class DerivedCache {
  readonly bytesMax: number;
  readonly #openBytes: number;
  readonly #byKey = new Map<string, Derived>();
  /** Those of `#byKey` without users. Only they can be evicted. */
  readonly #unused = new RecentlyUsed<Derived>(Number.POSITIVE_INFINITY);
  readonly #keys = new Map<string, Source>();
  readonly #folders = new Map<string, Source>();
  readonly #shares: CacheShares;
  #admission: CacheAdmission | undefined;
  /** Counts changes of sources. While it stays the same, a hit need not check its sources. */
  #changes = 0;
  #isClosed = false;

  /** Once it holds `openBytes`, it admits only what is missed repeatedly. */
  constructor(bytesMax: number, openBytes: number) {
    this.bytesMax = bytesMax;
    this.#openBytes = openBytes;
    this.#shares = new CacheShares(bytesMax);
  }

  get bytes(): number {
    return this.#shares.held();
  }

  get(key: string): Derived | undefined {
    const derived = this.#unused.get(key) ?? this.#byKey.get(key);
    if (derived === undefined || this.#isCurrent(derived)) return derived;
    this.#delete(key, derived);
    return undefined;
  }

  /** Records a miss, and returns whether the value is likely to be needed again. */
  admits(key: string): boolean {
    if (this.bytes < this.#openBytes) return true;
    this.#admission ??= new CacheAdmission(Math.ceil(this.bytesMax / BYTES_PER_MISS));
    return this.#admission.admits(key);
  }

  /** Caches `derived`. The caller has checked, with no await since, that nothing it depends on has changed. */
  keep(derived: Derived, reader: Namespace | undefined): void {
    const { key } = derived;
    if (key === undefined || this.#isClosed || derived.totalBytes > this.bytesMax) return;
    if (this.get(key) !== undefined) return;
    const owner = this.#shares.ownerOfDerived(key, reader);
    this.#hold(derived, owner);
    if (derived.users === 0) this.#unused.set(key, derived);
    while (this.bytes > this.bytesMax) {
      const oldest = this.#unused.oldest();
      assert(oldest?.key !== undefined && oldest.owner !== undefined, 'a full cache has an unused value');
      const stays =
        oldest.spared++ < SPARED_MAX && (oldest === derived || this.#shares.spares(oldest.owner, owner));
      if (stays) this.#unused.get(oldest.key);
      else this.#delete(oldest.key, oldest);
    }
  }

  /** Invalidates the values that were read from `key`, or from a listing that includes it. */
  forget(key: string): void {
    this.#changed(this.#keys, key);
    if (this.#folders.size > 0) for (const folder of foldersOf(key)) this.#changed(this.#folders, folder);
  }

  /** Invalidates all listings, as if every folder had changed. */
  forgetListings(): void {
    for (const folder of this.#folders.keys()) this.#changed(this.#folders, folder);
  }

  /**
   * Closes the cache permanently. It learns of no more changes, so transactions in progress must neither read from it nor add to
   * it.
   */
  close(): void {
    this.#isClosed = true;
    for (const map of [this.#byKey, this.#unused, this.#keys, this.#folders]) map.clear();
  }

  /** True when a few lookups show that `derived` was not read from `key`. */
  rulesOut(derived: Derived, key: string): boolean {
    if (this.#isClosed || derived.owner === undefined || !this.#isCurrent(derived)) return false;
    return !this.#keys.has(key) && !foldersOf(key).some((folder) => this.#folders.has(folder));
  }

  #changed(sources: Map<string, Source>, key: string): void {
    const source = sources.get(key);
    if (source === undefined) return;
    source.hasChanged = true;
    sources.delete(key);
    this.#changes += 1;
  }

  #isCurrent(derived: Derived): boolean {
    if (derived.checkedAt === this.#changes) return true;
    for (const source of derived.sources) if (source.hasChanged) return false;
    for (const part of derived.parts) if (!this.#isCurrent(part)) return false;
    derived.checkedAt = this.#changes;
    return true;
  }

  #hold(derived: Derived, owner: Owner): void {
    if (derived.owner !== undefined) return;
    const { key } = derived;
    derived.owner = owner;
    this.#shares.change(owner, derived.bytes);
    derived.sources = derived.sources.map((read) => this.#watch(read));
    for (const part of derived.parts) {
      this.#hold(part, owner);
      if (part.users++ === 0 && this.#isListed(part)) this.#unused.delete(part.key);
    }
    if (key !== undefined && !this.#byKey.has(key)) this.#byKey.set(key, derived);
  }

  #watch({ key, isFolder }: Source): Source {
    const sources = isFolder ? this.#folders : this.#keys;
    const source = sources.get(key) ?? { key, isFolder, users: 0, hasChanged: false };
    if (source.users++ === 0) sources.set(key, source);
    return source;
  }

  #isListed(derived: Derived): derived is Derived & { readonly key: string } {
    return derived.key !== undefined && this.#byKey.get(derived.key) === derived;
  }

  #delete(key: string, derived: Derived): void {
    this.#byKey.delete(key);
    this.#unused.delete(key);
    if (derived.users === 0) this.#release(derived);
  }

  #release(derived: Derived): void {
    assert(derived.owner !== undefined, 'a value is released once');
    this.#shares.change(derived.owner, -derived.bytes);
    derived.owner = undefined;
    for (const source of derived.sources) {
      if (--source.users === 0 && !source.hasChanged)
        (source.isFolder ? this.#folders : this.#keys).delete(source.key);
    }
    for (const part of derived.parts) {
      if (--part.users > 0) continue;
      if (this.#isListed(part)) this.#unused.set(part.key, part);
      else this.#release(part);
    }
  }
}

/** The read set of a derived value, for one transaction. The keys are collected only when a write may be among them. */
export class ReadsOf implements ReadSet {
  readonly #cache: DerivedCache;
  readonly #derived: Derived;
  #all: ReturnType<ReadSet['all']> | undefined;

  constructor(cache: DerivedCache, derived: Derived) {
    this.#cache = cache;
    this.#derived = derived;
  }

  get mayBeAhead(): boolean {
    return this.#derived.mayBeAhead;
  }

  includes(key: string): boolean {
    const { sources, parts } = this.#derived;
    const [only] = sources;
    if (only !== undefined && sources.length === 1 && parts.length === 0)
      return only.isFolder ? key.startsWith(only.key) : key === only.key;
    if (this.#all === undefined && this.#cache.rulesOut(this.#derived, key)) return false;
    const { keys, folders } = this.all();
    return keys.has(key) || (folders.size > 0 && foldersOf(key).some((folder) => folders.has(folder)));
  }

  all(): ReturnType<ReadSet['all']> {
    if (this.#all !== undefined) return this.#all;
    const [keys, folders] = [new Set<string>(), new Set<string>()];
    const collect = ({ sources, parts }: Derived): void => {
      for (const { key, isFolder } of sources) (isFolder ? folders : keys).add(key);
      parts.forEach(collect);
    };
    collect(this.#derived);
    this.#all = { keys, folders };
    return this.#all;
  }
}

/** Deeper folders are watched as their ancestor at this depth, so that a key of many slashes costs no more than another. */
const DEPTH_MAX = 12;

function foldersOf(key: string): readonly string[] {
  const folders: string[] = [];
  for (let at = key.indexOf('/'); at >= 0 && folders.length < DEPTH_MAX; at = key.indexOf('/', at + 1))
    folders.push(key.slice(0, at + 1));
  return folders;
}

/**
 * An LRU cache that all tenants share. When it is full, it evicts the least recently used entry of the owner that holds the most.
 * An owner is a path of levels: namespaces, then a mount, then any subdivision of it.
 */
import { assert } from './assert.ts';
import { RecentlyUsed } from './recently-used.ts';
import { type Owner, type Release, Shares } from './shares.ts';

type Group<V> = { readonly name: string; readonly owner: Owner; readonly entries: RecentlyUsed<Entry<V>> };

type Entry<V> = {
  readonly key: string;
  readonly value: V;
  readonly group: Group<V>;
  readonly release: Release;
  /** The cache's `#added` at its last use. */
  usedAt: number;
};

/**
 * An entry that stayed unused while the cache was filled this many times is evicted first, so idle tenants do not keep their
 * share.
 */
const IDLE_FILLS_MAX = 16;

export class SharedCache<V> {
  readonly #weightMax: number;
  readonly #entries = new RecentlyUsed<Entry<V>>(Number.POSITIVE_INFINITY);
  readonly #groups = new Map<string, Group<V>>();
  readonly #shares = new Shares();
  /** The weight of all entries that were ever set. */
  #added = 0;

  constructor(weightMax: number) {
    this.#weightMax = weightMax;
  }

  /** Returns the value, and marks it as recently used. */
  get(key: string): V | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    entry.usedAt = this.#added;
    entry.group.entries.get(entry.key);
    return entry.value;
  }

  /** Adds or replaces an entry. No owner may be a prefix of another. An entry that is heavier than the limit is not kept. */
  set(owner: Owner, key: string, value: V, weight = 1): void {
    this.delete(key);
    if (weight > this.#weightMax) return;
    while (this.#shares.held() + weight > this.#weightMax) this.#evict();
    const name = JSON.stringify(owner);
    const group = this.#groups.getOrInsertComputed(name, () => ({
      name,
      owner,
      entries: new RecentlyUsed(Number.POSITIVE_INFINITY),
    }));
    this.#added += weight;
    const entry = { key, value, group, release: this.#shares.add(group.owner, weight), usedAt: this.#added };
    this.#entries.set(key, entry);
    group.entries.set(key, entry);
  }

  delete(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    const { name, entries } = entry.group;
    this.#entries.delete(key);
    entries.delete(key);
    if (entries.oldest() === undefined) this.#groups.delete(name);
    entry.release();
  }

  /** Deletes the entries of every owner that has this level, such as the UUID of a mount. */
  deleteOwner(level: string): void {
    for (const { owner, entries } of this.#groups.values()) {
      if (owner.includes(level)) this.#deleteOldest(entries, () => true);
    }
  }

  /** Deletes entries from the least recently used on, until one has not expired. */
  deleteExpired(hasExpired: (value: V) => boolean): void {
    this.#deleteOldest(this.#entries, hasExpired);
  }

  #deleteOldest(entries: RecentlyUsed<Entry<V>>, shouldDelete: (value: V) => boolean): void {
    for (let entry = entries.oldest(); entry && shouldDelete(entry.value); entry = entries.oldest())
      this.delete(entry.key);
  }

  #evict(): void {
    const oldest = this.#entries.oldest();
    const isIdle = oldest !== undefined && this.#added - oldest.usedAt > IDLE_FILLS_MAX * this.#weightMax;
    const entry = isIdle
      ? oldest
      : this.#groups.get(JSON.stringify(this.#shares.largest()))?.entries.oldest();
    assert(entry !== undefined, 'the largest owner of a full cache has an entry');
    this.delete(entry.key);
  }
}

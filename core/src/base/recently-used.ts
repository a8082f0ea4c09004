/**
 * An LRU cache with a weight limit.
 *
 * It keeps the order of use in its own linked list. A Map has an order too, but each move to its end leaves a tombstone that
 * later lookups of that key walk over: with 4,000 entries that took 40 µs of each request.
 */

type Link<V> = {
  readonly key: string;
  readonly value: V;
  readonly weight: number;
  newer: Link<V> | undefined;
  older: Link<V> | undefined;
};

export type Cache<V> = Pick<RecentlyUsed<V>, 'get' | 'set' | 'delete'>;

export class RecentlyUsed<V> {
  readonly #weightMax: number;
  readonly #links = new Map<string, Link<V>>();
  #newest: Link<V> | undefined;
  #oldest: Link<V> | undefined;
  #weight = 0;

  constructor(weightMax: number) {
    this.#weightMax = weightMax;
  }

  /** Returns the value, and marks it as recently used. */
  get(key: string): V | undefined {
    const link = this.#links.get(key);
    if (link !== undefined && link !== this.#newest) {
      this.#unlink(link);
      this.#append(link);
    }
    return link?.value;
  }

  /** Adds or replaces an entry. One that is heavier than the limit is not kept, and evicts nothing. */
  set(key: string, value: V, weight = 1): void {
    if (weight > this.#weightMax) {
      this.delete(key);
      return;
    }
    const before = this.#links.get(key);
    if (before !== undefined) this.#unlink(before);
    const link = { key, value, weight, newer: undefined, older: undefined };
    this.#links.set(key, link);
    this.#append(link);
    this.#weight += weight - (before?.weight ?? 0);
    while (this.#weight > this.#weightMax && this.#oldest !== undefined) this.delete(this.#oldest.key);
  }

  delete(key: string): void {
    const link = this.#links.get(key);
    if (link === undefined) return;
    this.#links.delete(key);
    this.#unlink(link);
    this.#weight -= link.weight;
  }

  /** The least recently used value. */
  oldest(): V | undefined {
    return this.#oldest?.value;
  }

  clear(): void {
    this.#links.clear();
    this.#newest = undefined;
    this.#oldest = undefined;
    this.#weight = 0;
  }

  #unlink({ newer, older }: Link<V>): void {
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
  }

  #append(link: Link<V>): void {
    link.newer = undefined;
    link.older = this.#newest;
    if (this.#newest === undefined) this.#oldest = link;
    else this.#newest.newer = link;
    this.#newest = link;
  }
}

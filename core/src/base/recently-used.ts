/**
 * A map with a bound, which forgets the longest unused entry first.
 *
 * The order of use is a list of its own. A Map keeps an order too, but each move to its end leaves a hole that later
 * lookups of that key walk over: with 4,000 entries that took 40 µs of each request.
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

  /** Counts as a use. */
  get(key: string): V | undefined {
    const link = this.#links.get(key);
    if (link !== undefined && link !== this.#newest) {
      this.#unlink(link);
      this.#append(link);
    }
    return link?.value;
  }

  /** An entry above the bound is not kept, and pushes out no other. */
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

  /** The value that was unused for longest. */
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

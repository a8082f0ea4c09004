/**
 * An ordered map in pages of a few kilobytes, each one entry of the store: a B+ tree (docs/formats/mount-table.md).
 *
 * Page 0 is the root. A branch names each child by exactly the child's first key, so the greatest key at or before any
 * other lies in the one leaf that a search reaches. Only the root may be empty. Keys compare as JavaScript's strings do.
 */

import { partitionPoint } from '../../base/binary-search.ts';
import { type Bytes, text, utf8 } from '../../base/bytes.ts';
import type { Pace } from '../../base/pace.ts';
import { Fault } from '../../base/refusal.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

export type Item<V = unknown> = readonly [key: string, value: V];

/** A leaf has height 0. The values of a branch are the numbers of its children. */
type Page = { readonly height: number; readonly items: readonly Item[] };

const ROOT = 0;
/** A longer page is split. In characters of JSON: about 7 mounts or 100 children. A single longer item has a page to itself. */
const PAGE_LENGTH_MAX = 4096;
/**
 * The page limit for a leaf that has keys without values. It is smaller because each mount change rewrites three such leaves, and
 * request routing reads none.
 */
const KEYS_LENGTH_MAX = 1280;
/** A new tree leaves free space in its pages, so that the next item splits none. */
const PAGE_LENGTH_FILLED = PAGE_LENGTH_MAX * 0.9;
/** A page below this fraction of its maximum is merged with its neighbor, so that few items always take few pages. */
const PAGE_PART_MIN = 1 / 3;

/** The position of the greatest key at or before `key` among sorted items; -1 if all are greater. */
export function floorIndex(items: readonly Item[], key: string): number {
  return partitionPoint(items, (item) => item[0] <= key) - 1;
}

/** The tree below `prefix` as one transaction sees it. */
export class PageTree<V, T extends ReadTx = Tx> {
  readonly #tx: T;
  readonly #prefix: string;

  constructor(tx: T, prefix: string) {
    this.#tx = tx;
    this.#prefix = prefix;
  }

  /** The storage key of the leaf where `key` belongs now. */
  async leafOf(key: string): Promise<string> {
    return this.#prefix + (await this.#leaf(key)).id;
  }

  /**
   * Returns the item with the greatest key at or before `key` in `leaf`, a storage key that `leafOf` returned earlier. Every
   * stored page is in the tree, so the item is never stale.
   */
  async floorIn(leaf: string, key: string): Promise<Item<V> | undefined> {
    const page = await this.#tx.parsed(leaf, parsePage);
    // Leaves hold what `set` and `fill` were given.
    return page?.height === 0 ? (page.items[floorIndex(page.items, key)] as Item<V> | undefined) : undefined;
  }

  /** The next items after `key`, as many as share a leaf; none at the end. */
  async after(key: string): Promise<readonly Item<V>[]> {
    const { items, next } = await this.#leaf(key);
    const rest = items.slice(floorIndex(items, key) + 1);
    return rest.length > 0 || next === undefined ? rest : (await this.#leaf(next)).items;
  }

  /** Sets the value of `key`; undefined removes it. `nextPageId` gives a page number above all earlier ones. */
  async set(this: PageTree<V>, key: string, value: V | undefined, nextPageId: () => number): Promise<void> {
    const root = await this.#changed(await this.#read(ROOT), key, value, nextPageId);
    if (root !== undefined) await this.#putRoot(root, nextPageId);
  }

  /** Builds a new tree from sorted items. */
  async fill(
    this: PageTree<V>,
    items: readonly Item<V>[],
    nextPageId: () => number,
    pace: Pace,
  ): Promise<void> {
    const children: Item[] = [];
    for (const leaf of cut({ height: 0, items }, PAGE_LENGTH_FILLED)) {
      children.push(this.#put(nextPageId(), leaf));
      await pace();
    }
    await this.#putRoot({ height: children.length === 0 ? 0 : 1, items: children }, nextPageId);
  }

  /** Deletes every page, and returns the items that the tree had. */
  async drain(this: PageTree<V>, pace: Pace): Promise<readonly Item<V>[]> {
    const found: Item[] = [];
    const take = async (id: number, parent?: Page): Promise<void> => {
      const page = await this.#read(id, parent);
      this.#tx.delete(this.#prefix + id);
      await pace();
      if (page.height === 0) found.push(...page.items);
      else for (const at of page.items.keys()) await take(childAt(page, at), page);
    };
    await take(ROOT);
    // Leaves hold what `set` and `fill` were given.
    return found as Item<V>[];
  }

  /** The leaf where `key` belongs, and the first key of the next one. */
  async #leaf(
    key: string,
  ): Promise<{ readonly id: number; readonly items: readonly Item<V>[]; readonly next: string | undefined }> {
    let next: string | undefined;
    let id = ROOT;
    let page = await this.#read(id);
    while (page.height > 0) {
      const at = Math.max(0, floorIndex(page.items, key));
      next = page.items[at + 1]?.[0] ?? next;
      id = childAt(page, at);
      page = await this.#read(id, page);
    }
    // Leaves hold what `set` and `fill` were given.
    return { id, items: page.items as readonly Item<V>[], next };
  }

  /**
   * Sets or removes `key` in the subtree of `page`, and stores the changed pages below `page`. Returns the new content of `page`
   * itself, not yet stored and of any length. A leaf is always returned, even if its items are the same. For a branch whose list
   * of children stays the same, the result is undefined.
   */
  async #changed(
    this: PageTree<V>,
    page: Page,
    key: string,
    value: V | undefined,
    nextPageId: () => number,
  ): Promise<Page | undefined> {
    const { height, items } = page;
    const floor = floorIndex(items, key);
    if (height === 0) {
      const replaced = items[floor]?.[0] === key ? 1 : 0;
      const added: Item[] = value === undefined ? [] : [[key, value]];
      return { height, items: items.toSpliced(floor + 1 - replaced, replaced, ...added) };
    }
    const at = Math.max(0, floor);
    const child = await this.#changed(await this.#read(childAt(page, at), page), key, value, nextPageId);
    return child === undefined ? undefined : this.#withChild(page, at, child, nextPageId);
  }

  /** Stores the changed child at `at`, split or joined with neighbours. Returns what `parent` becomes, as #changed does. */
  async #withChild(
    this: PageTree<V>,
    parent: Page,
    at: number,
    child: Page,
    nextPageId: () => number,
  ): Promise<Page | undefined> {
    const { height } = child;
    let { items } = child;
    let from = at;
    let json = JSON.stringify(child);
    const ids = [childAt(parent, at)];
    while (json.length < PAGE_PART_MIN * lengthMaxOf(items) && ids.length < parent.items.length) {
      const isLeft = from > 0;
      const id = childAt(parent, isLeft ? --from : ids.length);
      const neighbour = (await this.#read(id, parent)).items;
      items = isLeft ? [...neighbour, ...items] : [...items, ...neighbour];
      json = JSON.stringify({ height, items });
      ids.push(id);
    }
    const pieces = split({ height, items }, json.length);
    const children = pieces.map((piece, index) =>
      this.#put(ids[index] ?? nextPageId(), piece, pieces.length === 1 ? json : undefined),
    );
    for (const id of ids.slice(pieces.length)) this.#tx.delete(this.#prefix + id);
    const isOne = ids.length === 1 && children.length === 1;
    if (isOne && keyAt(children, 0) === keyAt(parent.items, at)) return undefined;
    return { height: parent.height, items: parent.items.toSpliced(from, ids.length, ...children) };
  }

  /** Stores the root page. Adds a level to the tree if the root is too long, and removes one if it has a single child. */
  async #putRoot(this: PageTree<V>, root: Page, nextPageId: () => number): Promise<void> {
    if (root.height > 0 && root.items.length === 1) {
      const only = await this.#read(childAt(root, 0), root);
      this.#tx.delete(this.#prefix + childAt(root, 0));
      return this.#putRoot(only, nextPageId);
    }
    const pieces = split(root, lengthOf(root.items));
    if (pieces.length > 1) {
      const items = pieces.map((piece) => this.#put(nextPageId(), piece));
      return this.#putRoot({ height: root.height + 1, items }, nextPageId);
    }
    this.#put(ROOT, root);
  }

  /** Stores a page, and returns the item that points to it from its parent. */
  #put(this: PageTree<V>, id: number, page: Page, json: string = JSON.stringify(page)): Item {
    this.#tx.put(this.#prefix + id, utf8(json));
    return [keyAt(page.items, 0), id];
  }

  /** Reads a page. A transaction that sees a concurrent change only in part fails here, and the barrier runs it again. */
  async #read(id: number, parent?: Page): Promise<Page> {
    const page = await this.#tx.parsed(this.#prefix + id, parsePage);
    if (page === undefined || (parent !== undefined && page.height !== parent.height - 1)) {
      throw new Fault(`the page ${this.#prefix}${id} is missing or out of place`);
    }
    return page;
  }
}

/** The items in a stored page; none for a branch. */
export function leafItems<V>(bytes: Bytes): readonly Item<V>[] {
  const { height, items } = parsePage(bytes);
  // Leaves hold what `set` and `fill` were given.
  return height === 0 ? (items as readonly Item<V>[]) : [];
}

function parsePage(bytes: Bytes): Page {
  return JSON.parse(text(bytes));
}

function keyAt(items: readonly Item[], at: number): string {
  return items[at]?.[0] ?? '';
}

function childAt(branch: Page, at: number): number {
  return Number(branch.items[at]?.[1]);
}

function lengthOf(value: unknown): number {
  return JSON.stringify(value).length;
}

function lengthMaxOf(items: readonly Item[]): number {
  return items[0]?.[1] === null ? KEYS_LENGTH_MAX : PAGE_LENGTH_MAX;
}

/** Splits a page of `length` characters into pages of about equal length that are not too long; none for an empty one. */
function split(page: Page, length: number): readonly Page[] {
  const lengthMax = lengthMaxOf(page.items);
  if (length <= lengthMax) return page.items.length === 0 ? [] : [page];
  return [...cut(page, length / Math.ceil(length / lengthMax))];
}

/**
 * Cuts a page into pages of about `lengthEach` characters. Branches take two children however long their keys are, so that each
 * level is smaller.
 */
function* cut({ height, items }: Page, lengthEach: number): Generator<Page> {
  let piece: Item[] = [];
  let length = 0;
  for (const item of items) {
    const more = lengthOf(item) + 1;
    const isFull = length >= lengthEach || length + more > PAGE_LENGTH_MAX;
    if (isFull && piece.length >= (height === 0 ? 1 : 2)) {
      yield { height, items: piece };
      piece = [];
      length = 0;
    }
    piece.push(item);
    length += more;
  }
  if (piece.length > 0) yield { height, items: piece };
}

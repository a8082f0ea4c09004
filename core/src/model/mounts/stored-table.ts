/**
 * How a mount table is stored and searched (docs/formats/mount-table.md). It is indexed in several sort orders, such as by path
 * and by UUID; an item is one key of such an order. It has two parts, one for each key class: local mounts, and all others.
 *
 * While each part is small, both are lists (format 1). Otherwise both are trees of pages (format 2), and a notice replaces each
 * list. A table has one form at a time, and changes it in the WAL entry of the mount that crosses the limit. Earlier releases
 * have stored lists of up to 1 MiB, which become pages at their next change.
 *
 * In a performance replication set each part has its own form, because a secondary writes only the local one.
 */

import { type Bytes, concat, text, utf8 } from '../../base/bytes.ts';
import type { Pace } from '../../base/pace.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { isInSet } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type MountEntry, slotOf } from './mount.ts';
import { floorIndex, leafItems, PageTree } from './page-tree.ts';
import { EVERY_MOUNT, itemsOf, keyOf, type MountItem, SORT_ORDERS, type SortOrder } from './sort-orders.ts';
import { bytesOf, changeWeights, checkMountSize, type MountChange, weightItems } from './table-shares.ts';

/** One of the two parts of a mount table: its local mounts, or its shared ones. */
export type TablePart = Pick<MountEntry, 'table' | 'local'>;

/** The longest list that is written, bytes: about 130 mounts. Each change rewrites a whole list. */
export const LIST_BYTES_MAX: number = 64 * 1024;
/** The largest part, in the bytes of its list: some 200,000 mounts. sys/mounts holds one and a half times that in memory. */
export const PART_BYTES_MAX: number = 96 * 1024 * 1024;

/** The notice that replaces a list in format 2. */
const NOTICE = 'mounts v2: upgrade';
/** Items of a list that `itemsAfter` returns at a time. */
const LIST_ITEMS_MAX = 128;
/** The number of mounts whose leaves are cached, and the maximum length of such a mount's path: 4 MB at most. */
const HINTS_MAX = 16_384;
const HINT_LENGTH_MAX = 128;

type List = {
  readonly kind: 'list';
  readonly mounts: readonly MountEntry[];
  readonly bytes: number;
  /** Each order is sorted when it is first searched. The barrier forgets it together with the entry. */
  readonly sorted: Map<SortOrder, readonly MountItem[]>;
};
/**
 * A part that is stored as a tree. `leaves` caches, by path, the leaf in which a mount was last found. It is only a hint: if the
 * leaf no longer has the mount, the tree is searched.
 */
type Pages = { readonly kind: 'pages'; readonly leaves: Map<string, string> };
type Form = List | Pages;

/**
 * The size and the last page number of a tree. Only changes read it, so adding a mount does not conflict with requests to other
 * mounts.
 */
type Head = { readonly bytes: number; readonly lastPage: number };

/** The empty list. A list's size counts its opening bracket, and each mount with the comma or bracket after it. */
const NO_MOUNTS: List = {
  kind: 'list',
  mounts: [],
  bytes: 1,
  sorted: new Map(SORT_ORDERS.map((order) => [order, []])),
};

/** Returns the mount at or above `path`, which is a slot (namespace ID and path, see mount.ts) that ends with a slash. */
export async function mountOfPart(
  tx: ReadTx,
  part: TablePart,
  path: string,
): Promise<MountEntry | undefined> {
  const key = keyOf(EVERY_MOUNT, path);
  const form = await formOf(tx, part);
  if (form.kind === 'list') {
    const items = sortedItems(form, 'path');
    return mountIfCovering(path, items[floorIndex(items, key)]);
  }
  const tree = treeOf(tx, part);
  const hint = hintFor(form, path);
  const hinted = hint === undefined ? undefined : mountIfCovering(path, await tree.floorIn(hint, key));
  if (hinted !== undefined) return hinted;
  const leaf = await tree.leafOf(key);
  const mount = mountIfCovering(path, await tree.floorIn(leaf, key));
  if (mount !== undefined && mount.path.length <= HINT_LENGTH_MAX) {
    if (form.leaves.size === HINTS_MAX) form.leaves.clear();
    form.leaves.set(slotOf(mount), leaf);
  }
  return mount;
}

/** Returns the mount of `item` if it is at or above `path`. Mounts never nest, so there is no other match. */
function mountIfCovering(path: string, item: MountItem | undefined): MountEntry | undefined {
  const mount = item?.[1];
  return mount && path.startsWith(slotOf(mount)) ? mount : undefined;
}

function hintFor({ leaves }: Pages, path: string): string | undefined {
  for (let end = path.indexOf('/'); end >= 0 && end < HINT_LENGTH_MAX; end = path.indexOf('/', end + 1)) {
    const leaf = leaves.get(path.slice(0, end + 1));
    if (leaf !== undefined) return leaf;
  }
  return undefined;
}

/** Some of the items that follow `key` of `order`, at least one when there is one. Those of later orders may follow. */
export async function itemsAfter(
  tx: ReadTx,
  part: TablePart,
  order: SortOrder,
  key: string,
): Promise<readonly MountItem[]> {
  const form = await formOf(tx, part);
  if (form.kind === 'pages') return treeOf(tx, part).after(key);
  const items = sortedItems(form, order);
  const from = floorIndex(items, key) + 1;
  return items.slice(from, from + LIST_ITEMS_MAX);
}

/** All mounts of a table that is stored as lists, also hidden ones and those of every namespace, sorted by path; undefined for a larger one. */
export async function smallTable(
  tx: ReadTx,
  table: TablePart['table'],
): Promise<readonly MountEntry[] | undefined> {
  const shared = await formOf(tx, { table, local: false });
  const local = await formOf(tx, { table, local: true });
  if (shared.kind === 'pages' || local.kind === 'pages') return undefined;
  return [...shared.mounts, ...local.mounts].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Stores a change of `part`, and leaves the table in the form that its size requires. Refusal 413 when it is full. */
export async function changePart(tx: Tx, part: TablePart, change: MountChange, pace: Pace): Promise<void> {
  checkMountSize(change);
  const other = (await isInSet(tx)) ? undefined : { table: part.table, local: !part.local };
  const parts = other === undefined ? [part] : [part, other];
  const bytes = (await bytesOfPart(tx, part)) - bytesOf(change.before) + bytesOf(change.after);
  if (bytes > PART_BYTES_MAX) {
    throw new Refusal(413, `the mount table would be larger than ${PART_BYTES_MAX} bytes`);
  }
  const largest = other === undefined ? bytes : Math.max(bytes, await bytesOfPart(tx, other));
  const fits = largest <= LIST_BYTES_MAX;
  const form = await formOf(tx, part);
  await pace();
  if (form.kind === 'list' && fits) return changeList(tx, part, form, change);
  if (form.kind === 'list') for (const each of parts) await convertToPages(tx, each, pace);
  await changePages(tx, part, change, bytes);
  if (fits) for (const each of parts) await convertToList(tx, each, pace);
}

const LIST_KEYS = {
  mounts: { shared: 'shared/core/mounts', local: 'local/core/mounts' },
  auth: { shared: 'shared/core/auth', local: 'local/core/auth' },
} as const;

/** Returns the key of a part's list, if `key` is that key or one of the part's pages. Otherwise undefined. */
export function partOfKey(key: string): string | undefined {
  return /^((?:shared|local)\/core\/(?:mounts|auth))(?:-pages\/\w+)?$/.exec(key)?.[1];
}

/** The mounts in the value of such a key. In a list the newest is last. */
export function mountsIn(key: string, bytes: Bytes): readonly MountEntry[] {
  if (key === partOfKey(key)) {
    const form = parseForm(bytes);
    return form.kind === 'list' ? form.mounts : [];
  }
  return key.endsWith('/head') ? [] : leafItems<MountEntry | null>(bytes).flatMap(([, mount]) => mount ?? []);
}

function listKey({ table, local }: TablePart): string {
  return LIST_KEYS[table][local ? 'local' : 'shared'];
}

function headKey(part: TablePart): string {
  return `${listKey(part)}-pages/head`;
}

function treeOf<T extends ReadTx>(tx: T, part: TablePart): PageTree<MountEntry | null, T> {
  return new PageTree(tx, `${listKey(part)}-pages/`);
}

async function formOf(tx: ReadTx, part: TablePart): Promise<Form> {
  return (await tx.parsed(listKey(part), parseForm)) ?? NO_MOUNTS;
}

function parseForm(bytes: Bytes): Form {
  const stored = text(bytes);
  if (stored === NOTICE) return { kind: 'pages', leaves: new Map() };
  if (!stored.trimStart().startsWith('[')) {
    throw new Fault('the mount table has a format that this version does not know: upgrade Holdfast');
  }
  const mounts: readonly MountEntry[] = JSON.parse(stored);
  return mounts.length === 0 ? NO_MOUNTS : { kind: 'list', mounts, bytes: bytes.length, sorted: new Map() };
}

/** `list` with one more mount, in every order that is sorted already. */
function withMountAppended(list: List, mount: MountEntry, bytes: number): List {
  const sorted = new Map(list.sorted);
  for (const [order, items] of list.sorted) {
    const [item] = itemsOf([mount], order);
    if (item !== undefined) sorted.set(order, items.toSpliced(floorIndex(items, item[0]) + 1, 0, item));
  }
  return { kind: 'list', mounts: [...list.mounts, mount], bytes, sorted };
}

function sortedItems(list: List, order: SortOrder): readonly MountItem[] {
  return list.sorted.getOrInsertComputed(order, () => itemsOf(list.mounts, order));
}

async function headOf(tx: ReadTx, part: TablePart): Promise<Head> {
  const head = await getJson<Head>(tx, headKey(part));
  if (head === undefined) throw new Fault(`the entry ${headKey(part)} is missing`);
  return head;
}

async function bytesOfPart(tx: ReadTx, part: TablePart): Promise<number> {
  const form = await formOf(tx, part);
  return form.kind === 'list' ? form.bytes : (await headOf(tx, part)).bytes;
}

async function changeList(
  tx: Tx,
  part: TablePart,
  list: List,
  { before, after }: MountChange,
): Promise<void> {
  const { mounts } = list;
  const key = listKey(part);
  const stored = before === undefined && mounts.length > 0 ? await tx.get(key) : undefined;
  if (stored !== undefined) {
    // Copying the bytes of the other mounts is many times faster than encoding them again.
    const open = stored.subarray(0, stored.lastIndexOf(']'.charCodeAt(0)));
    const row = JSON.stringify(after);
    const bytes = concat(open, utf8(`,${row}]`));
    // Only a commit proves that `list` and `stored` were read from the same entry, and `build` runs after it.
    return tx.put(key, bytes, {
      parse: parseForm,
      build: () => withMountAppended(list, JSON.parse(row), bytes.length),
    });
  }
  const changed = mounts.flatMap((mount) => (mount.uuid === before?.uuid ? (after ?? []) : mount));
  putJson(tx, key, before === undefined ? [...changed, after] : changed);
}

async function changePages(
  tx: Tx,
  part: TablePart,
  { before, after }: MountChange,
  bytes: number,
): Promise<void> {
  const tree = treeOf(tx, part);
  const head = await headOf(tx, part);
  let { lastPage } = head;
  const fresh = () => ++lastPage;
  await changeWeights(tree, { before, after }, PART_BYTES_MAX - head.bytes, fresh);
  for (const order of SORT_ORDERS) {
    const [oldKey] = (before && itemsOf([before], order)[0]) ?? [];
    const [key, value] = (after && itemsOf([after], order)[0]) ?? [];
    if (oldKey !== undefined && oldKey !== key) await tree.set(oldKey, undefined, fresh);
    if (key !== undefined && (key !== oldKey || value !== null)) await tree.set(key, value, fresh);
  }
  putJson(tx, headKey(part), { bytes, lastPage } satisfies Head);
}

async function convertToPages(tx: Tx, part: TablePart, pace: Pace): Promise<void> {
  const form = await formOf(tx, part);
  if (form.kind === 'pages') return;
  let items: readonly MountItem[] = [];
  for (const order of SORT_ORDERS) {
    items = items.concat(sortedItems(form, order));
    await pace();
  }
  let lastPage = 0;
  await treeOf(tx, part).fill(items.concat(weightItems(form.mounts)), () => ++lastPage, pace);
  putJson(tx, headKey(part), { bytes: form.bytes, lastPage } satisfies Head);
  tx.put(listKey(part), utf8(NOTICE));
}

async function convertToList(tx: Tx, part: TablePart, pace: Pace): Promise<void> {
  if ((await formOf(tx, part)).kind === 'list') return;
  const mounts = (await treeOf(tx, part).drain(pace)).flatMap(([, mount]) => mount ?? []);
  tx.delete(headKey(part));
  putJson(tx, listKey(part), mounts);
}

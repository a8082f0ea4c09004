/**
 * The storage view of a shared mount that has local paths: keys that performance replication must not copy. In a replication set
 * they are stored below `local/`, and the rest below `shared/`. The backend sees a single tree before, during and after that
 * migration (layout.ts).
 *
 * Invariant: an entry is never below both prefixes.
 */

import type { Bytes } from '../../base/bytes.ts';
import {
  type Parse,
  type ParsedForm,
  type ReadTx,
  type Tx,
  withoutWrites,
} from '../../storage/barrier/store.ts';
import { viewOf } from '../../storage/barrier/view.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import { layoutOf } from './layout.ts';
import { localPrefix, type MountId, mountPrefix } from './mount.ts';

/** The entries at `paths` below `from` belong below `to` in a performance replication set. */
export type Relocation = {
  readonly from: string;
  readonly to: string;
  /** Keys; one with a trailing slash is a folder, and '' is everything. */
  readonly paths: readonly string[];
};

/** The most that one step of the migration moves: a few milliseconds of decrypting and encrypting. */
const MOVED_KEYS_MAX = 128;
const MOVED_BYTES_MAX: number = 512 * 1024;

/** The view that a backend with `localPaths` has of a mount in `tx`. */
export function mountView(tx: Tx, mount: MountId, localPaths: readonly string[] | undefined): Promise<Tx>;
export function mountView(
  tx: ReadTx,
  mount: MountId,
  localPaths: readonly string[] | undefined,
): Promise<ReadTx>;
export async function mountView(tx: ReadTx, mount: MountId, localPaths: readonly string[] | undefined) {
  return localPaths === undefined || mount.local
    ? viewOf(tx, mountPrefix(mount))
    : relocatedView(tx, relocationOf(mount, localPaths));
}

export function relocationOf(mount: MountId, paths: readonly string[]): Relocation {
  return { from: mountPrefix(mount), to: localPrefix(mount), paths };
}

/**
 * Returns `tx` narrowed to `from`. The relocated entries are read and written below `from` in the layout `joined` (before the
 * migration), and below `to` afterwards.
 */
export function relocatedView(tx: Tx, relocation: Relocation): Promise<Tx>;
export function relocatedView(tx: ReadTx, relocation: Relocation): Promise<ReadTx>;
export async function relocatedView(tx: ReadTx, relocation: Relocation): Promise<ReadTx> {
  const layout = await layoutOf(tx);
  if (layout === 'joined') return viewOf(tx, relocation.from);
  return new SplitView(withoutWrites(tx), relocation, layout === 'migrating');
}

/** Whether `view` stores its local paths separately, which means that other clusters may have this mount too. */
export function isSplit(view: ReadTx): boolean {
  return view instanceof SplitView;
}

/** Moves a batch of entries from `from` to `to`, and returns how many: 0 when none is left. */
export async function moveEntries(tx: Tx, { from, to, paths }: Relocation): Promise<number> {
  let [count, bytes] = [0, 0];
  for (const path of paths) {
    for (const key of isFolder(path) ? await tx.scan(from + path, MOVED_KEYS_MAX - count) : [from + path]) {
      const value = await tx.get(key);
      if (value === undefined) continue;
      tx.delete(key);
      tx.put(to + key.slice(from.length), value);
      bytes += value.length;
      if (++count === MOVED_KEYS_MAX || bytes >= MOVED_BYTES_MAX) return count;
    }
  }
  return count;
}

function isFolder(path: string): boolean {
  return path === '' || path.endsWith('/');
}

class SplitView implements Tx {
  readonly #from: Tx;
  readonly #to: Tx;
  readonly #paths: readonly string[];
  readonly #isMigrating: boolean;

  constructor(tx: Tx, { from, to, paths }: Relocation, isMigrating: boolean) {
    this.#from = viewOf(tx, from);
    this.#to = viewOf(tx, to);
    this.#paths = paths;
    this.#isMigrating = isMigrating;
  }

  get(key: string): Promise<Bytes | undefined> {
    return this.#find(key, (view) => view.get(key));
  }

  parsed<T>(key: string, parse: Parse<T>): Promise<T | undefined> {
    return this.#find(key, (view) => view.parsed(key, parse));
  }

  put(key: string, value: Bytes, form?: ParsedForm): void {
    this.#viewToWrite(key).put(key, value, form);
  }

  delete(key: string): void {
    this.#viewToWrite(key).delete(key);
  }

  list(prefix: string, page?: Parameters<Tx['list']>[1]): Promise<readonly string[]> {
    return this.#merged(prefix, page?.limit, (view) => view.list(prefix, page));
  }

  scan(prefix: string, limit: number, after?: string): Promise<readonly string[]> {
    return this.#merged(prefix, limit, (view) => view.scan(prefix, limit, after));
  }

  afterCommit(effect: Parameters<Tx['afterCommit']>[0]): void {
    this.#from.afterCommit(effect);
  }

  #isRelocated(key: string): boolean {
    return this.#paths.some((path) => (isFolder(path) ? key.startsWith(path) : key === path));
  }

  async #find<T>(key: string, read: (view: Tx) => Promise<T | undefined>): Promise<T | undefined> {
    if (!this.#isRelocated(key)) return read(this.#from);
    return (await read(this.#to)) ?? (this.#isMigrating ? read(this.#from) : undefined);
  }

  /** Returns the view in which `key` is written. Also removes the entry that the migration has not reached yet. */
  #viewToWrite(key: string): Tx {
    if (!this.#isRelocated(key)) return this.#from;
    if (this.#isMigrating) this.#from.delete(key);
    return this.#to;
  }

  async #merged(
    prefix: string,
    limit: number | undefined,
    read: (view: Tx) => Promise<readonly string[]>,
  ): Promise<readonly string[]> {
    const isInside = this.#isRelocated(prefix);
    if (isInside && !this.#isMigrating) return read(this.#to);
    if (!isInside && !this.#paths.some((path) => path.startsWith(prefix))) return read(this.#from);
    return [...new Set([...(await read(this.#from)), ...(await read(this.#to))])]
      .sort(compareKeys)
      .slice(0, limit);
  }
}

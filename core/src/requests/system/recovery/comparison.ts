/** Read access to a loaded snapshot and the live data side by side. */

import type { LoadedSnapshot } from '../../../backup/loaded/snapshots.ts';
import type { Signal } from '../../../base/env.ts';
import type { Namespace } from '../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { isServed } from '../../../model/mounts/builtin.ts';
import { backendAt, SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { localPrefix, type MountEntry, mountPrefix } from '../../../model/mounts/mount.ts';
import { MOUNT_TABLES } from '../../../model/mounts/part-search.ts';
import { eachMount } from '../../../model/mounts/walk.ts';
import { childNames, childNamespace, type NamespaceEntry } from '../../../model/namespaces/registry.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, type Store, type Tx, withoutWrites } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import { type KeyOwner, viewOfOwner } from '../replication/stranded/lost-changes.ts';

export type Comparison = {
  readonly core: Core;
  readonly snapshot: LoadedSnapshot;
  /**
   * `past` (the snapshot) and `live` are both in the root namespace. Each read is a transaction of its own, so clients' writes
   * cause no retries.
   */
  readonly past: Tx;
  readonly live: Tx;
  /** Yields to other work. It throws if the recovery was canceled or the snapshot was unloaded. */
  readonly pace: Pace;
};

const PAGE_KEYS_MAX = 256;
const ROLLBACK = new Error('rolled back');

export function comparisonOf(
  core: Core,
  snapshot: LoadedSnapshot,
  signal: Signal = snapshot.signal,
): Comparison {
  const yieldSlice = paceOf(core.env);
  const pace = async () => {
    await yieldSlice();
    if (signal.aborted || snapshot.signal.aborted) throw interrupted();
  };
  return { core, snapshot, past: readsOf(snapshot.store), live: readsOf(core.store), pace };
}

/** Runs `work` in a transaction that is rolled back, and returns its result or throws its error. */
export async function rolledBack<T>({ store }: Core, work: (tx: Tx) => Promise<T>): Promise<T> {
  let done: { readonly result: T } | undefined;
  try {
    return await store.transact(async (tx) => {
      done = { result: await work(tx) };
      throw ROLLBACK;
    });
  } catch (error) {
    if (error !== ROLLBACK || done === undefined) throw error;
    return done.result;
  }
}

function interrupted(): Refusal {
  return new Refusal(503, 'the recovery was canceled, or its snapshot was unloaded');
}

export async function* mountsOfNamespace(
  tx: ReadTx,
  namespace: Namespace | undefined,
  pace: Pace,
): AsyncGenerator<MountEntry> {
  for (const table of MOUNT_TABLES)
    yield* eachMount({ read: (work) => work(inNamespace(tx, namespace)) }, pace, table);
}

/** The keys in a folder. Without a trailing slash, `keys` is one key, which need not exist. */
export async function* keysBelow(view: ReadTx, keys: string): AsyncGenerator<string> {
  yield* keys.endsWith('/') ? eachKey(view, keys, PAGE_KEYS_MAX) : [keys];
}

/** Yields the child namespaces that this cluster serves. */
export async function* servedChildren(
  tx: ReadTx,
  parent: Namespace | undefined,
): AsyncGenerator<NamespaceEntry> {
  for (const name of await childNames(tx, parent)) {
    const child = await childNamespace(tx, parent, name);
    if (child !== undefined && (await isServed(tx, child))) yield child;
  }
}

/**
 * Returns a mount with its backend and its storage prefix. With `isLocal`, the prefix is that of the data which a shared mount
 * keeps only on this cluster.
 */
export function ownerFor({ backends }: Core, mount: MountEntry, isLocal = false): KeyOwner {
  const prefix = SINGLETON_TYPES.has(mount.type) ? '' : (isLocal ? localPrefix : mountPrefix)(mount);
  return { mount, backend: backendAt(backends, mount), prefix };
}

/** Returns the storage of `mount` in `tx`. `isLocal` is as for `ownerFor`. */
export function viewFor(core: Core, tx: Tx, mount: MountEntry, isLocal = false): Promise<Tx> {
  return viewOfOwner(inNamespace(tx, mount.namespace), ownerFor(core, mount, isLocal));
}

/** Returns a view of `store` in which each read is a transaction of its own. */
export function readsOf(store: Pick<Store, 'read'>): Tx {
  return withoutWrites({
    get: (key) => store.read((tx) => tx.get(key)),
    parsed: (key, parse) => store.read((tx) => tx.parsed(key, parse)),
    list: (prefix, page) => store.read((tx) => tx.list(prefix, page)),
    scan: (prefix, limit, after) => store.read((tx) => tx.scan(prefix, limit, after)),
  });
}

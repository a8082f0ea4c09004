/** A loaded snapshot beside the live data, and what in one corresponds to what in the other. IDs decide that, never names. */

import type { LoadedSnapshot } from '../../../backup/loaded/snapshots.ts';
import type { Signal } from '../../../base/env.ts';
import { type Namespace, sameNamespace } from '../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { isServed } from '../../../model/mounts/builtin.ts';
import { backendAt, SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { isHidden } from '../../../model/mounts/hidden.ts';
import {
  isSameMount,
  localPrefix,
  type MountEntry,
  mountPrefix,
  uuidStem,
} from '../../../model/mounts/mount.ts';
import { MOUNT_TABLES, ofPartWith } from '../../../model/mounts/part-search.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import { eachMount } from '../../../model/mounts/walk.ts';
import {
  childNames,
  childNamespace,
  descend,
  isSameTenant,
  type NamespaceEntry,
  namespaceById,
} from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, type Store, type Tx, withoutWrites } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import { type Owner, viewOfOwner } from '../replication/stranded/lost-changes.ts';

export type Comparison = {
  readonly core: Core;
  readonly snapshot: LoadedSnapshot;
  /** Both in the root namespace. Each read is a transaction of its own, so clients' writes make nothing begin again. */
  readonly past: Tx;
  readonly live: Tx;
  /** Also throws when the work has to end. */
  readonly pace: Pace;
};

/** One namespace, or one mount, in the snapshot and today. */
export type Pair<T> = { readonly past: T; readonly now: T };

export type Tenant = Pair<NamespaceEntry | undefined>;

/** Storage folders that may share the stem of a UUID: the mount, and those that are being purged. */
const RELATIVES_MAX = 64;

export function comparisonOf(
  core: Core,
  snapshot: LoadedSnapshot,
  signal: Signal = snapshot.signal,
): Comparison {
  const turn = paceOf(core.env);
  const pace = async () => {
    await turn();
    if (signal.aborted || snapshot.signal.aborted) throw interrupted();
  };
  return { core, snapshot, past: readsOf(snapshot.store), live: readsOf(core.store), pace };
}

function interrupted(): Refusal {
  return new Refusal(503, 'the recovery was canceled, or its snapshot was unloaded');
}

/** Undefined when the snapshot lacks the namespace, or has an earlier owner of its name. */
export async function tenantOf(
  { past, live }: Comparison,
  namespace: Namespace | undefined,
): Promise<Tenant | undefined> {
  if (namespace === undefined) return { past: undefined, now: undefined };
  const now = await namespaceById(live, namespace.id);
  const then = (await descend(past, undefined, namespace.path)).chain.at(-1);
  return now && then?.path === now.path && isSameTenant(then, now) ? { past: then, now } : undefined;
}

/** The mount of `tx` that is the same as `mount`, in whichever namespace. Not for built-in mounts. */
export async function relativeOf(tx: ReadTx, mount: MountEntry): Promise<MountEntry | undefined> {
  const found =
    (await ofPartWith(tx, mount, 'uuid', mount.uuid)) ??
    (await ofPartWith(tx, mount, 'accessor', mount.accessor));
  if (found !== undefined && isSameMount(found, mount)) return found;
  const stem = uuidStem(mount.uuid);
  const area = mountPrefix(mount).slice(0, -mount.uuid.length - 1);
  for (let after = stem, seen = 0; seen < RELATIVES_MAX; seen++) {
    const [folder] = await tx.list(area, { after, limit: 1 });
    if (!folder?.startsWith(stem)) break;
    const relative = await ofPartWith(tx, mount, 'uuid', folder.slice(0, -1));
    if (relative !== undefined) return relative;
    after = folder;
  }
  return undefined;
}

/** The same, if `namespace` has it and this cluster holds its data. */
export async function counterpart(
  tx: ReadTx,
  namespace: Namespace | undefined,
  mount: MountEntry,
): Promise<MountEntry | undefined> {
  if (SINGLETON_TYPES.has(mount.type)) return mountAt(inNamespace(tx, namespace), mount.table, mount.path);
  const found = await relativeOf(tx, mount);
  return found && sameNamespace(found.namespace, namespace) && !(await isHidden(tx, found))
    ? found
    : undefined;
}

export async function* mountsOfNamespace(
  tx: ReadTx,
  namespace: Namespace | undefined,
  pace: Pace,
): AsyncGenerator<MountEntry> {
  for (const table of MOUNT_TABLES)
    yield* eachMount({ read: (work) => work(inNamespace(tx, namespace)) }, pace, table);
}

/** The child namespaces that requests reach. */
export async function* servedChildren(
  tx: ReadTx,
  parent: Namespace | undefined,
): AsyncGenerator<NamespaceEntry> {
  for (const name of await childNames(tx, parent)) {
    const child = await childNamespace(tx, parent, name);
    if (child !== undefined && (await isServed(tx, child))) yield child;
  }
}

/** As the put-back rules know a mount. `isLocal` takes what a shared one stores on this cluster. */
export function ownerFor({ backends }: Core, mount: MountEntry, isLocal = false): Owner {
  const prefix = SINGLETON_TYPES.has(mount.type) ? '' : (isLocal ? localPrefix : mountPrefix)(mount);
  return { mount, backend: backendAt(backends, mount), prefix };
}

export function viewFor(core: Core, tx: Tx, mount: MountEntry, isLocal = false): Promise<Tx> {
  return viewOfOwner(inNamespace(tx, mount.namespace), ownerFor(core, mount, isLocal));
}

function readsOf(store: Pick<Store, 'read'>): Tx {
  return withoutWrites({
    get: (key) => store.read((tx) => tx.get(key)),
    parsed: (key, parse) => store.read((tx) => tx.parsed(key, parse)),
    list: (prefix, page) => store.read((tx) => tx.list(prefix, page)),
    scan: (prefix, limit, after) => store.read((tx) => tx.scan(prefix, limit, after)),
  });
}

/**
 * Deletes the data of removed mounts. The request's transaction removes the row from its table, and writes a pending deletion to
 * `<class>/core/mount-deletions/<uuid>`. The active node then processes the pending deletions in bounded transactions, and
 * resumes after a crash or a promotion. That work is called a purge. Some cases arise only with performance replication:
 * `tx.isOutsideSet` and the layout `joined` both mean that the cluster has never used it.
 */

import type { Env, Signal } from '../../base/env.ts';
import { namespacePath } from '../../base/namespace.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { layoutOf } from './layout.ts';
import { localPrefix, type MountEntry, type MountId, mountPrefix, parseMountPrefix } from './mount.ts';
import { partMountBy } from './part-search.ts';

type PendingDeletion = {
  /** The storage prefix to delete, with trailing slash. */
  readonly prefix: string;
  /** Where it was mounted, from the root namespace and without `auth/`. */
  readonly path: string;
  /** ms since 1970. */
  readonly removedAt: number;
  /** Set if the mount was being filled by a recovery and has never been in the mount table (staging.ts). */
  readonly isStaged?: true;
  /** The row of a plugin's mount, whose remaining leases only that plugin can revoke. */
  readonly mount?: MountEntry;
};

/** Maximum keys deleted in one transaction. */
const DELETE_KEYS_MAX = 500;
/**
 * How long the data of a removed plugin mount is kept. A call that is still running on a performance secondary may return a
 * secret that has no lease yet.
 */
const PLUGIN_GRACE_MS = 600_000;

export const SHARED_DELETIONS = 'shared/core/mount-deletions/';
export const LOCAL_DELETIONS = 'local/core/mount-deletions/';
const DELETION_PREFIXES: readonly string[] = [SHARED_DELETIONS, LOCAL_DELETIONS];

/**
 * Schedules the deletion of the data of `mount` within `tx`, including what it stores only on this cluster. `isStaged` marks a
 * mount that a recovery is still filling.
 */
export function scheduleDeletion(tx: Tx, env: Env, mount: MountEntry, isStaged = false): void {
  for (const prefix of new Set([mountPrefix(mount), localPrefix(mount)])) {
    const deletion: PendingDeletion = {
      prefix,
      path: namespacePath(mount.namespace) + mount.path,
      removedAt: env.clock.now(),
      ...(isStaged && { isStaged }),
      ...(mount.plugin && !isStaged && { mount }),
    };
    const queuePrefix = prefix.startsWith('local/') ? LOCAL_DELETIONS : SHARED_DELETIONS;
    putJson(tx, queuePrefix + mount.uuid, deletion);
  }
}

export function cancelDeletion(tx: Tx, { uuid, local }: MountId): void {
  for (const queuePrefix of local ? [LOCAL_DELETIONS] : DELETION_PREFIXES) tx.delete(queuePrefix + uuid);
}

/** UUIDs of the shared mounts that a recovery is filling, or has abandoned. */
export async function stagedMounts(tx: ReadTx): Promise<readonly string[]> {
  const staged: string[] = [];
  for (const uuid of await tx.list(SHARED_DELETIONS))
    if ((await getJson<PendingDeletion>(tx, SHARED_DELETIONS + uuid))?.isStaged) staged.push(uuid);
  return staged;
}

/** Whether the storage of a removed mount has to stay for now. */
export type InUse = (tx: ReadTx, storage: string, path: string) => Promise<boolean>;

/** Deletes one batch of keys for the pending deletion at `key`. Returns true if keys are left that can be deleted now. */
async function deleteSome(tx: Tx, key: string, inUse: InUse, now: number): Promise<boolean> {
  const deletion = await getJson<PendingDeletion>(tx, key);
  if (deletion === undefined) return false;
  const { table, uuid } = parseMountPrefix(deletion.prefix);
  // A promotion has lost the write that disabled the mount. The mount is back, and uses its local data again.
  const isBack =
    !tx.isOutsideSet && (await partMountBy(tx, { table, local: false }, 'uuid', uuid)) !== undefined;
  const isInGrace =
    table === 'mounts' && deletion.mount?.local === false && now < deletion.removedAt + PLUGIN_GRACE_MS;
  if (!isBack && isInGrace && (await layoutOf(tx)) !== 'joined') return false;
  if (!isBack && (await inUse(tx, deletion.prefix, deletion.path))) return false;
  const keysToDelete = isBack ? [] : await tx.scan(deletion.prefix, DELETE_KEYS_MAX);
  for (const entry of keysToDelete) tx.delete(entry);
  if (keysToDelete.length < DELETE_KEYS_MAX) tx.delete(key);
  return keysToDelete.length === DELETE_KEYS_MAX;
}

/**
 * Deletes the data of all removed mounts. The active node runs it after it became active and after each unmount; ends early when
 * `signal` is aborted. Data for which `inUse` returns true is left for a later run.
 */
export async function deleteRemovedMounts(
  store: Store,
  signal?: Signal,
  inUse: InUse = async () => false,
  now: number = Number.POSITIVE_INFINITY,
): Promise<void> {
  for (let after = ''; !signal?.aborted;) {
    const key = await store.read((tx) => deletionAfter(tx, after));
    if (key === undefined) return;
    if (!(await store.transact((tx) => deleteSome(tx, key, inUse, now)))) after = key;
  }
}

/**
 * Returns the key of the next pending deletion. A performance secondary skips the shared ones, because its primary replicates
 * their effect.
 */
async function deletionAfter(tx: ReadTx, after: string): Promise<string | undefined> {
  const first = async (queuePrefix: string) =>
    (await tx.scan(queuePrefix, 1, after.startsWith(queuePrefix) ? after : undefined))[0];
  const skipsShared = after.startsWith(LOCAL_DELETIONS) || (await isSetReadOnly(tx));
  return (skipsShared ? undefined : await first(SHARED_DELETIONS)) ?? first(LOCAL_DELETIONS);
}

/** The UUIDs of the mounts that these WAL ops remove. */
export function removedBy(
  ops: readonly { readonly key: string; readonly value?: unknown }[],
): readonly string[] {
  return ops
    .filter(({ key, value }) => value !== undefined && key.startsWith(LOCAL_DELETIONS))
    .map(({ key }) => key.slice(LOCAL_DELETIONS.length));
}

/** The UUIDs of the mounts whose deletion these WAL ops finish or cancel. */
export function deletionsEndedBy(ops: Parameters<typeof removedBy>[0]): readonly string[] {
  return ops
    .filter(({ key, value }) => value === undefined && key.startsWith(LOCAL_DELETIONS))
    .map(({ key }) => key.slice(LOCAL_DELETIONS.length));
}

/** Whether these WAL ops are a step of a purge, which may have been scheduled before the available WAL entries. */
export function isPurgeStep(ops: Parameters<typeof removedBy>[0]): boolean {
  return (
    ops.every(({ value }) => value === undefined) &&
    (ops.length === DELETE_KEYS_MAX ||
      ops.some(({ key }) => DELETION_PREFIXES.some((queuePrefix) => key.startsWith(queuePrefix))))
  );
}

export async function isBeingDeleted(tx: ReadTx, { uuid }: MountEntry): Promise<boolean> {
  for (const queuePrefix of DELETION_PREFIXES)
    if ((await tx.get(queuePrefix + uuid)) !== undefined) return true;
  return false;
}

/** The row that a plugin's mount had, while its data is being deleted. */
export async function removedPluginMount(
  tx: ReadTx,
  { uuid, local }: MountId,
): Promise<MountEntry | undefined> {
  return (await getJson<PendingDeletion>(tx, (local ? LOCAL_DELETIONS : SHARED_DELETIONS) + uuid))?.mount;
}

/** The shared secrets engines of plugins among the first `limit` mounts whose data is being deleted. */
export async function removedPluginEngines(tx: ReadTx, limit: number): Promise<readonly MountEntry[]> {
  const mounts: MountEntry[] = [];
  for (const key of await tx.scan(SHARED_DELETIONS, limit)) {
    const mount = (await getJson<PendingDeletion>(tx, key))?.mount;
    if (mount?.table === 'mounts') mounts.push(mount);
  }
  return mounts;
}

/** Returns the former path of a shared mount whose data is being deleted. */
export async function pathOfRemoved(tx: ReadTx, { uuid }: MountId): Promise<string | undefined> {
  return (await getJson<PendingDeletion>(tx, SHARED_DELETIONS + uuid))?.path;
}

/**
 * Mounting, unmounting and moving. Each is part of the caller's transaction, so the tables, the leases and the pending deletion
 * of data change in one WAL entry. The data of a removed mount is deleted afterwards (see deletions.ts). With performance
 * replication, a shared mount is "hidden" on a cluster that lacks its data or has a local mount at its path. A tombstone tells
 * the other clusters that a mount was deleted on purpose.
 */

import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import { isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { isNamespaceName } from '../namespaces/names.ts';
import { childNamespace } from '../namespaces/registry.ts';
import { type Catalog, findPlugin, noPlugin, SINGLETON_TYPES } from './catalog.ts';
import { parseMountConfig } from './config.ts';
import { scheduleDeletion } from './deletions.ts';
import { EXTERNAL } from './external-plugins.ts';
import { descendShown, isHidden, lackingMountOver } from './hidden.ts';
import { parseLockout } from './lockout.ts';
import { type MountEntry, pathInNamespace, publicType, splitTable } from './mount.ts';
import { checkMountPath, mountPath, PROTECTED_MOUNTS, quoted } from './mount-path.ts';
import { type MovePosition, recordMove } from './moves.ts';
import { pluginToMount } from './plugin-choice.ts';
import { quotasFollowMount } from './quotas.ts';
import { recordDeletion } from './recently-deleted.ts';
import { unlistRetainedIn } from './retained.ts';
import type { TablePart } from './stored-table.ts';
import { conflictingMount, dropMount, freeAccessor, type MountTable, mountAt, storeMount } from './table.ts';
import { addTombstone } from './tombstones.ts';

export type MountDeps = {
  readonly env: Env;
  readonly catalog: Catalog;
  /** The system's longest lease TTL, ms. */
  readonly maxLeaseTtlMs: number;
  /** Revokes the leases and tokens of a mount, within `tx`. Refusal 409 when it has secrets and is `moved` to another namespace. */
  revokeLeases(tx: Tx, mount: MountEntry, moved?: MountEntry): Promise<void>;
  /** Called when the removal of a mount was committed. */
  removed(mount: MountEntry): void;
  /** Whether a recovery is filling the storage of this mount (staging.ts). */
  isStaged?(uuid: string): boolean;
  /** The index of the newest WAL entry. */
  walIndex?(): number;
  /** Returns the current WAL position, which is recorded with a move so that put-back can order it against stranded writes. */
  position?(tx: ReadTx): Promise<MovePosition>;
};

export type MountInput = {
  readonly table: MountTable;
  /** As the client gave it. */
  readonly path: string;
  /** `kv`, `kv-v1`, `kv-v2`, `userpass`, `plugin` … */
  readonly type: string;
  readonly pluginName?: string;
  readonly description?: string;
  readonly local?: boolean;
  readonly sealWrap?: boolean;
  readonly externalEntropyAccess?: boolean;
  readonly options?: Readonly<Record<string, string>> | null;
  readonly config?: Readonly<Record<string, unknown>>;
};

type Resolved = { readonly type: string; readonly options: MountEntry['options'] };

function resolveType(input: MountInput): Resolved {
  const given = input.options ?? null;
  let type = input.type;
  if (type === '') throw badRequest('backend type must be specified as a string');
  if (type === 'plugin') {
    const named = input.config?.['plugin_name'];
    type = (typeof named === 'string' && named) || input.pluginName || '';
    if (type === '') throw badRequest('plugin_name must be provided for plugin backend');
  }
  if (input.table === 'auth') return { type, options: given };
  if (type === 'generic') type = 'kv';
  if (type === 'kv-v1') return { type: 'kv', options: { ...given, version: '1' } };
  if (type === 'kv-v2') return { type: 'kv', options: { ...given, version: '2' } };
  return { type, options: given };
}

/** Validates the options of a built-in backend. An external plugin checks its own. */
function checkOptions(table: MountTable, { type, options }: Resolved): void {
  const version = options?.['version'];
  if (!version) return;
  if (table === 'auth') throw badRequest(`auth method ${quoted(type)} does not allow setting a version`);
  if (type !== 'kv') throw badRequest(`secrets engine ${quoted(type)} does not allow setting a version`);
  if (version !== '1' && version !== '2')
    throw badRequest(`unsupported version ${version} of secrets engine "kv"`);
}

/** Refusal 400 when a row of the table lies at, above or below `path`, or a child namespace above it. */
export async function checkFree(
  tx: ReadTx,
  part: TablePart,
  path: string,
  text: (used: string) => string,
): Promise<void> {
  const [name = ''] = path.split('/');
  if (part.table === 'mounts' && isNamespaceName(name) && (await childNamespace(tx, tx.namespace, name)))
    throw badRequest(`${text(`${name}/`)}, by a namespace`);
  const used = await conflictingMount(tx, part, path);
  if (used === undefined) return;
  const why = (await isHidden(tx, used)) ? ', by a shared mount that is hidden on this cluster' : '';
  throw badRequest(text(used.path) + why);
}

/** Mounts a secrets engine or enables an auth method. Refusal 400 with Vault's texts. */
export async function addMount(tx: Tx, deps: MountDeps, input: MountInput): Promise<MountEntry> {
  const pace = paceOf(deps.env);
  const entry = await planMount(tx, deps, input);
  await storeMount(tx, entry, pace);
  return entry;
}

/** Validates `input`, and returns the mount table row that `addMount` would store. */
export async function planMount(tx: ReadTx, deps: MountDeps, input: MountInput): Promise<MountEntry> {
  const path = mountPath(input.path);
  const config = parseMountConfig(input.config ?? {}, input.table, deps.maxLeaseTtlMs);
  const { type, options } = resolveType(input);
  const kind = input.table === 'auth' ? 'auth' : 'secret';
  const external = await pluginToMount(tx, deps.catalog, kind, type, input.config?.['plugin_version']);
  if (external === undefined) checkOptions(input.table, { type, options });
  if (input.table === 'auth') {
    if (type === 'token' || type === 'ns_token')
      throw badRequest('token credential backend cannot be instantiated');
  } else {
    if (PROTECTED_MOUNTS.some((taken) => path.startsWith(taken)))
      throw badRequest(`cannot mount ${quoted(path)}`);
    if (SINGLETON_TYPES.has(type)) throw badRequest(`mount type of ${quoted(type)} is not mountable`);
  }
  checkMountPath(path);
  await checkFree(
    tx,
    { table: input.table, local: input.local ?? false },
    path,
    (used) => `path is already in use at ${used}`,
  );
  const plugin = external ?? findPlugin(deps.catalog, kind, type);
  if (plugin === undefined) throw noPlugin(kind, type);
  const userLockout = parseLockout(deps.catalog, type, input.config?.['user_lockout_config']);
  return {
    table: input.table,
    ...(tx.namespace && { namespace: tx.namespace }),
    path,
    type: external ? EXTERNAL : type,
    ...(external && {
      plugin: { name: type, version: external.version, backendAwareUuid: uuid(deps.env.entropy) },
    }),
    ...(input.type === 'generic' && { typeAlias: input.type }),
    description: input.description ?? '',
    uuid: uuid(deps.env.entropy),
    accessor: await freeAccessor(tx, deps.env.entropy, accessorType(input.table, type)),
    local: input.local ?? false,
    sealWrap: input.sealWrap ?? false,
    externalEntropyAccess: input.externalEntropyAccess ?? false,
    options,
    config: { ...config, ...(userLockout && { userLockout }) },
    runningVersion: plugin.version,
  };
}

/** The prefix of the accessor of such a mount. */
export function accessorType(table: MountTable, type: string): string {
  return (table === 'auth' ? 'auth_' : '') + type.replaceAll('/', '-');
}

/**
 * Returns the mount that an unmount of `path` removes. As in Vault, a path without a mount is no error, so that callers cannot
 * learn what exists. Refusal 400 for protected mounts.
 */
export async function mountToRemove(
  tx: ReadTx,
  table: MountTable,
  path: string,
): Promise<MountEntry | undefined> {
  const at = mountPath(path);
  if (table === 'auth' && at === 'token/') throw badRequest('token credential backend cannot be disabled');
  const entry = (await mountAt(tx, table, at)) ?? (await lackingMountAt(tx, table, at));
  if (entry !== undefined && table === 'mounts' && PROTECTED_MOUNTS.some((taken) => at.startsWith(taken))) {
    throw badRequest(`cannot unmount ${quoted(at)}`);
  }
  return entry;
}

/**
 * Returns the shared mount at `path` whose data this cluster lacks. Unless it is a performance secondary, the cluster may still
 * disable it.
 */
async function lackingMountAt(tx: ReadTx, table: MountTable, path: string): Promise<MountEntry | undefined> {
  const mount = await lackingMountOver(tx, table === 'auth' ? `auth/${path}` : path);
  return mount?.table === table && mount.path === path && !(await isSetReadOnly(tx)) ? mount : undefined;
}

/** Unmounts what is at `path`: its leases are revoked, its data is deleted soon after. */
export async function removeMount(tx: Tx, deps: MountDeps, table: MountTable, path: string): Promise<void> {
  const entry = await mountToRemove(tx, table, path);
  if (entry === undefined) return;
  await unmount(tx, deps, entry);
  await recordDeletion(tx, {
    path: pathInNamespace(entry),
    type: publicType(entry),
    time: deps.env.clock.now(),
    afterIndex: deps.walIndex?.(),
  });
}

/** Like `removeMount`, for any row as it was read in `tx`. */
export async function unmount(tx: Tx, deps: MountDeps, entry: MountEntry): Promise<void> {
  const pace = paceOf(deps.env);
  await deps.revokeLeases(tx, entry);
  // Quotas below the path of a hidden mount may be those of a local one.
  if (!(await isHidden(tx, entry))) {
    await quotasFollowMount(tx, entry);
  }
  await dropMount(tx, entry, pace);
  scheduleDeletion(tx, deps.env, entry);
  await unlistRetainedIn(tx, entry.uuid);
  // The tombstone of a namespace covers its built-in mounts.
  if (!entry.local && !SINGLETON_TYPES.has(entry.type)) await addTombstone(tx, 'mount', entry.uuid);
  tx.afterCommit(() => deps.removed(entry));
}

/**
 * Validates a remount, and returns the mount before and after it. `from` and `to` are request paths, `auth/` included, and either
 * may lead into a descendant namespace. Refusal 400 with Vault's texts.
 */
export async function planMove(
  tx: Tx,
  from: string,
  to: string,
): Promise<{ readonly entry: MountEntry; readonly moved: MountEntry }> {
  if (from === '' || to === '') throw badRequest("both 'from' and 'to' path must be specified as a string");
  if (from.trim() !== from) throw badRequest("'from' path cannot contain trailing whitespace");
  if (to.trim() !== to) throw badRequest("'to' path cannot contain trailing whitespace");
  const { tx: sourceTx, path: source } = await resolveMountPath(tx, from);
  const { tx: targetTx, path: target } = await resolveMountPath(tx, to);
  if (target === '' || target === '/' || target === 'auth/')
    throw badRequest(`invalid destination mount path ${quoted(to)}`);
  try {
    checkMountPath(target);
  } catch (error) {
    throw badRequest(`invalid destination mount: ${error instanceof Error ? error.message : ''}`);
  }
  if (source.startsWith('auth/')) {
    if (!target.startsWith('auth/')) {
      throw badRequest(`cannot remount auth mount to non-auth mount ${quoted(target)}`);
    }
    if (source.startsWith('auth/token')) throw badRequest(`cannot remount ${quoted(source)}`);
    if (target.startsWith('auth/token')) throw badRequest(`cannot remount to destination ${quoted(target)}`);
  } else {
    for (const taken of PROTECTED_MOUNTS) {
      if (source.startsWith(taken)) throw badRequest(`cannot remount ${quoted(source)}`);
      if (target.startsWith(taken)) throw badRequest(`cannot remount to destination ${target}`);
    }
  }
  const { table, path } = splitTable(source);
  const entry = await mountAt(sourceTx, table, path);
  if (entry === undefined) throw badRequest(`no matching mount at ${quoted(source)}`);
  const prefix = table === 'auth' ? 'auth/' : '';
  const { namespace: _left, ...kept } = entry;
  const { namespace } = targetTx;
  const moved = { ...kept, ...(namespace && { namespace }), path: splitTable(target).path };
  await checkFree(targetTx, moved, moved.path, (used) => `path already in use at ${quoted(prefix + used)}`);
  return { entry, moved };
}

/** Moves a mount to another path. Its data stays in place, and its leases are revoked. Throws the same refusals as `planMove`. */
export async function moveMount(tx: Tx, deps: MountDeps, from: string, to: string): Promise<MountEntry> {
  const pace = paceOf(deps.env);
  const { entry, moved } = await planMove(tx, from, to);
  await deps.revokeLeases(tx, entry, moved);
  await storeMount(tx, moved, pace);
  await quotasFollowMount(tx, entry, moved);
  if (deps.position) await recordMove(tx, deps.env, await deps.position(tx), entry, moved);
  return moved;
}

/** Resolves `given`, relative to the namespace of `tx`, to the namespace that it leads into and the path there. */
export async function resolveMountPath(
  tx: Tx,
  given: string,
): Promise<{ readonly tx: Tx; readonly path: string }> {
  const { chain, rest } = await descendShown(tx, tx.namespace, mountPath(given));
  const closed = chain.find(({ lock, isDeleting }) => lock !== undefined || isDeleting);
  if (closed !== undefined)
    throw badRequest(
      `the namespace ${quoted(closed.path)} is ${closed.isDeleting ? 'being deleted' : 'locked'}`,
    );
  return { tx: inNamespace(tx, chain.at(-1) ?? tx.namespace), path: rest };
}

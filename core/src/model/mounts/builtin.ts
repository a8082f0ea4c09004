/** The mounts that every namespace has: `cubbyhole/`, `identity/`, `sys/` and `auth/token/`. */

import { toHex, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { BUILTIN_TYPES, type BuiltinType, builtinUuid, type Namespace } from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { NamespaceEntry } from '../namespaces/registry.ts';
import { CORE_PLUGIN_VERSION } from './catalog.ts';
import { descendShown } from './hidden.ts';
import type { MountEntry } from './mount.ts';
import { heldMounts, includesMount } from './mount-set.ts';
import { DEFAULT_CONFIG, newAccessor, storeMount } from './table.ts';

type Row = Pick<MountEntry, 'table' | 'path' | 'description'> & Partial<MountEntry>;

const ROWS: { readonly [type in BuiltinType]: Row } = {
  cubbyhole: { table: 'mounts', path: 'cubbyhole/', description: 'per-token private secret storage' },
  identity: {
    table: 'mounts',
    path: 'identity/',
    description: 'identity store',
    config: { ...DEFAULT_CONFIG, passthroughRequestHeaders: ['Authorization'] },
  },
  system: {
    table: 'mounts',
    path: 'sys/',
    description: 'system endpoints used for control, policy and debugging',
    sealWrap: true,
    config: { ...DEFAULT_CONFIG, passthroughRequestHeaders: ['Accept'] },
  },
  token: { table: 'auth', path: 'token/', description: 'token based credentials' },
};

function builtin(type: BuiltinType, ids: Pick<MountEntry, 'uuid' | 'accessor'>): MountEntry {
  return {
    ...ids,
    local: false,
    sealWrap: false,
    externalEntropyAccess: false,
    options: null,
    config: DEFAULT_CONFIG,
    runningVersion: CORE_PLUGIN_VERSION,
    ...ROWS[type],
    type,
  };
}

/** Returns a new entry for a built-in mount of the root namespace. */
export function newRootMount({ entropy }: Env, type: BuiltinType): MountEntry {
  return builtin(type, {
    uuid: uuid(entropy),
    accessor: newAccessor(entropy, type === 'token' ? 'auth_token' : type),
  });
}

/**
 * The initial entry of a namespace's built-in mount. Its cubbyhole is shared, so that it reaches performance secondaries; the
 * data belongs to tokens.
 */
export function builtinMount({ id, path }: Namespace, type: BuiltinType): MountEntry {
  const accessor = `${type === 'token' ? 'auth_' : ''}ns_${type}_${toHex(utf8(id))}`;
  return { ...builtin(type, { uuid: builtinUuid(type, id), accessor }), namespace: { id, path } };
}

/** Creates `cubbyhole/`, which a new performance secondary does not get from its primary. */
export async function createLocalMounts(tx: Tx, env: Env): Promise<void> {
  await storeMount(tx, { ...newRootMount(env, 'cubbyhole'), local: true });
}

/** Creates the built-in mounts of the root namespace, at init. */
export async function createDefaultMounts(tx: Tx, env: Env): Promise<void> {
  await createLocalMounts(tx, env);
  for (const type of ['identity', 'system', 'token'] as const) await storeMount(tx, newRootMount(env, type));
}

export async function createNamespaceMounts(tx: Tx, namespace: Namespace, pace: Pace): Promise<void> {
  for (const type of BUILTIN_TYPES) await storeMount(tx, builtinMount(namespace, type), pace);
}

/**
 * Whether this cluster has the namespace's data. False when a paths filter of performance replication withholds it, or a local
 * mount has its path.
 */
export async function holdsNamespace(tx: ReadTx, { id, path }: Namespace): Promise<boolean> {
  if (tx.isOutsideSet) return true;
  if (!includesMount(await heldMounts(tx), builtinUuid('system', id))) return false;
  return (await descendShown(tx, undefined, path)).chain.at(-1)?.id === id;
}

/** Whether requests reach the namespace on this cluster. */
export async function isServed(tx: ReadTx, entry: NamespaceEntry): Promise<boolean> {
  return !entry.isDeleting && (await holdsNamespace(tx, entry));
}

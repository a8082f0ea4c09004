/** Creating a namespace: its entry, its built-in mounts and its built-in policies are one commit. */

import type { Env } from '../../../base/env.ts';
import { base62 } from '../../../base/ids.ts';
import { NAMESPACE_ID_LENGTH, namespaceId, namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, Fault, Refusal } from '../../../base/refusal.ts';
import { builtinMount, createNamespaceMounts } from '../../../model/mounts/builtin.ts';
import { isBeingDeleted } from '../../../model/mounts/deletions.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import { conflictingMount } from '../../../model/mounts/table.ts';
import {
  type NamespaceEntry,
  nameOf,
  namespaceById,
  storeNamespace,
} from '../../../model/namespaces/registry.ts';
import { createDefaultPolicies } from '../../../model/policy/policies.ts';
import { LEASE_PREFIX } from '../../../model/tokens/keys.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';

/** Leaves room for the path of a mount and of a secret. */
const PATH_CHARACTERS_MAX = 1024;
/** Attempts to find a free ID. Even among a million namespaces only one random ID in 900 is taken. */
const ID_DRAWS_MAX = 8;

/** A child of the namespace of `tx`, with an ID that no other has. */
export async function newNamespace(tx: ReadTx, env: Env, name: string): Promise<NamespaceEntry> {
  const path = `${namespacePath(tx.namespace)}${name}/`;
  if (path.length > PATH_CHARACTERS_MAX)
    throw badRequest(`the path of a namespace has at most ${PATH_CHARACTERS_MAX} characters`);
  await refuseMountAt(tx, name);
  // Leases are stored by path. The new administrator would list those of a former owner, and could remove them by force.
  if ((await tx.scan(LEASE_PREFIX + path, 1)).length > 0) {
    throw new Refusal(
      409,
      `leases of a former namespace or mount at ${quoted(`${name}/`)} are not revoked yet; try again, or remove them with sys/leases/revoke-force/${name}`,
    );
  }
  for (let draw = 0; draw < ID_DRAWS_MAX; draw++) {
    const id = base62(env.entropy, NAMESPACE_ID_LENGTH);
    const entry = { id, path, parentId: namespaceId(tx.namespace), customMetadata: {} };
    if (await isIdFree(tx, entry)) return entry;
  }
  throw new Fault('the source of randomness gives namespace IDs that are taken');
}

/** Whether no namespace has the ID of `entry`, and no built-in mount of a former one is still being deleted. */
export async function isIdFree(tx: ReadTx, entry: NamespaceEntry): Promise<boolean> {
  if ((await namespaceById(tx, entry.id)) !== undefined) return false;
  for (const type of ['system', 'identity', 'token'] as const)
    if (await isBeingDeleted(tx, builtinMount(entry, type))) return false;
  return true;
}

/**
 * Creates a namespace. `tx` is in the parent. Throws Refusal 400 if a mount has the name, or a node or secondary runs a version
 * without namespaces.
 */
export async function createNamespace(tx: Tx, core: Core, entry: NamespaceEntry): Promise<void> {
  await refuseMountAt(tx, nameOf(entry));
  await core.replication.versionGate.use(tx, 'namespaces');
  storeNamespace(tx, entry);
  await createNamespaceMounts(tx, entry, paceOf(core.env));
  await createDefaultPolicies(inNamespace(tx, entry));
}

/** Throws Refusal 400 if a mount conflicts with a new namespace called `name`. */
export async function refuseMountAt(tx: ReadTx, name: string): Promise<void> {
  const used = await conflictingMount(tx, { table: 'mounts', local: false }, `${name}/`);
  if (used !== undefined)
    throw badRequest(`new namespace conflicts with existing mount ${quoted(used.path)}`);
}

/**
 * Validates batch tokens from the source, the Vault or OpenBao cluster that the data was migrated from. They are accepted only
 * for a limited time after the migration, the window (batch-keys.ts).
 */
import { fromBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { namespacePath } from '../../../base/namespace.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { mountRequestPath } from '../../mounts/mount.ts';
import { findMountInCluster } from '../../mounts/table.ts';
import { namespaceById } from '../../namespaces/registry.ts';
import type { TokenDeps } from '../deps.ts';
import { sanitizePolicies } from '../policies.ts';
import type { TokenEntry } from '../token.ts';
import { tokenIdOf } from '../token-text.ts';
import { decryptBatch, type SourceBatch } from './batch-format.ts';
import { batchKeys } from './batch-keys.ts';

/** How far the clock of the source may have been ahead. */
const CLOCK_SKEW_MS_MAX = 300_000;

/** Decrypts the token, and limits its expiry to the window. The caller checks that expiry. */
export async function readImportedBatch(
  tx: ReadTx,
  env: Env,
  text: string,
): Promise<SourceBatch | undefined> {
  const stored = await batchKeys(tx, env);
  if (stored === undefined) return undefined;
  const { keys, namespaces, window } = stored;
  const batch = decryptBatch(env.crypto, (term) => (keys[term] ? fromBase64(keys[term]) : undefined), text);
  if (batch === undefined || !Object.hasOwn(namespaces, batch.namespaceId)) return undefined;
  if (namespaces[batch.namespaceId]?.some((leftOut) => batch.path.startsWith(leftOut))) return undefined;
  // Reject tokens that were issued after the migration. A source that still runs does not know which users and roles were deleted
  // here.
  if (batch.creationTime > (window?.from ?? env.clock.now()) + CLOCK_SKEW_MS_MAX) return undefined;
  return { ...batch, expireTime: Math.min(batch.expireTime, window?.until ?? batch.expireTime) };
}

/** Converts a batch token of the source to a token entry, as `openBatch` does for ours. It checks neither expiry nor parent. */
export async function openImportedBatch(
  tx: ReadTx,
  deps: TokenDeps,
  text: string,
): Promise<TokenEntry | undefined> {
  const batch = await readImportedBatch(tx, deps.env, text);
  // Only the access tokens of an OIDC provider have an inline policy, and its userinfo endpoint reads those itself.
  if (batch === undefined || batch.inlinePolicy !== '') return undefined;
  const policies = sanitizePolicies(batch.policies, false);
  // Vault issues no batch token with the root policy.
  if (policies.includes('root')) return undefined;
  const namespace = batch.namespaceId === 'root' ? undefined : await namespaceById(tx, batch.namespaceId);
  const parent = batch.parent && (await tokenIdOf(tx, deps, batch.parent));
  if (parent === undefined || (namespace === undefined && batch.namespaceId !== 'root')) return undefined;
  const path = namespacePath(namespace) + batch.path;
  const mount = (await findMountInCluster(tx, path))?.mount;
  return {
    type: 'batch',
    id: '',
    accessor: '',
    parent,
    policies,
    ...(namespace && { namespace: { id: namespace.id, path: namespace.path } }),
    path,
    displayName: batch.displayName,
    metadata: Object.fromEntries(batch.meta.map(({ key, value }) => [key, value])),
    creationTime: batch.creationTime,
    expireTime: batch.expireTime,
    creationTtlMs: batch.expireTime - batch.creationTime,
    explicitMaxTtlMs: 0,
    periodMs: 0,
    renewable: false,
    numUses: 0,
    role: batch.role,
    entityId: batch.entityId,
    boundCidrs: batch.boundCidrs,
    noIdentityPolicies: batch.noIdentityPolicies,
    mountPath: mount ? mountRequestPath(mount) : '',
    lastRenewalTime: undefined,
  };
}

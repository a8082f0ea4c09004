/** Creates tokens. All rows of a token, including its lease, are written in the caller's transaction. */

import { assert } from '../../base/assert.ts';
import { EMPTY } from '../../base/bytes.ts';
import { base62 } from '../../base/ids.ts';
import { DURATION_MS_MAX, PATH_BYTES_MAX, TOKEN_DEPTH_MAX, TOKEN_TEXT_BYTES_MAX } from '../../base/limits.ts';
import { namespacePath, withNamespaceSuffix } from '../../base/namespace.ts';
import { badRequest } from '../../base/refusal.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { sealBatch } from './batch.ts';
import { creatorsBelow } from './creators.ts';
import type { TokenDeps } from './deps.ts';
import {
  accessorKey,
  authLeaseId,
  childKey,
  leaseExpiryKey,
  leaseKey,
  revokedKey,
  tokenKey,
} from './keys.ts';
import { ancestors } from './lookup.ts';
import { sanitizePolicies } from './policies.ts';
import type { TokenEntry } from './token.ts';
import { ensureTokenId, newServiceText, RANDOM_LENGTH } from './token-text.ts';

export type TokenSpec = {
  readonly type: 'service' | 'batch';
  readonly policies: readonly string[];
  /** Storage id of the parent, '' for an orphan. */
  readonly parent: string;
  /** The token that requests it. */
  readonly creator?: TokenEntry;
  /** Request path in the namespace of the transaction, `auth/token/create`. */
  readonly path: string;
  readonly displayName: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** Already capped by `calculateTtl`. 0 never expires and is only for tokens with the policy `root`. */
  readonly ttlMs: number;
  readonly explicitMaxTtlMs: number;
  readonly askedExplicitMaxTtlMs?: number;
  readonly periodMs: number;
  readonly renewable: boolean;
  /** 0 = unlimited. */
  readonly numUses: number;
  readonly role: string;
  readonly entityId: string;
  readonly boundCidrs: readonly string[];
  readonly noIdentityPolicies: boolean;
  /** `auth/userpass/`. */
  readonly mountPath: string;
  readonly mountUuid?: string;
  /** The auth method's maximum TTL for renewals; absent or 0 means the mount's. */
  readonly maxTtlMs?: number;
  readonly groupAliases?: readonly string[];
  readonly internal?: unknown;
  /** A requested token text (`id` of auth/token/create). */
  readonly text?: string;
};

/**
 * Creates a token and returns its text, which is stored nowhere. A service token gets its accessor, its row below the parent and,
 * if it expires, its lease. Refusal 400 for a requested ID that is not allowed, and for a parent that is gone or too deep.
 */
export async function createToken(
  tx: Tx,
  deps: TokenDeps,
  spec: TokenSpec,
): Promise<{ readonly text: string; readonly entry: TokenEntry }> {
  const { clock, metrics } = deps.env;
  const begun = clock.monotonic();
  const policies = sanitizePolicies(spec.policies, false);
  const root = policies.includes('root');
  assert(spec.ttlMs >= 0 && spec.ttlMs <= DURATION_MS_MAX, 'token TTL out of range');
  assert(spec.ttlMs > 0 || (root && spec.type === 'service'), 'only a root token may live for ever');
  assert(Number.isInteger(spec.numUses) && spec.numUses >= 0, 'token uses out of range');
  assert(spec.path.length <= PATH_BYTES_MAX, 'token path too long');
  if (spec.path.split('/').includes('..')) throw badRequest('path cannot contain parent references');
  const { namespace } = tx;
  if (namespace !== undefined && root)
    throw badRequest('root tokens may only be created in the root namespace');
  if (namespace !== undefined && spec.text !== undefined)
    throw badRequest('token IDs can only be manually specified in the root namespace');
  await checkParent(tx, deps, spec.parent);

  const now = deps.env.clock.now();
  const expires = spec.ttlMs > 0;
  const shared = {
    type: spec.type,
    parent: spec.parent,
    policies,
    ...(namespace && { namespace }),
    path: namespacePath(namespace) + spec.path,
    displayName: spec.displayName,
    metadata: spec.metadata,
    creationTime: now,
    expireTime: expires ? now + spec.ttlMs : undefined,
    creationTtlMs: spec.ttlMs,
    explicitMaxTtlMs: spec.explicitMaxTtlMs,
    periodMs: spec.periodMs,
    role: spec.role,
    entityId: spec.entityId,
    boundCidrs: expires ? spec.boundCidrs : [],
    noIdentityPolicies: spec.noIdentityPolicies,
    mountPath: spec.mountPath,
    lastRenewalTime: undefined,
    ...(spec.askedExplicitMaxTtlMs !== undefined && { askedExplicitMaxTtlMs: spec.askedExplicitMaxTtlMs }),
    ...(spec.maxTtlMs !== undefined && spec.maxTtlMs > 0 && { maxTtlMs: spec.maxTtlMs }),
    ...(spec.groupAliases !== undefined && { groupAliases: spec.groupAliases }),
  };
  if (spec.type === 'batch') {
    const entry: TokenEntry = { ...shared, id: '', accessor: '', renewable: false, numUses: 0 };
    const text = sealBatch(deps, entry);
    if (text.length > TOKEN_TEXT_BYTES_MAX) throw badRequest('batch token is too large');
    return { text, entry };
  }

  if (spec.text !== undefined) checkRequestedText(spec.text);
  const text = spec.text ?? withNamespaceSuffix(newServiceText(deps), namespace);
  const id = await ensureTokenId(tx, deps, text);
  // A random token has 142 bits, like an accessor, so it is unique without a check of the storage.
  if (spec.text !== undefined && (await isTaken(tx, id))) {
    throw badRequest('cannot create a token with a duplicate ID');
  }
  const entry: TokenEntry = {
    ...shared,
    id,
    accessor: withNamespaceSuffix(base62(deps.env.entropy, RANDOM_LENGTH), namespace),
    renewable: spec.renewable && expires,
    numUses: spec.numUses,
    ...(spec.parent === '' &&
      spec.creator && { internal: { creators: await creatorsBelow(tx, spec.creator, now) } }),
    ...(spec.mountUuid !== undefined && { mountUuid: spec.mountUuid }),
    ...(spec.internal !== undefined && { internal: spec.internal }),
  };
  putToken(tx, entry);
  const took = clock.monotonic() - begun;
  // Alert rules compare how many tokens were created with how many were stored. Here one commit does both.
  tx.afterCommit(() => {
    metrics.sample('vault.token.create', took);
    metrics.sample('vault.token.store', took);
    if (entry.expireTime !== undefined)
      metrics.sample('vault.expire.register-auth', clock.monotonic() - begun);
    if (entry.policies.includes('root')) metrics.increment('vault.token.create_root');
  });
  return { text, entry };
}

/** Writes all rows of a new service token. */
export function putToken(tx: Tx, entry: TokenEntry): void {
  const { id } = entry;
  putJson(tx, tokenKey(id), entry);
  putJson(tx, accessorKey(entry.accessor), { id });
  if (entry.parent !== '') tx.put(childKey(entry.parent, id), EMPTY);
  if (entry.expireTime !== undefined) {
    putJson(tx, leaseKey(authLeaseId(entry)), { kind: 'auth', tokenId: id });
    tx.put(leaseExpiryKey(entry.expireTime, authLeaseId(entry)), EMPTY);
  }
}

/** The spec of a root token: all rights, no expiry, and no lease. */
export const ROOT_TOKEN: TokenSpec = {
  type: 'service',
  policies: ['root'],
  parent: '',
  path: 'auth/token/root',
  displayName: 'root',
  metadata: {},
  ttlMs: 0,
  explicitMaxTtlMs: 0,
  periodMs: 0,
  renewable: false,
  numUses: 0,
  role: '',
  entityId: '',
  boundCidrs: [],
  noIdentityPolicies: false,
  mountPath: 'auth/token/',
};

/**
 * Creates a root token that never expires, as init and generate-root do, and returns its text. That is `requested` if a ceremony
 * needs a text of its own form.
 */
export async function createRootToken(tx: Tx, deps: TokenDeps, requested?: string): Promise<string> {
  const spec = { ...ROOT_TOKEN, ...(requested !== undefined && { text: requested }) };
  return (await createToken(tx, deps, spec)).text;
}

/** An ID also counts as taken while the last token with it is being cleaned up: its children would become valid again. */
async function isTaken(tx: ReadTx, id: string): Promise<boolean> {
  return (await tx.get(tokenKey(id))) !== undefined || (await tx.get(revokedKey(id))) !== undefined;
}

async function checkParent(tx: ReadTx, deps: TokenDeps, parent: string): Promise<void> {
  if (parent === '') return;
  const { alive, depth } = await ancestors(tx, deps, parent);
  if (!alive || (await getFrozenJson(tx, tokenKey(parent))) === undefined) {
    throw badRequest('parent token lookup failed: no parent found');
  }
  if (depth > TOKEN_DEPTH_MAX) throw badRequest(`a token may have at most ${TOKEN_DEPTH_MAX} ancestors`);
}

function checkRequestedText(text: string): void {
  if (text.startsWith('hvs.')) throw badRequest("custom token ID cannot have the 'hvs.' prefix");
  if (text.startsWith('s.')) throw badRequest("custom token ID cannot have the 's.' prefix");
  if (text.includes('.')) throw badRequest("custom token ID cannot have a '.' in the value");
  if (text === '' || text.length > 512) throw badRequest('custom token ID must have 1 to 512 characters');
  // It must be valid in an HTTP header.
  if (!/^[\x21-\x7e]+$/.test(text))
    throw badRequest('custom token ID must be printable ASCII without spaces');
}

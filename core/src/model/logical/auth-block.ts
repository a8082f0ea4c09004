/** Builds the `auth` block of a response from a token. */

import { assert } from '../../base/assert.ts';
import { secondsLeft } from '../../base/time.ts';
import { unionOfPolicies } from '../tokens/policies.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { AuthBlock } from './request.ts';

/**
 * What audit entries record about a block beyond what clients get. It is a hidden property, so it is neither serialized nor
 * copied.
 */
type AuditInfo = { readonly token: TokenEntry; isFirstLogin: boolean };

const AUDIT_INFO = Symbol('audit facts');

function auditInfoOf(block: AuthBlock & { readonly [AUDIT_INFO]?: AuditInfo }): AuditInfo | undefined {
  return block[AUDIT_INFO];
}

/** The token that a block was built from. */
export function tokenOfBlock(block: AuthBlock): TokenEntry | undefined {
  return auditInfoOf(block)?.token;
}

/** Records for audit lines that the login of this block created its entity. */
export function noteFirstLogin(block: AuthBlock): void {
  const info = auditInfoOf(block);
  assert(info !== undefined, 'the block comes from authBlock');
  info.isFirstLogin = true;
}

export function isFirstLogin(block: AuthBlock): boolean {
  return auditInfoOf(block)?.isFirstLogin === true;
}

/**
 * Builds the `auth` field of a response. `text` is '' where the token itself must not be shown (renew-accessor).
 * `identityPolicies` come from the entity. `ttlMs` is the granted TTL, however long the request took: clients take a shorter one
 * as a sign that the maximum TTL is near.
 */
export function authBlock(
  text: string,
  entry: TokenEntry,
  identityPolicies: readonly string[],
  ttlMs: number = entry.creationTtlMs,
): AuthBlock {
  const identity = entry.noIdentityPolicies ? [] : [...new Set(identityPolicies)].sort();
  const block: AuthBlock = {
    client_token: text,
    accessor: entry.accessor,
    policies: unionOfPolicies(entry.policies, identity),
    token_policies: entry.policies,
    ...(identity.length > 0 && { identity_policies: identity }),
    metadata: Object.keys(entry.metadata).length > 0 ? entry.metadata : null,
    lease_duration: entry.expireTime === undefined ? 0 : Math.max(1, secondsLeft(ttlMs)),
    renewable: entry.renewable,
    entity_id: entry.entityId,
    token_type: entry.type,
    orphan: entry.parent === '',
    mfa_requirement: null,
    num_uses: entry.numUses,
  };
  const info: AuditInfo = { token: entry, isFirstLogin: false };
  return Object.defineProperty(block, AUDIT_INFO, { value: info });
}

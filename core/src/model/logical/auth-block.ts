/** A token as its `auth` block shows it. */

import { assert } from '../../base/assert.ts';
import { unionOfPolicies } from '../tokens/policies.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { AuthBlock } from './request.ts';

/** What audit lines tell of a block beyond what clients get. It is a hidden property, which no JSON and no copy has. */
type AuditFacts = { readonly token: TokenEntry; isFirstLogin: boolean };

const AUDIT_FACTS = Symbol('audit facts');

function factsOf(block: AuthBlock & { readonly [AUDIT_FACTS]?: AuditFacts }): AuditFacts | undefined {
  return block[AUDIT_FACTS];
}

/** The token that a block shows. */
export function tokenOfBlock(block: AuthBlock): TokenEntry | undefined {
  return factsOf(block)?.token;
}

/** Records for audit lines that the login of this block created its entity. */
export function noteFirstLogin(block: AuthBlock): void {
  const facts = factsOf(block);
  assert(facts !== undefined, 'the block comes from authBlock');
  facts.isFirstLogin = true;
}

export function isFirstLogin(block: AuthBlock): boolean {
  return factsOf(block)?.isFirstLogin === true;
}

/**
 * The `auth` member of an answer for a token. `text` is '' where the token itself must not be shown
 * (renew-accessor). `identityPolicies` come from the entity; `nowMs` is the clock's time.
 */
export function authBlock(
  text: string,
  entry: TokenEntry,
  identityPolicies: readonly string[],
  nowMs: number,
): AuthBlock {
  const identity = entry.noIdentityPolicies ? [] : [...new Set(identityPolicies)].sort();
  const block: AuthBlock = {
    client_token: text,
    accessor: entry.accessor,
    policies: unionOfPolicies(entry.policies, identity),
    token_policies: entry.policies,
    ...(identity.length > 0 && { identity_policies: identity }),
    metadata: Object.keys(entry.metadata).length > 0 ? entry.metadata : null,
    lease_duration: leftSeconds(entry, nowMs),
    renewable: entry.renewable,
    entity_id: entry.entityId,
    token_type: entry.type,
    orphan: entry.parent === '',
    mfa_requirement: null,
    num_uses: entry.numUses,
  };
  const facts: AuditFacts = { token: entry, isFirstLogin: false };
  return Object.defineProperty(block, AUDIT_FACTS, { value: facts });
}

/** Seconds a token has left, 0 for one that never expires. */
export function leftSeconds(entry: TokenEntry, nowMs: number): number {
  return entry.expireTime === undefined ? 0 : Math.max(0, Math.round((entry.expireTime - nowMs) / 1000));
}

/** A role as it is stored: `role/<name>` in the mount's own storage. */
import { jwtRole } from '@holdfast/api/endpoints/jwt';
import { badRequest } from '../../../base/refusal.ts';
import { type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { TokenSettings } from '../old-token-fields.ts';

const field = rowsOf(jwtRole.fields);

export const ROLE_FIELDS = {
  type: field('role_type', { vault: SAME, default: 'oidc', parse: typeOf }),
  userClaim: field('user_claim', { vault: SAME }),
  userClaimIsPointer: field('user_claim_json_pointer', { vault: SAME }),
  groupsClaim: field('groups_claim', { vault: SAME }),
  /** A version that does not know it refuses more logins, never fewer. */
  groupsClaimOptional: field('groups_claim_optional', { optional: true }),
  boundAudiences: field('bound_audiences', { vault: SAME, default: null }),
  boundSubject: field('bound_subject', { vault: SAME }),
  boundClaims: field('bound_claims', { vault: SAME, default: null }),
  boundClaimsType: field('bound_claims_type', { vault: SAME, default: 'string', parse: claimsTypeOf }),
  /** Maps claims to metadata keys. */
  claimMappings: field('claim_mappings', { vault: SAME, default: null }),
  leeways: {
    expirationMs: field('expiration_leeway', { vault: SAME }),
    notBeforeMs: field('not_before_leeway', { vault: SAME }),
    clockSkewMs: field('clock_skew_leeway', { vault: SAME }),
  },
  allowedRedirectUris: field('allowed_redirect_uris', { vault: SAME, default: null }),
  oidcScopes: field('oidc_scopes', { vault: SAME, default: null }),
  /** 0 sets no limit. */
  maxAgeMs: field('max_age', { vault: SAME }),
  verboseLogging: field('verbose_oidc_logging', { vault: SAME }),
};

export type Role = Entry<typeof ROLE_FIELDS> & TokenSettings;

export const ROLES = 'role/';

/** The role `name` (in lower case), or undefined. */
export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson<Role>(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

function typeOf(given: string): 'jwt' | 'oidc' {
  if (given === '' || given === 'oidc') return 'oidc';
  if (given === 'jwt') return 'jwt';
  throw badRequest(`invalid 'role_type': ${given}`);
}

function claimsTypeOf(given: string): 'string' | 'glob' {
  if (given === 'string' || given === 'glob') return given;
  throw badRequest(`invalid 'bound_claims_type': ${given}`);
}

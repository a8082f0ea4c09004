/** auth/<mount>/role, and a role as it is stored: `role/<name>` in the mount's own storage. */

import { jwtRole, jwtRoles } from '@holdfast/api/endpoints/jwt';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { type Entry, rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { entryRoute } from '../entry-route.ts';
import { shownTokenSettings, type TokenSettings, tokenSettingsAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import { listOf } from './claims.ts';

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

type Call = Context<typeof jwtRole>;

export const roleRoutes: readonly Route[] = [
  route(jwtRoles, { list: lowerCaseNamesIn(ROLES) }),
  entryRoute(jwtRole, {
    keyOf: ({ name }) => ROLES + roleName(name),
    shown: (role: Role) => ({ ...shownFields(ROLE_FIELDS, role), ...shownTokenSettings(role) }),
    update,
  }),
];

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

async function update({ view, fields, maxLeaseTtlMs }: Call): Promise<Response> {
  const name = roleName(fields.name);
  const before = await getRole(view, name);
  // The two types revert to their defaults unless they are given again.
  const kept: Role | undefined = before && { ...before, type: 'oidc', boundClaimsType: 'string' };
  const role: Role = { ...withGiven(ROLE_FIELDS, kept, { fields }), ...tokenSettingsAfter(before, fields) };
  check(role, maxLeaseTtlMs);
  putRole(view, name, role);
  const warnings: string[] = [];
  if (role.token.maxTtlMs > maxLeaseTtlMs) {
    warnings.push(
      "token max ttl is greater than the system or backend mount's maximum TTL value; issued tokens' max TTL value will be truncated",
    );
  }
  if (role.verboseLogging) {
    warnings.push(
      'verbose_oidc_logging has been enabled for this role. This is not recommended in production since sensitive information may be present in OIDC responses.',
    );
  }
  return warnedWith200(warnings);
}

/** Throws Refusal 400 with Vault's message for a role that cannot work, or that admits everyone. */
function check(role: Role, maxLeaseTtlMs: number): void {
  const { token } = role;
  if (token.periodMs > maxLeaseTtlMs) {
    const [period, max] = [token.periodMs, maxLeaseTtlMs].map(goDuration);
    throw badRequest(
      `'period' of '"${period}"' is greater than the backend's maximum lease TTL of '"${max}"'`,
    );
  }
  checkBound(role);
  checkMappings(role.claimMappings ?? {});
  if (role.userClaim === '') throw badRequest('a user claim must be defined on the role');
  if (role.type === 'oidc') {
    if ((role.allowedRedirectUris ?? []).length > 0) return;
    throw badRequest("'allowed_redirect_uris' must be set if 'role_type' is 'oidc' or unspecified.");
  }
  const bounds = [role.boundAudiences, token.boundCidrs, Object.keys(role.boundClaims ?? {})];
  if (role.boundSubject === '' && bounds.every((bound) => (bound ?? []).length === 0)) {
    throw badRequest('must have at least one bound constraint when creating/updating a role');
  }
}

function checkBound({ boundClaims, boundClaimsType }: Role): void {
  for (const [name, wanted] of Object.entries(boundClaims ?? {})) {
    const values = listOf(wanted);
    if (values === undefined) throw badRequest(`claim is not a string or list: ${name}`);
    const other = boundClaimsType === 'glob' && values.find((value) => typeof value !== 'string');
    if (other !== false && other !== undefined) throw badRequest(`claim is not a string: ${other}`);
  }
}

function checkMappings(mappings: Readonly<Record<string, string>>): void {
  const names = Object.values(mappings);
  if (names.includes('role')) {
    throw badRequest('metadata key "role" is reserved and may not be a mapping destination');
  }
  const unseen = new Set(names);
  const twice = names.find((name) => !unseen.delete(name));
  if (twice !== undefined) throw badRequest(`multiple keys are mapped to metadata key "${twice}"`);
}

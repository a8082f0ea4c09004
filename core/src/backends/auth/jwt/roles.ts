/** auth/<mount>/role and auth/<mount>/role/{name}. */
import { jwtRole, jwtRoles } from '@holdfast/api/endpoints/jwt';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration, seconds } from '../../../base/time.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { NO_LEEWAYS } from '../jose/registered-claims.ts';
import { oldNamesAfter, shownOldNames, tokenAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import { NO_PARAMETERS, shownTokenFields } from '../token-parameters.ts';
import { listOf } from './claims.ts';
import { getRole, putRole, ROLES, type Role } from './role.ts';

type Call = Context<typeof jwtRole>;
type Given = Call['fields'];

const NEW_ROLE: Role = {
  type: 'oidc',
  userClaim: '',
  userClaimIsPointer: false,
  groupsClaim: '',
  boundAudiences: null,
  boundSubject: '',
  boundClaims: null,
  boundClaimsType: 'string',
  claimMappings: null,
  leeways: NO_LEEWAYS,
  allowedRedirectUris: null,
  oidcScopes: null,
  maxAgeMs: 0,
  verboseLogging: false,
  token: NO_PARAMETERS,
  oldNames: [],
};

export const rolesRoute = route(jwtRoles, { list: lowerCaseNamesIn(ROLES) });

export const roleRoute = route(
  jwtRole,
  { read, update, delete: remove },
  async ({ view, fields }) => (await getRole(view, roleName(fields.name))) !== undefined,
);

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, roleName(fields.name));
  return role === undefined ? {} : { data: shown(role) };
}

async function update({ view, fields, maxLeaseTtlMs }: Call): Promise<Response> {
  const name = roleName(fields.name);
  const role = roleOf((await getRole(view, name)) ?? NEW_ROLE, fields);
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

async function remove({ view, fields }: Call): Promise<Response> {
  view.delete(ROLES + roleName(fields.name));
  return NO_CONTENT;
}

/**
 * Returns `before` updated with the given fields. The role type and bound claims type revert to their defaults unless given
 * again.
 */
function roleOf(before: Role, given: Given): Role {
  return {
    type: typeOf(given.role_type),
    userClaim: given.user_claim ?? before.userClaim,
    userClaimIsPointer: given.user_claim_json_pointer ?? before.userClaimIsPointer,
    groupsClaim: given.groups_claim ?? before.groupsClaim,
    groupsClaimOptional: given.groups_claim_optional ?? before.groupsClaimOptional,
    boundAudiences: given.bound_audiences ?? before.boundAudiences,
    boundSubject: given.bound_subject ?? before.boundSubject,
    boundClaims: given.bound_claims ?? before.boundClaims,
    boundClaimsType: claimsTypeOf(given.bound_claims_type),
    claimMappings: given.claim_mappings ?? before.claimMappings,
    leeways: {
      expirationMs: given.expiration_leeway ?? before.leeways.expirationMs,
      notBeforeMs: given.not_before_leeway ?? before.leeways.notBeforeMs,
      clockSkewMs: given.clock_skew_leeway ?? before.leeways.clockSkewMs,
    },
    allowedRedirectUris: given.allowed_redirect_uris ?? before.allowedRedirectUris,
    oidcScopes: given.oidc_scopes ?? before.oidcScopes,
    maxAgeMs: given.max_age ?? before.maxAgeMs,
    verboseLogging: given.verbose_oidc_logging ?? before.verboseLogging,
    token: tokenAfter(before.token, given),
    oldNames: oldNamesAfter(before.oldNames, given),
  };
}

function typeOf(given = ''): Role['type'] {
  if (given === '' || given === 'oidc') return 'oidc';
  if (given === 'jwt') return 'jwt';
  throw badRequest(`invalid 'role_type': ${given}`);
}

function claimsTypeOf(given = 'string'): Role['boundClaimsType'] {
  if (given === 'string' || given === 'glob') return given;
  throw badRequest(`invalid 'bound_claims_type': ${given}`);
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

function shown(role: Role): Readonly<Record<string, unknown>> {
  return {
    role_type: role.type,
    expiration_leeway: seconds(role.leeways.expirationMs),
    not_before_leeway: seconds(role.leeways.notBeforeMs),
    clock_skew_leeway: seconds(role.leeways.clockSkewMs),
    bound_audiences: role.boundAudiences,
    bound_subject: role.boundSubject,
    bound_claims_type: role.boundClaimsType,
    bound_claims: role.boundClaims,
    claim_mappings: role.claimMappings,
    user_claim: role.userClaim,
    user_claim_json_pointer: role.userClaimIsPointer,
    groups_claim: role.groupsClaim,
    ...(role.groupsClaimOptional !== undefined && { groups_claim_optional: role.groupsClaimOptional }),
    allowed_redirect_uris: role.allowedRedirectUris,
    oidc_scopes: role.oidcScopes,
    verbose_oidc_logging: role.verboseLogging,
    max_age: seconds(role.maxAgeMs),
    ...shownTokenFields(role.token),
    ...shownOldNames(role.oldNames, role.token),
  };
}

/** auth/<mount>/role and auth/<mount>/role/{name}. */
import { jwtRole, jwtRoles } from '@holdfast/api/endpoints/jwt';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import { type Context, deleting, type Route, route } from '../../../model/logical/context.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { shownTokenSettings, tokenSettingsAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import { listOf } from './claims.ts';
import { getRole, putRole, ROLE_FIELDS, ROLES, type Role } from './role.ts';

type Call = Context<typeof jwtRole>;

export const roleRoutes: readonly Route[] = [
  route(jwtRoles, { list: lowerCaseNamesIn(ROLES) }),
  route(
    jwtRole,
    { read, update, delete: deleting(({ fields }) => ROLES + roleName(fields.name)) },
    async ({ view, fields }) => (await getRole(view, roleName(fields.name))) !== undefined,
  ),
];

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, roleName(fields.name));
  return role === undefined
    ? {}
    : { data: { ...shownFields(ROLE_FIELDS, role), ...shownTokenSettings(role) } };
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

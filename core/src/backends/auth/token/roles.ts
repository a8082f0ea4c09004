/** auth/token/roles: the rules under which tokens are created. */

import { tokenRole, tokenRoles } from '@holdfast/api/endpoints/auth-token';
import { isTokenRange } from '../../../base/cidr.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { seconds } from '../../../base/time.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { listResponse, pageOf } from '../../../model/logical/page.ts';
import { type Json, NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { deleteRole, getRole, listRoles, NEW_ROLE, putRole, ROLE_FIELDS, type TokenRole } from './role.ts';

type Call = Context<typeof tokenRole>;

const PATH_SUFFIX = /\w[\w.-]+\w/;
/** The deprecated name of each field that now begins with `token_`, and its empty value. */
const OLD_NAMES = { period: 0, bound_cidrs: [], explicit_max_ttl: 0 };

async function list(call: Context<typeof tokenRoles>): Promise<Response> {
  return listResponse(await listRoles(call.tx, pageOf(call.fields)));
}

async function read(call: Call): Promise<Response> {
  const role = await getRole(call.tx, call.fields.role_name);
  if (role === undefined) throw notFound();
  return { data: { name: role.name, ...shownFields(ROLE_FIELDS, role) } };
}

async function write(call: Call): Promise<Response> {
  const { fields, given, tx } = call;
  const name = fields.role_name;
  const stored = await getRole(tx, name);
  const before: TokenRole = stored ?? { ...NEW_ROLE, name };
  const pathSuffix = (given.has('path_suffix') ? fields.path_suffix : undefined) ?? before.pathSuffix;
  if (pathSuffix !== '' && !PATH_SUFFIX.test(pathSuffix)) {
    throw badRequest(`given role path suffix contains invalid characters; must match \\w[\\w-.]+\\w`);
  }
  if (pathSuffix.includes('..')) {
    throw badRequest('error registering path suffix: path cannot contain parent references');
  }
  const current = withCurrentNames(call);
  const after: TokenRole = { ...before, ...withGiven(ROLE_FIELDS, before, current) };
  checkRole(after);
  await putRole(tx, after);
  const warnings = [...current.warnings, ...maxTtlWarning(after.explicitMaxTtlMs, call.maxLeaseTtlMs)];
  return warnedWith200(warnings);
}

async function remove(call: Call): Promise<Response> {
  await deleteRole(call.tx, call.fields.role_name);
  return NO_CONTENT;
}

/** Returns the given fields. A deprecated name also sets the current one, and a current name empties the deprecated one. */
function withCurrentNames(call: Call): { readonly fields: Json; readonly warnings: readonly string[] } {
  const fields: Record<string, unknown> = Object.fromEntries(
    Object.entries(call.fields).filter(([name]) => call.given.has(name)),
  );
  const warnings: string[] = [];
  for (const [old, empty] of Object.entries(OLD_NAMES)) {
    const current = `token_${old}`;
    if (call.given.has(current) && call.given.has(old))
      warnings.push(
        `Both '${current}' and deprecated '${old}' value supplied, ignoring the deprecated value`,
      );
    if (call.given.has(current)) fields[old] = empty;
    else fields[current] = fields[old];
  }
  return { fields, warnings };
}

function checkRole(role: TokenRole): void {
  checkDuration('token_period', role.periodMs);
  if (role.numUses < 0) throw badRequest("error parsing role fields: 'token_num_uses' cannot be negative");
  checkDuration('token_explicit_max_ttl', role.explicitMaxTtlMs);
  const wrong = role.boundCidrs.find((cidr) => !isTokenRange(cidr));
  if (wrong !== undefined) throw badRequest(`error parsing bound_cidrs: unable to parse address "${wrong}"`);
  if (role.type !== 'batch') return;
  const batch = "'token_type' cannot be 'batch' when role is set to generate";
  if (!role.orphan) throw badRequest(`${batch} non-orphan tokens`);
  if (role.periodMs !== 0) throw badRequest(`${batch} periodic tokens`);
  if (role.renewable) throw badRequest(`${batch} renewable tokens`);
  if (role.explicitMaxTtlMs !== 0) throw badRequest(`${batch} tokens with an explicit max TTL`);
  if (role.numUses !== 0) throw badRequest(`${batch} tokens with limited use count`);
}

function maxTtlWarning(explicitMaxTtlMs: number, maxLeaseTtlMs: number): readonly string[] {
  if (explicitMaxTtlMs <= maxLeaseTtlMs) return [];
  return [
    `Given explicit max TTL of ${seconds(explicitMaxTtlMs)} is greater than system/mount allowed value of ` +
      `${seconds(maxLeaseTtlMs)} seconds; until this is fixed attempting to create tokens against this role ` +
      'will result in an error',
  ];
}

export const roleRoutes: readonly Route[] = [
  route(tokenRoles, { list }),
  route(
    tokenRole,
    { read, update: write, delete: remove },
    async (call) => (await getRole(call.tx, call.fields.role_name)) !== undefined,
  ),
];

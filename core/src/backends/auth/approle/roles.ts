/** auth/<mount>/role and auth/<mount>/role/{role_name}. */
import { approleRole, approleRoles } from '@holdfast/api/endpoints/approle';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { roleName } from '../role-name.ts';
import { NO_OPTIONS, shownOptions, withOptions } from './options.ts';
import { deleteRole, getRole, newIdentity, putRole, ROLES, type Role } from './role.ts';
import { removeSecretIdsEverywhere } from './secret-id.ts';

type Call = Context<typeof approleRole>;

export const roleRoutes: readonly Route[] = [
  route(approleRoles, { list: lowerCaseNamesIn(ROLES) }),
  route(
    approleRole,
    { read, update, delete: remove },
    async ({ view, fields }) => (await getRole(view, fields.role_name)) !== undefined,
  ),
];

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, fields.role_name);
  return role === undefined ? {} : { data: shownOptions(role) };
}

async function update({ view, fields, env, maxLeaseTtlMs }: Call): Promise<Response> {
  const before = await getRole(view, fields.role_name);
  const { local_secret_ids: local, role_id: roleId } = fields;
  if (before !== undefined && local !== undefined) {
    throw badRequest('local_secret_ids can only be modified during role creation');
  }
  if (roleId === '') throw badRequest('invalid role_id supplied, or failed to generate a role_id');
  const warnings: string[] = [];
  const { token_type: type } = fields;
  const plain = type?.replace(/^default-/, '');
  if (plain !== type) warnings.push(`${type} has no useful meaning; adjusting to ${plain}`);
  const options = withOptions(before ?? NO_OPTIONS, { ...fields, token_type: plain }, maxLeaseTtlMs);
  if (options.token.maxTtlMs > maxLeaseTtlMs) {
    warnings.push(
      "token_max_ttl is greater than the backend mount's maximum TTL value; issued tokens' max TTL value will be truncated",
    );
  }
  const known = before ?? {
    ...newIdentity(env),
    name: roleName(fields.role_name),
    roleId: roleId ?? uuid(env.entropy),
    localSecretIds: local ?? false,
  };
  const role: Role = { ...known, ...options, roleId: roleId ?? known.roleId };
  await putRole(view, env, role, before);
  return warnedWith200(warnings);
}

async function remove(call: Call): Promise<Response> {
  const role = await getRole(call.view, call.fields.role_name);
  if (role === undefined) return NO_CONTENT;
  await removeSecretIdsEverywhere(call, role);
  await deleteRole(call.view, call.env, role);
  return NO_CONTENT;
}

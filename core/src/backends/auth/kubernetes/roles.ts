/** auth/<mount>/role and auth/<mount>/role/{name}. */
import { kubernetesRole, kubernetesRoles } from '@holdfast/api/endpoints/kubernetes';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import { type Context, deleting, type Route, route } from '../../../model/logical/context.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { shownTokenSettings, tokenSettingsAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import { labelsOf, selectsAll } from './namespace-selector.ts';
import { getRole, putRole, ROLE_FIELDS, ROLES, type Role } from './role.ts';

type Call = Context<typeof kubernetesRole>;
type Given = Call['fields'];

export const roleRoutes: readonly Route[] = [
  route(kubernetesRoles, { list: lowerCaseNamesIn(ROLES) }),
  route(
    kubernetesRole,
    { read, update, delete: deleting(({ fields }) => ROLES + roleName(fields.name)) },
    async ({ view, fields }) => (await getRole(view, roleName(fields.name))) !== undefined,
  ),
];

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, roleName(fields.name));
  if (role === undefined) return {};
  return { data: { ...shownFields(ROLE_FIELDS, role), ...shownTokenSettings(role) } };
}

async function update({ view, fields, maxLeaseTtlMs }: Call): Promise<Response> {
  const name = roleName(fields.name);
  const role = roleOf(await getRole(view, name), fields, maxLeaseTtlMs);
  putRole(view, name, role);
  const warnings: string[] = [];
  if (role.token.maxTtlMs > maxLeaseTtlMs) {
    warnings.push(
      "max_ttl is greater than the system or backend mount's maximum TTL value; issued tokens' max TTL value will be truncated",
    );
  }
  if (selectsAll(role.namespaceSelector)) {
    warnings.push('"bound_service_account_namespace_selector" names no label, so it admits every namespace');
  }
  return warnedWith200(warnings);
}

/**
 * Returns `before` updated with the given fields. The selector is cleared unless given again. Throws Refusal 400 with Vault's
 * message.
 */
function roleOf(before: Role | undefined, given: Given, maxLeaseTtlMs: number): Role {
  const { token, oldNames } = tokenSettingsAfter(before, given);
  if (token.periodMs > maxLeaseTtlMs) {
    const [period, max] = [token.periodMs, maxLeaseTtlMs].map(goDuration);
    throw badRequest(
      `token period of '"${period}"' is greater than the backend's maximum lease TTL of '"${max}"'`,
    );
  }
  const fields = { ...given, alias_name_source: given.alias_name_source || undefined };
  const own = withGiven(ROLE_FIELDS, before && { ...before, namespaceSelector: '' }, { fields });
  const { names, namespaces, namespaceSelector } = own;
  if (names.length === 0) throw badRequest('"bound_service_account_names" can not be empty');
  if ((namespaces ?? []).length === 0 && namespaceSelector === '') {
    throw badRequest(
      '"bound_service_account_namespaces" can not be empty if "bound_service_account_namespace_selector" is not set',
    );
  }
  if (namespaceSelector !== '' && labelsOf(namespaceSelector) === undefined) {
    throw badRequest('invalid "bound_service_account_namespace_selector" configured');
  }
  for (const list of [names, namespaces ?? []]) {
    if (list.length > 1 && list.includes('*')) throw badRequest('can not mix "*" with values');
  }
  return { ...own, token, oldNames };
}

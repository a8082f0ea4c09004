/** auth/<mount>/role, and a role as it is stored: `role/<name>` in the mount's own storage. */

import { kubernetesRole, kubernetesRoles } from '@holdfast/api/endpoints/kubernetes';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { type Entry, rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { entryRoute } from '../entry-route.ts';
import { shownTokenSettings, type TokenSettings, tokenSettingsAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import { labelsOf, selectsAll } from './namespace-selector.ts';

const field = rowsOf(kubernetesRole.fields);

export const ROLE_FIELDS = {
  names: field('bound_service_account_names', { vault: SAME }),
  namespaces: field('bound_service_account_namespaces', { vault: SAME, default: null }),
  namespaceSelector: field('bound_service_account_namespace_selector', { vault: SAME }),
  audience: field('audience', { vault: SAME, show: (audience) => audience || undefined }),
  aliasNameSource: field('alias_name_source', {
    vault: SAME,
    default: 'serviceaccount_uid',
    parse: sourceOf,
  }),
};

export type Role = Entry<typeof ROLE_FIELDS> & TokenSettings;

export const ROLES = 'role/';

type Call = Context<typeof kubernetesRole>;
type Given = Call['fields'];

export const roleRoutes: readonly Route[] = [
  route(kubernetesRoles, { list: lowerCaseNamesIn(ROLES) }),
  entryRoute(kubernetesRole, {
    keyOf: ({ name }) => ROLES + roleName(name),
    shown: (role: Role) => ({ ...shownFields(ROLE_FIELDS, role), ...shownTokenSettings(role) }),
    update,
  }),
];

/** The role `name` (in lower case), or undefined. */
export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getJson<Role>(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

function sourceOf(given: string): 'serviceaccount_uid' | 'serviceaccount_name' {
  if (given === 'serviceaccount_uid' || given === 'serviceaccount_name') return given;
  throw badRequest('invalid alias_name_source, must be one of: serviceaccount_uid, serviceaccount_name');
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

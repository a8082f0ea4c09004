/** auth/<mount>/role and auth/<mount>/role/{name}. */
import { kubernetesRole, kubernetesRoles } from '@holdfast/api/endpoints/kubernetes';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { oldNamesAfter, shownOldNames, tokenAfter } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';
import { NO_PARAMETERS, shownTokenFields } from '../token-parameters.ts';
import { labelsOf, selectsAll } from './namespace-selector.ts';
import { getRole, putRole, ROLES, type Role } from './role.ts';

type Call = Context<typeof kubernetesRole>;
type Given = Call['fields'];

const NEW_ROLE: Role = {
  names: [],
  namespaces: null,
  namespaceSelector: '',
  audience: '',
  aliasNameSource: 'serviceaccount_uid',
  token: NO_PARAMETERS,
  oldNames: [],
};

export const rolesRoute = route(kubernetesRoles, { list: lowerCaseNamesIn(ROLES) });

export const roleRoute = route(
  kubernetesRole,
  { read, update, delete: remove },
  async ({ view, fields }) => (await getRole(view, roleName(fields.name))) !== undefined,
);

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, roleName(fields.name));
  if (role === undefined) return {};
  return {
    data: {
      bound_service_account_names: role.names,
      bound_service_account_namespaces: role.namespaces,
      bound_service_account_namespace_selector: role.namespaceSelector,
      ...(role.audience !== '' && { audience: role.audience }),
      alias_name_source: role.aliasNameSource,
      ...shownTokenFields(role.token),
      ...shownOldNames(role.oldNames, role.token),
    },
  };
}

async function update({ view, fields, maxLeaseTtlMs }: Call): Promise<Response> {
  const name = roleName(fields.name);
  const role = roleOf((await getRole(view, name)) ?? NEW_ROLE, fields, maxLeaseTtlMs);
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

async function remove({ view, fields }: Call): Promise<Response> {
  view.delete(ROLES + roleName(fields.name));
  return NO_CONTENT;
}

/**
 * Returns `before` updated with the given fields. The selector is cleared unless given again. Throws Refusal 400 with Vault's
 * message.
 */
function roleOf(before: Role, given: Given, maxLeaseTtlMs: number): Role {
  const token = tokenAfter(before.token, given);
  if (token.periodMs > maxLeaseTtlMs) {
    const [period, max] = [token.periodMs, maxLeaseTtlMs].map(goDuration);
    throw badRequest(
      `token period of '"${period}"' is greater than the backend's maximum lease TTL of '"${max}"'`,
    );
  }
  const names = given.bound_service_account_names ?? before.names;
  if (names.length === 0) throw badRequest('"bound_service_account_names" can not be empty');
  const namespaces = given.bound_service_account_namespaces ?? before.namespaces;
  const namespaceSelector = given.bound_service_account_namespace_selector ?? '';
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
  return {
    names,
    namespaces,
    namespaceSelector,
    audience: given.audience ?? before.audience,
    aliasNameSource: aliasNameSourceOf(given.alias_name_source || before.aliasNameSource),
    token,
    oldNames: oldNamesAfter(before.oldNames, given),
  };
}

function aliasNameSourceOf(given: string): Role['aliasNameSource'] {
  if (given === 'serviceaccount_uid' || given === 'serviceaccount_name') return given;
  throw badRequest('invalid alias_name_source, must be one of: serviceaccount_uid, serviceaccount_name');
}

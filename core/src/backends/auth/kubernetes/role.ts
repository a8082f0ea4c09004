/** A role as it is stored: `role/<name>` in the mount's own storage. */
import { kubernetesRole } from '@holdfast/api/endpoints/kubernetes';
import { badRequest } from '../../../base/refusal.ts';
import { type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { TokenSettings } from '../old-token-fields.ts';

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

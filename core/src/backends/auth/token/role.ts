/** Token roles as they are stored. */

import { tokenRole } from '@holdfast/api/endpoints/auth-token';
import { shortRange } from '../../../base/cidr.ts';
import { badRequest } from '../../../base/refusal.ts';
import { defaultsOf, type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { type Relocation, relocatedView } from '../../../model/mounts/split-view.ts';
import { sanitizePolicies } from '../../../model/tokens/policies.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { withoutWrites } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { TOKEN_TYPES } from '../token-parameters.ts';

/**
 * The storage prefix of token roles. They move from `from` to `to` because the clusters of a performance replication set share
 * them.
 */
export const ROLES: Relocation = { from: 'local/token/roles/', to: 'shared/token/roles/', paths: [''] };

const field = rowsOf(tokenRole.fields);

export const ROLE_FIELDS = {
  allowedPolicies: field('allowed_policies', { vault: SAME, parse: policiesOf }),
  allowedPoliciesGlob: field('allowed_policies_glob', { vault: SAME, parse: policiesOf }),
  disallowedPolicies: field('disallowed_policies', { vault: SAME, parse: namesOf }),
  disallowedPoliciesGlob: field('disallowed_policies_glob', { vault: SAME, parse: namesOf }),
  allowedEntityAliases: field('allowed_entity_aliases', {
    vault: SAME,
    parse: namesOf,
    show: (names) => (names.length > 0 ? names : null),
  }),
  orphan: field('orphan', { vault: SAME }),
  renewable: field('renewable', { vault: SAME }),
  pathSuffix: field('path_suffix', { vault: SAME }),
  type: field('token_type', { default: 'default-service', parse: typeOf }),
  periodMs: field('token_period', { vault: SAME }),
  explicitMaxTtlMs: field('token_explicit_max_ttl', { vault: SAME }),
  numUses: field('token_num_uses', { vault: SAME, show: (uses) => uses || undefined }),
  noDefaultPolicy: field('token_no_default_policy', { vault: SAME }),
  boundCidrs: field('token_bound_cidrs', { vault: SAME, show: shownRanges }),
  /** Values that were given under deprecated names, and are shown under them too; otherwise 0 or empty. */
  old: {
    periodMs: field('period', { vault: SAME }),
    boundCidrs: field('bound_cidrs', { vault: SAME, show: shownRanges }),
    explicitMaxTtlMs: field('explicit_max_ttl', { vault: SAME }),
  },
};

export type TokenRole = Entry<typeof ROLE_FIELDS> & { readonly name: string };

export const NEW_ROLE: Omit<TokenRole, 'name'> = defaultsOf(ROLE_FIELDS);

export async function getRole(tx: ReadTx, name: string): Promise<TokenRole | undefined> {
  return getJson<TokenRole>(await rolesIn(tx), name);
}

export async function putRole(tx: Tx, role: TokenRole): Promise<void> {
  putJson(await rolesIn(tx), role.name, role);
}

export async function deleteRole(tx: Tx, name: string): Promise<void> {
  (await rolesIn(tx)).delete(name);
}

export async function listRoles(
  tx: ReadTx,
  page?: { readonly after?: string; readonly limit?: number },
): Promise<readonly string[]> {
  return (await rolesIn(tx)).list('', page);
}

/**
 * Returns the storage of token roles. In the root namespace they may still be under the old, local prefix. Those of any other
 * namespace have always been under the shared one.
 */
export async function rolesIn(tx: ReadTx): Promise<Tx> {
  return tx.namespace ? viewOf(withoutWrites(tx), ROLES.to) : relocatedView(withoutWrites(tx), ROLES);
}

function policiesOf(given: readonly string[]): readonly string[] {
  return sanitizePolicies(given, false);
}

function namesOf(given: readonly string[]): readonly string[] {
  return [...new Set(given.map((name) => name.trim().toLowerCase()))].filter((name) => name !== '').sort();
}

function typeOf(given: string) {
  const type = TOKEN_TYPES.find((known) => known === given);
  if (type === undefined || type === 'default') throw badRequest(`invalid 'token_type' value "${given}"`);
  return type;
}

function shownRanges(ranges: readonly string[]): readonly string[] | undefined {
  return ranges.length > 0 ? ranges.map(shortRange) : undefined;
}

/** Roles of identity tokens, at `shared/identity/oidc/role/<name>`. */
import { identityOidcRole } from '@holdfast/api/endpoints/identity-oidc';
import { type Entry, rowsOf, SAME } from '../../../../model/logical/field-table.ts';
import { getFrozenJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { moveKeyUser } from './named-key.ts';

const field = rowsOf(identityOidcRole.fields);

export const ROLE_FIELDS = {
  /** Name of the key that signs. */
  key: field('key', { vault: SAME }),
  template: field('template', { vault: SAME }),
  ttlMs: field('ttl', { vault: 'token_ttl' }),
  clientId: field('client_id', { vault: SAME }),
};

export type OidcRole = Entry<typeof ROLE_FIELDS>;

export const ROLES = 'shared/identity/oidc/role/';

export function getRole(tx: ReadTx, name: string): Promise<OidcRole | undefined> {
  return getFrozenJson<OidcRole>(tx, `${ROLES}${name}`);
}

export function listRoles(tx: ReadTx): Promise<readonly string[]> {
  return tx.list(ROLES);
}

export function putRole(tx: Tx, name: string, role: OidcRole, before: OidcRole | undefined): void {
  moveKeyUser(tx, 'role', name, before?.key, role.key);
  putJson(tx, `${ROLES}${name}`, role);
}

export function deleteRole(tx: Tx, name: string, before: OidcRole): void {
  moveKeyUser(tx, 'role', name, before.key, undefined);
  tx.delete(`${ROLES}${name}`);
}

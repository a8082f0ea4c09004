/** Roles of identity tokens, at `shared/identity/oidc/role/<name>`. */
import { getFrozenJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { moveKeyUser } from './named-key.ts';

export type OidcRole = {
  /** Name of the key that signs. */
  readonly key: string;
  readonly template: string;
  readonly ttlMs: number;
  readonly clientId: string;
};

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

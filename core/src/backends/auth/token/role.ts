/** Token roles as they are stored. */

import { type Relocation, relocatedView } from '../../../model/mounts/split-view.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { withoutWrites } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';

/**
 * The storage prefix of token roles. They move from `from` to `to` because the clusters of a performance replication set share
 * them.
 */
export const ROLES: Relocation = { from: 'local/token/roles/', to: 'shared/token/roles/', paths: [''] };

export type TokenRole = {
  readonly name: string;
  readonly allowedPolicies: readonly string[];
  readonly allowedPoliciesGlob: readonly string[];
  readonly disallowedPolicies: readonly string[];
  readonly disallowedPoliciesGlob: readonly string[];
  readonly allowedEntityAliases: readonly string[];
  readonly orphan: boolean;
  readonly renewable: boolean;
  readonly pathSuffix: string;
  readonly type: 'service' | 'batch' | 'default-service' | 'default-batch';
  readonly periodMs: number;
  readonly explicitMaxTtlMs: number;
  readonly numUses: number;
  readonly noDefaultPolicy: boolean;
  readonly boundCidrs: readonly string[];
  /** Values that were given under deprecated names, and are shown under them too; otherwise 0 or empty. */
  readonly old: {
    readonly periodMs: number;
    readonly explicitMaxTtlMs: number;
    readonly boundCidrs: readonly string[];
  };
};

export const NEW_ROLE: Omit<TokenRole, 'name'> = {
  allowedPolicies: [],
  allowedPoliciesGlob: [],
  disallowedPolicies: [],
  disallowedPoliciesGlob: [],
  allowedEntityAliases: [],
  orphan: false,
  renewable: true,
  pathSuffix: '',
  type: 'default-service',
  periodMs: 0,
  explicitMaxTtlMs: 0,
  numUses: 0,
  noDefaultPolicy: false,
  boundCidrs: [],
  old: { periodMs: 0, explicitMaxTtlMs: 0, boundCidrs: [] },
};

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

/** A role as it is stored: `role/<name>` in the mount's own storage. */
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { OldTokenField } from '../old-token-fields.ts';
import type { TokenParameters } from '../token-parameters.ts';

export type Role = {
  readonly names: readonly string[];
  /** Null if it was never set, as clients read it back. */
  readonly namespaces: readonly string[] | null;
  readonly namespaceSelector: string;
  readonly audience: string;
  readonly aliasNameSource: 'serviceaccount_uid' | 'serviceaccount_name';
  readonly token: TokenParameters;
  readonly oldNames: readonly OldTokenField[];
};

export const ROLES = 'role/';

/** The role `name` (in lower case), or undefined. */
export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getJson<Role>(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

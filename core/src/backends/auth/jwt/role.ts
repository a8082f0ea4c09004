/** A role as it is stored: `role/<name>` in the mount's own storage. */
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Leeways } from '../jose/registered-claims.ts';
import type { Claims } from '../jose/signed-token.ts';
import type { OldTokenField } from '../old-token-fields.ts';
import type { TokenParameters } from '../token-parameters.ts';

/** Null if it was never set, as clients read it back. */
type GivenList = readonly string[] | null;

export type Role = {
  readonly type: 'jwt' | 'oidc';
  readonly userClaim: string;
  readonly userClaimIsPointer: boolean;
  readonly groupsClaim: string;
  /** Absent until it is given. A version that does not know it refuses more logins, never fewer. */
  readonly groupsClaimOptional?: boolean | undefined;
  readonly boundAudiences: GivenList;
  readonly boundSubject: string;
  readonly boundClaims: Claims | null;
  readonly boundClaimsType: 'string' | 'glob';
  /** Maps claims to metadata keys. */
  readonly claimMappings: Readonly<Record<string, string>> | null;
  readonly leeways: Leeways;
  readonly allowedRedirectUris: GivenList;
  readonly oidcScopes: GivenList;
  /** 0 sets no limit. */
  readonly maxAgeMs: number;
  readonly verboseLogging: boolean;
  readonly token: TokenParameters;
  readonly oldNames: readonly OldTokenField[];
};

export const ROLES = 'role/';

/** The role `name` (in lower case), or undefined. */
export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson<Role>(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

/** The identity writes of logins and token operations, which a performance secondary forwards to its primary. */

import { Refusal } from '../../base/refusal.ts';
import type { StringMap } from './alias.ts';
import type { MfaSecrets } from './mfa/secrets.ts';

/** Who logged in, as the auth method reports it. */
export type Login = {
  readonly mountAccessor: string;
  readonly name: string;
  readonly metadata: StringMap;
  /** For an alias that this login creates. */
  readonly customMetadata?: StringMap | undefined;
  /** Absent: the entity stays in its external groups. */
  readonly groupAliases?: readonly string[] | undefined;
};

export type AliasName = Pick<Login, 'mountAccessor' | 'name'>;

export type IdentityChange =
  | ({ readonly kind: 'login' } & Login)
  /** An entity for a local alias. The alias itself stays on the secondary. `id` is absent until it is reserved. */
  | { readonly kind: 'entity'; readonly id?: string }
  /** A self-enrollment in login MFA. */
  | { readonly kind: 'enrollment'; readonly entityId: string; readonly secrets: MfaSecrets }
  | {
      readonly kind: 'groups';
      readonly entityId: string;
      readonly mountAccessor: string;
      readonly groupAliases: readonly string[];
    };

/** The primary has made the change, and it has reached this cluster. */
export type IdentityChanged = { readonly createdEntityId?: string | undefined };

/**
 * Aborts a transaction on a performance secondary. The kernel forwards the change to the primary, and then runs the transaction
 * again.
 */
export class IdentityWrite extends Refusal {
  readonly change: IdentityChange;
  constructor(change: IdentityChange) {
    super(
      503,
      'the identity change of this request has not reached this performance secondary yet; try again',
    );
    this.change = change;
  }
}

/** An IdentityWrite for the entity of a new local alias. */
export class EntityNeeded extends IdentityWrite {
  readonly alias: AliasName;
  constructor(alias: AliasName) {
    super({ kind: 'entity' });
    this.alias = alias;
  }
}

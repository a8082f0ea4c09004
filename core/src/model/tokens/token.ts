import type { Migrated } from '../../base/as-migrated.ts';
import type { Namespace } from '../../base/namespace.ts';

/** A token as it is stored (service) or carried inside itself (batch). */
export type TokenEntry = Migrated & {
  readonly type: 'service' | 'batch';
  /** Hex HMAC of the token text: the storage id. Batch tokens: ''. */
  readonly id: string;
  readonly accessor: string;
  /** Storage id of the parent, '' for orphans. */
  readonly parent: string;
  readonly policies: readonly string[];
  /** The namespace of the token's policies and entity. Absent in the root namespace. */
  readonly namespace?: Namespace | undefined;
  /** Request path that created it, from the root namespace: `auth/token/create`. */
  readonly path: string;
  readonly displayName: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** ms since 1970. */
  readonly creationTime: number;
  /** ms since 1970; undefined for a root token that never expires. 0 is never stored (guarantee R26). */
  readonly expireTime: number | undefined;
  readonly creationTtlMs: number;
  readonly explicitMaxTtlMs: number;
  /**
   * For a token created under a role: the part of `explicitMaxTtlMs` that its creator requested. The role's own part is read
   * again at each renewal. Absent in tokens without a role, and in those of older versions.
   */
  readonly askedExplicitMaxTtlMs?: number;
  readonly periodMs: number;
  /** For a token migrated from Vault: the values that lookups show, which leave out what its role has set. */
  readonly shown?: { readonly explicitMaxTtlMs: number; readonly periodMs: number };
  readonly renewable: boolean;
  /** Remaining uses; 0 = unlimited. */
  readonly numUses: number;
  readonly role: string;
  readonly entityId: string;
  readonly boundCidrs: readonly string[];
  readonly noIdentityPolicies: boolean;
  /** Mount the login came through: `auth/userpass/`. */
  readonly mountPath: string;
  /** Its UUID. Only in the service tokens of logins, and not in those of 0.2.0 or earlier. */
  readonly mountUuid?: string;
  /** ms since 1970 of the last renewal. */
  readonly lastRenewalTime: number | undefined;
  /** The auth method's maximum TTL for renewals, ms. Absent: only the mount's limit applies. */
  readonly maxTtlMs?: number;
  /** External groups that the login brought, as the auth method calls them. A later login may have ended these memberships. */
  readonly groupAliases?: readonly string[];
  /** What the auth method needs to repeat its check at a renewal, such as the credential of the login. Secret. */
  readonly internal?: unknown;
};

/**
 * A token or lease as failovers have left it, which is what the loaders return. Its times are those of the renewal that is assumed
 * for it, if there is one.
 */
export type AfterFailover<Entry> = Entry & {
  /** Until when it lives beyond its stored end: by the assumed renewal, and then by the grace period. Never stored. */
  readonly graceEnd?: number;
};

/** What a write starts from, because the expiry index has the stored end. An `AfterFailover` does not have this type. */
export type Stored<Entry> = Entry & { readonly graceEnd?: never };

export const RESPONSE_WRAPPING_POLICY = 'response-wrapping';

export function isWrappingToken(entry: TokenEntry): boolean {
  return entry.policies.length === 1 && entry.policies[0] === RESPONSE_WRAPPING_POLICY;
}

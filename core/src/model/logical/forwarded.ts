/** The context that a performance primary has for a request forwarded by a secondary. */
import type { Namespace } from '../../base/namespace.ts';
import type { PluginHeaders } from '../../base/plugins.ts';
import type { IdentityChange } from '../identity/change.ts';
import type { MountSet } from '../mounts/mount-set.ts';
import type { TemplateAlias } from '../policy/template.ts';

/** The caller as the secondary has authenticated it. It holds nothing by which the token could be used or found. */
export type ForwardedCaller = {
  readonly type: 'service' | 'batch';
  readonly namespace?: Namespace | undefined;
  /** The token's own policies. The primary adds those of the entity. */
  readonly policies: readonly string[];
  readonly entityId: string;
  readonly noIdentityPolicies: boolean;
  readonly displayName: string;
  /** As policy templates see them for this token. */
  readonly aliases: readonly TemplateAlias[];
  /** ms since 1970. */
  readonly creationTime: number;
  readonly expireTime: number | undefined;
};

/** Further details of the client, for a plugin. */
export type ForwardedClient = {
  /** The headers that the mount passes through. */
  readonly headers: PluginHeaders;
  /** The token's hash, salted for this mount. */
  readonly tokenHash: string | undefined;
  /** DER in base64. */
  readonly certificates: readonly string[] | undefined;
};

export type Forwarded = {
  readonly secondaryId: string;
  /** The shared mounts that are replicated to the secondary. */
  readonly mounts: MountSet;
} & (
  | {
      readonly kind: 'request';
      readonly mountUuid: string;
      readonly caller: ForwardedCaller | undefined;
      readonly client?: ForwardedClient | undefined;
    }
  /** The secondary serves a login or a token operation itself, and needs only this identity change written. */
  | { readonly kind: 'identity'; readonly change: IdentityChange }
);

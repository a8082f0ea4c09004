/** Turns the grant of an auth method into the specification of the token that the kernel creates. */

import { inRanges } from '../../base/cidr.ts';
import { badRequest, permissionDenied } from '../../base/refusal.ts';
import type { Login } from '../identity/change.ts';
import { type MountEntry, mountRequestPath } from '../mounts/mount.ts';
import { NON_ASSIGNABLE_POLICIES } from '../policy/names.ts';
import type { TokenSpec } from '../tokens/create.ts';
import { sanitizePolicies, unionOfPolicies } from '../tokens/policies.ts';
import { calculateTtl, type TtlLimits } from '../tokens/ttl.ts';
import type { Grant } from './request.ts';

export type GrantContext = {
  readonly mount: MountEntry;
  /** Request path of the login, `auth/userpass/login/ann`. */
  readonly path: string;
  /** Limits of the mount (its tune, else the system's). */
  readonly limits: TtlLimits;
  readonly entityId: string;
  /** The entity's policies, for the check that identity adds no root or internal policy. */
  readonly identityPolicies: readonly string[];
  /** The grant's group aliases that match an external group; undefined if the auth method has no groups. */
  readonly groupAliases?: readonly string[] | undefined;
  readonly now: number;
};

/** Returns the identity login for a grant, or undefined if it gets no entity. */
export function loginOf(
  { alias, aliasCustomMetadata, groupAliases }: Grant,
  mount: MountEntry,
): Login | undefined {
  return (
    alias && {
      mountAccessor: mount.accessor,
      name: alias.name,
      metadata: alias.metadata ?? {},
      customMetadata: aliasCustomMetadata,
      groupAliases: groupAliases ?? [],
    }
  );
}

/**
 * Binds an IP-bound grant to the client's address. Throws Refusal 403 for a client without an IP address, or outside the ranges
 * of its AppRole secret ID.
 */
export function boundToAddress(grant: Grant, address: string): Grant {
  if (!grant.isIpBound) return grant;
  if (!inRanges(address, grant.boundCidrs.length > 0 ? grant.boundCidrs : [address]))
    throw permissionDenied();
  return { ...grant, boundCidrs: [address] };
}

/** Returns the token specification for a grant. Throws Refusal 400 if it has a policy that no login may assign. */
export function grantToSpec(
  grant: Grant,
  context: GrantContext,
): { readonly spec: TokenSpec; readonly warnings: readonly string[] } {
  const policies = sanitizePolicies(grant.policies, !grant.noDefaultPolicy);
  for (const policy of unionOfPolicies(policies, context.identityPolicies)) {
    if (policy === 'root') throw badRequest('auth methods cannot create root tokens');
    if (NON_ASSIGNABLE_POLICIES.has(policy)) throw badRequest(`cannot assign policy "${policy}"`);
  }
  const { ttlMs, warnings } = calculateTtl(
    context.limits,
    {
      incrementMs: 0,
      backendTtlMs: grant.ttlMs,
      backendMaxTtlMs: grant.maxTtlMs,
      explicitMaxTtlMs: grant.explicitMaxTtlMs,
      periodMs: grant.periodMs,
      startTime: context.now,
    },
    context.now,
  );
  const type = grantedType(grant.type, context.mount.config.tokenType);
  const batch = type === 'batch';
  return {
    spec: {
      type,
      policies,
      parent: '',
      path: context.path,
      displayName: `${context.mount.path.replaceAll('/', '-')}${grant.displayName}`.replace(/-$/, ''),
      metadata: grant.metadata,
      ttlMs,
      explicitMaxTtlMs: batch ? 0 : grant.explicitMaxTtlMs,
      periodMs: batch ? 0 : grant.periodMs,
      renewable: !batch && grant.renewable,
      numUses: batch ? 0 : grant.numUses,
      role: '',
      entityId: context.entityId,
      boundCidrs: grant.boundCidrs,
      noIdentityPolicies: false,
      mountPath: mountRequestPath(context.mount),
      ...(!batch && { maxTtlMs: grant.maxTtlMs, mountUuid: context.mount.uuid }),
      ...(!batch && context.groupAliases && { groupAliases: context.groupAliases }),
      ...(!batch && grant.internal !== undefined && { internal: grant.internal }),
    },
    warnings,
  };
}

/** A mount that forces a type wins; otherwise the grant decides, and falls back to the mount's default. */
function grantedType(wanted: Grant['type'], mount: MountEntry['config']['tokenType']): 'service' | 'batch' {
  if (mount === 'service' || mount === 'batch') return mount;
  switch (wanted) {
    case 'service':
    case 'batch':
      return wanted;
    case 'default-service':
      return 'service';
    case 'default-batch':
      return 'batch';
    case 'default':
      return mount === 'default-batch' ? 'batch' : 'service';
  }
}

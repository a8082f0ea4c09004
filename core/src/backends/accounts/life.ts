/** How long a dynamic user lives. */
import type { Context } from '../../model/logical/context.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { calculateTtl, type GrantedTtl, type TtlLimits } from '../../model/tokens/ttl.ts';

/** Of a role. 0 leaves it to the mount. */
type Times = { readonly ttlMs: number; readonly maxTtlMs: number };

type Call = Pick<Context, 'env' | 'caller' | 'defaultLeaseTtlMs' | 'maxLeaseTtlMs'>;

/** Of a user that is made now. No renewal goes beyond `maxTime`. */
export function lifeOf(
  { ttlMs, maxTtlMs }: Times,
  limits: TtlLimits,
  now: number,
): GrantedTtl & { readonly maxTime: number } {
  const wish = { incrementMs: 0, explicitMaxTtlMs: 0, periodMs: 0, startTime: now };
  const granted = calculateTtl(limits, { ...wish, backendTtlMs: ttlMs, backendMaxTtlMs: maxTtlMs }, now);
  return { ...granted, maxTime: now + Math.min(maxTtlMs || limits.maxTtlMs, limits.maxTtlMs) };
}

/** A user ends no later than the batch token that asked for it. */
export function lifeFor({ env, caller, defaultLeaseTtlMs, maxLeaseTtlMs }: Call, role: Times) {
  const now = env.clock.now();
  const life = lifeOf(role, { defaultTtlMs: defaultLeaseTtlMs, maxTtlMs: maxLeaseTtlMs }, now);
  const end = caller?.token.type === 'batch' ? caller.token.expireTime : undefined;
  return end === undefined || end > life.expireTime
    ? life
    : { ...life, expireTime: end, ttlMs: Math.max(1, end - now) };
}

/** For leases that no request stands behind: the mount's tuning, or else the limits that the engine has stored. */
export function limitsOf({ config }: MountEntry, stored: TtlLimits): TtlLimits {
  return {
    defaultTtlMs: config.defaultLeaseTtlMs || stored.defaultTtlMs,
    maxTtlMs: config.maxLeaseTtlMs || stored.maxTtlMs,
  };
}

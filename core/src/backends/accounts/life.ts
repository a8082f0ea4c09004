/**
 * Computes the lifetime of a dynamic user: an account that an engine creates in an external system, and deletes when its lease
 * ends.
 */
import type { Context } from '../../model/logical/context.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { calculateTtl, type GrantedTtl, type TtlLimits } from '../../model/tokens/ttl.ts';

/** A role's TTLs. 0 uses the mount's. */
type Times = { readonly ttlMs: number; readonly maxTtlMs: number };

type Call = Pick<Context, 'env' | 'caller' | 'defaultLeaseTtlMs' | 'maxLeaseTtlMs'>;

/** Returns the lifetime of a user that is created now. No renewal extends it beyond `maxTime`. */
export function lifetimeOf(
  { ttlMs, maxTtlMs }: Times,
  limits: TtlLimits,
  now: number,
): GrantedTtl & { readonly maxTime: number } {
  const requested = { incrementMs: 0, explicitMaxTtlMs: 0, periodMs: 0, startTime: now };
  const granted = calculateTtl(limits, { ...requested, backendTtlMs: ttlMs, backendMaxTtlMs: maxTtlMs }, now);
  return { ...granted, maxTime: now + Math.min(maxTtlMs || limits.maxTtlMs, limits.maxTtlMs) };
}

/** Returns the lifetime for a request. A user expires no later than the batch token that requested it. */
export function lifetimeFor({ env, caller, defaultLeaseTtlMs, maxLeaseTtlMs }: Call, role: Times) {
  const now = env.clock.now();
  const life = lifetimeOf(role, { defaultTtlMs: defaultLeaseTtlMs, maxTtlMs: maxLeaseTtlMs }, now);
  const end = caller?.token.type === 'batch' ? caller.token.expireTime : undefined;
  return end === undefined || end > life.expireTime
    ? life
    : { ...life, expireTime: end, ttlMs: Math.max(1, end - now) };
}

/** Returns the TTL limits for leases created outside a request: the mount's tuning, or else the limits that the engine has stored. */
export function limitsOf({ config }: MountEntry, stored: TtlLimits): TtlLimits {
  return {
    defaultTtlMs: config.defaultLeaseTtlMs || stored.defaultTtlMs,
    maxTtlMs: config.maxLeaseTtlMs || stored.maxTtlMs,
  };
}

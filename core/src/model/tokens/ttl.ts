/**
 * How long a token or lease lives. All values are milliseconds; 0 means "not given", never "for ever".
 * Follows Vault's order: period, else increment, else the backend's TTL, else the default; then the cap.
 */

import { DURATION_MS_MAX } from '../../base/limits.ts';
import { badRequest } from '../../base/refusal.ts';
import { goDuration } from '../../base/time.ts';

/** Default and maximum of the mount, or of the system where the mount sets none. */
export type TtlLimits = { readonly defaultTtlMs: number; readonly maxTtlMs: number };

/** The inputs from which `calculateTtl` computes a TTL. */
export type TtlRequest = {
  readonly incrementMs: number;
  readonly backendTtlMs: number;
  readonly backendMaxTtlMs: number;
  readonly explicitMaxTtlMs: number;
  readonly periodMs: number;
  /** When the token or lease was created; equal to `now` at creation. */
  readonly startTime: number;
};

export type GrantedTtl = {
  readonly ttlMs: number;
  /** ms since 1970. Never later than `startTime` plus the cap, whatever the clock does (guarantee R26). */
  readonly expireTime: number;
  readonly warnings: readonly string[];
};

/**
 * Computes the TTL to grant at a creation or renewal. Throws Refusal 400 when the limits allow no time at all or the maximum has
 * passed.
 */
export function calculateTtl(limits: TtlLimits, request: TtlRequest, now: number): GrantedTtl {
  const maxMs = smallestPositive(limits.maxTtlMs, request.backendMaxTtlMs, request.explicitMaxTtlMs);
  if (maxMs <= 0) throw badRequest('max TTL must be greater than zero');
  const warnings: string[] = [];
  let ttlMs: number;
  let capMs: number;
  if (request.periodMs > 0) {
    ttlMs = request.periodMs;
    if (ttlMs > maxMs) {
      warnings.push(
        `period of "${durationText(ttlMs)}" exceeded the effective max_ttl of "${durationText(maxMs)}"; ` +
          'period value is capped accordingly',
      );
      ttlMs = maxMs;
    }
    // A periodic token lives as long as it is renewed, unless an explicit maximum was set.
    capMs = request.explicitMaxTtlMs > 0 ? request.explicitMaxTtlMs : Number.POSITIVE_INFINITY;
  } else {
    ttlMs =
      request.incrementMs > 0
        ? request.incrementMs
        : request.backendTtlMs > 0
          ? request.backendTtlMs
          : limits.defaultTtlMs;
    capMs = maxMs;
  }
  if (!(ttlMs > 0)) throw badRequest('TTL must be greater than zero');

  // Vault counts in whole seconds; the absolute cap below keeps the milliseconds.
  const leftMs = capMs - (wholeSeconds(now) - wholeSeconds(request.startTime));
  if (leftMs <= 0 || request.startTime + capMs <= now) throw badRequest('past the max TTL, cannot renew');
  if (ttlMs > leftMs) {
    warnings.push(
      `TTL of "${durationText(ttlMs)}" exceeded the effective max_ttl of "${durationText(leftMs)}"; ` +
        'TTL value is capped accordingly',
    );
    ttlMs = leftMs;
  }
  ttlMs = Math.min(ttlMs, DURATION_MS_MAX);
  return { ttlMs, expireTime: Math.min(now + ttlMs, request.startTime + capMs), warnings };
}

/** A duration as Go prints it, without zero parts at the end: "768h", "1h30m", "1.5s", "0s". */
export function durationText(ms: number): string {
  const bounded = Math.sign(ms) * Math.min(Math.abs(ms), DURATION_MS_MAX);
  return goDuration(bounded).replace(/(?<=h)0m0s$|(?<=m)0s$/, '');
}

function wholeSeconds(ms: number): number {
  return Math.floor(ms / 1000) * 1000;
}

function smallestPositive(limit: number, ...others: readonly number[]): number {
  return others.reduce((least, other) => (other > 0 && other < least ? other : least), limit);
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

const BUCKETS: readonly (readonly [limitMs: number, name: string])[] = [
  [MINUTE_MS, '1m'],
  [10 * MINUTE_MS, '10m'],
  [20 * MINUTE_MS, '20m'],
  [HOUR_MS, '1h'],
  [2 * HOUR_MS, '2h'],
  [DAY_MS, '1d'],
  [2 * DAY_MS, '2d'],
  [7 * DAY_MS, '7d'],
  [30 * DAY_MS, '30d'],
];

/** The range that Vault's metrics put a TTL in, by its upper end; 0 never ends. */
export function ttlBucket(ttlMs: number): string {
  const bucket = BUCKETS.find(([limitMs]) => ttlMs > 0 && ttlMs <= limitMs);
  return bucket?.[1] ?? '+Inf';
}

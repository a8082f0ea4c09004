/**
 * The intervals of automatic failover. The primary's write lease is renewed by a secondary's grants, or by writes to the record
 * at the witness (renewals). "The pair" is the primary and the secondary that may take over, which it does after the primary has
 * been silent for the delay. Only `leaseMsMax` and `RESTORE_MS_MIN` affect who may serve.
 */
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { CLOCK_RATE_MAX } from '../safety/settings.ts';
import type { FailoverSettings } from './settings.ts';

/** The interval at which each side checks its timers. */
export const TICK_MS = 200;
/** The pair disarms when the secondary keeps a request waiting for this long. */
export const LAG_MS_MIN = 1000;
/** How long requests wait after the lease lapses. A secondary reconnects and grants within this time. */
export const REGAIN_MS_MAX: number = 3 * HEARTBEAT_MS;
/** How long a command waits for a heartbeat's round trip or a call to the witness. */
export const RESPONSE_MS_MAX: number = 5 * HEARTBEAT_MS;
/** Replaces `RESPONSE_MS_MAX` when the mode is not `on`. */
export const BRIEF_MS_MAX = 500;
/**
 * Attempts of a compare-and-swap. Few are needed: each conflict is a renewal, and those are much further apart than a read and a
 * swap.
 */
export const SWAP_ATTEMPTS_MAX = 5;
/** A witness that is restored from a backup is unavailable for at least this long, plus the timeout of a call. */
export const RESTORE_MS_MIN = 3000;

/** The longest that a lease can last on the clock of another site. */
export function leaseMsMax({ ttlMs }: Pick<FailoverSettings, 'ttlMs'>): number {
  return Math.ceil(ttlMs * CLOCK_RATE_MAX);
}

/** After this much silence a secondary looks for another active node, which needs its grant before the delay ends. */
export function redialMs({ delayMs }: FailoverSettings): number {
  return Math.min(Math.max(delayMs / 3, 2 * HEARTBEAT_MS), 4 * HEARTBEAT_MS);
}

/** The interval between renewals, or between reads of the record. */
export function pollMs({ ttlMs }: FailoverSettings): number {
  return Math.min(2000, ttlMs / 4);
}

/**
 * The interval at which the primary raises the WAL index that the record requires for a takeover. A secondary's disk image that
 * is behind by less than this plus a poll is treated as current.
 */
export function advanceMs({ maxLossMs }: FailoverSettings): number {
  return Math.min(maxLossMs / 2, 10_000);
}

/**
 * The time within which a running secondary withdraws a claim (a bid for the primary role) that a clone of it has written to the
 * witness.
 */
export function objectionMs(settings: FailoverSettings): number {
  return pollMs(settings) + HEARTBEAT_MS;
}

/**
 * After this long without a grant the primary renews at the witness. It is half of the lease, but always more than the interval
 * between two heartbeats.
 */
export function silenceMsMax({ ttlMs }: FailoverSettings): number {
  return Math.max(ttlMs / 2, 1.4 * HEARTBEAT_MS);
}

/** The largest lag with which the pair arms. */
export function lagMsMax({ maxLossMs }: FailoverSettings): number {
  return Math.max(maxLossMs / 2, LAG_MS_MIN);
}

/**
 * Counts a primary's secondaries from their sessions. A cluster counts once, even if it has connected under several IDs. A grant
 * is a secondary's promise not to take over before the write lease ends.
 */
import type { Clock } from '../../../base/env.ts';
import type { LeaseRequest, Moment, SessionView } from '../primary/session-view.ts';

export type LeaseGrant = { readonly id: string; readonly clusterId: string; readonly remainingMs: number };

/** Returns the secondaries that have confirmed WAL entry `index` as durable. */
export function sessionsHolding(sessions: readonly SessionView[], index: number): readonly SessionView[] {
  return distinct(sessions.filter(({ durable }) => durable !== undefined && durable >= index));
}

/** Returns the secondaries that are receiving WAL entries now. */
export function followingSessions(sessions: readonly SessionView[]): readonly SessionView[] {
  return distinct(sessions.filter(({ connected, phase }) => connected && phase !== 'compare'));
}

/** Returns the unexpired grants of the write lease, longest first. */
export function activeGrants(
  sessions: readonly SessionView[],
  clock: Clock,
  ttlMs: number,
): readonly LeaseGrant[] {
  const running = sessions
    .map(({ id, clusterId, leaseAsked }) => ({
      id,
      clusterId,
      remainingMs: remainingLeaseMs(clock, leaseAsked, ttlMs),
    }))
    .filter(({ remainingMs }) => remainingMs > 0);
  return distinct(running.sort((a, b) => b.remainingMs - a.remainingMs));
}

/**
 * Returns the remaining time of a grant or renewal, which counts from when the primary requested it. A later change of `ttlMs`
 * can only shorten it.
 */
export function remainingLeaseMs(clock: Clock, asked: LeaseRequest | undefined, ttlMs: number): number {
  return asked === undefined ? 0 : Math.max(0, Math.min(asked.ttlMs, ttlMs) - ageMs(clock, asked));
}

export function momentOf(clock: Clock): Moment {
  return { time: clock.now(), monotonic: clock.monotonic() };
}

/**
 * Returns the time since `since`. The wall clock counts too, because the monotonic one may stop while a virtual machine is
 * suspended.
 */
export function ageMs(clock: Clock, since: Moment | undefined): number {
  if (since === undefined) return Number.POSITIVE_INFINITY;
  return Math.max(clock.monotonic() - since.monotonic, clock.now() - since.time);
}

function distinct<T extends { readonly clusterId: string }>(all: readonly T[]): readonly T[] {
  return all.filter((one, at) => all.findIndex(({ clusterId }) => clusterId === one.clusterId) === at);
}

/** What the sessions of a primary add up to. A cluster counts once, under however many ids it has connected. */
import type { Clock } from '../../../base/env.ts';
import type { SessionView } from '../primary/session-view.ts';

export type LeaseGrant = { readonly id: string; readonly remainingMs: number };

/** The secondaries that have said that record `index` is on their disks. */
export function holding(sessions: readonly SessionView[], index: number): readonly SessionView[] {
  return distinct(sessions.filter(({ durable }) => durable !== undefined && durable >= index));
}

/** The secondaries that take records now. */
export function following(sessions: readonly SessionView[]): readonly SessionView[] {
  return distinct(sessions.filter(({ connected, phase }) => connected && phase !== 'compare'));
}

/**
 * The grants of the write lease that still run, the longest first. Each counts from the moment at which the primary asked
 * for it. The wall clock counts too, because the monotonic one may stop while a virtual machine is suspended.
 */
export function grants(sessions: readonly SessionView[], clock: Clock, ttlMs: number): readonly LeaseGrant[] {
  const running = sessions.flatMap(({ id, clusterId, leaseAsked }) => {
    if (leaseAsked === undefined) return [];
    const ageMs = Math.max(clock.monotonic() - leaseAsked.monotonic, clock.now() - leaseAsked.time);
    return ageMs < ttlMs ? [{ id, clusterId, remainingMs: ttlMs - ageMs }] : [];
  });
  return distinct(running.sort((a, b) => b.remainingMs - a.remainingMs));
}

function distinct<T extends { readonly clusterId: string }>(all: readonly T[]): readonly T[] {
  return all.filter((one, at) => all.findIndex(({ clusterId }) => clusterId === one.clusterId) === at);
}

/** What the sessions of a primary add up to. A cluster counts once, under however many ids it has connected. */
import type { Clock } from '../../../base/env.ts';
import type { LeaseAsked, Moment, SessionView } from '../primary/session-view.ts';

export type LeaseGrant = { readonly id: string; readonly clusterId: string; readonly remainingMs: number };

/** The secondaries that have said that record `index` is on their disks. */
export function holding(sessions: readonly SessionView[], index: number): readonly SessionView[] {
  return distinct(sessions.filter(({ durable }) => durable !== undefined && durable >= index));
}

/** The secondaries that take records now. */
export function following(sessions: readonly SessionView[]): readonly SessionView[] {
  return distinct(sessions.filter(({ connected, phase }) => connected && phase !== 'compare'));
}

/** The grants of the write lease that still run, the longest first. */
export function grants(sessions: readonly SessionView[], clock: Clock, ttlMs: number): readonly LeaseGrant[] {
  const running = sessions
    .map(({ id, clusterId, leaseAsked }) => ({
      id,
      clusterId,
      remainingMs: leftMs(clock, leaseAsked, ttlMs),
    }))
    .filter(({ remainingMs }) => remainingMs > 0);
  return distinct(running.sort((a, b) => b.remainingMs - a.remainingMs));
}

/** A grant or a renewal counts from the moment at which the primary asked for it. A later change of `ttlMs` only shortens it. */
export function leftMs(clock: Clock, asked: LeaseAsked | undefined, ttlMs: number): number {
  return asked === undefined ? 0 : Math.max(0, Math.min(asked.ttlMs, ttlMs) - ageMs(clock, asked));
}

export function momentOf(clock: Clock): Moment {
  return { time: clock.now(), monotonic: clock.monotonic() };
}

/** The wall clock counts too, because the monotonic one may stop while a virtual machine is suspended. */
export function ageMs(clock: Clock, since: Moment | undefined): number {
  if (since === undefined) return Number.POSITIVE_INFINITY;
  return Math.max(clock.monotonic() - since.monotonic, clock.now() - since.time);
}

function distinct<T extends { readonly clusterId: string }>(all: readonly T[]): readonly T[] {
  return all.filter((one, at) => all.findIndex(({ clusterId }) => clusterId === one.clusterId) === at);
}

/**
 * The replication lag of a secondary in time. Pure. `view.fresh` is the last moment at which the secondary had every write.
 * `contact.sealed` means that the primary was demoted, and has sent everything.
 */
import { type ServingFacts, successionOf } from '../../dr/facts/serving.ts';
import type { DrSnapshot } from './snapshot.ts';

/**
 * The current RPO: writes that the primary acknowledged in this many seconds may be missing here. It is also correct for an
 * idle primary, because heartbeats carry its head (R29).
 */
export function lagSeconds(facts: Omit<ServingFacts, 'self'>): number | null {
  const seconds = secondsBehindItsPrimary(facts);
  const promoted = successionOf(facts)?.epoch.time;
  // A fenced or demoted primary still sends heartbeats, but the writes now go to its successor.
  return seconds === null || promoted === undefined
    ? seconds
    : Math.max(seconds, (facts.now - promoted) / 1000);
}

function secondsBehindItsPrimary(facts: Pick<DrSnapshot, 'view' | 'monotonic'>): number | null {
  const { fresh, contact } = facts.view;
  if (contact?.sealed === true) return 0;
  return fresh === undefined ? null : Math.max(0, Math.round(facts.monotonic - fresh.monotonic) / 1000);
}

/** Returns the current time minus the primary's clock at the last moment when this cluster had every write. */
export function canaryAgeMs(facts: Pick<DrSnapshot, 'view' | 'now'>): number {
  const { fresh } = facts.view;
  return fresh === undefined ? 0 : Math.max(0, Math.round(facts.now - fresh.primaryTime));
}

/** Seconds as the status shows them, rounded to tenths. */
export function shownSeconds(ms: number | undefined): number | null {
  return ms === undefined ? null : Math.round(ms / 100) / 10;
}

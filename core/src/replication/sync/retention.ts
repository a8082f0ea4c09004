/**
 * Decides how much of the WAL to retain. Entries that a live secondary still needs are retained up to a limit, so a dead one can
 * never fill the disk (invariant R19). A minimum is always retained, so that a short outage needs no Merkle sync. This file does
 * no I/O.
 */
import {
  LOG_RETAINED_RECORDS_MAX,
  LOG_RETAINED_RECORDS_MIN,
  SECONDARY_ABSENT_MS_MAX,
} from '../../base/limits.ts';

/** A reader of the WAL, such as a secondary or a backup, as retention sees it. */
export type WalFollower = {
  /** First index that it still needs; undefined when it has not connected since the start. */
  readonly needs: number | undefined;
  /** Time since its last frame, or since the start when it has not connected. */
  readonly silentMs: number;
};

/**
 * Returns the WAL retention that a secondary needs: during a sync the WAL entries since the sync started, afterwards those it has
 * not acknowledged. `seen` is its latest session, undefined when there was none since `started`. Times are monotonic ms.
 */
export function followerOf(
  seen:
    | {
        readonly applied: number | undefined;
        readonly pinned: number | undefined;
        readonly connected: boolean;
        readonly lastHeardMonotonic: number;
      }
    | undefined,
  started: number,
  now: number,
): WalFollower {
  if (seen === undefined) return { needs: undefined, silentMs: now - started };
  const needs = seen.applied === undefined ? seen.pinned : seen.applied + 1;
  return { needs, silentMs: seen.connected ? 0 : now - seen.lastHeardMonotonic };
}

export type RetainedLog = {
  readonly oldest: number;
  readonly head: number;
  /** The lowest index from which the WAL is within its limit in bytes. */
  readonly fitsFrom: number;
};

/** The index before which WAL entries may be truncated, never below `log.oldest`. The newest entry stays, however large. */
export function retainFrom(log: RetainedLog, followers: readonly WalFollower[]): number {
  const recordsMax = Math.max(1, Math.min(LOG_RETAINED_RECORDS_MAX, log.head + 1 - log.fitsFrom));
  const floor = log.head + 1 - recordsMax;
  let wanted = log.head + 1 - LOG_RETAINED_RECORDS_MIN;
  for (const follower of followers) {
    if (follower.silentMs > SECONDARY_ABSENT_MS_MAX) continue;
    wanted = Math.min(wanted, follower.needs ?? floor);
  }
  return Math.max(log.oldest, floor, wanted);
}

/**
 * Tracks how many writes a promotion finally lost. Only the former primary knows which WAL entries it never sent, and it reports
 * their number once it rejoins. The new primary stores that number with the promotion, so it survives a restart and the removal
 * of the stranded set. Status shows only what is stored. `strandedRecords` is the highest number reported, and `strandedKept` the
 * latest.
 */

import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import { PROMOTION_KEY, type Promotion, type RoleRow } from '../../dr/rows.ts';

const RECORD_INTERVAL_MS = 5000;

export class FormerPrimaryTracker {
  readonly #dr: DrContext;
  readonly #jobs: Jobs;

  constructor(dr: DrContext) {
    this.#dr = dr;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
  }

  start(sealed: Signal): void {
    this.#jobs.start(sealed);
    this.#jobs.every(RECORD_INTERVAL_MS, {
      name: 'store the number of stranded WAL entries',
      failure: ['error', 'could not store the number of stranded WAL entries; retrying'],
      run: async () => this.#dr.state.row().mode === 'primary' && recordStrandedCount(this.#dr),
    });
  }

  stop(): Promise<void> {
    return this.#jobs.stop();
  }
}

/** Loads the stored record of this cluster's last promotion. */
export function lastPromotion(tx: ReadTx): Promise<Promotion | undefined> {
  return getJson<Promotion>(tx, PROMOTION_KEY);
}

/** How many stranded WAL entries the former primary still keeps. Earlier releases store only the first count. */
export function strandedKept({ strandedKept, strandedRecords }: Promotion): number | undefined {
  return strandedKept ?? strandedRecords;
}

/** The stranded WAL entries that the former primary reports now. Undefined while it reports nothing reliable. */
export function reportedStranded(
  { epoch, planned, forced, formerReturned, strandedRecords }: Promotion,
  row: RoleRow,
  sessions: readonly SessionView[],
): number | undefined {
  const former = row.mode === 'primary' ? row.formerly?.primaryClusterId : undefined;
  const reported = sessions.find(
    (one) => one.clusterId === former && hasEpochData(one, epoch),
  )?.strandedRecords;
  // A former primary that came back from an old disk reports zero, whatever it lost.
  const isZeroReliable = planned || forced || formerReturned === true || strandedRecords !== undefined;
  return reported === 0 && !isZeroReliable ? undefined : reported;
}

/** Whether a secondary has connected after a failover, and no heartbeat has counted its stranded WAL entries yet. */
export function isCountPending(
  session: SessionView,
  promotion: Promotion | undefined,
  row: RoleRow,
): boolean {
  if (!session.connected || promotion?.planned !== false || hasEpochData(session, promotion.epoch))
    return false;
  const isFormer = row.mode === 'primary' && session.clusterId === row.formerly?.primaryClusterId;
  // The long initial sync of a new secondary is no reason to doubt the count.
  return session.phase !== 'compare' || (isFormer && promotion.strandedRecords === undefined);
}

/** Stores what the former primary reports now, and returns the updated promotion. */
export async function recordStrandedCount({ deps, state }: DrContext): Promise<Promotion | undefined> {
  const sessions = state.sessions();
  const updated = (promotion: Promotion): Promotion => {
    const reported = reportedStranded(promotion, state.row(), sessions);
    if (reported === undefined || reported === promotion.strandedKept) return promotion;
    const strandedRecords = Math.max(reported, promotion.strandedRecords ?? 0);
    return { ...promotion, strandedRecords, strandedKept: reported };
  };
  const stored = await deps.barrier.read(lastPromotion);
  if (stored === undefined || updated(stored) === stored) return stored;
  return deps.barrier.transact(async (tx) => {
    const latest = await lastPromotion(tx);
    if (latest === undefined) return undefined;
    putJson(tx, PROMOTION_KEY, updated(latest));
    return updated(latest);
  });
}

/** Whether a secondary had the data of `epoch` at its last heartbeat. Until then it has not saved its stranded set. */
function hasEpochData({ held }: SessionView, epoch: Promotion['epoch']): boolean {
  return held !== undefined && held.epoch.counter >= epoch.counter;
}

/**
 * The journal: this cluster's runs of failover, switchover, failback and follow, stored newest first in one entry. A run is
 * stored before its first step and after each step, and a promotion finishes it in the same commit. The stored replication role
 * decides what is left to do, so a lost journal write never repeats a step.
 */

import type { Workflow } from '@holdfast/api/failover';
import { getJson, putJson, renamed } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Hello } from '../../dr/protocol/handshake.ts';
import { type Peer, PROMOTION_KEY, type Promotion } from '../../dr/rows.ts';
import type { Claim } from '../../dr/witness/view.ts';
import type { StrandedSet } from '../../skeleton/stranded/set.ts';
import { lastPromotion } from '../facts/former-primary.ts';
import { primaryIn, selfOf } from '../facts/peers.ts';

const JOURNAL_KEY = 'own/replication/dr/journal';
/** The stored name of `WorkflowRun.workflow`. */
const STORED_WORKFLOW_FIELD = 'verb';
const STORED_NAMES = new Map([['workflow', STORED_WORKFLOW_FIELD]]);
const FIELD_NAMES = new Map([[STORED_WORKFLOW_FIELD, 'workflow']]);
/** Enough for years of monthly switchovers. The stored entry is then about 100 KiB. */
const RUNS_MAX = 64;

export type StepName =
  | 'enroll'
  | 'join'
  | 'catch-up'
  | 'check'
  | 'prepare'
  | 'hand-over'
  | 'last-snapshot'
  | 'source-stop'
  | 'promote';

export type WorkflowRun = {
  readonly id: number;
  readonly workflow: Workflow;
  /** This failover was a direct call of Vault's `promote`. */
  readonly byPromote?: true;
  /** Set if the latest attempt was started automatically, not by an operator. */
  readonly automatic?: true | undefined;
  /** For an automatic failover: how this cluster claimed the primary role at the witness. */
  readonly claim?: Claim | undefined;
  /** Set if the run is on a warm standby, which takes over from a Vault or OpenBao cluster (its source). */
  readonly ofSource?: true | undefined;
  /** ms since 1970. */
  readonly started: number;
  readonly finished?: number;
  readonly orderedBy: string;
  /** The display name of the caller's token. Only callers with a token see it. */
  readonly holder?: string | undefined;
  readonly attempts: number;
  /** The `primary_cluster_addr` of the latest attempt that specified one. */
  readonly primaryClusterAddr?: string | undefined;
  readonly self: Peer;
  /** The primary that this cluster takes over from, or follows. */
  readonly other: Peer | undefined;
  /** The epoch of this cluster when the run began. */
  readonly from: { readonly counter: number; readonly id: string };
  /** The steps that are done, with the ms that each took. */
  readonly done: Readonly<Partial<Record<StepName, number>>>;
  readonly error?: string | undefined;
  /** The progress of the catch-up when the last attempt ended. */
  readonly waiting?: string | undefined;
  /** The failed checks that `force` overrode. */
  readonly skipped: readonly string[];
  readonly promotion?: Promotion;
  readonly completeUntil?: number | undefined;
  /** The last time, by this cluster's wall clock, at which the old primary is known to have accepted writes. */
  readonly servedUntil?: number | undefined;
  /** The last WAL index of the former primary, as it reported when it rejoined. */
  readonly formerEnd?: number;
  /** The stranded sets that this cluster saved when it rejoined. */
  readonly stranded?: readonly Pick<StrandedSet, 'id' | 'from' | 'to' | 'records' | 'complete'>[];
};

export async function loadRuns(tx: ReadTx): Promise<readonly WorkflowRun[]> {
  const stored = (await getJson<readonly object[]>(tx, JOURNAL_KEY)) ?? [];
  // Only `saveRun` writes this row.
  return stored.map((run) => renamed(run, FIELD_NAMES) as WorkflowRun);
}

/** Loads the runs. They are empty during an initial sync, at whose end the barrier closes briefly. */
export async function readRuns({ deps, state }: DrContext): Promise<readonly WorkflowRun[]> {
  return state.role() === 'bootstrapping' ? [] : deps.barrier.read(loadRuns);
}

/** Adds the run, or merges it into its entry. Fields that only the entry has are kept. */
export async function saveRun(tx: Tx, run: WorkflowRun): Promise<void> {
  const runs = await loadRuns(tx);
  const next = runs.some(({ id }) => id === run.id)
    ? runs.map((kept) => (kept.id === run.id ? { ...kept, ...run } : kept))
    : [run, ...runs];
  putJson(
    tx,
    JOURNAL_KEY,
    next.slice(0, RUNS_MAX).map((kept) => renamed(kept, STORED_NAMES)),
  );
}

/** Journals a promotion that is not part of a workflow. */
export async function savePromotion(
  tx: Tx,
  promotion: Promotion,
  facts: Pick<WorkflowRun, 'self' | 'other' | 'from' | 'orderedBy' | 'skipped' | 'done'> &
    Partial<WorkflowRun>,
): Promise<void> {
  const [latest] = await loadRuns(tx);
  const { time } = promotion;
  const run = { id: (latest?.id ?? 0) + 1, started: time, finished: time, attempts: 1, promotion };
  await saveRun(tx, { ...run, workflow: 'failover', byPromote: true, ...facts });
}

/**
 * Journals the last promotion of release 0.1.0, which does not journal `promote`. What that release stores is enough for a
 * report.
 */
export async function adoptLegacyPromotion(dr: DrContext): Promise<void> {
  const { barrier } = dr.deps;
  const row = dr.state.row();
  if (row.mode !== 'primary') return;
  const unreported = async (tx: ReadTx) => {
    const promotion = await lastPromotion(tx);
    if (promotion === undefined) return undefined;
    return (await loadRuns(tx)).some((run) => run.promotion?.epoch.id === promotion.epoch.id)
      ? undefined
      : promotion;
  };
  if ((await barrier.read(unreported)) === undefined) return;
  await barrier.transact(async (tx) => {
    const promotion = await unreported(tx);
    const from = barrier.ledger
      .epochs()
      .findLast(({ fromIndex }) => fromIndex <= (promotion?.lastIndex ?? 0));
    if (promotion === undefined || from === undefined) return;
    const link = row.formerly ?? row.announceTo;
    const { contactAgeMs, strandedRecords, lastIndex, time } = promotion;
    await savePromotion(tx, promotion, {
      self: selfOf(dr),
      other: link && primaryIn(link),
      from,
      orderedBy: 'an operator, under version 0.1.0',
      skipped: [],
      done: { promote: 0 },
      servedUntil: contactAgeMs === undefined ? undefined : time - contactAgeMs,
      ...(strandedRecords !== undefined && { formerEnd: lastIndex + strandedRecords }),
    });
  });
}

/**
 * Returns the unfinished run that a repeated request would resume. A run cannot be resumed after a later run or any other
 * promotion of this cluster.
 */
export function resumableRun(
  ledger: Pick<Ledger, 'epochs'>,
  [latest]: readonly WorkflowRun[],
): WorkflowRun | undefined {
  if (latest === undefined || latest.finished !== undefined) return undefined;
  // An automatic failover is never resumed: its claim at the witness is valid for one attempt.
  if (latest.claim !== undefined) return undefined;
  const promotedSince = ledger
    .epochs()
    .some(({ counter, clusterId }) => counter > latest.from.counter && clusterId === latest.self.clusterId);
  return promotedSince ? undefined : latest;
}

/**
 * Records where a rejoining former primary's WAL ended, as its first handshake shows. The failover report can then state the
 * exact data loss (invariant R13).
 */
export async function recordFormerPrimaryEnd(
  dr: DrContext,
  { purpose, clusterId, epochs, head }: Hello,
): Promise<void> {
  const { barrier } = dr.deps;
  const last = epochs.at(-1);
  if (purpose !== 'follow' || last === undefined || last.id === barrier.ledger.head().epoch.id) return;
  const knows = (id: string) => epochs.some((epoch) => epoch.id === id);
  const awaitsThisEnd = ({ workflow, other, promotion, formerEnd, from }: WorkflowRun) =>
    workflow === 'failover' &&
    other?.clusterId === clusterId &&
    formerEnd === undefined &&
    promotion?.forced === false &&
    !knows(promotion.epoch.id) &&
    (last.id === from.id || (knows(from.id) && last.clusterId === clusterId)) &&
    // A primary that was restored from an old disk does not know where its WAL really ended.
    head.index >= promotion.lastIndex + promotion.knownLost;
  await adoptLegacyPromotion(dr);
  await barrier.transact(async (tx) => {
    const run = (await loadRuns(tx)).find(awaitsThisEnd);
    if (run === undefined) return;
    await saveRun(tx, { ...run, formerEnd: head.index });
    const promotion = await lastPromotion(tx);
    if (promotion?.epoch.id === run.promotion?.epoch.id)
      putJson(tx, PROMOTION_KEY, { ...promotion, formerReturned: true });
  });
}

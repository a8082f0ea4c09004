/**
 * Stores the filter gap: a record of the latest failover, promotion or rollback that may have lost changes of paths filters
 * (docs/decisions/0093-lost-filters.md). A secondary whose filter may be lost must get no data, so the gap also tracks which
 * secondaries have been checked since. The entry is replicated, so every later primary inherits it.
 */

import { allFilters } from '../../../model/mounts/paths-filter.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { SecondaryProgress } from '../rows.ts';

export const GAP_KEY = 'shared/core/performance/gap';

/** The limit of each list. An item that drops out of `members` or `settled` is only checked again. */
const LISTED_MAX = 1000;

export type FilterGap = {
  readonly cause: 'failover' | 'promotion' | 'rollback';
  /** The secondary IDs that had a secondary or a filter when the gap was opened. */
  readonly known: readonly string[];
  /**
   * The member IDs of the clusters that had received every acknowledged change of their own filter, so that their report of it
   * can be trusted. Undefined means all clusters.
   */
  readonly witnesses?: readonly string[] | undefined;
  /** The secondary IDs that need no further check: they have since been sent data, paused, or given a filter by an operator. */
  readonly settled: readonly string[];
  /**
   * The cluster that opened the gap, then those that have been sent data since, each with the hash of the WAL position that it
   * connected with.
   */
  readonly members: readonly { readonly memberId: string; readonly from?: string | undefined }[];
};

export function loadGap(tx: ReadTx): Promise<FilterGap | undefined> {
  return getFrozenJson<FilterGap>(tx, GAP_KEY);
}

/** Opens a new gap. `memberId` is this cluster's. Whatever the previous gap left unsettled stays unsettled. */
export async function openGap(
  tx: Tx,
  memberId: string,
  { cause, known, witnesses }: Pick<FilterGap, 'cause' | 'known' | 'witnesses'>,
): Promise<void> {
  const before = await loadGap(tx);
  const served = before?.members.map((member) => member.memberId);
  const filtered = (await allFilters(tx)).map(({ id }) => id);
  const unsettled = before?.known.filter((id) => !before.settled.includes(id)) ?? [];
  putJson(tx, GAP_KEY, {
    cause,
    known: [...new Set([...unsettled, ...filtered, ...known])].slice(-LISTED_MAX),
    witnesses:
      witnesses?.filter((one) => !before || served?.includes(one) || isWitness(before, one)) ?? served,
    settled: [],
    members: [{ memberId }],
  } satisfies FilterGap);
}

/** Whether this cluster's report of its own filter can be trusted after the gap. */
export function isWitness({ witnesses }: FilterGap, memberId: string): boolean {
  return witnesses?.includes(memberId) ?? true;
}

export function memberOf({ members }: FilterGap, memberId: string): FilterGap['members'][number] | undefined {
  return members.find((member) => member.memberId === memberId);
}

/** Records that the filter of the secondary `id` needs no further check. */
export async function settleId(tx: Tx, id: string): Promise<void> {
  const gap = await loadGap(tx);
  if (gap !== undefined && !gap.settled.includes(id))
    putJson(tx, GAP_KEY, { ...gap, settled: [...gap.settled, id].slice(-LISTED_MAX) } satisfies FilterGap);
}

/** Records that a cluster has been sent data since the gap was opened. */
export async function addMember(tx: Tx, member: FilterGap['members'][number]): Promise<void> {
  const gap = await loadGap(tx);
  if (gap !== undefined && memberOf(gap, member.memberId) === undefined)
    putJson(tx, GAP_KEY, {
      ...gap,
      members: [...gap.members, member].slice(-LISTED_MAX),
    } satisfies FilterGap);
}

/**
 * Returns a value that changes whenever this cluster may have lost commits of its own: with its WAL epoch, and with a forced Raft
 * recovery.
 */
export function timelineOf({ barrier, raft }: Pick<PerformanceDeps, 'barrier' | 'raft'>): string {
  return `${barrier.ledger.head().epoch.id}/${raft?.lastForcedRecovery() ?? 0}`;
}

/**
 * Whether this secondary may lack its latest paths filter. It may have lost a filter that it had confirmed, or missed one while
 * it was revoked.
 */
export function mayLackFilter(
  deps: Pick<PerformanceDeps, 'barrier' | 'raft'>,
  { timeline }: SecondaryProgress,
): boolean {
  return timeline !== undefined && timeline !== timelineOf(deps);
}

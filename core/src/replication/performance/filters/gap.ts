/**
 * A gap is the latest event at which the primary may have lost writes of paths filters, with the secondaries that have been
 * cleared since (docs/decisions/0093-lost-filters.md). The entry is shared, so every later primary inherits it.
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
  /** The IDs that had a secondary or a filter. */
  readonly known: readonly string[];
  /** Member IDs of the clusters that received every acknowledged filter of their own. Absent for all clusters. */
  readonly witnesses?: readonly string[] | undefined;
  /** The IDs that have since been served, paused, or given a filter by an operator. */
  readonly settled: readonly string[];
  /** The cluster that opened the gap, then those that have been served since, each with the hash of the position that it came from. */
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

export function isWitness({ witnesses }: FilterGap, memberId: string): boolean {
  return witnesses?.includes(memberId) ?? true;
}

export function memberOf({ members }: FilterGap, memberId: string): FilterGap['members'][number] | undefined {
  return members.find((member) => member.memberId === memberId);
}

export async function settleId(tx: Tx, id: string): Promise<void> {
  const gap = await loadGap(tx);
  if (gap !== undefined && !gap.settled.includes(id))
    putJson(tx, GAP_KEY, { ...gap, settled: [...gap.settled, id].slice(-LISTED_MAX) } satisfies FilterGap);
}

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

/** Whether this secondary may lack a filter that it has confirmed, or that was written while it was revoked. */
export function mayLackFilter(
  deps: Pick<PerformanceDeps, 'barrier' | 'raft'>,
  { timeline }: SecondaryProgress,
): boolean {
  return timeline !== undefined && timeline !== timelineOf(deps);
}

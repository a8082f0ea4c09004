/**
 * The latest event at which the primary may have lost writes of paths filters, and who has been cleared since
 * (docs/decisions/0093-lost-filters.md). The entry is shared, so every later primary inherits it.
 */

import { allFilters } from '../../../model/mounts/paths-filter.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { Progress } from '../rows.ts';

export const GAP_KEY = 'shared/core/performance/gap';

/** Of each list. What drops out of `members` or `settled` is only checked again. */
const LISTED_MAX = 1000;

export type Gap = {
  readonly cause: 'failover' | 'promotion' | 'rollback';
  /** The IDs that had a secondary or a filter. */
  readonly known: readonly string[];
  /** Member IDs of the clusters that were told every acknowledged filter of their own. Absent for all clusters. */
  readonly witnesses?: readonly string[] | undefined;
  /** The IDs that have since been served, paused, or given a filter by an operator. */
  readonly settled: readonly string[];
  /** The cluster that opened the gap, then those that have been served since, each with the hash of the position that it came from. */
  readonly members: readonly { readonly memberId: string; readonly from?: string | undefined }[];
};

export function loadGap(tx: ReadTx): Promise<Gap | undefined> {
  return getFrozenJson<Gap>(tx, GAP_KEY);
}

/** `memberId` is this cluster's. What the gap before has left open stays open. */
export async function openGap(
  tx: Tx,
  memberId: string,
  { cause, known, witnesses }: Pick<Gap, 'cause' | 'known' | 'witnesses'>,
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
  } satisfies Gap);
}

export function isWitness({ witnesses }: Gap, memberId: string): boolean {
  return witnesses?.includes(memberId) ?? true;
}

export function memberOf({ members }: Gap, memberId: string): Gap['members'][number] | undefined {
  return members.find((member) => member.memberId === memberId);
}

export async function settleId(tx: Tx, id: string): Promise<void> {
  const gap = await loadGap(tx);
  if (gap !== undefined && !gap.settled.includes(id))
    putJson(tx, GAP_KEY, { ...gap, settled: [...gap.settled, id].slice(-LISTED_MAX) } satisfies Gap);
}

export async function addMember(tx: Tx, member: Gap['members'][number]): Promise<void> {
  const gap = await loadGap(tx);
  if (gap !== undefined && memberOf(gap, member.memberId) === undefined)
    putJson(tx, GAP_KEY, { ...gap, members: [...gap.members, member].slice(-LISTED_MAX) } satisfies Gap);
}

/** Changes whenever this cluster may have lost commits of its own: with its WAL epoch, and with a forced Raft recovery. */
export function timelineOf({ barrier, raft }: Pick<PerformanceDeps, 'barrier' | 'raft'>): string {
  return `${barrier.ledger.head().epoch.id}/${raft?.lastForcedRecovery() ?? 0}`;
}

/** Whether this secondary may lack a filter that it has confirmed, or that was written while it was revoked. */
export function mayLackFilter(
  deps: Pick<PerformanceDeps, 'barrier' | 'raft'>,
  { timeline }: Progress,
): boolean {
  return timeline !== undefined && timeline !== timelineOf(deps);
}

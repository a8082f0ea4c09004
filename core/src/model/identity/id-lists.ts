/** Operations on the IDs of a group's members, which may be too many to process without yielding. */

import { mapPaced, type Pace } from '../../base/pace.ts';

/** Those of `ids` that are not among `others`, each once. */
export async function idsWithout(
  ids: readonly string[],
  others: readonly string[],
  pace: Pace,
): Promise<readonly string[]> {
  const kept: string[] = [];
  if (ids.length === 0) return kept;
  const seen = new Set<string>();
  await mapPaced(others, pace, (id) => seen.add(id));
  await mapPaced(ids, pace, (id) => {
    if (!seen.has(id)) kept.push(id);
    seen.add(id);
  });
  return kept;
}

/** Sorts IDs, yielding in between. IDs are random, so those with the same first characters are few enough to sort in one step. */
export async function sortedIds(ids: readonly string[], pace: Pace): Promise<readonly string[]> {
  const byStart = new Map<string, string[]>();
  await mapPaced(ids, pace, (id) => {
    byStart.getOrInsert(id.slice(0, 2), []).push(id);
  });
  const sorted: string[] = [];
  for (const start of [...byStart.keys()].sort()) {
    for (const id of byStart.get(start)?.sort() ?? []) sorted.push(id);
    await pace();
  }
  return sorted;
}

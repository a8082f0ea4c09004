/**
 * Finds out when the items in a list of changes were deleted. A `DeletionTrace` is either a known time, or a storage key whose
 * deletion is looked up in the WAL.
 */

import type { Namespace } from '../../../base/namespace.ts';
import type { DeletionTrace } from '../../../model/logical/recovery.ts';
import { recentlyDeleted } from '../../../model/mounts/recently-deleted.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import type { Comparison } from './comparison.ts';

/** Time limit of the search. A list is useful without times, so a long WAL must not delay it. */
const SEARCH_MS_MAX = 2000;
const STEP_ENTRIES = 1024;
const PAGE_BYTES_MAX = 256 * 1024;

/** Returns the recorded deletion of a mount or a child namespace. `path` is relative to `parent`. */
export async function recordedDeletion(
  { live, pace }: Comparison,
  parent: Namespace | undefined,
  path: string,
): Promise<DeletionTrace | undefined> {
  for await (const one of recentlyDeleted(inNamespace(live, parent), pace))
    if (one.within === '' && one.path === path) return { time: one.time };
  return undefined;
}

/**
 * Returns the deletion time of each trace, if it is known. A time before the snapshot belongs to an earlier deletion and is
 * dropped.
 */
export async function deletionTimes(
  comparison: Comparison,
  traces: readonly (DeletionTrace | undefined)[],
): Promise<readonly (number | undefined)[]> {
  const keys = traces.flatMap((trace) => (trace && 'key' in trace ? trace.key : []));
  const removed = await lastRemovals(comparison, new Set(keys));
  return traces
    .map((trace) => trace && ('key' in trace ? removed.get(trace.key) : trace.time))
    .map((time) => (time !== undefined && time >= comparison.snapshot.time ? time : undefined));
}

/**
 * Returns, for each key whose last write is found, the time of that write if it was a deletion. Steps backwards through the WAL,
 * so that a search that ends early has still found only the last write of each key.
 */
async function lastRemovals(
  { core, snapshot, pace }: Comparison,
  keys: ReadonlySet<string>,
): Promise<ReadonlyMap<string, number | undefined>> {
  const { ledger } = core.barrier;
  const { clock } = core.env;
  const deadline = clock.monotonic() + SEARCH_MS_MAX;
  const first = Math.max(snapshot.index + 1, ledger.oldest(), ledger.unbrokenFrom());
  const found = new Map<string, number | undefined>();
  for (let last = ledger.head().index; last >= first && found.size < keys.size; last -= STEP_ENTRIES) {
    const ofStep = new Map<string, number | undefined>();
    for (let next = Math.max(first, last - STEP_ENTRIES + 1); next <= last;) {
      const page = await ledger.read(next, PAGE_BYTES_MAX);
      if (page[0]?.index !== next || clock.monotonic() > deadline) return found;
      for (const { bytes } of page.slice(0, last - next + 1)) {
        const { ops, time } = decodeRecord(bytes);
        for (const { key, value } of ops)
          if (keys.has(key) && !found.has(key)) ofStep.set(key, value === undefined ? time : undefined);
        await pace();
      }
      next += page.length;
    }
    for (const [key, time] of ofStep) found.set(key, time);
  }
  return found;
}

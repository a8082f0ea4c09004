/** How the CLI and the Web UI summarize the result of a recovery or its dry run. */
import type { Deletion, LeftOut, Recovery } from './recovery.ts';

/** Deletions that are at most this far apart count as one accident, such as a `terraform destroy`. */
const SERIES_GAP_MS_MAX = 3_600_000;
const CAUSES: readonly LeftOut['cause'][] = ['unrecoverable', 'kept', 'newer'];

export function writtenCount({ counts }: Recovery): number {
  return counts.create + counts.update;
}

export function skippedCount({ counts }: Recovery): number {
  return counts.conflict + counts.refused;
}

export function isIncomplete(run: Recovery): boolean {
  return skippedCount(run) + run.left_out_counts.unrecoverable > 0;
}

/** Returns the differences that the recovery does not undo, the most serious first. */
export function leftOut({ left_out }: Recovery): readonly LeftOut[] {
  return CAUSES.flatMap((cause) => left_out.filter((one) => one.cause === cause));
}

export function leftOutCount({ left_out_counts: counts }: Recovery): number {
  return CAUSES.reduce((sum, cause) => sum + counts[cause], 0);
}

/**
 * Returns a sentence that counts the differences that the recovery does not undo. It has a leading space, to follow the other
 * counts, and is empty if there are none.
 */
export function leftOutText({ left_out_counts: counts }: Recovery): string {
  const parts = CAUSES.flatMap((cause) => (counts[cause] ? `${counts[cause]} ${cause}` : []));
  return parts.length === 0 ? '' : ` Left out: ${parts.join(', ')}.`;
}

/** The paths in the snapshot of the namespaces that the recovery creates. */
export function createdNamespaces({ items }: Recovery): readonly string[] {
  return items.flatMap(({ kind, result, path }) => (kind === 'namespace' && result === 'create' ? path : []));
}

/**
 * Returns the earlier deletions inside the namespaces that the recovery creates, newest first. `deleted` is the list as of the
 * snapshot.
 */
export function deletedEarlier(run: Recovery, deleted: readonly Deletion[]): readonly Deletion[] {
  const namespaces = createdNamespaces(run);
  return deleted.filter(
    ({ path, in_use }, at) =>
      !in_use &&
      namespaces.some((one) => path !== one && path.startsWith(one)) &&
      deleted.findIndex((one) => one.path === path) === at,
  );
}

/** Returns the first deletion of the latest series: deletions that are at most an hour apart. `deleted` is newest first. */
export function firstOfSeries(deleted: readonly Deletion[]): Deletion | undefined {
  return deleted.find(({ time }, at) => {
    const earlier = deleted[at + 1];
    return earlier === undefined || Date.parse(time) - Date.parse(earlier.time) > SERIES_GAP_MS_MAX;
  });
}

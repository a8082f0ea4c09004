/**
 * A paths filter selects the mounts that a performance secondary receives. These types are the `data` of the filter endpoints
 * below sys/replication/performance/. Paths end with a slash: `secret/`, `auth/userpass/`.
 */
import type { FilterPurge } from './performance-status.ts';

/** `mount-filter` says `whitelist` for `allow`, and `blacklist` for `deny`. */
export type ShownFilter = {
  readonly mode: string;
  readonly paths: readonly string[];
  /**
   * Present while the filter includes one that a failover lost, and no operator has written it since. `previous` is the filter
   * that the primary had.
   */
  readonly undecided?: {
    readonly since: string;
    readonly previous: ShownFilter;
    /** A filter that no remaining cluster has seen may have been lost, so the secondary gets no data. */
    readonly paused?: true;
  };
};

export type FilteredMount = {
  readonly path: string;
  readonly type: string;
  /** Its storage entries on the primary; null when there are too many to count. */
  readonly entries: number | null;
};

/** The dry-run result of a paths filter change: the mounts that its secondary would gain and lose. */
export type FilterDryRun = {
  readonly dry_run: true;
  readonly added: readonly FilteredMount[];
  readonly removed: readonly FilteredMount[];
};

export type DynamicFilter = {
  readonly dynamic_filtered_mounts: readonly string[];
  readonly dynamic_filtered_namespaces: readonly string[];
};

export const FILTER_PURGE_TEXT: Readonly<Record<FilterPurge, string>> = {
  pending: 'still on disk: the purge has not finished',
  erased: "erased from this cluster's storage files",
  deleted: "deleted, but it may remain in the database's files",
};

/**
 * Returns warnings about the data that a secondary permanently loses when a filter excludes `removed`. Lifting the filter brings
 * back only the primary's data.
 */
export function removalWarnings(removed: readonly FilteredMount[]): readonly string[] {
  if (removed.length === 0) return [];
  return [
    'The secondary deletes its copy of a removed mount, and revokes the leases and tokens that it issued from it.',
    ...removed
      .filter(({ type }) => type === 'pki')
      .map(
        ({ path }) =>
          `The secondary deletes the certificates that it issued from ${path}, and its CRL. They stay valid until they expire. Enable unified_crl first to keep its revocations.`,
      ),
  ];
}

/** The report of a conversion of Vault or OpenBao storage. It holds paths and reasons, and no stored value. */

export type ConvertedMount = {
  /** The path from the root namespace, with a trailing slash. */
  readonly path: string;
  readonly type: string;
  /** Numbers of items. */
  readonly converted: number;
  readonly excluded: number;
  readonly failed: number;
};

/** Paths of one mount to which the same text applies. */
export type ConversionFinding = {
  readonly text: string;
  readonly count: number;
  /** The first few of the paths. For a blocker, each is the value of `-exclude` that accepts its loss. */
  readonly paths: readonly string[];
};

export type ConversionReport = {
  readonly product: 'vault' | 'openbao';
  /** The number of converted items in all mounts. */
  readonly converted: number;
  readonly mounts: readonly ConvertedMount[];
  /** Findings that block the restore until they are excluded. */
  readonly blockers: readonly ConversionFinding[];
  /** Differences that do not block the restore. */
  readonly notes: readonly ConversionFinding[];
  /** The tokens and cubbyhole entries that a warm standby could not convert, if there are any. A restore has them as blockers. */
  readonly skipped?: { readonly count: number; readonly findings: readonly ConversionFinding[] };
  /** Closed items, if any: data that is kept but not served. A restore without `keep_closed` reports them as blockers. */
  readonly closed?: { readonly count: number; readonly findings: readonly ConversionFinding[] };
  /** How many closed items may be access restrictions, which the cluster then does not enforce. Absent if none. */
  readonly unenforced?: number;
  /** Each exclusion that was given, and how often it applied. */
  readonly exclusions: readonly { readonly path: string; readonly count: number }[];
  /** Mounts and paths beyond the size limits of the lists above. */
  readonly omitted: { readonly mounts: number; readonly blockers: number; readonly notes: number };
};

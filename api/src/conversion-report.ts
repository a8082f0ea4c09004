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
  /** The first of them. For a blocker, each is the value of `-exclude` that accepts its loss. */
  readonly paths: readonly string[];
};

export type ConversionReport = {
  readonly product: 'vault' | 'openbao';
  /** Items of all mounts. */
  readonly converted: number;
  readonly mounts: readonly ConvertedMount[];
  /** Findings that block the restore until they are excluded. */
  readonly blockers: readonly ConversionFinding[];
  /** Differences that do not stop it. */
  readonly notes: readonly ConversionFinding[];
  /** The tokens and cubbyhole entries that a warm standby could not convert, if there are any. A restore has them as blockers. */
  readonly skipped?: { readonly count: number; readonly findings: readonly ConversionFinding[] };
  /** What is kept without being served, if anything. A restore without `keep_closed` has it as blockers. */
  readonly closed?: { readonly count: number; readonly findings: readonly ConversionFinding[] };
  /** How many closed items may be restrictions that the cluster serves without, if any. */
  readonly unenforced?: number;
  /** Each exclusion that was given, and how often it applied. */
  readonly exclusions: readonly { readonly path: string; readonly count: number }[];
  /** Mounts and paths beyond the size limits of the lists above. */
  readonly omitted: { readonly mounts: number; readonly blockers: number; readonly notes: number };
};

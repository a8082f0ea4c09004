/**
 * The status of its store that a Raft member reports to the others, as JSON. The commit log is the Raft log. A swap replaces all
 * data at once, as in a restore: each member first prepares the new files. `own/` is the cluster's unreplicated data.
 */

/** A position in the commit log. `bytes` is the size of all commits up to it. */
export type LogMark = { readonly sequence: number; readonly bytes: number };

export type StoreState =
  /** The store can apply the next commit of the log, and no damage is known. Only such a store adds failure tolerance. */
  | 'complete'
  /** It follows the log, but has damaged entries or another Merkle root. */
  | 'damaged'
  /** The store cannot apply the log: it is empty, too old, or from another history. */
  | 'incomplete';

export type StoreStatus = {
  readonly state: StoreState;
  /** For operators: why it is not complete, or why it cannot apply commits now. */
  readonly problem?: string | undefined;
  /** The last commit that it has applied, and its Merkle root. */
  readonly applied: number;
  readonly root: string;
  /** The index of the last WAL entry in it. */
  readonly walIndex?: number | undefined;
  /** The last commit that survives a power loss. */
  readonly synced: LogMark;
  /** Only from the writer: the oldest commit that the log retains. */
  readonly logStart?: number | undefined;
  /** The ID of the swap whose files it holds durably, until it has applied the swap or its cancellation. */
  readonly prepared?: string | undefined;
  /** The last swap that it has applied. */
  readonly swapped?: number | undefined;
  /** The commit after which it last compacted its files; 0 while it has a second copy of the data on disk. */
  readonly compacted: number;
  /** What no Merkle root covers: whether `own/` has passed its last check, and 'intact' if the retained WAL has too. */
  readonly unindexed?: 'own-damaged' | 'own-intact' | 'intact' | undefined;
  /** The ID of its request for a scrub of every store, and its results for the last such requests. */
  readonly checkWanted?: string | undefined;
  readonly checks?: Readonly<Record<string, boolean>> | undefined;
  /** Present while it receives a copy from the node `source`. */
  readonly copy?: CopyProgress | undefined;
};

export type CopyProgress = {
  readonly source: string;
  readonly phase: 'receiving' | 'verifying';
  readonly percent: number;
};

/**
 * The log that orders the commits of a Raft cluster. The consensus behind it is etcd's. Commits are opaque here, may have any
 * size, and are numbered from 1 without gaps.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { FencingToken, SpacePriority } from '../../storage/engine/engine.ts';

/** A page of commits, with the bounds of the log at the time of the read. */
export type LogPage = {
  /** Whole commits, from the one that was asked for. Empty exactly when that one is not within `oldest` and `last`. */
  readonly commits: readonly Bytes[];
  /** The oldest commit that is kept; `last + 1` when none is. */
  readonly oldest: number;
  /** The last commit; 0 in a new log. */
  readonly last: number;
};

/** 'latest' is linearizable, and needs a quorum. 'local' may show any earlier state. */
export type LogConsistency = 'latest' | 'local';

export interface CommitLog {
  /** Becomes the one writer. No append with an earlier fence takes effect afterwards. */
  takeOver(): Promise<FencingToken>;
  /**
   * Resolves when a quorum has the commit on disk. `sequence` must follow the last commit. Rejects with FencedError or
   * NoFreeSpace when nothing was or will be appended. After any other rejection the outcome is unknown, and the fencing token is
   * no longer valid.
   */
  append(sequence: number, commit: Bytes, fence: FencingToken, need: SpacePriority): Promise<void>;
  /** Reads about `bytesMax` bytes, and at least one commit. */
  read(from: number, bytesMax: number, consistency: LogConsistency): Promise<LogPage>;
  /** Deletes the commits before `sequence`. It may overlap with an append. */
  trim(sequence: number, fence: FencingToken): Promise<void>;
  /** Stops being the writer. A call of the writer that is still waiting is rejected. */
  retreat(): void;
  /** As `StorageEngine.compact`, for the trimmed commits on every node. */
  compact(): Promise<boolean>;
  /** Reports that `read` returned a commit that does not match its hash, so the copy of the log that it came from is damaged. */
  reportDamage(reason: string): void;
}

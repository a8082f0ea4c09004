import type { RaftFreeSpace } from '../../model/ha/raft.ts';

/** The leader election's interface to a storage that the nodes replicate among themselves. Such a storage loses no commit. */
export interface Consensus {
  /** `performance_multiplier`, which scales the timeouts of the election. */
  readonly multiplier?: number;
  /** Rejects unless a quorum responds. Reads of the storage succeed without one. */
  confirmQuorum(): Promise<void>;
  /** A linearizable read. Unlike the leader lease, it stalls with the disks of a majority. */
  readConsensus?(): Promise<void>;
  /** Only a voter may become the active node. */
  isVoter(): boolean;
  /** Whether this node is no voter yet, although neither an operator nor a redundancy zone keeps it from voting. */
  awaitsVote?(): boolean;
  /**
   * Reports on free disk space: whether this node's disk is short of it, and the reason (`whyQuorumFull`) if so many voters are
   * out of space that no quorum can accept ordinary writes.
   */
  freeSpace?(): RaftFreeSpace;
  /** Whether that voter has intact data, free disk space and contact with the leader of the consensus. */
  canTakeOver?(nodeId: string): boolean;
  /** Reports whether this node is active, so that the leader of the consensus can move to the active node. */
  setActive(active: boolean): void;
}

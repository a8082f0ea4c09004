/**
 * The dependencies and messages of a Raft cluster's leader lease (docs/formats/raft-directory.md). The holder keeps the lease
 * valid by collecting promises from a majority of the voters. A promise is a node's commitment, kept in memory, to support no
 * other lease for a time.
 */
import type { Echo, NodeInfo } from '../../../model/ha/nodes.ts';

/** One value in the consensus. Both calls reject with Fault without a quorum. */
export interface LeaseRecord {
  /** Linearizable. */
  read(): Promise<string | undefined>;
  /** Compare-and-swap. True if the value is `next` afterwards. After a rejection it may still take effect. */
  swap(before: string | undefined, next: string): Promise<boolean>;
}

/** The Raft configuration as this node knows it. It may be outdated. */
export type RaftConfiguration = {
  /** Counts recoveries with `peers.json`. */
  readonly generation: number;
  readonly voters: readonly string[];
  /** Every other node, voter or not. */
  readonly others: readonly string[];
};

export interface LeaseNetwork {
  readonly self: string;
  configuration(): RaftConfiguration;
  /** Sends a message to `QuorumLeaser.answer` on that node. Messages may be lost, delayed and reordered. */
  ask(node: string, question: LeaseMessage): Promise<LeaseReply>;
}

/** Identifies one lease. The random `id` orders equal numbers, which a damaged copy of the record can produce. */
export type Term = { readonly number: number; readonly id: string };

export type LeaseRequest =
  | { readonly kind: 'status' }
  | {
      readonly kind: 'promise';
      readonly term: Term;
      readonly ms: number;
      /** Whether every earlier lease has ended permanently. */
      readonly isSole: boolean;
      /** Set once the lease has been won. */
      readonly holder?: NodeInfo | undefined;
    }
  | { readonly kind: 'release'; readonly term: Term; readonly isSole: boolean };

/** A request as it is sent, with the sender's heartbeat. */
export type LeaseMessage = LeaseRequest & { readonly echo?: Echo | undefined };

/** The promise that a node has given, and the newest lease that it knows of. */
export type PromiserState = {
  /** A random ID of the process. A restart forgets all promises. */
  readonly process: string;
  readonly uptimeMs: number;
  /** The newest term that it knows. It promises nothing to an older one. */
  readonly newest: Term;
  /** Whether the lease of that term and all earlier ones have ended permanently. */
  readonly isVacant: boolean;
  readonly promise?:
    | {
        readonly term: Term;
        readonly leftMs: number;
        readonly ageMs: number;
        readonly holder?: NodeInfo | undefined;
      }
    | undefined;
};

/** A node's reply to a lease message. */
export type LeaseReply = PromiserState & {
  /** The node may still be serving under a lease of its own. */
  readonly mayServe: boolean;
  /** The term that it is acquiring or holding, unless its renewals fail. */
  readonly defends?: Term | undefined;
  readonly echo?: Echo | undefined;
};

export const NO_TERM: Term = { number: 0, id: '' };

/** Whether `one` is a later lease than `other`. */
export function isAfter(one: Term, other: Term): boolean {
  return one.number > other.number || (one.number === other.number && one.id > other.id);
}

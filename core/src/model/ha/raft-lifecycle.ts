/**
 * The interface that sys/storage/raft/join and bootstrap/* need from a node with Raft storage. A joining node requests a
 * challenge from the active node, and answers it to prove that it can unseal the cluster. It then receives a "grant": the
 * credentials that it needs as a member. `raft/raft-node.ts` implements it.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { JoinTarget } from './join-target.ts';
import type { RaftCandidate } from './raft.ts';

export type JoinRequest = {
  readonly targets: readonly JoinTarget[];
  /** Keeps trying in the background after a failure. */
  readonly retry: boolean;
  readonly nonVoter: boolean;
};

export type JoinChallenge = {
  readonly challenge: string;
  /** A secret that the auto seal has encrypted. Undefined under a Shamir seal, and while no auto seal works. */
  readonly wrappedSecret: Bytes | undefined;
};

/**
 * A joining node's answer to a challenge, which proves that it has the cluster's current unseal key or key service. The texts are
 * base64.
 */
export type JoinAnswer = {
  readonly candidate: RaftCandidate;
  readonly challenge: string;
  readonly nonce: string;
  /** Encrypted. Empty when a key service gave the proof. */
  readonly unsealKey: string;
  readonly mac: string;
  /** The features that the node supports. The MAC does not cover them: a false claim only lets the storage refuse the node. */
  readonly features?: readonly string[];
};

/** Every method rejects with a Refusal that an operator can read. */
export interface RaftLifecycle {
  /** On the joining node: joins a cluster. Returns true when it is a member, or needs only unseal keys to become one. */
  join(request: JoinRequest): Promise<boolean>;
  /** On the active node: a challenge for the node with this ID. */
  challenge(serverId: string): Promise<JoinChallenge>;
  /** On the active node: admits the candidate, and returns its encrypted grant. A lone node becomes a cluster first. */
  answer(answer: JoinAnswer): Promise<string>;
  /** Whether this node has been removed from its cluster. */
  isRemoved(): boolean;
}

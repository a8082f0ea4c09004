/** The interface that sys/storage/raft/join and bootstrap/* need from a node with Raft storage. `raft/raft-node.ts` implements it. */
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
  /** Undefined under a Shamir seal, and while no auto seal works. */
  readonly wrappedSecret: Bytes | undefined;
};

/** A joining node's proof of the cluster's current seal. The texts are base64. */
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
  /** On the joining node. True when it is a member, or needs only unseal keys to become one. */
  join(request: JoinRequest): Promise<boolean>;
  /** On the active node: a challenge for the node with this ID. */
  challenge(serverId: string): Promise<JoinChallenge>;
  /** On the active node: admits the candidate, and returns its encrypted grant. A lone node becomes a cluster first. */
  answer(answer: JoinAnswer): Promise<string>;
  isRemoved(): boolean;
  /** Why the storage still has the format of 0.2.0. Undefined if it does not. */
  upgradeStatus(): string | undefined;
}

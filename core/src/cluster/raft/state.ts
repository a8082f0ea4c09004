/**
 * The states of a node with Raft storage, and the legal transitions between them. A member is the etcd process through which a
 * node takes part in the consensus.
 */
import type { Scope } from '../../base/scope.ts';
import { legalTransitions } from '../../base/transitions.ts';
import type { ClusterNode } from '../election/cluster-node.ts';
import type { HeldKeys } from './held-keys.ts';
import type { Member } from './host.ts';
import type { Joiner } from './join/joiner.ts';
import type { EmptyVault, LocalVault } from './local-vault.ts';
import type { MemberData } from './member-data.ts';

export type RaftState =
  /** All data is in the embedded engine, and no etcd runs. */
  | { readonly kind: 'lone'; readonly local: LocalVault }
  /** Still serves from the embedded engine, while its member starts. */
  | { readonly kind: 'converting'; readonly local: LocalVault }
  /**
   * Has found a cluster. It waits for the root key, or for the grant with which the active node admits it. `scope` runs the
   * attempts.
   */
  | { readonly kind: 'joining'; readonly local: LocalVault; readonly joiner: Joiner; readonly scope: Scope }
  /** Its member runs, but its store has yet to catch up with a quorum, or to receive a copy. */
  | {
      readonly kind: 'connecting';
      readonly local: EmptyVault;
      readonly member: Member;
      readonly data: MemberData;
      readonly keys: HeldKeys;
    }
  | {
      readonly kind: 'member';
      readonly node: ClusterNode;
      readonly member: Member;
      readonly data: MemberData;
    }
  /** Stays sealed until its directory is deleted. `keys` only describe the seal. */
  | { readonly kind: 'removed'; readonly local: LocalVault; readonly keys: HeldKeys };

type Kind = RaftState['kind'];

export const assertTransition = legalTransitions<Kind>('Raft', {
  lone: ['converting', 'joining'],
  converting: ['connecting', 'lone'],
  joining: ['joining', 'connecting', 'lone'],
  connecting: ['member', 'removed'],
  member: ['removed'],
  removed: [],
});

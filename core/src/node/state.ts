/**
 * The states of a node and the transitions between them. Each state holds the objects that exist only in that state. A role is
 * the set of components that a node runs for the replication state of its cluster (role.ts).
 *
 *   uninitialized → sealed → unsealing → (standby →) starting → serving → sealing → sealed or retired
 *   serving → changing-role → resuming → serving
 *
 * A start or a role change that fails leads to `stopped`, and from there to `sealed`.
 */
import type { NodeState } from '@holdfast/api';
import { legalTransitions } from '../base/transitions.ts';
import type { StandbyReads } from '../requests/serving/standby-reads.ts';
import type { SealStandIn } from '../storage/seal/control.ts';
import type { ClusterInfo } from './cluster-info.ts';
import type { Role } from './role.ts';

export type State =
  | { readonly kind: 'uninitialized' }
  /** `reason` tells the operator why the node sealed itself. */
  | { readonly kind: 'sealed'; readonly reason?: string }
  /** The barrier is open, and the handlers and the cluster info are being loaded. */
  | { readonly kind: 'unsealing' }
  /**
   * Another node may be active. The cluster info is incomplete until the first active node has stored it. `reads` exists on a
   * node that is configured as a performance standby.
   */
  | { readonly kind: 'standby'; readonly cluster: ClusterInfo; readonly reads: StandbyReads | undefined }
  /** Replication and the first role are starting. No audit device is open yet, so nothing is served (guarantee R25). */
  | { readonly kind: 'starting'; readonly cluster: ClusterInfo }
  | { readonly kind: 'serving'; readonly cluster: ClusterInfo; readonly since: number; readonly role: Role }
  /**
   * The old role stops and the change commits. `since` stays that of the old role, so sys/leader always has a leader. A
   * change that swaps the data closes the barrier briefly, and the node then keeps reporting `before`.
   */
  | {
      readonly kind: 'changing-role';
      readonly cluster: ClusterInfo;
      readonly since: number;
      readonly before: NodeState;
    }
  /** The new role is starting. */
  | { readonly kind: 'resuming'; readonly cluster: ClusterInfo; readonly since: number }
  /** No role runs and none will start. The node is about to be sealed or retired. */
  | { readonly kind: 'stopped'; readonly cluster: ClusterInfo }
  /** The role and replication are stopping. */
  | { readonly kind: 'sealing'; readonly cluster: ClusterInfo }
  /** The root key was handed to a new vault over the same storage. This one reports standby until it is replaced. */
  | { readonly kind: 'retired' };

export type StateKind = State['kind'];

export const assertTransition = legalTransitions<StateKind>('node', {
  // A node of an HA cluster may be unsealed before it has noticed that another node ran the init.
  uninitialized: ['sealed', 'unsealing'],
  sealed: ['sealed', 'unsealing'],
  unsealing: ['standby', 'starting', 'sealed'],
  standby: ['standby', 'starting', 'sealing'],
  starting: ['serving', 'stopped'],
  // The active node replaces the certificate of the nodes while it serves.
  serving: ['serving', 'changing-role', 'sealing'],
  'changing-role': ['resuming', 'stopped'],
  resuming: ['serving', 'stopped'],
  stopped: ['sealing', 'sealed'],
  sealing: ['sealed', 'retired'],
  retired: [],
});

/**
 * Returns the state that clients see while a stand-in answers for the seal, because the node has no storage open. Such a node is
 * never active.
 */
export function standInState(standIn: SealStandIn | undefined): NodeState | undefined {
  return standIn && (standIn.status().sealed ? 'sealed' : 'standby');
}

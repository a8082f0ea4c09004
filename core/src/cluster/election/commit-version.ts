/**
 * The commit version of the active node: its leadership term and its ledger's commit sequence. Two equal versions mean that the
 * cluster has committed nothing between them, not even a cluster-local entry (below `own/`). Standby nodes only compare them
 * (`version-check.ts`).
 */
import type { Signal } from '../../base/env.ts';
import type { TlsMaterial } from '../../replication/link/network.ts';
import type { ElectionState } from './state.ts';

export type ActiveNode = { readonly clusterAddress: string; readonly material: TlsMaterial };

/**
 * Returns the result of `commitVersionOf` on that node at some moment after the call. Rejects if the node cannot be reached. The
 * caller aborts `signal` when it no longer waits.
 */
export type FetchCommitVersion = (active: ActiveNode, signal: Signal) => Promise<string | undefined>;

/**
 * Returns this node's commit version. Undefined while another node may be writing, or the storage may show a commit that the
 * sequence does not count yet.
 */
export function commitVersionOf(state: ElectionState): string | undefined {
  if (state.kind !== 'active') return undefined;
  const { leadership, instance } = state;
  if (leadership.status !== 'held' || !leadership.isCertain()) return undefined;
  if (instance.vault.node.servesForMs() <= 0) return undefined;
  const sequence = instance.ledger.idleSequence();
  return sequence === undefined ? undefined : `${leadership.term}:${sequence}`;
}

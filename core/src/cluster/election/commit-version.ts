/**
 * The commit version of the active node: its leadership term and its ledger's commit sequence. Two equal versions mean that the
 * cluster has committed nothing between them, not even an own entry. Standby nodes only compare them (`version-check.ts`).
 */
import type { Signal } from '../../base/env.ts';
import type { TlsMaterial } from '../../replication/link/network.ts';
import type { ClusterState } from './state.ts';

export type ActiveNode = { readonly clusterAddress: string; readonly material: TlsMaterial };

/**
 * Gives what `commitVersionOf` said on that node at some moment after the call. Rejects when the node cannot be asked. The caller
 * aborts `signal` when it no longer waits.
 */
export type AskVersion = (active: ActiveNode, signal: Signal) => Promise<string | undefined>;

/** Undefined while another node may be writing, or the storage may show a commit that the sequence does not count yet. */
export function commitVersionOf(state: ClusterState): string | undefined {
  if (state.kind !== 'active') return undefined;
  const { leadership, instance } = state;
  if (leadership.status !== 'held' || !leadership.isCertain()) return undefined;
  if (instance.vault.node.servesForMs() <= 0) return undefined;
  const sequence = instance.ledger.idleSequence();
  return sequence === undefined ? undefined : `${leadership.term}:${sequence}`;
}

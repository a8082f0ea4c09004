/**
 * Decides whether a primary must fence itself, by comparing its history with a peer's. A history is a cluster's list of epochs
 * and its head, the position of its newest WAL entry. Pure.
 */
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import { compareHistories, currentEpoch, type History } from '../../sync/lineage.ts';

/** Whether a history has reached `epoch`, or a later one. */
export function hasReachedEpoch(epochs: readonly Epoch[], { id, counter }: Epoch): boolean {
  return epochs.some((epoch) => epoch.id === id || epoch.counter > counter);
}

/** Evidence of another writer in the replication set. */
export type Threat =
  /** Another cluster was promoted after this primary's last epoch, or concurrently with it. */
  | { readonly kind: 'epoch'; readonly epoch: Epoch }
  /** A peer holds a WAL entry of this primary's own epoch that the primary lacks: it was rolled back or cloned. */
  | { readonly kind: 'log'; readonly index: number }
  /** This cluster is a copy that has no epoch of its own yet, and its original is still running. */
  | { readonly kind: 'original'; readonly epoch: Epoch | undefined };

/**
 * Compares a primary's history (`mine`) with a peer's, and returns the evidence of another writer (R8). Undefined when the
 * primary may keep writing.
 *
 * A peer that wants to follow, and opened its extra epochs itself, was demoted by its operator and is abandoning that history, so
 * it proves no other writer. Any other peer with an unknown epoch has it from a promoted cluster.
 *
 * `mineAtPeersHead` is the hash of this primary's own WAL entry at the index of the peer's head, undefined when it does not
 * retain that entry.
 */
export function threatOf(
  mine: History,
  myClusterId: string,
  peer: History & { readonly clusterId: string; readonly announces: boolean },
  mineAtPeersHead?: string,
): Threat | undefined {
  const relation = compareHistories(mine, peer);
  // Unrelated data says nothing about this lineage. Joining it is refused elsewhere.
  if (relation.shared === 0) return undefined;
  const last = currentEpoch(peer);
  if (relation.onlyTheirs !== undefined && last !== undefined) {
    const givenUp = !peer.announces && last.clusterId === peer.clusterId;
    // The higher epoch wins: a peer that announces a lower one learns of ours from the welcome, and fences itself.
    const outdated = peer.announces && last.counter < (currentEpoch(mine)?.counter ?? 0);
    return givenUp || outdated ? undefined : { kind: 'epoch', epoch: last };
  }
  // A cluster that begins to write opens an epoch, so the last epoch of a primary is always its own.
  const sameEpoch = relation.onlyMine === undefined;
  if (!sameEpoch || peer.clusterId === myClusterId) return undefined;
  const unlike = mineAtPeersHead !== undefined && mineAtPeersHead !== peer.head.hash;
  return unlike || peer.head.index > mine.head.index ? { kind: 'log', index: peer.head.index } : undefined;
}

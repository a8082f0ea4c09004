/**
 * The state of a fenced primary, and its messages to clients. A threat is the evidence of another writer that caused the fence,
 * and the successor is the cluster that replaced this one. Pure; fencer.ts applies the fence.
 */
import { Refusal } from '../../../base/refusal.ts';
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import type { FencedState, Peer, Successor } from '../rows.ts';
import { TEXT } from '../texts.ts';
import type { Threat } from './threat.ts';

/**
 * Builds the state that a primary stores when the cluster `from` reports `threat`. The kind `epoch` means that another cluster
 * was promoted, `log` that a peer has WAL entries which this primary lacks, and `original` that this cluster was restored from a
 * snapshot of a primary which still runs.
 */
export function fenceOf(threat: Threat, from: Peer, now: number): FencedState {
  const epoch = threat.kind === 'log' ? undefined : threat.epoch;
  // A secondary may report the epoch too. Only the cluster that opened it is the successor.
  const isSuccessor = threat.kind === 'original' || epoch?.clusterId === from.clusterId;
  return {
    time: now,
    reason: threat.kind === 'original' ? 'restored' : threat.kind,
    epoch,
    from: from.clusterId,
    ...(isSuccessor && { successor: successorOf(from, now) }),
  };
}

/**
 * Returns `fence` with `from` as its successor, after a call from that cluster. Undefined if the caller did not open `epoch`, or
 * a later epoch is known.
 */
export function withSuccessor(
  fence: FencedState,
  from: Peer,
  epoch: Epoch | undefined,
  now: number,
): FencedState | undefined {
  if (epoch === undefined || epoch.clusterId !== from.clusterId) return undefined;
  if (epoch.counter < (fence.epoch?.counter ?? 0)) return undefined;
  return { ...fence, epoch, successor: successorOf(from, now) };
}

/** Returns `from` as a successor that was last in contact at `now`. */
export function successorOf(from: Peer, now: number): Successor {
  const { clusterId, clusterName, apiAddress, clusterAddresses } = from;
  return { clusterId, clusterName, apiAddress, clusterAddresses, heard: now };
}

const TEXTS: { readonly [reason in FencedState['reason']]: string } = {
  epoch: TEXT.fenced,
  log: TEXT.fencedBehind,
  restored: TEXT.fencedCopy,
};

/** Why a cluster with this fence refuses requests, and what to do. */
export function fencedText(fence: FencedState | undefined): string {
  return TEXTS[fence?.reason ?? 'epoch'];
}

/** The error with which every commit of a fenced cluster fails. */
export function fencedRefusal(fence: FencedState): Refusal {
  return new Refusal(503, fencedText(fence));
}

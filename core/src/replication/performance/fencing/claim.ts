/**
 * An epoch claim tells a peer that an epoch of the performance replication set exists, which fences a primary of an older epoch.
 * It is valid only with a MAC (`proof`) under a key that the set's clusters share, so a TLS certificate alone cannot fence a
 * primary. Replays are harmless, because a replayed claim is still true.
 */

import { type Bytes, equalConstantTime } from '../../../base/bytes.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { FrameWriter } from '../../link/frames/wire.ts';
import type { SetEpoch } from '../rows.ts';

/** An epoch with the ID, name and address of its primary, each '' when unknown. Fencing does not depend on them. */
export type NamedEpoch = {
  readonly epoch: SetEpoch;
  readonly memberId: string;
  readonly clusterName: string;
  readonly apiAddress: string;
};
export type EpochClaim = NamedEpoch & { readonly proof: Bytes };

export const UNNAMED = { memberId: '', clusterName: '', apiAddress: '' } as const;

export function epochProofOf(barrier: BarrierControl, setId: string, { counter, id }: SetEpoch): Bytes {
  return barrier.setMac(
    new FrameWriter().text('performance epoch').text(setId).number(counter).text(id).finish(),
  );
}

export function hasEpochProof(barrier: BarrierControl, setId: string, { epoch, proof }: EpochClaim): boolean {
  return equalConstantTime(epochProofOf(barrier, setId, epoch), proof);
}

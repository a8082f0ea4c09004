/**
 * The claim that an epoch of a replication set exists. It counts only with a MAC under a key from the set keyring, so a
 * certificate alone cannot fence a primary. It needs no challenge: a replayed claim is still true.
 */

import { type Bytes, equalConstantTime } from '../../../base/bytes.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { FrameWriter } from '../../link/frames/wire.ts';
import type { SetEpoch } from '../rows.ts';

/** The names are those of the epoch's primary, '' when unknown. No fence depends on them. */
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

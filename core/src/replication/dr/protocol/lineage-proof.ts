/**
 * The lineage proof of a hello or welcome (the frames of the handshake). A lineage is all clusters whose data descends from one
 * initialization. A certificate alone cannot fence a primary (R8): a peer's epochs and head count only under a MAC whose key
 * every cluster of the lineage derives from its keyring, and which no operator, log or disk reveals.
 *
 * The data under the MAC names its sender, so a proof cannot be moved to another secondary's connection. It needs no challenge: a
 * replayed proof still shows that the other writer, or that WAL entry, exists.
 */

import { type Bytes, equalConstantTime } from '../../../base/bytes.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { HEAD } from '../../link/frames/ledger-fields.ts';
import { FrameWriter } from '../../link/frames/wire.ts';
import { keyProofsOf, provesKey } from '../../link/rotation.ts';
import { rootKeyIdsOf } from '../../skeleton/root-key/entries.ts';
import type { Hello, Welcome } from './handshake.ts';
import { EPOCHS } from './handshake.ts';

/** Returns `frame` with its lineage proof. Refusal 503 while the barrier is sealed. */
export function withLineageProof<F extends Hello | Welcome>(barrier: BarrierControl, frame: F): F {
  const proof = barrier.lineageMac(statementOf(frame));
  return { ...frame, rootKeyIds: rootKeyIdsOf(barrier), proof, keyProofs: keyProofsOf(barrier, proof) };
}

/**
 * Whether the sender of `frame` holds the keyring of this lineage. If `rotation` is given, it must also hold the root key with
 * that ID.
 */
export function hasLineageProof(barrier: BarrierControl, frame: Hello | Welcome, rotation?: string): boolean {
  if (frame.proof === undefined || !provesKey(barrier, rotation, frame.proof, frame.keyProofs)) return false;
  return equalConstantTime(barrier.lineageMac(statementOf(frame)), frame.proof);
}

function statementOf(frame: Hello | Welcome): Bytes {
  const to = new FrameWriter().text(frame.kind).text(frame.clusterId);
  if (frame.kind === 'hello') {
    to.text(frame.purpose).text(frame.setId).text(frame.secondaryId).text(frame.instanceId);
  }
  EPOCHS.write(to, frame.epochs);
  HEAD.write(to, frame.head);
  return to.finish();
}

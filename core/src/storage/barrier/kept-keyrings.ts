/**
 * The keyrings that are kept with a stranded set: the cluster's alone, or both of a cluster with a set keyring.
 *
 *   1 byte, 1 | 4 bytes length | the cluster's keyring | the set keyring
 *
 * A keyring alone begins with its term, whose first byte is 0. A stranded set of performance replication has only the set
 * keyring, and the length 0.
 */
import { BinaryReader, BinaryWriter } from '../../base/binary.ts';
import type { Bytes } from '../../base/bytes.ts';

const BOTH = 1;

/** Encodes the cluster's encrypted keyring, and that of its performance replication set if it has one, as one value. */
export function joinKept(own: Bytes, set: Bytes | undefined): Bytes {
  if (set === undefined) return own;
  return new BinaryWriter(5 + own.length + set.length).uint8(BOTH).bytes32(own).raw(set).finish();
}

/** The inverse of `joinKept`. */
export function splitKept(kept: Bytes): { readonly own: Bytes; readonly set?: Bytes } {
  if (kept[0] !== BOTH) return { own: kept };
  const input = new BinaryReader(kept.subarray(1));
  return { own: input.bytes32(), set: input.view(input.left) };
}

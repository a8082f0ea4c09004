/**
 * Encodes the encrypted keyrings that are saved with a stranded set, so that its writes can be decrypted later. That is the
 * cluster's keyring alone or, under performance replication, also the set keyring, which encrypts the data that the clusters
 * share. Both together are stored as:
 *
 *   1 byte, 1 | 4 bytes length | the cluster's keyring | the set keyring
 *
 * A keyring alone begins with its key version (term), whose first byte is 0. A stranded set of performance replication has only
 * the set keyring, and the length 0.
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

/**
 * CRC-32 (IEEE 802.3, reflected) at the end of every frame. TLS protects the wire. This protects against faulty memory and
 * TLS-terminating proxies, where a head with one flipped bit would otherwise be accepted.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { crcOf } from '../../../base/crc.ts';
import { MalformedFrame } from './wire.ts';

export type Crc32 = (bytes: Bytes) => number;

export const SUM_BYTES = 4;
/** A portable implementation for tools without an `Env`. A channel uses the platform's, which is several times as fast. */
const PORTABLE: Crc32 = crcOf(0xedb88320);

/** Fills the last `SUM_BYTES` of `bytes` with the checksum of the rest, big-endian, and returns `bytes`. */
export function setChecksum(bytes: Bytes, crc32: Crc32 = PORTABLE): Bytes {
  const frame = bytes.subarray(0, bytes.length - SUM_BYTES);
  new DataView(bytes.buffer, bytes.byteOffset + frame.length, SUM_BYTES).setUint32(0, crc32(frame));
  return bytes;
}

/** The frame without its checksum. Throws MalformedFrame on a mismatch. */
export function withoutChecksum(bytes: Bytes, crc32: Crc32 = PORTABLE): Bytes {
  if (bytes.length < SUM_BYTES) throw new MalformedFrame('too short for a frame');
  const frame = bytes.subarray(0, bytes.length - SUM_BYTES);
  const sum = new DataView(bytes.buffer, bytes.byteOffset + frame.length, SUM_BYTES).getUint32(0);
  if (sum !== crc32(frame)) throw new MalformedFrame('the checksum of a frame differs');
  return frame;
}

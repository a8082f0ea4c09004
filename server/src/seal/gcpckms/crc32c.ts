/** The checksum that Cloud KMS uses against corruption in transit (RFC 3720). Node.js has only CRC-32. */
import type { Bytes } from '@holdfast/core/base/bytes';

const REVERSED_POLYNOMIAL = 0x82f63b78;

/** Computes CRC-32C without a table or a branch, because the input may be a key. */
export function crc32c(bytes: Bytes): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (REVERSED_POLYNOMIAL & -(crc & 1));
  }
  return ~crc >>> 0;
}

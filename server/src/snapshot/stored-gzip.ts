/**
 * A gzip member (RFC 1952) of stored blocks (RFC 1951, section 3.2.4). Ciphertext does not compress, and zlib would copy it twice,
 * with a trip to the thread pool for each piece. Here the pieces pass as they are, between the headers.
 */
import { crc32 } from 'node:zlib';

/** Deflate, no flags, no time, written on Unix. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3);
const BLOCK_BYTES_MAX = 0xffff;

export async function* storedGzip(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let crc = 0;
  let size = 0;
  yield HEADER;
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length; at += BLOCK_BYTES_MAX) {
      const block = piece.subarray(at, at + BLOCK_BYTES_MAX);
      crc = crc32(block, crc);
      yield* [blockHeader(block.length, false), block];
    }
    size += piece.length;
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc, 0);
  trailer.writeUInt32LE(size % 2 ** 32, 4);
  yield* [blockHeader(0, true), trailer];
}

function blockHeader(length: number, isLast: boolean): Uint8Array {
  return Uint8Array.of(Number(isLast), length, length >> 8, ~length, ~length >> 8);
}

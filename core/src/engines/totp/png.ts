/** PNG with one bit a pixel. It is small without compression, so each row is a stored block of deflate (RFC 1951). */
import { BinaryWriter } from '../../base/binary.ts';
import { type Bytes, concat, EMPTY, utf8 } from '../../base/bytes.ts';
import { crcOf } from '../../base/crc.ts';

const SIGNATURE = [0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a];
/** Bit depth 1, greyscale, deflate, the one method of filters, no interlace. */
const FORMAT = [1, 0, 0, 0, 0];
const NO_FILTER = 0;
const ZLIB_HEADER = 0x7801;
const ADLER_MODULUS = 65_521;

/** A set bit of a row is white; the highest bit of a byte is its first pixel. */
export function blackAndWhitePng(width: number, rows: readonly Bytes[]): Bytes {
  const crc32 = crcOf(0xedb88320);
  const header = new BinaryWriter().uint32(width).uint32(rows.length).raw(Uint8Array.from(FORMAT)).finish();
  const pixels = zlibStream(rows.map((row) => concat(Uint8Array.of(NO_FILTER), row)));
  const png = new BinaryWriter().raw(Uint8Array.from(SIGNATURE));
  for (const [type, content] of Object.entries({ IHDR: header, IDAT: pixels, IEND: EMPTY })) {
    const chunk = concat(utf8(type), content);
    png.uint32(content.length).raw(chunk).uint32(crc32(chunk));
  }
  return png.finish();
}

function zlibStream(blocks: readonly Bytes[]): Bytes {
  const stream = new BinaryWriter().uint16(ZLIB_HEADER);
  let sum = 1;
  let sumOfSums = 0;
  for (const [at, block] of blocks.entries()) {
    const { length } = block;
    const isLast = at === blocks.length - 1;
    stream.raw(Uint8Array.of(isLast ? 1 : 0, length, length >> 8, ~length, ~length >> 8)).raw(block);
    for (const byte of block) {
      sum = (sum + byte) % ADLER_MODULUS;
      sumOfSums = (sumOfSums + sum) % ADLER_MODULUS;
    }
  }
  return stream.uint16(sumOfSums).uint16(sum).finish();
}

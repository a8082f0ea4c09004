/** Reflected CRCs of 32 bits, eight bytes a step ("slicing by eight"). */
import type { Bytes } from './bytes.ts';

/**
 * Creates the CRC function for a reflected `polynomial`, with all bits inverted at the start and the end. `previous` is the CRC
 * of the preceding bytes.
 */
export function crcOf(polynomial: number): (bytes: Bytes, previous?: number) => number {
  let table: Int32Array | undefined;
  return (bytes, previous = 0) => {
    table ??= tableOf(polynomial);
    return sumOf(table, bytes, previous);
  };
}

/** Builds the lookup table. Row n holds the CRC of each byte followed by n zero bytes. */
function tableOf(polynomial: number): Int32Array {
  const table = new Int32Array(8 * 256);
  for (let at = 0; at < table.length; at++) {
    let sum = at < 256 ? at : (table[at - 256] as number);
    for (let bit = 0; bit < 8; bit++) sum = sum & 1 ? (sum >>> 1) ^ polynomial : sum >>> 1;
    table[at] = sum;
  }
  return table;
}

function sumOf(table: Int32Array, bytes: Bytes, previous: number): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let sum = ~previous;
  let at = 0;
  for (; at + 8 <= bytes.length; at += 8) {
    sum =
      wordSum(table, 4 * 256, sum ^ words.getInt32(at, true)) ^
      wordSum(table, 0, words.getInt32(at + 4, true));
  }
  for (; at < bytes.length; at++) sum = (table[(sum ^ words.getUint8(at)) & 0xff] as number) ^ (sum >>> 8);
  return ~sum >>> 0;
}

function wordSum(table: Int32Array, rows: number, word: number): number {
  return (
    (table[rows + 768 + (word & 0xff)] as number) ^
    (table[rows + 512 + ((word >>> 8) & 0xff)] as number) ^
    (table[rows + 256 + ((word >>> 16) & 0xff)] as number) ^
    (table[rows + (word >>> 24)] as number)
  );
}

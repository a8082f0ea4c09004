/** Encodes array parameters in PostgreSQL's binary format, so that bytes are sent as they are rather than in hex. */
import type { Bytes } from '@holdfast/core/base/bytes';

const TEXT = 25;
const BYTEA = 17;
const HEADER_BYTES = 20;

export function textArray(items: readonly string[]): Buffer {
  return array(
    TEXT,
    items.map((item) => Buffer.from(item)),
  );
}

export function bytesArray(items: readonly Bytes[]): Buffer {
  return array(BYTEA, items);
}

/** Encodes a one-dimensional array: a header, then each item preceded by its length. */
function array(type: number, items: readonly Bytes[]): Buffer {
  const bytes = items.reduce((sum, item) => sum + 4 + item.length, HEADER_BYTES);
  const out = Buffer.allocUnsafe(bytes);
  const dimensions = items.length === 0 ? 0 : 1;
  // Dimensions, whether there are nulls, type, count, first index.
  for (const [index, value] of [dimensions, 0, type, items.length, 1].entries())
    out.writeInt32BE(value, 4 * index);
  let at = HEADER_BYTES;
  for (const item of items) {
    out.writeInt32BE(item.length, at);
    out.set(item, at + 4);
    at += 4 + item.length;
  }
  return dimensions === 0 ? out.subarray(0, 12) : out;
}

/**
 * A slab allocator for short-lived byte arrays: a separate allocation costs 2 µs, as much as a hash. A retained array keeps its
 * whole slab alive, and slabs are never wiped. So use it for rows and frames in transit, never for secrets.
 */
import { type Bytes, utf8, utf8Into } from './bytes.ts';

const SLAB_BYTES = 64 * 1024;

let slab = new ArrayBuffer(0);
let left = 0;

/** Allocates `length` zeroed bytes. */
export function slabBytes(length: number): Bytes {
  if (length > SLAB_BYTES / 8 || length === 0) return new Uint8Array(length);
  if (length > left) {
    slab = new ArrayBuffer(SLAB_BYTES);
    left = SLAB_BYTES;
  }
  left -= length;
  return new Uint8Array(slab, left, length);
}

export function slabConcat(first: Bytes, second: Bytes): Bytes {
  const both = slabBytes(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}

export function slabUtf8(text: string): Bytes {
  const bytes = slabBytes(text.length);
  // Only ASCII fits.
  return utf8Into(text, bytes) ? bytes : utf8(text);
}

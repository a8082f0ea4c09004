/** Renders text as a QR code image. */

import { BinaryWriter } from '../../../base/binary.ts';
import { type Bytes, concat, EMPTY, utf8 } from '../../../base/bytes.ts';
import { crcOf } from '../../../base/crc.ts';
import type { Env } from '../../../base/env.ts';
import { paceOf, runPaced, type Steps } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';

const PIXELS_MAX = 2048;
/** Eight times the length of a typical URL. */
const LENGTH_MAX = 1024;
/** The quiet zone that scanners need on each side, in modules. */
const QUIET_MODULES = 4;

/** A PNG of `pixels` by `pixels`. Refusal 400 when the text, which is ASCII, does not fit. */
export async function qrCode(env: Env, text: string, pixels: number): Promise<Bytes> {
  if (pixels > PIXELS_MAX) throw badRequest(`the qr_size value must be at most ${PIXELS_MAX}`);
  if (text.length > LENGTH_MAX)
    throw badRequest('key, issuer and account name are too long for a QR code; set qr_size=0');
  const data = await env.libraries.qrModules(text);
  const size = data.length;
  if (pixels < size) throw badRequest(`failed to generate QR code image: qr_size must be at least ${size}`);
  const pace = paceOf(env);
  const scale = Math.max(1, Math.floor(pixels / (size + 2 * QUIET_MODULES)));
  const margin = Math.floor((pixels - size * scale) / 2);
  const moduleAt = Array.from({ length: pixels }, (_, pixel) => Math.floor((pixel - margin) / scale));
  const light = new Uint8Array(Math.ceil(pixels / 8)).fill(0xff);
  const rows: Bytes[] = [];
  for (const modules of data) {
    const row = light.slice();
    for (let x = margin; x < margin + size * scale; x++) {
      if (modules[moduleAt[x] ?? 0]) row[x >> 3] = (row[x >> 3] ?? 0) & ~(0x80 >> (x & 7));
    }
    rows.push(row);
    await pace();
  }
  const lines = moduleAt.map((module) => rows[module] ?? light);
  return runPaced(blackAndWhitePng(pixels, lines), pace);
}

const SIGNATURE = [0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a];
/** Bit depth 1, grayscale, deflate, the only filter method, no interlace. */
const FORMAT = [1, 0, 0, 0, 0];
const NO_FILTER = 0;
const ZLIB_HEADER = 0x7801;
/** The stream may be split into chunks anywhere. The checksum of one chunk is one step. */
const CHUNK_BYTES = 16_384;
const ADLER_MODULUS = 65_521;

/**
 * PNG with one bit a pixel. It is small without compression, so each row is a stored block of deflate (RFC 1951). Encodes rows of
 * pixels as a PNG. A set bit is white, and the highest bit of a byte is its first pixel.
 */
function* blackAndWhitePng(width: number, rows: readonly Bytes[]): Steps<Bytes> {
  const crc32 = crcOf(0xedb88320);
  const header = new BinaryWriter().uint32(width).uint32(rows.length).raw(Uint8Array.from(FORMAT)).finish();
  const pixels = yield* zlibStream(rows);
  const png = new BinaryWriter().raw(Uint8Array.from(SIGNATURE));
  const add = (type: string, content: Bytes) => {
    const chunk = concat(utf8(type), content);
    png.uint32(content.length).raw(chunk).uint32(crc32(chunk));
  };
  add('IHDR', header);
  for (let at = 0; at < pixels.length; at += CHUNK_BYTES) {
    add('IDAT', pixels.subarray(at, at + CHUNK_BYTES));
    yield;
  }
  add('IEND', EMPTY);
  return png.finish();
}

function* zlibStream(rows: readonly Bytes[]): Steps<Bytes> {
  const stream = new BinaryWriter().uint16(ZLIB_HEADER);
  let sum = 1;
  let sumOfSums = 0;
  for (const [at, row] of rows.entries()) {
    const block = concat(Uint8Array.of(NO_FILTER), row);
    const { length } = block;
    const isLast = at === rows.length - 1;
    stream.raw(Uint8Array.of(isLast ? 1 : 0, length, length >> 8, ~length, ~length >> 8)).raw(block);
    for (const byte of block) {
      sum = (sum + byte) % ADLER_MODULUS;
      sumOfSums = (sumOfSums + sum) % ADLER_MODULUS;
    }
    yield;
  }
  return stream.uint16(sumOfSums).uint16(sum).finish();
}

/** Renders text as a QR code image. */

import type { Bytes } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { blackAndWhitePng } from './png.ts';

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

/** A text as the picture of a QR code. */
import type { Bytes } from '../../base/bytes.ts';
import { mapInTurns, type Pace } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { blackAndWhitePng } from './png.ts';

const PIXELS_MAX = 2048;
/** Eight times a usual address. The encoder works in one step, which takes 10 ms then. */
const LETTERS_MAX = 1024;
/** Readers take any mask. Rating all eight would hold up other requests for 40 ms. */
const MASK = 0;
/** Light modules that readers want on each side. */
const QUIET_MODULES = 4;

/** A PNG of `pixels` by `pixels`. Refusal 400 when the text, which is ASCII, does not fit. */
export async function qrCode(text: string, pixels: number, pace: Pace): Promise<Bytes> {
  if (pixels > PIXELS_MAX) throw badRequest(`the qr_size value must be at most ${PIXELS_MAX}`);
  if (text.length > LETTERS_MAX)
    throw badRequest('key, issuer and account name are too long for a QR code; set qr_size=0');
  const { encode } = await import('uqr');
  const { size, data } = encode(text, {
    ecc: 'M',
    border: 0,
    maskPattern: MASK,
  });
  if (pixels < size) throw badRequest(`failed to generate QR code image: qr_size must be at least ${size}`);
  await pace();
  const scale = Math.max(1, Math.floor(pixels / (size + 2 * QUIET_MODULES)));
  const margin = Math.floor((pixels - size * scale) / 2);
  const moduleAt = Array.from({ length: pixels }, (_, pixel) => Math.floor((pixel - margin) / scale));
  const light = new Uint8Array(Math.ceil(pixels / 8)).fill(0xff);
  const rows = await mapInTurns(data, pace, (modules) => {
    const row = light.slice();
    for (let x = margin; x < margin + size * scale; x++) {
      if (modules[moduleAt[x] ?? 0]) row[x >> 3] = (row[x >> 3] ?? 0) & ~(0x80 >> (x & 7));
    }
    return row;
  });
  await pace();
  return blackAndWhitePng(
    pixels,
    moduleAt.map((module) => rows[module] ?? light),
  );
}

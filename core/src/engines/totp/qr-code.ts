/** A text as the picture of a QR code. */
import type { Bytes } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { blackAndWhitePng } from './png.ts';

const PIXELS_MAX = 2048;
/** What the largest code holds at the level M of error correction. */
const LETTERS_MAX = 2331;
/** Any mask can be read. Rating all eight takes too long for a code of more letters. */
const RATED_LETTERS_MAX = 200;
/** Light modules that readers want on each side. */
const QUIET_MODULES = 4;

/** A PNG of `pixels` by `pixels`. Refusal 400 when the text, which is ASCII, does not fit. */
export async function qrCode(text: string, pixels: number): Promise<Bytes> {
  if (pixels > PIXELS_MAX) throw badRequest(`the qr_size value must be at most ${PIXELS_MAX}`);
  if (text.length > LETTERS_MAX)
    throw badRequest('key, issuer and account name are too long for a QR code; set qr_size=0');
  const { encode } = await import('uqr');
  const { size, data } = encode(text, {
    ecc: 'M',
    border: 0,
    maskPattern: text.length > RATED_LETTERS_MAX ? 0 : -1,
  });
  if (pixels < size) throw badRequest(`failed to generate QR code image: qr_size must be at least ${size}`);
  const scale = Math.max(1, Math.floor(pixels / (size + 2 * QUIET_MODULES)));
  const margin = Math.floor((pixels - size * scale) / 2);
  const moduleAt = Array.from({ length: pixels }, (_, pixel) => Math.floor((pixel - margin) / scale));
  const light = new Uint8Array(Math.ceil(pixels / 8)).fill(0xff);
  const rows = data.map((modules) => {
    const row = light.slice();
    for (let x = margin; x < margin + size * scale; x++) {
      if (modules[moduleAt[x] ?? 0]) row[x >> 3] = (row[x >> 3] ?? 0) & ~(0x80 >> (x & 7));
    }
    return row;
  });
  return blackAndWhitePng(
    pixels,
    moduleAt.map((module) => rows[module] ?? light),
  );
}

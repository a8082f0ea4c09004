/** Base32 (RFC 4648) as authenticator apps have it: without padding. */
import type { Bytes } from '../../../base/bytes.ts';

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

export function toBase32(bytes: Bytes): string {
  const bits = Array.from(bytes, (byte) => byte.toString(2).padStart(8, '0')).join('');
  return bits.replace(/.{1,5}/g, (five) => DIGITS.charAt(Number.parseInt(five.padEnd(5, '0'), 2)));
}

/** Decodes base32. Returns the bytes, or the offset at which the text is invalid. Services show keys in lower case and in groups. */
export function fromBase32(given: string): Bytes | number {
  const wrong = given.search(/[^a-zA-Z2-7\s=]|=\s*[^=\s]/);
  if (wrong >= 0) return wrong;
  const digits = given.replace(/[\s=]/g, '').toUpperCase();
  // No number of bytes leaves a whole digit over.
  if (digits === '' || (digits.length * 5) % 8 >= 5) return digits.length;
  const bits = digits.replace(/./g, (digit) => DIGITS.indexOf(digit).toString(2).padStart(5, '0'));
  return Uint8Array.from(bits.match(/.{8}/g) ?? [], (eight) => Number.parseInt(eight, 2));
}

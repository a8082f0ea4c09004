/** Reads OpenPGP public keys in the forms that users have: armoured text, a binary file, or base64. Pure. */
import { decodeLeniently } from './text.ts';

const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/;
const BEGIN = '-----BEGIN PGP PUBLIC KEY BLOCK-----';
const END = '-----END PGP PUBLIC KEY BLOCK-----';

/**
 * Returns the base64 that the API expects, from armoured text (RFC 9580 section 6) or from base64. Never empty, which the API
 * takes for no key. Throws Error with a sentence that says what is wrong.
 */
export function pgpKeyFromText(text: string): string {
  if (text.trim() === '') throw new Error('This is not an OpenPGP public key: it is empty.');
  const begin = text.indexOf(BEGIN);
  const end = begin < 0 ? -1 : text.indexOf(END, begin + BEGIN.length);
  const armoured = end < 0 ? undefined : text.slice(begin + BEGIN.length, end);
  // Headers have a colon; the checksum begins with "=".
  const body = armoured?.split(/[\r\n]+/).filter((line) => !line.includes(':') && !/^\s*=.{4}/.test(line));
  const base64 = (body?.join('') ?? text).replace(/\s/g, '');
  if (
    BASE64.test(base64) &&
    /^[^=]{4}/.test(base64) &&
    isPublicKeyPacket(Uint8Array.fromBase64(base64.slice(0, 4))[0])
  )
    return base64;
  if (text.includes('PRIVATE KEY'))
    throw new Error('This is not an OpenPGP public key: it is a private key.');
  if (text.includes('\\n'))
    throw new Error('This is not an OpenPGP public key: it has the characters \\n in place of line breaks.');
  throw new Error('This is not an OpenPGP public key.');
}

/** Like `pgpKeyFromText`, for a file, which may be binary, or text in any encoding that `decodeLeniently` supports. */
export function pgpKeyFromBytes(bytes: Uint8Array): string {
  return isPublicKeyPacket(bytes[0]) ? bytes.toBase64() : pgpKeyFromText(decodeLeniently(bytes));
}

/** Checks the first byte for tag 6, in the old or the new format (RFC 9580 section 4.2). */
function isPublicKeyPacket(first = 0): boolean {
  const tag = first >= 0xc0 ? first & 0x3f : (first >> 2) & 0x0f;
  return first >= 0x80 && tag === 6;
}

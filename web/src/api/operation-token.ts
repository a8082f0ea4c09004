/**
 * Generates one-time passwords (OTPs) for DR operation tokens, and decodes the tokens, in the browser. The server returns a token
 * XORed with the OTP. Both of Vault's formats are supported: since 0.11.2 the token and the OTP are strings of equal length, and
 * before that the token was the 16 bytes of a UUID. Pure.
 */

const BASE62 = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/** The largest multiple of 62 in a byte. Larger bytes are drawn again, to avoid modulo bias. */
const FAIR_BYTES = 248;

/**
 * Generates a one-time password. @param length what the server asks for (`otp_length`); 0 from a server of the old form. @param
 * random fills an array with random bytes (`crypto.getRandomValues`).
 */
export function newOtp(length: number, random: (bytes: Uint8Array<ArrayBuffer>) => void): string {
  if (length === 0) {
    const bytes = new Uint8Array(16);
    random(bytes);
    return bytes.toBase64();
  }
  let otp = '';
  while (otp.length < length) {
    const bytes = new Uint8Array(length);
    random(bytes);
    for (const byte of bytes) {
      if (byte < FAIR_BYTES && otp.length < length) otp += BASE62[byte % 62];
    }
  }
  return otp;
}

/** Decodes the token. Throws an Error whose message contains neither value. */
export function decodeToken(encoded: string, otp: string): string {
  const hidden = bytesOf(encoded.trim());
  const pad = otp.trim();
  const legacy = /^[A-Za-z0-9+/]{22}==$/.test(pad) && hidden.length === 16;
  const mask = legacy ? bytesOf(pad) : new TextEncoder().encode(pad);
  if (hidden.length !== mask.length) {
    throw new Error('The encoded token and the one-time password do not match: their lengths differ.');
  }
  const clear = hidden.map((byte, at) => byte ^ (mask[at] ?? 0));
  if (legacy) return clear.toHex().replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
  const token = String.fromCharCode(...clear);
  if (!/^[\x21-\x7e]+$/.test(token)) {
    throw new Error('The encoded token and the one-time password do not match.');
  }
  return token;
}

function bytesOf(base64: string): Uint8Array {
  if (base64 === '' || !/^[A-Za-z0-9+/]+={0,2}$/.test(base64))
    throw new Error('The encoded token is not base64.');
  return Uint8Array.fromBase64(base64);
}

/** Byte strings: text encodings (RFC 4648, UTF-8), comparison and joining. Core uses Uint8Array, never Buffer. */

import type { Steps } from './pace.ts';

declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

export type Bytes = Uint8Array;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export const EMPTY: Bytes = new Uint8Array(0);

/** UTF-8 bytes of `text`. */
export function utf8(text: string): Bytes {
  return encoder.encode(text);
}

/** Text of UTF-8 `bytes`. Throws TypeError when they are not valid UTF-8. */
export function text(bytes: Bytes): string {
  return decoder.decode(bytes);
}

/** The parts joined in order, in a new array. */
export function concat(...parts: readonly Bytes[]): Bytes {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

/** Bytes that are copied in one step. */
const STEP_BYTES: number = 1024 * 1024;

/** As `concat`, for many megabytes. */
export function* joined(parts: readonly Bytes[]): Steps<Bytes> {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  let step = STEP_BYTES;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
    if (at < step) continue;
    step = at + STEP_BYTES;
    yield;
  }
  return whole;
}

/** Whether two byte strings are equal, in time that depends only on their lengths. */
export function equalConstantTime(a: Bytes, b: Bytes): boolean {
  if (a.length !== b.length) return false;
  let difference = 0;
  for (let i = 0; i < a.length; i++) difference |= (a[i] as number) ^ (b[i] as number);
  return difference === 0;
}

/** Overwrites a secret with zeros. */
export function wipe(bytes: Bytes): void {
  bytes.fill(0);
}

/** The two digits of each byte. */
const HEX_DIGITS: Uint8Array = new TextEncoder().encode('0123456789abcdef');
/** As many arguments as a call can surely have. */
const DIGITS_AT_ONCE = 8192;

/** A view of a small array moves its bytes out of the heap, which costs more than to encode them. */
function partOf(bytes: Bytes, from: number, length: number): Bytes {
  return bytes.length <= length ? bytes : bytes.subarray(from, from + length);
}

/**
 * Lower-case hexadecimal. All digits are put together at once: a text that grows pair by pair is kept as a tree of
 * texts, which takes ten times the memory for as long as nobody reads it.
 */
export function toHex(bytes: Bytes): string {
  let out = '';
  for (let from = 0; from < bytes.length; from += DIGITS_AT_ONCE / 2) {
    const part = partOf(bytes, from, DIGITS_AT_ONCE / 2);
    const digits: number[] = new Array(2 * part.length);
    for (let i = 0; i < part.length; i++) {
      const byte = part[i] as number;
      digits[2 * i] = HEX_DIGITS[byte >> 4] as number;
      digits[2 * i + 1] = HEX_DIGITS[byte & 15] as number;
    }
    out += String.fromCharCode.apply(null, digits);
  }
  return out;
}

/** Bytes of a hexadecimal text of either case, or undefined when it is not one. */
export function fromHex(hex: string): Bytes | undefined {
  if (hex.length % 2 !== 0) return undefined;
  const bytes = new Uint8Array(hex.length / 2);
  for (let i = 0; i < bytes.length; i++) {
    const high = hexDigit(hex.charCodeAt(2 * i));
    const low = hexDigit(hex.charCodeAt(2 * i + 1));
    if (high < 0 || low < 0) return undefined;
    bytes[i] = high * 16 + low;
  }
  return bytes;
}

/** Value of a digit by its UTF-16 unit, -1 for any other letter. */
function hexDigit(unit: number): number {
  if (unit >= 0x30 && unit <= 0x39) return unit - 0x30;
  const letter = unit | 0x20;
  return letter >= 0x61 && letter <= 0x66 ? letter - 0x57 : -1;
}

const STANDARD: Bytes = utf8('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/');
const URL_SAFE: Bytes = utf8('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_');
const PADDING = 0x3d;

function encode64(bytes: Bytes, alphabet: Bytes, pad: boolean): string {
  let out = '';
  const step = (DIGITS_AT_ONCE / 4) * 3;
  for (let from = 0; from < bytes.length; from += step) {
    const part = partOf(bytes, from, step);
    const digits: number[] = new Array(Math.ceil(part.length / 3) * 4);
    for (let i = 0, at = 0; i < part.length; i += 3) {
      const word = ((part[i] as number) << 16) | ((part[i + 1] ?? 0) << 8) | (part[i + 2] ?? 0);
      digits[at++] = alphabet[word >> 18] as number;
      digits[at++] = alphabet[(word >> 12) & 63] as number;
      digits[at++] = i + 1 < part.length ? (alphabet[(word >> 6) & 63] as number) : PADDING;
      digits[at++] = i + 2 < part.length ? (alphabet[word & 63] as number) : PADDING;
    }
    out += String.fromCharCode.apply(null, digits);
  }
  return pad ? out : out.replace(/=+$/, '');
}

const NO_DIGIT = 64;

/** Value of each ASCII letter in either alphabet. */
const VALUES: Bytes = new Uint8Array(128).fill(NO_DIGIT);
for (const alphabet of [STANDARD, URL_SAFE]) {
  for (let value = 0; value < alphabet.length; value++) VALUES[alphabet[value] as number] = value;
}

/** Standard base64 with padding (RFC 4648 section 4). */
export function toBase64(bytes: Bytes): string {
  return encode64(bytes, STANDARD, true);
}

/** Standard base64 without padding (Go's RawStdEncoding). */
export function toBase64Raw(bytes: Bytes): string {
  return encode64(bytes, STANDARD, false);
}

/** base64url without padding (RFC 4648 section 5, RFC 7515). */
export function toBase64Url(bytes: Bytes): string {
  return encode64(bytes, URL_SAFE, false);
}

/** Bytes of base64 text: standard or URL alphabet, padded or not; undefined when it is neither. */
export function fromBase64(encoded: string): Bytes | undefined {
  const body = encoded.replace(/={1,2}$/, '');
  if (body.length % 4 === 1 || (body.length !== encoded.length && encoded.length % 4 !== 0)) return undefined;
  const bytes = new Uint8Array(Math.floor((body.length * 3) / 4));
  let word = 0;
  let bits = 0;
  let at = 0;
  for (let i = 0; i < body.length; i++) {
    const value = VALUES[body.charCodeAt(i)] ?? NO_DIGIT;
    if (value === NO_DIGIT) return undefined;
    word = ((word << 6) | value) & 0xffffff;
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      bytes[at++] = (word >> bits) & 255;
    }
  }
  return (word & ((1 << bits) - 1)) === 0 ? bytes : undefined;
}

/** XOR of two byte strings of equal length. Throws RangeError otherwise. */
export function xor(a: Bytes, b: Bytes): Bytes {
  if (a.length !== b.length) throw new RangeError('xor: lengths differ');
  return a.map((byte, i) => byte ^ (b[i] as number));
}

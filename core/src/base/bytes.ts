/** Byte strings: text encodings (RFC 4648, UTF-8), comparison and joining. Core uses Uint8Array; only this file knows Buffer. */

import type { Steps } from './pace.ts';

declare const TextEncoder: new () => {
  encode(text: string): Uint8Array;
  encodeInto(text: string, into: Uint8Array): { read: number };
};
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

type Encoding = 'hex' | 'base64' | 'base64url';
/** Its encoders are pure, and take a millisecond for megabytes. */
declare const Buffer: {
  from(
    memory: ArrayBufferLike,
    offset?: number,
    length?: number,
  ): Uint8Array & {
    toString(encoding: Encoding, from?: number, to?: number): string;
    write(text: string, encoding: 'latin1'): number;
  };
};

declare function atob(base64: string): string;

export type Bytes = Uint8Array;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export const EMPTY: Bytes = new Uint8Array(0);

/** UTF-8 bytes of `text`. */
export function utf8(text: string): Bytes {
  return encoder.encode(text);
}

/** Writes the UTF-8 of `text` into `bytes`, and says whether all of it fits. */
export function utf8Into(text: string, bytes: Bytes): boolean {
  return encoder.encodeInto(text, bytes).read === text.length;
}

/** Text of UTF-8 `bytes`. Throws TypeError when they are not valid UTF-8. */
export function text(bytes: Bytes): string {
  return decoder.decode(bytes);
}

/** Like `text`, but returns undefined if `bytes` is absent or is not valid UTF-8. */
export function tryText(bytes: Bytes | undefined): string | undefined {
  try {
    return bytes && text(bytes);
  } catch {
    // The decoder reports invalid UTF-8 only by throwing.
    return undefined;
  }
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

/** Like `concat`, but in steps, for many megabytes. */
export function* concatInSteps(parts: readonly Bytes[]): Steps<Bytes> {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  let step = STEP_BYTES;
  for (const part of parts) {
    for (let from = 0; from < part.length; from += STEP_BYTES) {
      const piece = part.length > STEP_BYTES ? part.subarray(from, from + STEP_BYTES) : part;
      whole.set(piece, at);
      at += piece.length;
      if (at < step) continue;
      step = at + STEP_BYTES;
      yield;
    }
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

/**
 * A scratch buffer for small inputs. A view of an array this small would move its bytes out of the heap, which costs more than a
 * copy.
 */
const small = Buffer.from(new ArrayBuffer(64));

function encoded(bytes: Bytes, encoding: Encoding): string {
  if (bytes.length > small.length)
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(encoding);
  small.set(bytes);
  const chars = small.toString(encoding, 0, bytes.length);
  Uint8Array.prototype.fill.call(small, 0);
  return chars;
}

/** Lower-case hexadecimal. */
export function toHex(bytes: Bytes): string {
  return encoded(bytes, 'hex');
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

/** The value of a hex digit given as a UTF-16 code unit, or -1 for any other character. */
function hexDigit(unit: number): number {
  if (unit >= 0x30 && unit <= 0x39) return unit - 0x30;
  const char = unit | 0x20;
  return char >= 0x61 && char <= 0x66 ? char - 0x57 : -1;
}

/** Standard base64 with padding (RFC 4648 section 4). */
export function toBase64(bytes: Bytes): string {
  return encoded(bytes, 'base64');
}

/** Standard base64 without padding (Go's RawStdEncoding). */
export function toBase64Raw(bytes: Bytes): string {
  return toBase64(bytes).slice(0, Math.ceil((bytes.length * 4) / 3));
}

/** base64url without padding (RFC 4648 section 5, RFC 7515). */
export function toBase64Url(bytes: Bytes): string {
  return encoded(bytes, 'base64url');
}

/** Bytes of base64 text: standard or URL alphabet, padded or not; undefined when it is neither. */
export function fromBase64(given: string): Bytes | undefined {
  const body = given.replace(/={1,2}$/, '');
  if (body.length !== given.length && given.length % 4 !== 0) return undefined;
  if (LAST_DIGITS[body.length % 4]?.includes(body.slice(-1)) === false) return undefined;
  if (body.includes('\n') || body.includes('\r')) return undefined;
  return fromBase64Digits(body.replaceAll('-', '+').replaceAll('_', '/'));
}

/**
 * Like `fromBase64`, but ignores line breaks, for user input: `base64` wraps its lines, and Go's decoder accepts that. Not for
 * tokens, which must have only one encoding.
 */
export function fromBase64Lines(given: string): Bytes | undefined {
  return fromBase64(given.replace(/[\r\n]/g, '').trim());
}

/** The digits whose spare bits are zero, by the length of the last group. */
const LAST_DIGITS: Readonly<Record<number, string>> = { 2: 'AQgw', 3: 'AEIMQUYcgkosw048' };

/** Characters that `atob` tolerates, besides line breaks. */
const TOLERATED: readonly string[] = [' ', '\t', '\f', '='];

/**
 * Decodes unpadded base64 in the standard alphabet, with line breaks anywhere. Returns undefined for any other character, or a
 * lone last digit.
 */
export function fromBase64Digits(body: string): Bytes | undefined {
  if (TOLERATED.some((char) => body.includes(char))) return undefined;
  let chars: string;
  try {
    chars = atob(body);
  } catch {
    return undefined;
  }
  const bytes = new Uint8Array(chars.length);
  if (bytes.length > small.length) Buffer.from(bytes.buffer).write(chars, 'latin1');
  else for (let i = 0; i < bytes.length; i++) bytes[i] = chars.charCodeAt(i);
  return bytes;
}

/** XOR of two byte strings of equal length. Throws RangeError otherwise. */
export function xor(a: Bytes, b: Bytes): Bytes {
  if (a.length !== b.length) throw new RangeError('xor: lengths differ');
  return a.map((byte, i) => byte ^ (b[i] as number));
}

/** `equalConstantTime`, where either may be absent. */
export function sameValue(a: Bytes | undefined, b: Bytes | undefined): boolean {
  return a === undefined || b === undefined ? a === b : equalConstantTime(a, b);
}

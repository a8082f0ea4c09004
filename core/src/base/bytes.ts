/** Byte strings: text encodings (RFC 4648, UTF-8), comparison and joining. */

import type { Steps } from './pace.ts';

declare const TextEncoder: new () => {
  encode(text: string): Uint8Array;
  encodeInto(text: string, into: Uint8Array): { read: number };
};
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

/** Lower-case hexadecimal. */
export function toHex(bytes: Bytes): string {
  return bytes.toHex();
}

/** Bytes of a hexadecimal text of either case, or undefined when it is not one. */
export function fromHex(hex: string): Bytes | undefined {
  try {
    return Uint8Array.fromHex(hex);
  } catch {
    return undefined;
  }
}

/** Standard base64 with padding (RFC 4648 section 4). */
export function toBase64(bytes: Bytes): string {
  return bytes.toBase64();
}

/** Standard base64 without padding (Go's RawStdEncoding). */
export function toBase64Raw(bytes: Bytes): string {
  return bytes.toBase64({ omitPadding: true });
}

/** base64url without padding (RFC 4648 section 5, RFC 7515). */
export function toBase64Url(bytes: Bytes): string {
  return bytes.toBase64({ alphabet: 'base64url', omitPadding: true });
}

/** Bytes of base64 text: standard or URL alphabet, padded or not; undefined when it is neither. */
export function fromBase64(given: string): Bytes | undefined {
  if (given.includes('\n') || given.includes('\r')) return undefined;
  const padded = given.endsWith('=') ? given : given.padEnd(Math.ceil(given.length / 4) * 4, '=');
  return fromStandardBase64(padded.replaceAll('-', '+').replaceAll('_', '/'), 'strict');
}

/**
 * Like `fromBase64`, but ignores line breaks, for user input: `base64` wraps its lines, and Go's decoder accepts that. Not for
 * tokens, which must have only one encoding.
 */
export function fromBase64Lines(given: string): Bytes | undefined {
  return fromBase64(given.replace(/[\r\n]/g, '').trim());
}

/** The white space that `Uint8Array.fromBase64` skips, besides line breaks. */
const BLANKS: readonly string[] = [' ', '\t', '\f'];

/**
 * Decodes base64 in the standard alphabet, with line breaks anywhere. Returns undefined for any other text. `strict` requires the
 * padding, and that the spare bits of the last digit are zero.
 */
export function fromStandardBase64(given: string, lastChunkHandling: 'strict' | 'loose'): Bytes | undefined {
  if (BLANKS.some((blank) => given.includes(blank))) return undefined;
  try {
    return Uint8Array.fromBase64(given, { lastChunkHandling });
  } catch {
    return undefined;
  }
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

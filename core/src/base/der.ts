/** A minimal reader and writer for DER (X.690). */
import { type Bytes, concat } from './bytes.ts';

export const INTEGER = 0x02;
export const BIT_STRING = 0x03;
export const OCTET_STRING = 0x04;
export const SEQUENCE = 0x30;
export const SET = 0x31;
/** `[0]`, constructed. */
export const CONTEXT_0 = 0xa0;

/** Encodes an element of type `tag` whose content is `parts`. */
export function element(tag: number, ...parts: readonly Bytes[]): Bytes {
  let length = 0;
  for (const part of parts) length += part.length;
  return concat(elementHead(tag, length), ...parts);
}

/** Encodes the tag and length of an element. */
export function elementHead(tag: number, length: number): Bytes {
  if (length < 0x80) return Uint8Array.of(tag, length);
  const digits: number[] = [];
  for (let rest = length; rest > 0; rest = Math.floor(rest / 256)) digits.unshift(rest % 256);
  return Uint8Array.of(tag, 0x80 | digits.length, ...digits);
}

export type ParsedElement = {
  readonly content: Bytes;
  /** The element with its tag and length. */
  readonly whole: Bytes;
  readonly after: Bytes;
};

/** Parses the element at the start of `der`. Returns undefined if it is malformed or has another tag. */
export function readElement(der: Bytes, tag: number): ParsedElement | undefined {
  const first = der[1];
  if (der[0] !== tag || first === undefined) return undefined;
  const digits = first < 0x80 ? 0 : first & 0x7f;
  if (first === 0x80 || digits > 4 || der.length < 2 + digits) return undefined;
  const length =
    digits === 0 ? first : der.subarray(2, 2 + digits).reduce((sum, byte) => sum * 256 + byte, 0);
  const end = 2 + digits + length;
  if (end > der.length) return undefined;
  return { content: der.subarray(2 + digits, end), whole: der.subarray(0, end), after: der.subarray(end) };
}

export type Element = Pick<ParsedElement, 'content' | 'whole'> & { readonly tag: number };

/** Parses `content` as consecutive elements. Returns undefined if it is malformed. */
export function elementsIn(content: Bytes): readonly Element[] | undefined {
  const found: Element[] = [];
  for (let rest = content; rest.length > 0;) {
    const tag = rest[0] as number;
    const read = readElement(rest, tag);
    if (read === undefined) return undefined;
    found.push({ tag, content: read.content, whole: read.whole });
    rest = read.after;
  }
  return found;
}

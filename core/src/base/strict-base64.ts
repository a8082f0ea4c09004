/**
 * Base64 as Vault reads the data of its clients: the standard alphabet with its padding, and line ends anywhere. What is
 * read here is encrypted, signed or hashed, so a text that may mean something else is refused: a card number with spaces
 * is none. Spaces around the whole come from pasting and mean nothing.
 */
import { type Bytes, fromBase64Digits } from './bytes.ts';

const NO_DIGIT = /[^A-Za-z0-9+/\r\n]/g;
const NO_LINE_END = /[^\r\n]/g;

/** The bytes of `given`, or the place where it stops being base64, as Go's decoder counts it. */
export function strictBase64(given: string): Bytes | number {
  const text = given.trimEnd();
  const begin = text.length - text.trimStart().length;
  const padding = text.indexOf('=');
  const end = padding < 0 ? text.length : padding;
  const bytes = fromBase64Digits(text.slice(begin, end));
  if (bytes !== undefined) return faultAtEnd(text, end, Math.ceil((bytes.length * 4) / 3) % 4) ?? bytes;
  // The search takes ten times as long as the decoding, so only a wrong text pays for it.
  return Math.min(next(NO_DIGIT, text, begin), text.length - 1);
}

/** Where the text behind its digits goes wrong, if anywhere. The last group has `digits` of four. */
function faultAtEnd(text: string, end: number, digits: number): number | undefined {
  if (end === text.length) return digits > 0 ? end - digits : undefined;
  if (text[end] !== '=' || digits < 2) return end;
  let at = next(NO_LINE_END, text, end + 1);
  if (digits === 2) {
    if (at === text.length) return at;
    if (text[at] !== '=') return at - 1;
    at = next(NO_LINE_END, text, at + 1);
  }
  return at < text.length ? at : undefined;
}

/** The place of the first such letter from `from` on, or the end. */
function next(letter: RegExp, text: string, from: number): number {
  letter.lastIndex = from;
  return letter.exec(text)?.index ?? text.length;
}

/** What Go says of such a place. */
export function illegalBase64(at: number): string {
  return `illegal base64 data at input byte ${at}`;
}

/**
 * Decodes base64 as Vault does for client data: the standard alphabet with padding, and line breaks anywhere. The result is
 * encrypted, signed or hashed, so input that may not be base64 is refused, such as a card number with spaces. Leading and
 * trailing spaces come from pasting, and are ignored.
 */
import { type Bytes, fromStandardBase64 } from './bytes.ts';

const NO_DIGIT = /[^A-Za-z0-9+/\r\n]/g;
const NO_LINE_END = /[^\r\n]/g;

/** Returns the decoded bytes, or the offset of the first error as Go's decoder reports it. */
export function strictBase64(given: string): Bytes | number {
  const text = given.trimEnd();
  const begin = text.length - text.trimStart().length;
  const padding = text.indexOf('=');
  const end = padding < 0 ? text.length : padding;
  const bytes = fromStandardBase64(text.slice(begin, end), 'loose');
  if (bytes !== undefined) return paddingErrorAt(text, end, Math.ceil((bytes.length * 4) / 3) % 4) ?? bytes;
  // The search takes ten times as long as the decoding, so it runs only for invalid input.
  return Math.min(next(NO_DIGIT, text, begin), text.length - 1);
}

/** The offset of an error in or after the padding, if any. The last group has `digits` of four digits. */
function paddingErrorAt(text: string, end: number, digits: number): number | undefined {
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

/** The index of the first match at or after `from`, or the length of `text`. */
function next(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.exec(text)?.index ?? text.length;
}

/** Go's error message for invalid base64 at this offset. */
export function illegalBase64(at: number): string {
  return `illegal base64 data at input byte ${at}`;
}

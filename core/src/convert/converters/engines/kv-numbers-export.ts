/**
 * What becomes of the numbers in a secret that is exported to Vault or OpenBao. Their KV version 2 stores the digits of a number,
 * but reads it as a double.
 */
import { type Bytes, text } from '../../../base/bytes.ts';

export type Precision = 'exact' | 'rounded' | 'overflow';

const [QUOTE, BACKSLASH, ZERO, NINE] = [0x22, 0x5c, 0x30, 0x39];
/** What a number has besides digits: `+`, `-`, `.`, `E` and `e`. */
const SIGNS: readonly number[] = [0x2b, 0x2d, 0x2e, 0x45, 0x65];

/**
 * Determines how the numbers in a JSON text survive conversion to doubles. The text is not parsed, because few documents have a
 * number that matters.
 */
export function precisionOf(json: Bytes): Precision {
  let precision: Precision = 'exact';
  for (let at = 0; at < json.length; at++) {
    if (json[at] === QUOTE) {
      for (at++; at < json.length && json[at] !== QUOTE; at++) if (json[at] === BACKSLASH) at++;
    } else if (isDigit(json[at])) {
      const start = at;
      while (isDigit(json[at + 1]) || SIGNS.includes(json[at + 1] ?? 0)) at++;
      const written = text(json.subarray(start, at + 1));
      const double = Number(written);
      if (!Number.isFinite(double)) return 'overflow';
      if (significantDigits(written) !== significantDigits(String(double))) precision = 'rounded';
    }
  }
  return precision;
}

function isDigit(byte = 0): boolean {
  return byte >= ZERO && byte <= NINE;
}

function significantDigits(number: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(number.replace(/\.|e.*/gi, ''))?.[0] ?? '';
}

/** Decodes the ASN.1 values in certificates, CRLs and OCSP responses (X.680, X.690): strings, times and OIDs. */
import { type Bytes, toHex, tryText } from '../bytes.ts';
import { type Element, elementsIn, readElement, SEQUENCE } from '../der.ts';

/** The input is invalid or unsupported DER. Parsers of whole documents turn this into undefined. */
export class Malformed extends Error {
  override readonly name = 'Malformed';
}

/** The result of `read`; undefined when it throws Malformed. */
export function wellFormed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (failure) {
    if (failure instanceof Malformed) return undefined;
    throw failure;
  }
}

/** Parses the content of a constructed element. Throws Malformed. */
export function partsOf(content: Bytes | undefined): readonly Element[] {
  const parts = content && elementsIn(content);
  if (parts === undefined) throw new Malformed('no list of elements');
  return parts;
}

/** Parses `der` as exactly one SEQUENCE, and returns its elements. Throws Malformed. */
export function sequenceOf(der: Bytes | undefined): readonly Element[] {
  const read = der && readElement(der, SEQUENCE);
  if (read === undefined || read.after.length > 0) throw new Malformed('no sequence');
  return partsOf(read.content);
}

/** The constructed, context-specific tag `[number]`. */
export function context(number: number): number {
  return 0xa0 | number;
}

export const OBJECT_ID = 0x06;
export const OBJECT_ID_LENGTH_MAX = 256;

/** Decodes an OID to dotted form, such as `2.5.29.17`. Throws Malformed. */
export function objectId(element: Element | undefined): string {
  if (element?.tag !== OBJECT_ID || element.content.length > OBJECT_ID_LENGTH_MAX)
    throw new Malformed('no object id');
  // An arc may be a whole UUID (X.667).
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of element.content) {
    arc = arc * 128n + BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    arcs.push(arc);
    arc = 0n;
  }
  const [first = 0n, ...others] = arcs;
  // The first two arcs share a number (X.690, 8.19.4).
  const top = first < 80n ? first / 40n : 2n;
  return [top, first - 40n * top, ...others].join('.');
}

export const UTC_TIME = 0x17;
export const GENERALIZED_TIME = 0x18;

/** Whether the element is a UTCTime or GeneralizedTime. */
export function isTime(element: Element | undefined): element is Element {
  return element?.tag === UTC_TIME || element?.tag === GENERALIZED_TIME;
}

/** Decodes a time to ms since 1970. Throws Malformed. */
export function time(element: Element | undefined): number {
  const written = isTime(element) ? latin(element.content) : '';
  const short = element?.tag === UTC_TIME;
  const parts = (
    short ? /^(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/ : /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/
  )
    .exec(written)
    ?.slice(1)
    .map(Number);
  if (parts === undefined) throw new Malformed('no time');
  const [year = 0, month = 1, ...rest] = parts;
  // Two digits reach from 1950 to 2049 (RFC 5280, 4.1.2.5.1).
  const full = short ? year + (year < 50 ? 2000 : 1900) : year;
  const [day = 1, hours = 0, minutes = 0, seconds = 0] = rest;
  return Date.UTC(full, month - 1, day, hours, minutes, seconds);
}

export const UTF8_STRING = 0x0c;
const BMP_STRING = 0x1e;
/** The single-byte string types: NumericString, PrintableString, T61String, IA5String and VisibleString. */
const PLAIN_STRINGS: ReadonlySet<number> = new Set([0x12, 0x13, 0x14, 0x16, 0x1a]);

/** Decodes a string of any type. Returns undefined for other elements. */
export function stringOf({ tag, content }: Element): string | undefined {
  if (PLAIN_STRINGS.has(tag)) return latin(content);
  if (tag === BMP_STRING) {
    const units = Array.from({ length: content.length >> 1 }, (_, at) => [
      content[2 * at],
      content[2 * at + 1],
    ]);
    return units.map(([high = 0, low = 0]) => String.fromCharCode(high * 256 + low)).join('');
  }
  return tag === UTF8_STRING ? tryText(content) : undefined;
}

/** Decodes one character from each byte. */
export function latin(bytes: Bytes): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
}

/** Decodes the content of an INTEGER of any length. */
export function readInteger(content: Bytes): bigint {
  if (content.length === 0) return 0n;
  const value = BigInt(`0x${toHex(content)}`);
  return (content[0] ?? 0) < 0x80 ? value : value - (1n << BigInt(8 * content.length));
}

/** The bytes of a BIT STRING without unused bits. Throws Malformed. */
export function bits(element: Element | undefined): Bytes {
  if (element?.tag !== 0x03 || (element.content[0] ?? 8) > 7) throw new Malformed('no bit string');
  return element.content.subarray(1);
}

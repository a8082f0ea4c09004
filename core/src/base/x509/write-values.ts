/** Encodes in DER the values that differ from one certificate to the next. values.ts decodes them. */
import { type Bytes, EMPTY, fromHex, utf8 } from '../bytes.ts';
import { element, INTEGER, OCTET_STRING, SEQUENCE } from '../der.ts';
import type { Extension } from './certificate.ts';
import { GENERALIZED_TIME, OBJECT_ID, OBJECT_ID_LENGTH_MAX, UTC_TIME, UTF8_STRING } from './values.ts';

export const NULL: Bytes = Uint8Array.of(0x05, 0);
const TRUE: Bytes = Uint8Array.of(0x01, 1, 0xff);
const PRINTABLE_STRING = 0x13;

export function sequence(...parts: readonly Bytes[]): Bytes {
  return element(SEQUENCE, ...parts);
}

export function writeInteger(value: bigint): Bytes {
  // Two's complement, with a bit for the sign.
  const length = ((value < 0n ? ~value : value).toString(2).length >> 3) + 1;
  return element(
    INTEGER,
    fromHex(
      BigInt.asUintN(8 * length, value)
        .toString(16)
        .padStart(2 * length, '0'),
    ) as Bytes,
  );
}

export function isObjectId(id: string): boolean {
  return (
    id.length <= OBJECT_ID_LENGTH_MAX &&
    /^(?:[01]\.[1-3]?\d|2\.(?:0|[1-9]\d*))(?:\.(?:0|[1-9]\d*))*$/.test(id)
  );
}

/** Encodes an OID that has passed `isObjectId`. */
export function writeObjectId(id: string): Bytes {
  const [top = '', second = '', ...others] = id.split('.');
  const content: number[] = [];
  for (const arc of [BigInt(40 * Number(top)) + BigInt(second), ...others]) pushArc(content, arc);
  return element(OBJECT_ID, new Uint8Array(content));
}

/** Base 128, most significant digit first. Most arcs have one digit, and need no BigInt. */
function pushArc(content: number[], arc: string | bigint): void {
  const start = content.length;
  if (Number(arc) < 0x80) return void content.push(Number(arc));
  for (let rest = BigInt(arc), more = 0; rest > 0n; rest >>= 7n, more = 0x80)
    content.splice(start, 0, Number(rest & 0x7fn) | more);
}

export function writeString(value: string): Bytes {
  return element(/^[A-Za-z0-9 '()+,./:=?-]*$/.test(value) ? PRINTABLE_STRING : UTF8_STRING, utf8(value));
}

function digitsOf(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '');
}

/** Encodes a time: as UTCTime from 1950 to 2049, otherwise as GeneralizedTime (RFC 5280, 4.1.2.5). */
export function writeTime(ms: number): Bytes {
  const digits = digitsOf(ms);
  return digits >= '1950' && digits < '2050'
    ? element(UTC_TIME, utf8(digits.slice(2)))
    : writeGeneralizedTime(ms);
}

export function writeGeneralizedTime(ms: number): Bytes {
  return element(GENERALIZED_TIME, utf8(digitsOf(ms)));
}

/** Extensions by OID. If an OID appears twice, the later one wins. */
export type Extensions = readonly (readonly [id: string, extension: Extension])[];

export function writeExtensions(extensions: Extensions): Bytes {
  return sequence(
    ...[...new Map(extensions)].map(([id, { critical, value }]) =>
      sequence(writeObjectId(id), critical ? TRUE : EMPTY, element(OCTET_STRING, value)),
    ),
  );
}

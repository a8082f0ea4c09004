/** The data types of SSH (RFC 4251, section 5). */
import { type BinaryReader, BinaryWriter, MalformedBinary } from '../../../../base/binary.ts';
import { type Bytes, concat, EMPTY, utf8 } from '../../../../base/bytes.ts';
import { badRequest } from '../../../../base/refusal.ts';

/** The maximum length of a key. The file of a 16,384-bit RSA private key has 13,000 characters. */
const KEY_LENGTH_MAX = 32_768;
const NAME_BYTES_MAX = 64;

/** Encodes each part prefixed with its length. */
export function strings(parts: readonly (Bytes | string)[]): Bytes {
  const encoded = parts.map((part) => (typeof part === 'string' ? utf8(part) : part));
  const writer = new BinaryWriter(encoded.reduce((sum, { length }) => sum + 4 + length, 0));
  for (const part of encoded) writer.bytes32(part);
  return writer.finish();
}

/** Reads the name of an algorithm. */
export function readName(reader: BinaryReader): string {
  return String.fromCharCode(...reader.bytes32().subarray(0, NAME_BYTES_MAX));
}

/** Strips the leading zeros of a number. */
export function unsigned(number: Bytes): Bytes {
  const first = number.findIndex((byte) => byte !== 0);
  return first < 0 ? EMPTY : number.subarray(first);
}

/** A positive number in two's complement. */
export function mpint(number: Bytes): Bytes {
  const digits = unsigned(number);
  return (digits[0] ?? 0) > 127 ? concat(Uint8Array.of(0), digits) : digits;
}

/** Parses a client's key with `read`. If it is malformed, throws Refusal 400 with a message that begins with `failed`. */
export function givenKey<T>(failed: string, given: string, read: (given: string) => T): T {
  if (given.length > KEY_LENGTH_MAX) throw badRequest(`${failed}: it is longer than any key`);
  try {
    return read(given);
  } catch (error) {
    throw error instanceof MalformedBinary ? badRequest(`${failed}: ${error.message}`) : error;
  }
}

/**
 * Reads and writes the tar headers of a snapshot file (POSIX.1-1988, "ustar"). Holdfast writes only regular files with short
 * names, so it needs no library. Archives that other programs repacked can be read too.
 */

const BLOCK_BYTES = 512;
const NAME_BYTES = 100;
/** The offsets and lengths of a header's fields. */
const SIZE_AT = 124;
const SIZE_BYTES = 12;
const TIME_AT = 136;
const TIME_BYTES = 12;
const CHECKSUM_AT = 148;
const CHECKSUM_BYTES = 8;
const TYPE_AT = 156;
/** A size of 8 GiB or more does not fit eleven octal digits: it is stored in binary, marked by this bit (GNU tar). */
const BINARY = 0x80;
const OCTAL_MAX = 0o77777777777;

/** Two empty blocks. */
export const TAR_END: Uint8Array = new Uint8Array(2 * BLOCK_BYTES);

/** The header of a member with `size` bytes. `seconds` is its time since 1970. */
export function tarHeader(name: string, size: number, seconds: number): Uint8Array {
  const head = Buffer.alloc(BLOCK_BYTES);
  head.write(name, 0, NAME_BYTES, 'latin1');
  head.write('0000600\0', 100, 'latin1');
  head.write('0000000\0', 108, 'latin1');
  head.write('0000000\0', 116, 'latin1');
  if (size <= OCTAL_MAX) head.write(`${octal(size, SIZE_BYTES - 1)}\0`, SIZE_AT, 'latin1');
  else {
    head.writeBigUInt64BE(BigInt(size), SIZE_AT + 4);
    head[SIZE_AT] = BINARY;
  }
  head.write(`${octal(seconds, TIME_BYTES - 1)}\0`, TIME_AT, 'latin1');
  head.write('0', TYPE_AT, 'latin1');
  head.write('ustar\x0000', 257, 'latin1');
  head.write(`${octal(checksum(head), 6)}\0 `, CHECKSUM_AT, 'latin1');
  return head;
}

/** Returns the padding that fills the last block of a tar member. */
export function tarPadding(size: number): Uint8Array {
  return new Uint8Array((BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES);
}

export type TarMember = {
  readonly name: string;
  readonly size: number;
  /** `pax` holds attributes of the next member. */
  readonly kind: 'file' | 'pax' | 'other';
  /** Its modification time, in seconds since 1970. */
  readonly seconds: number;
};

/** Parses a header. Returns 'end' after the last member, and undefined for an invalid header. */
export function readTarHeader(head: Buffer): TarMember | 'end' | undefined {
  if (head.every((byte) => byte === 0)) return 'end';
  const claimed = Number.parseInt(textAt(head, CHECKSUM_AT, CHECKSUM_BYTES).trim(), 8);
  if (claimed !== checksum(head)) return undefined;
  const binary = ((head[SIZE_AT] ?? 0) & BINARY) !== 0;
  const size = binary
    ? Number(head.readBigUInt64BE(SIZE_AT + 4))
    : Number.parseInt(textAt(head, SIZE_AT, SIZE_BYTES).trim() || '0', 8);
  if (!Number.isSafeInteger(size) || size < 0) return undefined;
  const type = String.fromCharCode(head[TYPE_AT] ?? 0);
  return {
    name: textAt(head, 0, NAME_BYTES).replace(/^\.\//, ''),
    size,
    kind: type === '0' || type === '\0' ? 'file' : type === 'x' ? 'pax' : 'other',
    seconds: Number.parseInt(textAt(head, TIME_AT, TIME_BYTES), 8) || 0,
  };
}

/** Returns the size in a PAX header (POSIX.1-2001), which Go writes for a member of 8 GiB or more. */
export function paxSize(attributes: Buffer): number | undefined {
  const size = /^\d+ size=(\d{1,15})$/m.exec(attributes.toString('latin1'))?.[1];
  return size === undefined ? undefined : Number(size);
}

export const TAR_BLOCK_BYTES: number = BLOCK_BYTES;

function textAt(head: Buffer, at: number, length: number): string {
  const field = head.toString('latin1', at, at + length);
  const end = field.indexOf('\0');
  return end < 0 ? field : field.slice(0, end);
}

function octal(value: number, digits: number): string {
  return value.toString(8).padStart(digits, '0');
}

/** The sum of all bytes, with those of the checksum field counted as spaces. */
function checksum(head: Uint8Array): number {
  let sum = 0;
  for (let i = 0; i < BLOCK_BYTES; i++) {
    const within = i >= CHECKSUM_AT && i < CHECKSUM_AT + CHECKSUM_BYTES;
    sum += within ? 0x20 : (head[i] ?? 0);
  }
  return sum;
}

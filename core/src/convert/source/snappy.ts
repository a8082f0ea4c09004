/** Reads Snappy's framing format and the blocks in it (framing_format.txt and format_description.txt of google/snappy). */
import { BinaryReader, MalformedBinary } from '../../base/binary.ts';
import { type Bytes, concatInSteps, tryText } from '../../base/bytes.ts';
import { crcOf } from '../../base/crc.ts';
import type { Steps } from '../../base/pace.ts';

const CHUNK = { compressed: 0x00, plain: 0x01, firstSkippable: 0x80, identifier: 0xff } as const;
const ELEMENT = { literal: 0, shortCopy: 1, copy: 2 } as const;
const BLOCK_BYTES_MAX = 65_536;
/** From this length on, the tag of a literal says how many bytes hold its length. */
const LONG_LITERAL = 60;

const castagnoli = crcOf(0x82f63b78);

/** Decompresses a stream. Returns undefined if it is damaged, or holds more than `bytesMax` bytes. */
export function* unsnappy(stream: Bytes, bytesMax: number): Steps<Bytes | undefined> {
  const input = new BinaryReader(stream);
  const blocks: Bytes[] = [];
  let bytes = 0;
  try {
    check(stream.length === 0 || stream[0] === CHUNK.identifier);
    while (input.left > 0) {
      const type = input.uint8();
      const chunk = input.view(littleEndian(input, 3));
      if (type === CHUNK.identifier) check(tryText(chunk) === 'sNaPpY');
      if (type >= CHUNK.firstSkippable) continue;
      const block = blockOf(type, new BinaryReader(chunk));
      bytes += block.length;
      check(bytes <= bytesMax);
      blocks.push(block);
      yield;
    }
  } catch (error) {
    if (error instanceof MalformedBinary) return undefined;
    throw error;
  }
  return yield* concatInSteps(blocks);
}

function blockOf(type: number, chunk: BinaryReader): Bytes {
  check(type === CHUNK.compressed || type === CHUNK.plain);
  const masked = littleEndian(chunk, 4);
  const block = type === CHUNK.plain ? chunk.view(chunk.left) : expand(chunk);
  const crc = castagnoli(block);
  check(masked === (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0);
  return block;
}

function expand(input: BinaryReader): Bytes {
  const block = new Uint8Array(blockLength(input));
  let at = 0;
  while (input.left > 0) {
    const tag = input.uint8();
    const kind = tag & 3;
    const upper = tag >> 2;
    if (kind === ELEMENT.literal) {
      const length = 1 + (upper < LONG_LITERAL ? upper : littleEndian(input, upper - LONG_LITERAL + 1));
      check(at + length <= block.length);
      block.set(input.view(length), at);
      at += length;
      continue;
    }
    const isShort = kind === ELEMENT.shortCopy;
    const end = at + (isShort ? 4 + (upper & 7) : 1 + upper);
    const distance = isShort
      ? ((upper >> 3) << 8) | input.uint8()
      : littleEndian(input, kind === ELEMENT.copy ? 2 : 4);
    check(distance > 0 && distance <= at && end <= block.length);
    // Byte by byte, because a copy may repeat its own output.
    for (; at < end; at++) block[at] = block[at - distance] ?? 0;
  }
  check(at === block.length);
  return block;
}

function blockLength(input: BinaryReader): number {
  let length = 0;
  for (let shift = 0; ; shift += 7) {
    const byte = input.uint8();
    length |= (byte & 0x7f) << shift;
    check(shift <= 14 && length <= BLOCK_BYTES_MAX);
    if (byte < 0x80) return length;
  }
}

function littleEndian(input: BinaryReader, bytes: number): number {
  let value = 0;
  for (let at = 0; at < bytes; at++) value |= input.uint8() << (8 * at);
  return value >>> 0;
}

function check(holds: boolean): void {
  if (!holds) throw new MalformedBinary('malformed Snappy stream');
}

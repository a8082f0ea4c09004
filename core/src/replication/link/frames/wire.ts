/**
 * Primitive fields of frames. Numbers are unsigned LEB128 of at most 53 bits, texts and byte strings carry
 * their length, hashes are 32 bytes on the wire and hex in core. A reader never trusts a length: it checks it
 * against what is left, so a hostile frame cannot make it allocate.
 */

import { type Bytes, fromHex, text, toHex } from '../../../base/bytes.ts';
import { FRAME_TEXT_BYTES_MAX } from '../../../base/limits.ts';
import { slabBytes, slabUtf8 } from '../../../base/slab.ts';
import type { FrameBuffers } from '../network.ts';

/** A frame that does not decode, or violates the protocol. Its connection is closed. */
export class MalformedFrame extends Error {
  override readonly name = 'MalformedFrame';
}

const HASH_BYTES = 32;

export class FrameWriter {
  /** Single bytes and whole fields, copied once when the length of all is known. */
  readonly #parts: (Bytes | number)[] = [];

  number(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a frame number: ${value}`);
    let rest = value;
    while (rest >= 0x80) {
      this.#parts.push((rest % 0x80) | 0x80);
      rest = Math.floor(rest / 0x80);
    }
    this.#parts.push(rest);
    return this;
  }

  /** A number that may be negative (clock skews): zigzag. */
  signed(value: number): this {
    const whole = Math.trunc(value);
    return this.number(whole >= 0 ? whole * 2 : -whole * 2 - 1);
  }

  flag(value: boolean): this {
    return this.number(value ? 1 : 0);
  }

  bytes(value: Bytes): this {
    this.number(value.length);
    this.#parts.push(value);
    return this;
  }

  text(value: string): this {
    return this.bytes(slabUtf8(value));
  }

  /** A hex hash of exactly 32 bytes. */
  hash(hex: string): this {
    const bytes = fromHex(hex);
    if (bytes === undefined || bytes.length !== HASH_BYTES) throw new RangeError('not a hash');
    this.#parts.push(bytes);
    return this;
  }

  list<T>(items: readonly T[], write: (item: T) => void): this {
    this.number(items.length);
    for (const item of items) write(item);
    return this;
  }

  /** Returns the encoded fields, followed by `spareBytes` of free space. */
  finish(spareBytes = 0, buffers?: FrameBuffers): Bytes {
    let length = spareBytes;
    for (const part of this.#parts) length += typeof part === 'number' ? 1 : part.length;
    const frame = buffers?.take(length) ?? slabBytes(length);
    let at = 0;
    for (const part of this.#parts) {
      if (typeof part === 'number') frame[at] = part;
      else frame.set(part, at);
      at += typeof part === 'number' ? 1 : part.length;
    }
    return frame;
  }
}

export class FrameReader {
  readonly #bytes: Bytes;
  #at = 0;

  constructor(bytes: Bytes) {
    this.#bytes = bytes;
  }

  number(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i++) {
      const byte = this.#bytes[this.#at];
      if (byte === undefined) throw new MalformedFrame('frame ends inside a number');
      this.#at += 1;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (!Number.isSafeInteger(value)) throw new MalformedFrame('number too large');
        return value;
      }
      scale *= 0x80;
    }
    throw new MalformedFrame('number too long');
  }

  signed(): number {
    const value = this.number();
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  flag(): boolean {
    const value = this.number();
    if (value > 1) throw new MalformedFrame('flag is neither 0 nor 1');
    return value === 1;
  }

  /** A view of the frame's own bytes, not a copy. */
  bytes(): Bytes {
    return this.#take(this.number());
  }

  /** Text of at most `max` bytes: a peer's strings are stored and displayed, so they are bounded. */
  text(max: number = FRAME_TEXT_BYTES_MAX): string {
    const bytes = this.bytes();
    if (bytes.length > max) throw new MalformedFrame('text too long');
    try {
      return text(bytes);
    } catch {
      throw new MalformedFrame('text is not UTF-8');
    }
  }

  hash(): string {
    return toHex(this.#take(HASH_BYTES));
  }

  /** At most `max` items. */
  list<T>(max: number, read: () => T): T[] {
    const count = this.number();
    // Every item takes at least one byte, so a count above what is left is invalid.
    if (count > max || count > this.#bytes.length - this.#at) throw new MalformedFrame('list too long');
    const items: T[] = [];
    for (let i = 0; i < count; i++) items.push(read());
    return items;
  }

  /** Whether bytes remain: fields that a newer version appended. */
  get more(): boolean {
    return this.#at < this.#bytes.length;
  }

  #take(length: number): Bytes {
    if (length > this.#bytes.length - this.#at) throw new MalformedFrame('frame ends inside a field');
    const part = this.#bytes.subarray(this.#at, this.#at + length);
    this.#at += length;
    return part;
  }
}

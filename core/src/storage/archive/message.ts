/**
 * Encoding of a snapshot's state stream. Each message has a name and a value, in the form that other snapshot tools read:
 * length-delimited protocol buffers with a string in field 1 and bytes in field 2.
 */

import { type Bytes, concat, EMPTY, text } from '../../base/bytes.ts';
import { FRAME_KEY_BYTES_MAX, RECORD_BYTES_MAX } from '../../base/limits.ts';
import { badRequest } from '../../base/refusal.ts';
import { slabUtf8 } from '../../base/slab.ts';

export type Message = { readonly name: string; readonly value: Bytes };

/** Field number and wire type 2 (a length, then bytes). */
const NAME_TAG = 0x0a;
const VALUE_TAG = 0x12;
/** Field 3, a boolean that other tools write. It is skipped. */
const FLAG_TAG = 0x18;
/** The largest WAL entry, plus tags and lengths. */
const MESSAGE_BYTES_MAX: number = RECORD_BYTES_MAX + FRAME_KEY_BYTES_MAX + 32;
/** Vault's `file` storage has no limit of its own: this is twice the default `max_request_size`. */
export const FOREIGN_MESSAGE_BYTES_MAX: number = 64 * 1024 * 1024;
const VARINT_BYTES_MAX = 5;

/** Encodes the messages consecutively into one buffer. */
export function encodeMessages(messages: readonly Message[]): Bytes {
  const names = messages.map(({ name }) => slabUtf8(name));
  const sizes = messages.map(
    ({ value }, n) => fieldBytes(names[n] ?? EMPTY) + (value.length === 0 ? 0 : fieldBytes(value)),
  );
  const out = new Uint8Array(sizes.reduce((sum, size) => sum + varintBytes(size) + size, 0));
  let at = 0;
  for (const [n, { value }] of messages.entries()) {
    at = putVarint(out, at, sizes[n] ?? 0);
    at = putField(out, at, NAME_TAG, names[n] ?? EMPTY);
    if (value.length > 0) at = putField(out, at, VALUE_TAG, value);
  }
  return out;
}

/** Calls `take` with the name and value of each message in `piece`, which comes from `encodeMessages`. Both are views of `piece`. */
export function forEachEncoded(piece: Bytes, take: (name: Bytes, value: Bytes) => void): void {
  for (let at = 0; at < piece.length;) {
    const size = varintAt(piece, at);
    const name = size && varintAt(piece, size.next + 1);
    if (size === undefined || name === undefined) throw malformed();
    const nameEnd = name.next + name.value;
    at = size.next + size.value;
    const value = nameEnd < at ? varintAt(piece, nameEnd + 1) : undefined;
    take(piece.subarray(name.next, nameEnd), piece.subarray(value?.next ?? at, at));
  }
}

/** Decodes the messages in `chunks`, which may be split anywhere. Throws Refusal 400 for malformed input or a truncated message. */
export async function* messagesIn(
  chunks: AsyncIterable<Bytes>,
  bytesMax: number = MESSAGE_BYTES_MAX,
): AsyncGenerator<Message> {
  for await (const piece of wholeMessagesIn(chunks, bytesMax)) {
    for (let size = varintAt(piece, 0); size !== undefined; size = varintAt(piece, size.next + size.value))
      yield decode(piece.subarray(size.next, size.next + size.value));
  }
}

/** Returns the offsets of the name and of the end of the message at `at`. `piece` contains only whole messages. */
export function boundsAt(
  piece: Bytes,
  at: number,
): { readonly name: number; readonly nameEnd: number; readonly end: number } {
  const size = varintAt(piece, at);
  const name = size && varintAt(piece, size.next + 1);
  if (size === undefined || name === undefined || piece[size.next] !== NAME_TAG) throw malformed();
  const bounds = { name: name.next, nameEnd: name.next + name.value, end: size.next + size.value };
  if (bounds.nameEnd > bounds.end) throw malformed();
  return bounds;
}

/** Yields the bytes of `chunks`, split only at message boundaries. Throws like `messagesIn`. */
export async function* wholeMessagesIn(
  chunks: AsyncIterable<Bytes>,
  bytesMax: number = MESSAGE_BYTES_MAX,
): AsyncGenerator<Bytes> {
  let waiting: Bytes[] = [];
  let length = 0;
  /** The number of bytes needed before parsing is tried again. */
  let needed = 1;
  // Yields the remainder of a split message separately, so that only that message is copied.
  async function* parts(): AsyncGenerator<Bytes> {
    for await (let chunk of chunks) {
      while (length > 0 && needed - length < chunk.length) {
        const missing = needed - length;
        yield chunk.subarray(0, missing);
        chunk = chunk.subarray(missing);
      }
      yield chunk;
    }
  }
  for await (const chunk of parts()) {
    waiting.push(chunk);
    length += chunk.length;
    if (length < needed) continue;
    const bytes = waiting.length === 1 ? plainView(chunk) : concat(...waiting);
    let at = 0;
    for (;;) {
      const size = varintAt(bytes, at);
      if (size === undefined) {
        needed = bytes.length - at + 1;
        break;
      }
      if (size.value > bytesMax) throw malformed();
      const end = size.next + size.value;
      if (end > bytes.length) {
        needed = end - at;
        break;
      }
      at = end;
    }
    if (at > 0) yield bytes.subarray(0, at);
    const rest = bytes.subarray(at);
    waiting = rest.length === 0 ? [] : [rest];
    length = rest.length;
  }
  if (length > 0) throw malformed();
}

/** A subclass, such as the Buffer of Node.js, has a slower `subarray`, and a `slice` that does not copy. */
function plainView({ buffer, byteOffset, length }: Bytes): Bytes {
  return new Uint8Array(buffer, byteOffset, length);
}

function decode(bytes: Bytes): Message {
  let name = '';
  let value = EMPTY;
  let at = 0;
  while (at < bytes.length) {
    const tag = bytes[at];
    const size = varintAt(bytes, at + 1);
    if (size === undefined) throw malformed();
    if (tag === FLAG_TAG) {
      at = size.next;
      continue;
    }
    const end = size.next + size.value;
    if (end > bytes.length || (tag !== NAME_TAG && tag !== VALUE_TAG)) throw malformed();
    const field = bytes.subarray(size.next, end);
    if (tag === VALUE_TAG) value = field;
    else name = nameIn(field);
    at = end;
  }
  return { name, value };
}

/** Decodes the name field of a message. */
export function nameIn(field: Bytes): string {
  if (field.length > FRAME_KEY_BYTES_MAX) throw malformed();
  try {
    return text(field);
  } catch {
    throw malformed();
  }
}

function malformed(): Error {
  return badRequest('the state in the snapshot is damaged or was written by another program');
}

function fieldBytes({ length }: Bytes): number {
  return 1 + varintBytes(length) + length;
}

function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest > 0x7f; rest >>>= 7) bytes += 1;
  return bytes;
}

/** Returns the offset after the field, as `putVarint` does. */
function putField(out: Bytes, at: number, tag: number, field: Bytes): number {
  out[at] = tag;
  const next = putVarint(out, at + 1, field.length);
  out.set(field, next);
  return next + field.length;
}

function putVarint(out: Bytes, at: number, value: number): number {
  let next = at;
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) out[next++] = (rest & 0x7f) | 0x80;
  out[next] = rest;
  return next + 1;
}

/** Decodes the varint at `at`. Returns undefined if `bytes` ends within it. */
function varintAt(bytes: Bytes, at: number): { readonly value: number; readonly next: number } | undefined {
  let value = 0;
  for (let i = 0; i < VARINT_BYTES_MAX; i++) {
    const byte = bytes[at + i];
    if (byte === undefined) return undefined;
    value += (byte & 0x7f) * 0x80 ** i;
    if (byte < 0x80) return { value, next: at + i + 1 };
  }
  throw malformed();
}

/** Writes protobuf messages into Node.js buffers. */
import type { Schema } from '@holdfast/api/protobuf';
import { type Buffers, type Encodable, encodeWith } from '@holdfast/api/protobuf-writer';

export type { Encodable };

const BUFFERS: Buffers<Buffer> = {
  allocate: (size) => Buffer.allocUnsafe(size),
  byteLength: (text) => Buffer.byteLength(text),
  write: (buffer, text, at) => buffer.write(text, at),
};

/** The encoded message, after `headroom` bytes that the caller fills. */
export function encode<S extends Schema>(schema: S, message: Encodable<S>, headroom = 0): Buffer {
  return encodeWith(BUFFERS, schema, message, headroom);
}

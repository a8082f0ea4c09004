/**
 * Encodes protobuf messages from a schema (see `protobuf.ts`). An `int` must not be negative. Fields that the schema lacks are
 * left out.
 */
import { type FieldType, type Scalars, type Schema, wireTypeOf } from './protobuf.ts';

/** A message to encode: every field that is given is written, zero values too, as `oneof` requires. */
export type Encodable<S extends Schema> = {
  readonly [Name in keyof S]?:
    | (S[Name] extends readonly [number, infer Type, 'repeated']
        ? readonly EncodableValue<Type>[]
        : EncodableValue<S[Name][1]>)
    | undefined;
};
type EncodableValue<Type> = Type extends keyof Scalars
  ? Scalars[Type]
  : Type extends (() => infer S extends Schema)
    ? Encodable<S>
    : never;

type Message = Record<string, unknown>;

/** How a platform allocates bytes and writes UTF-8. */
export type Buffers<B extends Uint8Array> = {
  allocate(size: number): B;
  byteLength(text: string): number;
  /** Writes `text` at offset `at`, and returns the number of bytes written. */
  write(buffer: B, text: string, at: number): number;
};

type TextLength = Buffers<Uint8Array>['byteLength'];

/** Returns the encoded message, preceded by `headroom` bytes that the caller fills. */
export function encodeWith<S extends Schema, B extends Uint8Array>(
  buffers: Buffers<B>,
  schema: S,
  message: Encodable<S>,
  headroom = 0,
): B {
  const sizes: number[] = [];
  const size = measure(schema, message, sizes, buffers.byteLength);
  const writer = new Writer(buffers, headroom + size, headroom, sizes);
  writer.message(schema, message);
  return writer.buffer;
}

/** Appends the size of each nested message to `sizes`, in the order in which they are written. */
function measure(schema: Schema, message: Message, sizes: number[], byteLength: TextLength): number {
  let size = 0;
  for (const name in message) {
    const value = message[name];
    const field = schema[name];
    if (value === undefined || field === undefined) continue;
    const [tag, type, repeated] = field;
    const tagSize = varintSize(tag << 3);
    if (repeated === undefined) size += tagSize + measureValue(type, value, sizes, byteLength);
    else for (const item of value as unknown[]) size += tagSize + measureValue(type, item, sizes, byteLength);
  }
  return size;
}

function measureValue(type: FieldType, value: unknown, sizes: number[], byteLength: TextLength): number {
  if (type === 'int' || type === 'bool') return varintSize(Number(value));
  if (type === 'id' || type === 'long') return exactBytes(value as string | bigint).length;
  if (type === 'double') return 8;
  let size: number;
  if (type === 'bytes') size = (value as Uint8Array).length;
  else if (typeof type === 'string') size = byteLength(value as string);
  else {
    const at = sizes.push(0) - 1;
    size = measure(type(), value as Message, sizes, byteLength);
    sizes[at] = size;
  }
  return varintSize(size) + size;
}

function varintSize(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) size += 1;
  return size;
}

function exactBytes(value: string | bigint): number[] {
  const bytes: number[] = [];
  let rest = typeof value === 'string' ? BigInt(`0x${value}`) : BigInt.asUintN(64, value);
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return [...bytes, Number(rest)];
}

class Writer<B extends Uint8Array> {
  readonly buffer: B;
  readonly #buffers: Buffers<B>;
  readonly #sizes: readonly number[];
  #at: number;
  #nested = 0;

  constructor(buffers: Buffers<B>, size: number, at: number, sizes: readonly number[]) {
    this.buffer = buffers.allocate(size);
    this.#buffers = buffers;
    this.#at = at;
    this.#sizes = sizes;
  }

  message(schema: Schema, message: Message): void {
    for (const name in message) {
      const value = message[name];
      const field = schema[name];
      if (value === undefined || field === undefined) continue;
      const [tag, type, repeated] = field;
      if (repeated === undefined) this.#field(tag, type, value);
      else for (const item of value as unknown[]) this.#field(tag, type, item);
    }
  }

  #field(tag: number, type: FieldType, value: unknown): void {
    this.#varint((tag << 3) | wireTypeOf(type));
    if (type === 'int' || type === 'bool') this.#varint(Number(value));
    else if (type === 'id' || type === 'long') this.#raw(exactBytes(value as string | bigint));
    else if (type === 'double') this.#double(value as number);
    else if (typeof type === 'function') {
      this.#varint(this.#sizes[this.#nested++] as number);
      this.message(type(), value as Message);
    } else if (type === 'string') {
      this.#varint(this.#buffers.byteLength(value as string));
      this.#at += this.#buffers.write(this.buffer, value as string, this.#at);
    } else {
      const bytes = value as Uint8Array;
      this.#varint(bytes.length);
      this.#raw(bytes);
    }
  }

  #varint(value: number): void {
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.buffer[this.#at++] = (rest % 128) | 128;
    this.buffer[this.#at++] = rest;
  }

  #double(value: number): void {
    new DataView(this.buffer.buffer, this.buffer.byteOffset).setFloat64(this.#at, value, true);
    this.#at += 8;
  }

  #raw(bytes: ArrayLike<number>): void {
    this.buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }
}

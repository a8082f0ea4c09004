/** Writes the messages that a table of `@holdfast/api/protobuf` describes. Integers are not negative. */
import {
  DELIMITED,
  type Field,
  type FieldType,
  type Scalars,
  type Schema,
  VARINT,
} from '@holdfast/api/protobuf';
import type { Bytes } from '@holdfast/core/base/bytes';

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

/** The encoded message, after `headroom` bytes that the caller fills. */
export function encode<S extends Schema>(schema: S, message: Encodable<S>, headroom = 0): Buffer {
  const sizes: number[] = [];
  const size = measure(schema, message, sizes);
  const writer = new Writer(Buffer.allocUnsafe(headroom + size), headroom, sizes);
  writer.message(schema, message);
  return writer.buffer;
}

/** Appends the size of each nested message to `sizes`, in the order in which they are written. */
function measure(schema: Schema, message: Message, sizes: number[]): number {
  let size = 0;
  for (const name in message) {
    const value = message[name];
    if (value === undefined) continue;
    const [tag, type, repeated] = schema[name] as Field;
    const tagSize = varintSize(tag << 3);
    if (repeated === undefined) size += tagSize + measureValue(type, value, sizes);
    else for (const item of value as unknown[]) size += tagSize + measureValue(type, item, sizes);
  }
  return size;
}

function measureValue(type: FieldType, value: unknown, sizes: number[]): number {
  if (type === 'int' || type === 'bool') return varintSize(Number(value));
  if (type === 'id') return idBytes(value as string).length;
  let size: number;
  if (type === 'bytes') size = (value as Bytes).length;
  else if (typeof type === 'string') size = Buffer.byteLength(value as string);
  else {
    const at = sizes.push(0) - 1;
    size = measure(type(), value as Message, sizes);
    sizes[at] = size;
  }
  return varintSize(size) + size;
}

function varintSize(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) size += 1;
  return size;
}

function idBytes(id: string): number[] {
  const bytes: number[] = [];
  let rest = BigInt(`0x${id}`);
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return [...bytes, Number(rest)];
}

class Writer {
  readonly buffer: Buffer;
  readonly #sizes: readonly number[];
  #at: number;
  #nested = 0;

  constructor(buffer: Buffer, at: number, sizes: readonly number[]) {
    this.buffer = buffer;
    this.#at = at;
    this.#sizes = sizes;
  }

  message(schema: Schema, message: Message): void {
    for (const name in message) {
      const value = message[name];
      if (value === undefined) continue;
      const [tag, type, repeated] = schema[name] as Field;
      if (repeated === undefined) this.#field(tag, type, value);
      else for (const item of value as unknown[]) this.#field(tag, type, item);
    }
  }

  #field(tag: number, type: FieldType, value: unknown): void {
    const isVarint = type === 'int' || type === 'bool' || type === 'id';
    this.#varint((tag << 3) | (isVarint ? VARINT : DELIMITED));
    if (type === 'id') this.#raw(idBytes(value as string));
    else if (isVarint) this.#varint(Number(value));
    else if (typeof type === 'function') {
      this.#varint(this.#sizes[this.#nested++] as number);
      this.message(type(), value as Message);
    } else {
      const bytes = type === 'string' ? Buffer.from(value as string) : (value as Bytes);
      this.#varint(bytes.length);
      this.#raw(bytes);
    }
  }

  #varint(value: number): void {
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.buffer[this.#at++] = (rest % 128) | 128;
    this.buffer[this.#at++] = rest;
  }

  #raw(bytes: ArrayLike<number>): void {
    this.buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }
}

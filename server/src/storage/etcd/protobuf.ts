/**
 * The part of the protobuf wire format that etcd's API uses: varints and length-delimited fields. A message is described by a
 * table, which also gives its TypeScript types. Unknown fields are skipped, so newer versions of etcd can add some.
 */
import type { Bytes } from '@holdfast/core/base/bytes';

type Scalars = {
  /** An int64 or enum below 2^53. Negative values are not used. */
  int: number;
  bool: boolean;
  bytes: Bytes;
  string: string;
  /** A uint64 that identifies a member or cluster, in hexadecimal as etcdctl prints it. */
  id: string;
};

/** A message is named by a function, because transactions contain transactions. */
type FieldType = keyof Scalars | (() => Schema);
type Field = readonly [tag: number, type: FieldType, repeated?: 'repeated'];
export type Schema = { readonly [name: string]: Field };

/** A decoded message: absent scalars have their zero value, absent messages are undefined. */
export type Decoded<S extends Schema> = {
  readonly [Name in keyof S]: S[Name] extends readonly [number, infer Type, 'repeated']
    ? readonly DecodedValue<Type>[]
    : DecodedValue<S[Name][1]> | (S[Name][1] extends keyof Scalars ? never : undefined);
};
type DecodedValue<Type> = Type extends keyof Scalars
  ? Scalars[Type]
  : Type extends (() => infer S extends Schema)
    ? Decoded<S>
    : never;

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

const VARINT = 0;
const FIXED_64 = 1;
const DELIMITED = 2;
const FIXED_32 = 5;
const VARINT_BYTES_MAX = 10;

const ZEROS: Scalars = { int: 0, bool: false, bytes: new Uint8Array(0), string: '', id: '0' };

type Message = Record<string, unknown>;

/** The encoded message, after `headroom` bytes that the caller fills. */
export function encode<S extends Schema>(schema: S, message: Encodable<S>, headroom = 0): Buffer {
  const sizes: number[] = [];
  const size = measure(schema, message, sizes);
  const writer = new Writer(Buffer.allocUnsafe(headroom + size), headroom, sizes);
  writer.message(schema, message);
  return writer.buffer;
}

/** Fields of type `bytes` are views of `buffer`. Throws RangeError if the message is malformed. */
export function decode<S extends Schema>(schema: S, buffer: Buffer): Decoded<S> {
  return new Reader(buffer).message(schema, buffer.length) as Decoded<S>;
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
  else if (type === 'string') size = Buffer.byteLength(value as string);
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

type Layout = {
  readonly byTag: readonly (readonly [name: string, field: Field] | undefined)[];
  readonly zeros: Message;
  readonly lists: readonly string[];
};

/** Derived from each schema on first use. */
const LAYOUTS = new WeakMap<Schema, Layout>();

function layoutOf(schema: Schema): Layout {
  const known = LAYOUTS.get(schema);
  if (known !== undefined) return known;
  const fields = Object.entries(schema);
  const byTag: [string, Field][] = [];
  for (const [name, field] of fields) byTag[field[0]] = [name, field];
  const zeros = fields.map(([name, [, type]]) => [name, typeof type === 'string' ? ZEROS[type] : undefined]);
  const lists = fields.filter(([, field]) => field[2] !== undefined).map(([name]) => name);
  const layout = { byTag, zeros: Object.fromEntries(zeros), lists };
  LAYOUTS.set(schema, layout);
  return layout;
}

class Reader {
  readonly #buffer: Buffer;
  #at = 0;

  constructor(buffer: Buffer) {
    this.#buffer = buffer;
  }

  message(schema: Schema, end: number): Message {
    const { byTag, zeros, lists } = layoutOf(schema);
    const message = { ...zeros };
    for (const name of lists) message[name] = [];
    while (this.#at < end) {
      const key = this.#varint();
      const known = byTag[key >>> 3];
      if (known === undefined) this.#skip(key & 7);
      else if (known[1][2] === undefined) message[known[0]] = this.#value(known[1][1]);
      else (message[known[0]] as unknown[]).push(this.#value(known[1][1]));
    }
    if (this.#at !== end) throw malformed();
    return message;
  }

  #value(type: FieldType): unknown {
    if (type === 'id') return this.#id();
    const value = this.#varint();
    if (type === 'int') return value;
    if (type === 'bool') return value !== 0;
    const end = this.#at + value;
    if (end > this.#buffer.length) throw malformed();
    if (typeof type === 'function') return this.message(type(), end);
    const start = this.#at;
    this.#at = end;
    return type === 'string' ? this.#buffer.toString('utf8', start, end) : this.#buffer.subarray(start, end);
  }

  #varint(): number {
    let value = 0;
    for (let i = 0, factor = 1; i < VARINT_BYTES_MAX; i++, factor *= 128) {
      const byte = this.#buffer[this.#at++];
      if (byte === undefined) break;
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
    throw malformed();
  }

  #id(): string {
    const start = this.#at;
    this.#varint();
    let id = 0n;
    for (let at = this.#at - 1; at >= start; at--)
      id = (id << 7n) | BigInt((this.#buffer[at] as number) & 127);
    return id.toString(16);
  }

  #skip(wireType: number): void {
    if (wireType === VARINT) this.#varint();
    else if (wireType === DELIMITED) this.#value('bytes');
    else if (wireType === FIXED_64) this.#at += 8;
    else if (wireType === FIXED_32) this.#at += 4;
    else throw malformed();
  }
}

function malformed(): RangeError {
  return new RangeError('malformed protobuf message');
}

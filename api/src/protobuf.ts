/**
 * Reads the part of the protobuf wire format that etcd and Vault use: varints, doubles and length-delimited fields. A message is
 * described by a table, which also gives its TypeScript types.
 */

declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

export type Scalars = {
  /** A signed integer or an enum. It is rounded above 2^53. */
  int: number;
  /** An exact int64. */
  long: bigint;
  double: number;
  bool: boolean;
  bytes: Uint8Array;
  string: string;
  /** A uint64 that identifies a member or cluster, in hexadecimal as etcdctl prints it. */
  id: string;
  /** A known field of any type, which is not read. */
  ignored: undefined;
};

/** A message is named by a function, because transactions contain transactions. */
export type FieldType = keyof Scalars | (() => Schema);
export type Field = readonly [tag: number, type: FieldType, repeated?: 'repeated'];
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

/** Gets the number of a field that the table lacks, and the name of the field that holds its message ('' at the top). */
type OnUnknown = (tag: number, within: string) => void;
type Message = Record<string, unknown>;

const VARINT = 0;
const DELIMITED = 2;
const FIXED_64 = 1;
const FIXED_32 = 5;
const VARINT_BYTES_MAX = 10;
/** The maximum nesting depth. Each level of a `google.protobuf.Struct` counts as three. */
const DEPTH_MAX = 200;

const ZEROS: Scalars = {
  int: 0,
  long: 0n,
  double: 0,
  bool: false,
  bytes: new Uint8Array(0),
  string: '',
  id: '0',
  ignored: undefined,
};
const UTF_8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Decodes a message. Fields of type `bytes` are views of `bytes`. Unknown fields are skipped, and `onUnknown` learns of those
 * that are neither zero nor empty. Throws RangeError if the message is malformed, or has more than `fieldsMax` fields at all
 * levels together.
 */
export function decode<S extends Schema>(
  schema: S,
  bytes: Uint8Array,
  onUnknown?: OnUnknown,
  fieldsMax: number = bytes.length,
): Decoded<S> {
  return new Reader(bytes, onUnknown, fieldsMax).message(schema, bytes.length, '') as Decoded<S>;
}

export function wireTypeOf(type: FieldType): number {
  if (type === 'int' || type === 'bool' || type === 'id' || type === 'long') return VARINT;
  return type === 'double' ? FIXED_64 : DELIMITED;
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
  readonly #bytes: Uint8Array;
  readonly #onUnknown: OnUnknown | undefined;
  #at = 0;
  #depth = 0;
  #fieldsLeft: number;

  constructor(bytes: Uint8Array, onUnknown: OnUnknown | undefined, fieldsMax: number) {
    this.#fieldsLeft = fieldsMax;
    this.#bytes = bytes;
    this.#onUnknown = onUnknown;
  }

  message(schema: Schema, end: number, within: string): Message {
    if (++this.#depth > DEPTH_MAX) throw new RangeError('protobuf message is nested too deep');
    const { byTag, zeros, lists } = layoutOf(schema);
    const message = { ...zeros };
    for (const name of lists) message[name] = [];
    while (this.#at < end) {
      const key = this.#varint();
      if (key < 8 || key >= 2 ** 32) throw malformed();
      if (--this.#fieldsLeft < 0) throw new RangeError('protobuf message has too many fields');
      const known = byTag[key >>> 3];
      if (known === undefined) {
        if (this.#skip(key & 7)) this.#onUnknown?.(key >>> 3, within);
        continue;
      }
      const value = this.#value(known[1][1], key & 7, known[0]);
      if (known[1][2] === undefined) message[known[0]] = value;
      else (message[known[0]] as unknown[]).push(value);
    }
    if (this.#at !== end) throw malformed();
    this.#depth -= 1;
    return message;
  }

  #value(type: FieldType, wireType: number, name: string): unknown {
    if (type === 'ignored') return void this.#skip(wireType);
    if (wireType !== wireTypeOf(type)) throw malformed();
    if (type === 'double')
      return new DataView(this.#bytes.buffer, this.#take(8).byteOffset).getFloat64(0, true);
    const start = this.#at;
    const value = this.#varint();
    if (type === 'id') return this.#exactFrom(start).toString(16);
    if (type === 'int') return value < 2 ** 53 ? value : Number(BigInt.asIntN(64, this.#exactFrom(start)));
    if (type === 'long') return BigInt.asIntN(64, this.#exactFrom(start));
    if (type === 'bool') return value !== 0;
    if (typeof type === 'function') return this.message(type(), this.#at + value, name);
    return type === 'string' ? textOf(this.#take(value)) : this.#take(value);
  }

  #take(length: number): Uint8Array {
    this.#at += length;
    if (this.#at > this.#bytes.length) throw malformed();
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  #varint(): number {
    let value = 0;
    for (let i = 0, factor = 1; i < VARINT_BYTES_MAX; i++, factor *= 128) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined) break;
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
    throw malformed();
  }

  /** Returns the varint that was just read from `start`, without rounding. */
  #exactFrom(start: number): bigint {
    let value = 0n;
    for (let at = this.#at - 1; at >= start; at--)
      value = (value << 7n) | BigInt((this.#bytes[at] as number) & 127);
    return value;
  }

  /** Skips a field, and returns whether it was neither zero nor empty. */
  #skip(wireType: number): boolean {
    if (wireType === VARINT) return this.#varint() !== 0;
    if (wireType === DELIMITED) return this.#take(this.#varint()).length > 0;
    if (wireType === FIXED_64) return this.#take(8).some(Boolean);
    if (wireType === FIXED_32) return this.#take(4).some(Boolean);
    throw malformed();
  }
}

function textOf(bytes: Uint8Array): string {
  try {
    return UTF_8.decode(bytes);
  } catch {
    throw malformed();
  }
}

function malformed(): RangeError {
  return new RangeError('malformed protobuf message');
}

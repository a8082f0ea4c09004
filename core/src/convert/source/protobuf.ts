/** Entries that Vault stores as protobuf, and the well-known types in them. */

import { type Decoded, decode, type Schema } from '@holdfast/api/protobuf';
import { type Buffers, type Encodable, encodeWith } from '@holdfast/api/protobuf-writer';
import { type Bytes, utf8, utf8Into } from '../../base/bytes.ts';
import { rfc3339 } from '../../base/time.ts';
import { Unconvertible } from './storage.ts';

/** A Timestamp or a Duration. */
export const TIME = { seconds: [1, 'int'], nanos: [2, 'int'] } as const;
/** One entry of a `map<string, string>`, which is a repeated field. */
export const PAIR = { key: [1, 'string'], value: [2, 'string'] } as const;

const NS_PER_MS = 1e6;
/** The range of a Timestamp: from Go's zero time to the end of the year 9999. */
const SECONDS_MIN = -62_135_596_800;
const SECONDS_MAX = 253_402_300_799;

/**
 * Decodes a message. A field that is set and not in `schema` may be a restriction, so it is refused. Declare harmless ones as
 * `ignored`.
 */
export function messageOf<S extends Schema>(
  schema: S,
  bytes: Bytes,
  refuse: (reason: string) => void = fail,
): Decoded<S> {
  try {
    return decode(schema, bytes, (tag, within) => refuse(unknownFieldText(tag, within)));
  } catch (error) {
    throw error instanceof RangeError
      ? new Unconvertible('its entry is not the expected protobuf message')
      : error;
  }
}

/** Encoding a text into an array of its own costs more than the rest of its message. */
const ASCII = /^[ -~]*$/;

const BUFFERS: Buffers<Bytes> = {
  allocate: (size) => new Uint8Array(size),
  byteLength: (text) => (ASCII.test(text) ? text.length : utf8(text).length),
  write(buffer, text, at) {
    if (ASCII.test(text) && utf8Into(text, buffer.subarray(at))) return text.length;
    const bytes = utf8(text);
    buffer.set(bytes, at);
    return bytes.length;
  },
};

/** The inverse of `messageOf`. */
export function encodeMessage<S extends Schema>(schema: S, message: Encodable<S>): Bytes {
  return encodeWith(BUFFERS, schema, message);
}

/** A Timestamp from ms since 1970, or a Duration from ms. Neither is negative. */
export function timeMessage(ms: number | undefined): Encodable<typeof TIME> | undefined {
  return ms === undefined ? undefined : { seconds: Math.floor(ms / 1000), nanos: (ms % 1000) * NS_PER_MS };
}

/** The inverse of `pairsOf`. */
export function pairMessages<V>(
  map: Readonly<Record<string, V>> | null | undefined,
): { key: string; value: V }[] {
  return Object.entries(map ?? {}).map(([key, value]) => ({ key, value }));
}

/** A Timestamp in ms since 1970; undefined when it is absent or Go's zero time. */
export function timeOf(time: Decoded<typeof TIME> | undefined): number | undefined {
  if (time === undefined || time.seconds === SECONDS_MIN) return undefined;
  if (time.seconds < SECONDS_MIN || time.seconds > SECONDS_MAX || time.nanos < 0 || time.nanos >= 1e9)
    throw new Unconvertible('a stored time is out of range');
  return time.seconds * 1000 + Math.floor(time.nanos / NS_PER_MS);
}

/** A Timestamp as Vault shows it. */
export function timeTextOf(time: Decoded<typeof TIME> | undefined): string | undefined {
  if (time === undefined || timeOf(time) === undefined) return undefined;
  const fraction = `.${String(time.nanos).padStart(9, '0')}`.replace(/\.?0*$/, '');
  return `${rfc3339(time.seconds * 1000).slice(0, -1)}${fraction}Z`;
}

/** Converts a Duration to ms. It is rounded up, because 0 means "no limit". */
export function msOf(duration: Decoded<typeof TIME> | undefined): number {
  return duration === undefined ? 0 : duration.seconds * 1000 + Math.ceil(duration.nanos / NS_PER_MS);
}

export function pairsOf<V>(
  entries: readonly { readonly key: string; readonly value: V }[],
): Record<string, V> {
  return Object.fromEntries(entries.map(({ key, value }) => [key, value]));
}

function fail(reason: string): never {
  throw new Unconvertible(reason);
}

function unknownFieldText(tag: number, within: string): string {
  return `Holdfast does not know the stored field number ${tag}${within && ` of ${within}`}, and the item could be less restricted without it`;
}

/** Protobuf types and conversions that all plugin services share, and the limits on what a plugin sends. */
import { type Decoded, decode, type Schema } from '@holdfast/api/protobuf';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import { exactNumberText, type JsonLimits, readJsonBody } from '@holdfast/core/base/json';
import { JSON_DEPTH_MAX, REQUEST_BODY_BYTES_MAX } from '@holdfast/core/base/limits';
import type { Steps } from '@holdfast/core/base/pace';
import { type PluginDocument, PluginFailure, type PluginLabels } from '@holdfast/core/base/plugins';

export type Method<Q extends Schema = Schema, A extends Schema = Schema> = {
  readonly path: string;
  readonly request: Q;
  readonly reply: A;
  /** Older SDKs lack it, which counts as an empty reply. */
  readonly isOptional?: true;
};

export const REPLY_BYTES_MAX: number = REQUEST_BODY_BYTES_MAX;
/**
 * The most fields in a message, which is decoded in one turn of the event loop. A JSON document is one field, and is read in
 * steps.
 */
const FIELDS_MAX = 20_000;
/**
 * The limits of a plugin's JSON document. They are wider than a request's, because a list has a value for each key, and a
 * response nests what a request has stored.
 */
const DOCUMENT_LIMITS: JsonLimits = {
  depthMax: 2 * JSON_DEPTH_MAX,
  fieldsMax: 1_000_000,
  containerFieldsMax: 1_000_000,
  stringMax: REPLY_BYTES_MAX,
  exactNumbers: true,
};
const NANOS_PER_MS = 1_000_000n;
/** The longest duration of Go. */
const MS_MAX = 9_223_372_036_854;
/** Go's unset time, the start of the year 1. The SDK refuses a message without a time. */
const UNSET_SECONDS = -62_135_596_800n;

export const EMPTY = {} as const;
export const TEXT = { text: [1, 'string'] } as const;
export const TEXTS = { texts: [1, 'string', 'repeated'] } as const;
export const LABEL = { key: [1, 'string'], value: [2, 'string'] } as const;
export const TIME = { seconds: [1, 'long'], nanos: [2, 'int'] } as const;

/** Decodes a message from a plugin. Throws RangeError if it is malformed or has too many fields. */
export function readMessage<S extends Schema>(schema: S, bytes: Bytes): Decoded<S> {
  return decode(schema, bytes, undefined, FIELDS_MAX);
}

export function invalidReply(cause: unknown): PluginFailure {
  return new PluginFailure('unknown', `the plugin's response is invalid: ${messageOf(cause)}`);
}

/** Parses a JSON object from a plugin. Undefined for an empty text or `null`. */
export function* readDocument(json: Bytes): Steps<PluginDocument | undefined> {
  const value = json.length === 0 ? null : yield* readJsonBody(json, DOCUMENT_LIMITS);
  if (value === null) return undefined;
  if (typeof value !== 'object' || Array.isArray(value) || exactNumberText(value) !== undefined)
    throw new RangeError('its data is not a JSON object');
  return value as PluginDocument;
}

export function nanosOf(ms = 0): bigint {
  return BigInt(Math.round(Math.max(-MS_MAX, Math.min(ms, MS_MAX)))) * NANOS_PER_MS;
}

/** Converts a Go duration to ms. Less than a millisecond does not become 0, which would mean no limit. */
export function msOf(nanos: bigint): number {
  return Number(nanos / NANOS_PER_MS) || Math.sign(Number(nanos));
}

export function writeTime(ms: number | undefined): Decoded<typeof TIME> {
  if (!ms) return { seconds: UNSET_SECONDS, nanos: 0 };
  const seconds = Math.floor(ms / 1000);
  return { seconds: BigInt(seconds), nanos: Math.floor(ms - seconds * 1000) * 1e6 };
}

export function readTime(time: Decoded<typeof TIME> | undefined): number | undefined {
  if (time === undefined || time.seconds === UNSET_SECONDS) return undefined;
  const ms = new Date(Number(time.seconds) * 1000 + time.nanos / 1e6).getTime();
  if (Number.isNaN(ms)) throw new RangeError('a time is out of range');
  return ms;
}

export function writeLabels(labels: PluginLabels = {}): Decoded<typeof LABEL>[] {
  return Object.entries(labels).map(([key, value]) => ({ key, value }));
}

export function readLabels(labels: readonly Decoded<typeof LABEL>[]): PluginLabels {
  return Object.fromEntries(labels.map(({ key, value }) => [key, value]));
}

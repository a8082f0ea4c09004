/**
 * Maps a Holdfast document to a Go one, with an explicit decision for each field. The type checker demands one when a field is
 * added to the stored type. A stored field without one may be a restriction, so it fails the item.
 */
import { ZERO_TIME } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';
import { Unconvertible } from '../source/storage.ts';

/**
 * What to do with one field: the name under which Vault or OpenBao (the target) stores the same value, a function that returns
 * the target's fields, or the reason for omitting it.
 */
export type Decision<V> = string | ((value: V) => Json) | { readonly omitted: string };

type FieldName<T> = T extends unknown ? keyof T : never;
type FieldValue<T, Name> = T extends unknown ? (Name extends keyof T ? T[Name] : undefined) : never;

/** The decisions for every field of `T`; for a union, of all its members. */
export type Decisions<T> = { readonly [Name in FieldName<T>]: Decision<FieldValue<T, Name>> };

const NS_PER_MS = 1e6;
/** Just below the longest `time.Duration`. */
const NS_MAX = 9e18;

/** Applies the decisions to a document. A function is called for an absent field too. */
export function fieldsOf<T extends object>(document: T, decisions: NoInfer<Decisions<T>>): Json {
  const values = document as Json;
  const unknown = Object.keys(values).filter(
    (name) => !Object.hasOwn(decisions, name) && isSet(values[name]),
  );
  if (unknown.length > 0)
    throw new Unconvertible(
      `the export does not know the stored field ${unknown.join(', ')}, and the item could be less restricted without it`,
    );
  const fields: Record<string, unknown> = {};
  // Each decision gets the value of its own field.
  const all = decisions as Readonly<Record<string, Decision<unknown>>>;
  for (const name of Object.keys(all)) {
    const decision = all[name];
    if (typeof decision === 'function') Object.assign(fields, decision(values[name]));
    else if (typeof decision === 'string') fields[decision] = values[name];
  }
  return fields;
}

/** The decision for a restriction that the target would ignore: the item fails if the field is set. */
export function refused(reason: string): (value: unknown) => Json {
  return (value) => {
    if (isSet(value)) throw new Unconvertible(reason);
    return {};
  };
}

/** Returns a field converter from ms to a Go `time.Duration`. */
export function asDuration(name: string): (ms: number | undefined) => Json {
  return (ms) => ({ [name]: durationOf(ms) });
}

/** Returns a field converter from ms since 1970 to a Go `time.Time`. */
export function asTime(name: string): (ms: number | undefined) => Json {
  return (ms) => ({ [name]: goTimeOf(ms) });
}

export function durationOf(ms = 0): number {
  return Math.min(Math.round(ms) * NS_PER_MS, NS_MAX);
}

/** Go's zero time for undefined. */
export function goTimeOf(ms: number | undefined): string {
  return ms === undefined ? ZERO_TIME : new Date(ms).toISOString();
}

function isSet(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value);
}

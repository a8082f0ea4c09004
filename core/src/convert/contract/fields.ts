/**
 * Maps a Holdfast document to a Go one and back. A field table gives both directions for its rows with a `vault` name.
 *
 * An export needs an explicit decision for each field. The type checker demands one when a field is added to the stored type. A
 * stored field without one may be a restriction, so it fails the item.
 */
import { ZERO_TIME } from '../../base/time.ts';
import {
  eachRow,
  eachVaultRow,
  type FieldTable,
  isRow,
  type Row,
  type Values,
  vaultName,
} from '../../model/logical/field-table.ts';
import type { Json } from '../../model/logical/request.ts';
import { Unconvertible } from '../source/storage.ts';
import type { Stored } from '../source/stored.ts';

/**
 * What to do with one field: the name under which Vault or OpenBao (the target) stores the same value, a function that returns
 * the target's fields, or the reason for omitting it.
 */
export type Decision<V> = string | ((value: V) => Json) | { readonly omitted: string };

type FieldName<T> = T extends unknown ? keyof T : never;
type FieldValue<T, Name> = T extends unknown ? (Name extends keyof T ? T[Name] : undefined) : never;

/** The decisions for every field of `T`; for a union, of all its members. */
export type Decisions<T> = { readonly [Name in FieldName<T>]: Decision<FieldValue<T, Name>> };

/** The rows that have a `vault` name. */
type Named<T> = { [Name in keyof T]: T[Name] extends { readonly vault: unknown } ? Name : never }[keyof T];

/** Each reads Go's zero value for an absent field. A null in a map is kept: a bound claim with it matches no token. */
const READERS: { readonly [type in Row['type']]: (stored: Stored, name: string) => unknown } = {
  string: (stored, name) => stored.text(name),
  int: (stored, name) => stored.number(name),
  bool: (stored, name) => stored.flag(name),
  duration: (stored, name) => stored.ms(name),
  list: (stored, name) => stored.texts(name),
  kvpairs: (stored, name) => stored.pairs(name),
  map: (stored, name) =>
    stored
      .object(name)
      .ignore(...stored.object(name).names())
      .all(),
  any: (stored, name) => stored.raw(name),
};

const NS_PER_MS = 1e6;
/** Just below the longest `time.Duration`. */
const NS_MAX = 9e18;

/**
 * Reads an entry from Vault's, which has each field under its `vault` name or else its API name. No row's `parse` runs, so
 * `known` must give the values that need a check, as well as those that Vault stores in another form.
 */
export function entryOf<T extends FieldTable>(
  table: T,
  stored: Stored,
  known: NoInfer<Partial<Values<T>>> = {},
): Values<T> {
  const values: Json = known;
  const entries = Object.entries(table).flatMap(([key, row]) => {
    if (Object.hasOwn(values, key) || row.isComputed) return [[key, values[key]]];
    if (!isRow(row)) return [[key, entryOf(row, stored)]];
    const name = vaultName(row.api ?? key, row);
    // An optional field without a `vault` name is Holdfast's own.
    if (row.optional && (row.vault === undefined || !stored.has(name))) return [];
    return [[key, row.default === null && !stored.has(name) ? null : READERS[row.type](stored, name)]];
  });
  return Object.fromEntries(entries);
}

/** Returns the body of a write with the fields that Vault's entry has. The others get their defaults. */
export function requestOf(table: FieldTable, stored: Stored): Json {
  const body: Record<string, unknown> = {};
  for (const [api, row] of eachRow(table)) {
    const name = vaultName(api, row);
    if (stored.has(name))
      body[api] = row.type === 'duration' ? stored.seconds(name) : READERS[row.type](stored, name);
  }
  return body;
}

/** Returns the decisions for the rows that have a `vault` name. The other rows, and nested tables, still need theirs. */
export function decisionsOf<T extends FieldTable>(table: T): Record<Named<T>, Decision<unknown>> {
  const decisions = eachVaultRow(table).map(([key, name, row]) => [
    key,
    row.type === 'duration' ? asDuration(name) : name,
  ]);
  return Object.fromEntries(decisions);
}

/** The decisions for fields that the target stores under the same name, and in the same form. */
export function sameNames<Name extends string>(...names: readonly Name[]): Record<Name, string> {
  // It has an entry for each name.
  return Object.fromEntries(names.map((name) => [name, name])) as Record<string, string>;
}

/** The decisions for fields that are omitted for the same reason. */
export function omitted<Name extends string>(
  reason: string,
  ...names: readonly Name[]
): Record<Name, Decision<unknown>> {
  const entries = names.map((name) => [name, { omitted: reason }]);
  return Object.fromEntries(entries);
}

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

/**
 * A field table declares each field of a stored entry once. The entry's type, its defaults, its writes and its reads follow from
 * the table, as do its conversion and export (`convert/contract/fields.ts`).
 *
 * A row's key is its stored name, and a nested table is a nested object. Entries are stored in the order of the rows, with
 * durations in ms. An endpoint's field declarations are a table too, for an entry that is stored under its API names.
 */
import type { Field, FieldType, ValueOf } from '@holdfast/api';
import { parseDuration, seconds } from '../../base/time.ts';
import type { Json } from './request.ts';

/** As `vault`: Vault stores the field under its API name. */
export const SAME = Symbol('the API name');

type Options<V> = {
  /** The name under which Vault and OpenBao store the same value. Without it, the type check makes the exporter decide. */
  readonly vault?: string | typeof SAME;
  /** Replaces the declared default, or the empty value of the type. Clients read null for a list that was never set. */
  readonly default?: unknown;
  /** An entry may lack the field. Without a default, it is neither stored nor shown until it is given. */
  readonly optional?: true;
  /** Returns what is stored for a given value. It may throw Refusal 400. */
  readonly parse?: (given: V) => unknown;
  /** Returns what a read shows for a value other than null; undefined hides the field. */
  readonly show?: (value: V) => unknown;
};

export type Row = Options<never> &
  Pick<Field, 'type' | 'sensitive'> & { readonly api?: string; readonly isComputed?: true };
export type FieldTable = { readonly [stored: string]: Row | FieldTable };

/** `value` only carries the type. */
type Computed<V> = { readonly type: 'any'; readonly isComputed: true; readonly value?: [V] };

type Value<R> = R extends { readonly type: infer Type extends FieldType }
  ?
      | (R extends { readonly parse: (given: never) => infer Parsed } ? Parsed : ValueOf<Type>)
      | (R extends { readonly default: null } ? null : never)
  : Values<R>;
type Optional = { readonly optional: true };

/** The fields of an entry, without the computed ones. */
export type Values<T> = {
  readonly [K in keyof T as T[K] extends Optional | Computed<unknown> ? never : K]: Value<T[K]>;
} & { readonly [K in keyof T as T[K] extends Optional ? K : never]?: Value<T[K]> | undefined };

export type Entry<T> = Values<T> & {
  readonly [K in keyof T as T[K] extends Computed<unknown> ? K : never]: T[K] extends Computed<infer V>
    ? V
    : never;
};

/** The fields of a request. Without `given`, each that is not undefined counts as given. */
export type Requested = { readonly fields: Json; readonly given?: ReadonlySet<string> };

const EMPTY = {
  string: '',
  int: 0,
  bool: false,
  duration: 0,
  list: [],
  kvpairs: {},
  map: {},
  any: undefined,
};

/** Returns a function that builds the row of a declared field, which gives the row its type and its default. */
export function rowsOf<D extends Readonly<Record<string, Field>>>(declared: D) {
  return <Name extends keyof D & string, const O extends Options<ValueOf<D[Name]['type']>>>(
    api: Name,
    options: O,
  ): { readonly type: D[Name]['type'] } & O => ({ ...declared[api], api, ...options });
}

/** The row of a field that no request gives as it is stored. It holds the field's position, and its users supply the value. */
export function computed<V>(): Computed<V> {
  return { type: 'any', isComputed: true };
}

/** As `show`: a read omits the field, or its handler shows it in its own way. */
export function hidden(): undefined {
  return undefined;
}

export function isRow(row: Row | FieldTable): row is Row {
  return typeof row.type === 'string';
}

/** Yields the API name, the row and the value in `entry` of each field that is not computed, also of nested tables. */
export function* eachRow(table: FieldTable, entry: Json = {}): Generator<readonly [string, Row, unknown]> {
  for (const [name, row] of Object.entries(table)) {
    // The value of a nested table is an object.
    if (!isRow(row)) yield* eachRow(row, entry[name] as Json | undefined);
    else if (!row.isComputed) yield [row.api ?? name, row, entry[name]];
  }
}

/** Yields the stored name, the name in Vault's storage and the row of each field that has a `vault` name. */
export function* eachVaultRow(table: FieldTable): Generator<readonly [string, string, Row]> {
  for (const [name, row] of Object.entries(table))
    if (isRow(row) && row.vault !== undefined) yield [name, vaultName(row.api ?? name, row), row];
}

export function vaultName(api: string, { vault }: Row): string {
  return typeof vault === 'string' ? vault : api;
}

/** Returns the table's fields of `known`, and the defaults of those that it lacks. */
export function defaultsOf<T extends FieldTable>(table: T, known?: NoInfer<Partial<Values<T>>>): Values<T> {
  return withGiven(table, known, { fields: {} });
}

/** Returns `before`, or else the defaults, with the values that the request gave. */
export function withGiven<T extends FieldTable>(
  table: T,
  before: NoInfer<Partial<Values<T>>> | undefined,
  request: Requested,
): Values<T> {
  // Each value has the type of its row: requests are validated against the same declaration.
  return changed(table, before as Json | undefined, request) as Values<T>;
}

/** Returns only the values that the request gave. */
export function givenFields<T extends Readonly<Record<string, Row>>>(
  table: T,
  request: Required<Requested>,
): Partial<Values<T>> {
  const rows = Object.entries(table).filter(([name, row]) => request.given.has(row.api ?? name));
  // As in `withGiven`.
  return changed(Object.fromEntries(rows), undefined, request) as Partial<Values<T>>;
}

/** Returns the entry as a read shows it: under its API names, with durations in seconds, and without sensitive fields. */
export function shownFields<T extends FieldTable>(
  table: T,
  entry: NoInfer<Partial<Values<T>>>,
  inSeconds: (ms: number) => number = seconds,
): Json {
  const data: Record<string, unknown> = {};
  for (const [api, row, stored] of eachRow(table, entry)) {
    const value = stored ?? defaultOf(row);
    if (row.sensitive || value === undefined) continue;
    const show = row.show ?? (row.type === 'duration' ? inSeconds : undefined);
    // The value has the type of its row.
    const shown = show && value !== null ? show(value as never) : value;
    if (shown !== undefined) data[api] = shown;
  }
  return data;
}

function changed(table: FieldTable, before: Json | undefined, request: Requested): Json {
  const after: Record<string, unknown> = {};
  for (const [name, row] of Object.entries(table)) {
    if (!isRow(row)) {
      after[name] = changed(row, before?.[name] as Json | undefined, request);
      continue;
    }
    const api = row.api ?? name;
    const given = row.isComputed || request.given?.has(api) === false ? undefined : request.fields[api];
    const kept = before?.[name] === undefined ? defaultOf(row) : before[name];
    if (given !== undefined) after[name] = row.parse ? row.parse(given as never) : given;
    else if (kept !== undefined || !row.optional) after[name] = kept;
  }
  return after;
}

function defaultOf(row: Row): unknown {
  if (row.default === undefined) return row.optional ? undefined : EMPTY[row.type];
  return row.type === 'duration' ? parseDuration(row.default) : row.default;
}

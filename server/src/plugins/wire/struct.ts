/** `google.protobuf.Struct`: a JSON document whose numbers are doubles. */
import type { Decoded } from '@holdfast/api/protobuf';
import { exactNumberText } from '@holdfast/core/base/json';
import type { PluginDocument } from '@holdfast/core/base/plugins';
import type { Encodable } from '../../libraries/protobuf.ts';

/**
 * The scalar alternatives of a value, of which one is set. They are declared as repeated, so that a zero can be told from an
 * absent field.
 */
const SCALARS = {
  nulls: [1, 'int', 'repeated'],
  numbers: [2, 'double', 'repeated'],
  strings: [3, 'string', 'repeated'],
  bools: [4, 'bool', 'repeated'],
} as const;

type Value = typeof SCALARS & {
  readonly struct: readonly [5, () => Struct];
  readonly list: readonly [6, () => List];
};
type List = { readonly values: readonly [1, () => Value, 'repeated'] };
type Entry = { readonly key: readonly [1, 'string']; readonly value: readonly [2, () => Value] };
type Struct = { readonly fields: readonly [1, () => Entry, 'repeated'] };

const VALUE: Value = { ...SCALARS, struct: [5, () => STRUCT], list: [6, () => LIST] };
const LIST: List = { values: [1, () => VALUE, 'repeated'] };
const ENTRY: Entry = { key: [1, 'string'], value: [2, () => VALUE] };
export const STRUCT: Struct = { fields: [1, () => ENTRY, 'repeated'] };

export function writeStruct(document: object): Encodable<Struct> {
  const given = Object.entries(document).filter(([, value]) => value !== undefined);
  return { fields: given.map(([key, value]) => ({ key, value: writeValue(value) })) };
}

export function readStruct(struct: Decoded<Struct> | undefined): PluginDocument {
  return Object.fromEntries(struct?.fields.map(({ key, value }) => [key, readValue(value)]) ?? []);
}

function writeValue(value: unknown): Encodable<Value> {
  if (typeof value === 'string') return { strings: [value] };
  if (typeof value === 'number') return { numbers: [value] };
  if (typeof value === 'boolean') return { bools: [value] };
  if (typeof value !== 'object' || value === null) return { nulls: [0] };
  if (Array.isArray(value)) return { list: { values: value.map(writeValue) } };
  const exact = exactNumberText(value);
  if (exact === undefined) return { struct: writeStruct(value) };
  // Send a number that is too large for a double as a string. Plugins convert strings when they decode their settings, so it
  // arrives exactly.
  return writeValue(Math.abs(Number(exact)) > Number.MAX_SAFE_INTEGER ? exact : Number(exact));
}

function readValue(value: Decoded<Value> | undefined): unknown {
  if (value?.struct) return readStruct(value.struct);
  if (value?.list) return value.list.values.map(readValue);
  const number = value?.numbers.at(-1);
  if (number !== undefined) return Number.isFinite(number) ? number : String(number);
  return value?.strings.at(-1) ?? value?.bools.at(-1) ?? null;
}

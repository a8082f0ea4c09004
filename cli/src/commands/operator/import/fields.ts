/** Helpers that select, merge and compare the fields of a response. */
import { isSet } from '@holdfast/api/import-rule';
import { compactJson } from '../../../output/json.ts';
import type { Struct, TreeMap } from '../../../output/tree.ts';

export function pick(data: TreeMap, names: readonly string[]): TreeMap {
  return new Map([...data].filter(([name]) => names.includes(name)));
}

export function without(data: TreeMap, names: readonly string[]): TreeMap {
  return new Map([...data].filter(([name]) => !names.includes(name)));
}

/** Returns `data` with the defined fields of `more` added. */
export function plus(data: TreeMap, more: Struct): TreeMap {
  const all = new Map(data);
  for (const [name, value] of Object.entries(more)) if (value !== undefined) all.set(name, value);
  return all;
}

/** Whether two maps are equal, ignoring the order of fields and empty fields. */
export function isSame(a: TreeMap, b: TreeMap): boolean {
  const settings = (item: TreeMap) =>
    compactJson(new Map([...item].filter(([, value]) => isSet(value)).sort(([x], [y]) => (x < y ? -1 : 1))));
  return settings(a) === settings(b);
}

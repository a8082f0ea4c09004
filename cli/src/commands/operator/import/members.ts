/** Parts of what a server answers. */
import { isSet } from '@holdfast/api/import-rule';
import { compactJson } from '../../../output/json.ts';
import type { Struct, TreeMap } from '../../../output/tree.ts';

export function pick(data: TreeMap, names: readonly string[]): TreeMap {
  return new Map([...data].filter(([name]) => names.includes(name)));
}

export function without(data: TreeMap, names: readonly string[]): TreeMap {
  return new Map([...data].filter(([name]) => !names.includes(name)));
}

/** `data` with those members of `more` that are defined. */
export function plus(data: TreeMap, more: Struct): TreeMap {
  const all = new Map(data);
  for (const [name, value] of Object.entries(more)) if (value !== undefined) all.set(name, value);
  return all;
}

/** Ignores the order of the fields, and those that are empty. */
export function isSame(a: TreeMap, b: TreeMap): boolean {
  const settings = (item: TreeMap) =>
    compactJson(new Map([...item].filter(([, value]) => isSet(value)).sort(([x], [y]) => (x < y ? -1 : 1))));
  return settings(a) === settings(b);
}

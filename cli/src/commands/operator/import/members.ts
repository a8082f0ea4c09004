/** Parts of what a server answers. */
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

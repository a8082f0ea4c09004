/** Parts of what a server answers. */
import { isList, isMap, type Struct, type Tree, type TreeMap } from '../../../output/tree.ts';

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

/** Whether somebody chose the value: Go's zero values stand for settings that nobody made. */
export function isSet(value: Tree | undefined): boolean {
  return isMap(value) ? value.size > 0 : isList(value) ? value.length > 0 : Boolean(value);
}

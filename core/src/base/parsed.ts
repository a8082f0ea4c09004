/** Reads parsed JSON or XML whose shape another server decides. */
import { isObject } from '@holdfast/api/values';

/** The value at `path` below `json`, or undefined. */
export function fieldOf(json: unknown, ...path: readonly string[]): unknown {
  return path.reduce((value, name) => (isObject(value) ? value[name] : undefined), json);
}

/** The string at `path` below `json`, or ''. */
export function textAt(json: unknown, ...path: readonly string[]): string {
  const value = fieldOf(json, ...path);
  return typeof value === 'string' ? value : '';
}

/** The list at `path` below `json`. A single value counts as a list of one, which is how XML is parsed. */
export function itemsAt(json: unknown, ...path: readonly string[]): readonly unknown[] {
  return [fieldOf(json, ...path) ?? []].flat();
}

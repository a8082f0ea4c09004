/** Paths into a JSON document. */
import { JSON_DEPTH_MAX } from './limits.ts';

/** No document is this deep, so further keys would change nothing. */
const KEYS_MAX = 2 * JSON_DEPTH_MAX;

/** Splits a JSON pointer (RFC 6901) into its keys. Returns undefined if it is invalid or refers to the whole document. */
export function pointerPath(pointer: string): readonly string[] | undefined {
  if (!pointer.startsWith('/')) return undefined;
  return pointer
    .slice(1)
    .split('/', KEYS_MAX)
    .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));
}

export function valueAt(document: unknown, path: readonly string[]): unknown {
  let value = document;
  for (const name of path) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined;
    value = Reflect.get(value, name);
  }
  return value;
}

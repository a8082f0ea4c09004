/**
 * Helpers that convert the plain JSON entries of a Vault or OpenBao secrets engine. A section is a group of stored entries that
 * one function converts.
 */

import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { jsonOf, Stored } from '../../source/stored.ts';

/** Builds a section that converts each entry by one API write, to `path` followed by the entry's name. */
export function writeSection(
  entries: string,
  path: string,
  body: (stored: Stored, item: Item) => Json | Promise<Json> = (stored) => stored.rest(),
): Section {
  return {
    entries,
    path,
    async convert(item) {
      await item.write(path + item.name, await body(item.stored(), item));
    },
  };
}

/** Reads another entry of the mount. Its fields need not be consumed. */
export async function storedAt({ source }: Pick<Item, 'source'>, key: string): Promise<Stored | undefined> {
  const value = await source.get(key);
  return value && new Stored(jsonOf(value));
}

export function sha256Hex({ env }: Item, message: string): string {
  return toHex(env.crypto.sha256(utf8(message)));
}

/**
 * Drops the boolean settings `names`, with a note for each that is set. They only permit more, so the item at `path` is stricter
 * without them.
 */
export function dropSwitches(item: Item, stored: Stored, path: string, ...names: readonly string[]): void {
  for (const name of names)
    if (stored.flag(name)) item.note(path, `converted without ${name}, which Holdfast does not support`);
}

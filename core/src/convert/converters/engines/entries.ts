/** Reading and writing the plain JSON entries of a secrets engine. */

import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { jsonOf, Stored } from '../../source/stored.ts';

/** A section whose entries each become one write. The name of an entry in a folder follows `path`. */
export function written(
  entries: string,
  path: string,
  body: (stored: Stored, item: Item) => Json | Promise<Json>,
): Section {
  return {
    entries,
    path: (name) => path + name,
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

/** Drops switches that only allow more: the item at `path` is stricter without them. */
export function dropSwitches(item: Item, stored: Stored, path: string, ...names: readonly string[]): void {
  for (const name of names)
    if (stored.flag(name)) item.note(path, `converted without ${name}, which Holdfast does not support`);
}

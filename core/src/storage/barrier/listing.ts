/** Listing names below a prefix from an ordered map of keys, page by page, jumping over what is in folders. */
import { type Entry, keyAfter, prefixEnd, type Range } from '../engine/engine.ts';
import { compareKeys } from '../engine/key-order.ts';
import type { ReadTx } from './store.ts';

/** Pages grow from the first to the second size, so that a short list does not read much. */
const PAGE_KEYS_MIN = 64;
const PAGE_KEYS_MAX = 1024;
/** The memory of a name besides its characters. */
const NAME_BYTES = 32;

export type ReadRange = (range: Range) => Promise<readonly Entry[]>;

/** Names directly below `prefix`; folders end with "/". At most `limit`, above `after`. `count` is told their memory, page by page. */
export async function listNames(
  read: ReadRange,
  prefix: string,
  page: { readonly after?: string; readonly limit?: number } = {},
  count?: (bytes: number) => void,
): Promise<readonly string[]> {
  const { after, limit = Number.POSITIVE_INFINITY } = page;
  const names: string[] = [];
  const to = prefixEnd(prefix);
  let from = after === undefined || after === '' ? prefix : keyAfterName(prefix + after);
  let size = PAGE_KEYS_MIN;
  while (names.length < limit) {
    const entries = await read({ from, to, limit: size, keysOnly: true, checksKeys: true });
    const last = entries.at(-1);
    if (last === undefined) return names;
    const known = names.length;
    for (const { key } of entries) {
      const name = nameOf(key.slice(prefix.length));
      const early = name === '' || (after !== undefined && compareKeys(name, after) <= 0);
      if (!early && name !== names.at(-1) && names.length < limit) names.push(name);
    }
    count?.(bytesOf(names.slice(known)));
    if (entries.length < size) return names;
    const folder = nameOf(last.key.slice(prefix.length));
    from = keyAfterName(prefix + folder);
    // If the page ended inside a folder, the next one begins after that folder. Small pages then waste fewer reads on skipped
    // keys.
    size = folder.endsWith('/') ? PAGE_KEYS_MIN : Math.min(2 * size, PAGE_KEYS_MAX);
  }
  return names;
}

/** Whole keys below `prefix` in order, at most `limit`, above `after`. */
export async function scanKeys(
  read: ReadRange,
  prefix: string,
  limit: number,
  after?: string,
  count?: (bytes: number) => void,
): Promise<readonly string[]> {
  const keys: string[] = [];
  const to = prefixEnd(prefix);
  let from = after === undefined || compareKeys(after, prefix) < 0 ? prefix : keyAfter(after);
  while (keys.length < limit) {
    const size = Math.min(PAGE_KEYS_MAX, limit - keys.length);
    const entries = await read({ from, to, limit: size, keysOnly: true });
    const page = entries.map(({ key }) => key);
    count?.(bytesOf(page));
    keys.push(...page);
    const last = keys.at(-1);
    if (entries.length < size || last === undefined) return keys;
    from = keyAfter(last);
  }
  return keys;
}

/**
 * Returns the first keys below a prefix that will not be read again. It scans with a cursor, which bypasses the cache of
 * listings.
 */
export function scanOnce(tx: ReadTx, prefix: string, limit: number): Promise<readonly string[]> {
  return tx.scan(prefix, limit, '');
}

/** Every key below `prefix` in order, read in pages of `pageKeys`. */
export async function* eachKey(
  tx: ReadTx,
  prefix: string,
  pageKeys: number,
  firstPageKeys = pageKeys,
): AsyncGenerator<string> {
  let after: string | undefined;
  do {
    const limit: number = after === undefined ? firstPageKeys : pageKeys;
    const keys = await tx.scan(prefix, limit, after);
    yield* keys;
    after = keys[limit - 1];
  } while (after !== undefined);
}

function bytesOf(names: readonly string[]): number {
  return names.reduce((sum, { length }) => sum + NAME_BYTES + length, 0);
}

function nameOf(below: string): string {
  const slash = below.indexOf('/');
  return slash < 0 ? below : below.slice(0, slash + 1);
}

/** The first key that belongs to a later name than the entry or folder at `path`. */
function keyAfterName(path: string): string {
  return path.endsWith('/') ? prefixEnd(path) : keyAfter(path);
}

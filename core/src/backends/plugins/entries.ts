/**
 * Stores a plugin's entries in its mount (docs/formats/plugins.md). Keys are never interpreted, so none can escape the mount. A
 * large value is split into numbered pieces.
 *
 * Invariant: a key with pieces has an empty entry below `raw/`, and every write of the key writes or deletes that entry.
 */
import { type Bytes, concat, EMPTY } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { ENTRY_BYTES_CONFIGURED_MAX, ENTRY_BYTES_MAX, PATH_BYTES_MAX } from '../../base/limits.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';

export const RAW_ENTRIES = 'raw/';
/** `pieces/<key>/<n>`, from 0, for a value above `max_entry_size` or above that setting's default. */
export const VALUE_PIECES_PREFIX = 'pieces/';

/** The KV plugin encrypts the segments of a path, which makes its keys longer than the path. */
const KEY_CHARACTERS_MAX = 3 * PATH_BYTES_MAX;
/** The size limit of a value. All of its pieces must fit into one WAL entry. */
const VALUE_BYTES_MAX = ENTRY_BYTES_CONFIGURED_MAX;

export async function getEntry(view: ReadTx, key: string): Promise<Bytes | undefined> {
  const value = await view.get(RAW_ENTRIES + checked(key));
  return value?.length === 0 ? concat(...(await piecesOf(view, key))) : value;
}

/** Stores an entry. Throws Refusal 400 for a key that is too long, and 413 for a value that is too large. */
export async function putEntry(
  view: Tx,
  { entryBytesMax = ENTRY_BYTES_MAX }: Pick<Env, 'entryBytesMax'>,
  key: string,
  value: Bytes,
): Promise<void> {
  if (value.length > VALUE_BYTES_MAX)
    throw new Refusal(413, `put failed due to value being too large; max: ${VALUE_BYTES_MAX} bytes`);
  await deletePieces(view, checked(key));
  const size = Math.min(entryBytesMax, ENTRY_BYTES_MAX);
  if (value.length <= size) return view.put(RAW_ENTRIES + key, value);
  view.put(RAW_ENTRIES + key, EMPTY);
  for (let n = 0; n * size < value.length; n++)
    view.put(pieceKey(key, n), value.subarray(n * size, (n + 1) * size));
}

export async function deleteEntry(view: Tx, key: string): Promise<void> {
  await deletePieces(view, checked(key));
  view.delete(RAW_ENTRIES + key);
}

/**
 * Lists a plugin's storage keys below `prefix`. As in Vault, a prefix need not end with a slash, and a key that equals it is
 * listed as ''.
 */
export async function listEntries(
  view: ReadTx,
  prefix: string,
  { after = '', limit = Number.POSITIVE_INFINITY } = {},
): Promise<readonly string[]> {
  const folder = RAW_ENTRIES + checked(prefix).slice(0, prefix.lastIndexOf('/') + 1);
  const stem = prefix.slice(prefix.lastIndexOf('/') + 1);
  if (stem === '') {
    const names = await view.list(folder, { after: checked(after), limit });
    return after === '' && (await view.get(folder)) !== undefined ? ['', ...names].slice(0, limit) : names;
  }
  return (await view.list(folder))
    .filter((name) => name.startsWith(stem))
    .map((name) => name.slice(stem.length))
    .filter((name) => after === '' || compareKeys(name, after) > 0)
    .slice(0, limit);
}

function checked(key: string): string {
  if (key.length <= KEY_CHARACTERS_MAX && key.isWellFormed()) return key;
  throw badRequest(`a storage key must be valid UTF-8 of at most ${KEY_CHARACTERS_MAX} characters`);
}

function pieceKey(key: string, n: number): string {
  return `${VALUE_PIECES_PREFIX}${key}/${n}`;
}

async function piecesOf(view: ReadTx, key: string): Promise<readonly Bytes[]> {
  const pieces: Bytes[] = [];
  for (;;) {
    const piece = await view.get(pieceKey(key, pieces.length));
    if (piece === undefined) return pieces;
    pieces.push(piece);
  }
}

async function deletePieces(view: Tx, key: string): Promise<void> {
  for (const n of (await piecesOf(view, key)).keys()) view.delete(pieceKey(key, n));
}

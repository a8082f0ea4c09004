/**
 * The rows of the embedded store's root. Formats 1 and 2 had all their rows in that engine, so `current` stays there, with a
 * format that they refuse. The rows of this format have a prefix.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Key, StorageEngine, Write } from '../../storage/engine.ts';
import { CURRENT_ROW, decodeDocument, encodeDocument } from '../rows.ts';
import { STORE_FORMAT } from './checked-file.ts';

type Sha256 = (message: Bytes) => Bytes;

export const ROOT_PREFIX: Key = `${STORE_FORMAT}/`;

export function rootRow(key: Key): Key {
  return ROOT_PREFIX + key;
}

export function formatMarker(sha256: Sha256): Write {
  return { key: CURRENT_ROW, value: encodeDocument({ format: STORE_FORMAT }, sha256) };
}

export async function hasFormatMarker(root: Pick<StorageEngine, 'get'>, sha256: Sha256): Promise<boolean> {
  const row = await root.get(CURRENT_ROW);
  return (
    row !== undefined &&
    (decodeDocument(CURRENT_ROW, row, sha256) as { format: unknown }).format === STORE_FORMAT
  );
}

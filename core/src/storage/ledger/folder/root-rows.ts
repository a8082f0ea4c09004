/**
 * The rows of the embedded store's root, the small engine that holds the format marker and says which copy of the data is
 * current. Formats 1 and 2 had all their rows in that engine, so the row `current` remains, with a format number that they
 * refuse. The rows of this format have a prefix.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Key, StorageEngine, Write } from '../../engine/engine.ts';
import { CURRENT_ROW, decodeDocument, encodeDocument } from '../layout/rows.ts';
import type { Prepared } from '../member/store.ts';
import { STORE_FORMAT } from './checked-file.ts';

type Sha256 = (message: Bytes) => Bytes;

export const ROOT_PREFIX: Key = `${STORE_FORMAT}/`;

/** Present in the store of a member of a Raft cluster. A commit that writes it changes the format marker too. */
export const MEMBER_ROW: Key = 'member';
/** Names the copy of the data that a Raft member has prepared to replace its current one. */
export const PREPARED_ROW: Key = 'prepared';
const MEMBER_FORMAT = 4;

export function rootRow(key: Key): Key {
  return ROOT_PREFIX + key;
}

/** Returns the write of the row `current` that names this store's format, and so makes older versions refuse it. */
export function formatMarker(sha256: Sha256, isMember = false): Write {
  return {
    key: CURRENT_ROW,
    value: encodeDocument({ format: isMember ? MEMBER_FORMAT : STORE_FORMAT }, sha256),
  };
}

export async function hasFormatMarker(root: Pick<StorageEngine, 'get'>, sha256: Sha256): Promise<boolean> {
  const row = await root.get(CURRENT_ROW);
  const format = row && (decodeDocument(CURRENT_ROW, row, sha256) as { format: unknown }).format;
  return format === STORE_FORMAT || format === MEMBER_FORMAT;
}

export async function readPrepared(
  engine: Pick<StorageEngine, 'get'>,
  sha256: Sha256,
): Promise<Prepared | undefined> {
  const row = await engine.get(PREPARED_ROW);
  return row && (decodeDocument(PREPARED_ROW, row, sha256) as Prepared);
}

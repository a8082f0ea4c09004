/**
 * The revision history of each paths filter, which selects the mounts that a performance secondary receives. A revision is a
 * checksum. A filter whose revision is not listed was written in a history that this cluster lost in a failover or restore. The
 * list outlasts the filter, so a deleted filter can be told apart from one whose creation was lost.
 */

import { EMPTY, fromHex, text, toHex, utf8 } from '../../base/bytes.ts';
import { crcOf } from '../../base/crc.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

export const REVISIONS_PREFIX = 'shared/core/performance/filter-revisions/';

/**
 * The revisions kept for each filter. An older one is treated as lost, which is safe: the secondary then gets less data, never
 * more.
 */
const REVISIONS_MAX = 1000;
/** CRC-32 and CRC-32C. They guard only against accidental collisions: whoever can write a filter can remove it anyway. */
const CHECKSUMS = [crcOf(0xedb88320), crcOf(0x82f63b78)] as const;

export function revisionFrom(content: unknown): string {
  const bytes = utf8(JSON.stringify(content));
  return CHECKSUMS.map((sumOf) => sumOf(bytes).toString(16).padStart(8, '0')).join('');
}

/** Derives a new revision from the last one and `content`, stores it, and returns it. */
export async function nextRevision(tx: Tx, id: string, content: unknown): Promise<string> {
  const revision = revisionFrom([(await revisionsOf(tx, id)).at(-1), content]);
  await addRevision(tx, id, revision);
  return revision;
}

export async function hasRevision(tx: ReadTx, id: string, revision: string): Promise<boolean> {
  return (await revisionsOf(tx, id)).includes(revision);
}

/** Adds a revision, and returns whether it was new. */
export async function addRevision(tx: Tx, id: string, revision: string): Promise<boolean> {
  const known = await revisionsOf(tx, id);
  if (known.includes(revision)) return false;
  putJson(tx, keyOf(id), [...known, revision].slice(-REVISIONS_MAX));
  return true;
}

/** The IDs of the filters to which a transaction that wrote `keys` has given a revision. */
export function revisedIn(keys: readonly string[]): readonly string[] {
  const revised = new Set(keys.filter((key) => key.startsWith(REVISIONS_PREFIX)));
  return [...revised].map((key) => text(fromHex(key.slice(REVISIONS_PREFIX.length)) ?? EMPTY));
}

async function revisionsOf(tx: ReadTx, id: string): Promise<readonly string[]> {
  return (await getFrozenJson<readonly string[]>(tx, keyOf(id))) ?? [];
}

function keyOf(id: string): string {
  return REVISIONS_PREFIX + toHex(utf8(id));
}

/**
 * The revisions that the paths filter of a secondary has had. A filter with any other revision was written in a history that
 * this cluster lacks. The list outlasts the filter, so a deletion is told apart from a lost creation.
 */

import { EMPTY, fromHex, text, toHex, utf8 } from '../../base/bytes.ts';
import { crcOf } from '../../base/crc.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

export const REVISIONS_PREFIX = 'shared/core/performance/filter-revisions/';

/** An older revision counts as lost, which only withholds more. */
const REVISIONS_MAX = 1000;
/** CRC-32 and CRC-32C. They guard only against accidental collisions: whoever can write a filter can remove it anyway. */
const CHECKSUMS = [crcOf(0xedb88320), crcOf(0x82f63b78)] as const;

export function revisionFrom(content: unknown): string {
  const bytes = utf8(JSON.stringify(content));
  return CHECKSUMS.map((sumOf) => sumOf(bytes).toString(16).padStart(8, '0')).join('');
}

/** Adds the revision that follows from the last one and `content`. */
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

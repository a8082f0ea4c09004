/**
 * Notes of key material that the secondaries have not confirmed. A note is stored in the commit of its keys, so it survives a
 * crash, and it is deleted after the confirmation.
 *
 *   own/replication/dr/unconfirmed/<id>
 */

import { EMPTY } from '../../../base/bytes.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { DurabilityDemand } from '../safety/write-guard.ts';

export type UnconfirmedKeyNote = {
  /** API paths. */
  readonly names: readonly string[];
  /** Storage keys. Absent if they are too many or unknown; the note then covers all key material. */
  readonly keys?: readonly string[];
  /** If absent, the demands of the strictest mounts apply. */
  readonly demands?: readonly DurabilityDemand[];
};

/**
 * The most notes that are stored. Further writes share the note OVERFLOW_ID. A rekey (SHARES_ID), a root key rotation and a
 * restore each have a note with a fixed ID.
 */
export const NOTES_MAX = 1000;
export const OVERFLOW_ID = 'overflow';
export const SHARES_ID = 'shares';
/** The note of a root key rotation that keeps the shares. */
export const ROOT_KEY_ID = 'root-key';

const PREFIX = 'own/replication/dr/unconfirmed/';
const RESTORE_ID = 'restore';
const SCANNED_MAX = 2 * NOTES_MAX;

/** A restore may bring back keys that no secondary has. Its note has no value, because the data may still be sealed. */
export const RESTORED_KEYS: Entry = { key: PREFIX + RESTORE_ID, value: EMPTY };

/** The name under which the keys of a restore are listed. */
export const RESTORED_NAME = 'sys/storage/raft/snapshot';

export function putNote(tx: Tx, id: string, note: UnconfirmedKeyNote): void {
  putJson(tx, PREFIX + id, note);
}

export function deleteNote(tx: Tx, id: string): void {
  tx.delete(PREFIX + id);
}

export async function noteIds(tx: ReadTx): Promise<readonly string[]> {
  return (await tx.scan(PREFIX, SCANNED_MAX)).map((key) => key.slice(PREFIX.length));
}

export async function getNote(tx: ReadTx, id: string): Promise<UnconfirmedKeyNote | undefined> {
  return id === RESTORE_ID ? { names: [RESTORED_NAME] } : getJson<UnconfirmedKeyNote>(tx, PREFIX + id);
}

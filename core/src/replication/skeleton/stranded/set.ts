/**
 * A stranded set holds the writes of this cluster that its primary lacks, in DR or performance replication, so that a sync never
 * destroys them (invariant R14). It is stored under `own/`, with the keyring that opens it, so it is as secret as the data was.
 * Its rows, below `STRANDED_PREFIX`:
 *
 *   <id>/set                 its description: the `StrandedSet` metadata
 *   <id>/quarantine          in its place, while the set is quarantined: it waits for the primary to verify its data
 *   <id>/keyring             the keyring at the time of the writes
 *   <id>/record/<index>/<n>  chunk n of a WAL entry
 *   <id>/entry/<key>/<n>     chunk n of a replaced entry, for which there is no WAL entry
 *
 * Invariant: the row `set` is written after the WAL entries and deleted before them. Rows without a description are not a set.
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import type { MountSet } from '../../../model/mounts/mount-set.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';
import type { Epoch, Position } from '../../../storage/ledger/ledger.ts';
import type { ReplicationKind } from '../kind.ts';

export type StrandedSet = {
  /** The format version (docs/formats/stranded-set.md). Absent in version 1. */
  readonly version?: number;
  readonly id: string;
  /** When it was saved, in ms since 1970. */
  readonly kept: number;
  readonly setId: string;
  /** First and last index of the WAL entries, and the position that ended this history. */
  readonly from: number;
  readonly to: number;
  readonly head: Position;
  readonly epoch: Epoch | undefined;
  readonly records: number;
  readonly operations: number;
  /** Commit times of the first and the last WAL entry, ms since 1970. */
  readonly firstTime: number;
  readonly lastTime: number;
  /**
   * False if the WAL did not reach back to the last entry shared with the primary. The old values of replaced entries are then
   * kept as well.
   */
  readonly complete: boolean;
  /** Damaged WAL entries between `from` and `to` are left out. */
  readonly hasHoles?: true;
  /** Absent when this cluster began to follow another DR primary, and in all sets of release 0.1.0. */
  readonly cause?: 'restore' | 'performance' | 'damage';
  /**
   * The cluster became a copy after the WAL entry `index`, so no later restriction is applied by itself. If it `hasLeft` its
   * replication set, it may have served real clients, and an operator decides on those.
   */
  readonly copy?: { readonly index: number; readonly hasLeft?: true };
  /** Only in a quarantined set: the cluster ID of the primary that has yet to verify its data. */
  readonly awaits?: string | undefined;
  /** Only in a set of performance replication, which has just the WAL entries with shared writes: the epoch of its last write. */
  readonly performanceEpoch?: number;
  /** Only in such a set: the paths filter that was last applied to it. */
  readonly filter?: MountSet;
};

export const STRANDED_PREFIX = 'own/replication/dr/stranded/';
export const STRANDED_VERSION = 2;

const CHUNK_BYTES = 512 * 1024;
const DROPPED_ROWS_MAX = 500;

export const padded = (value: number): string => String(value).padStart(16, '0');
export const walEntryAt = (id: string, index: number): string => `${folderOf(id)}record/${padded(index)}/`;
export const replacedAt = (id: string, key: string): string => `${folderOf(id)}entry/${key}/`;
const folderOf = (id: string): string => `${STRANDED_PREFIX}${id}/`;

/**
 * Returns the kind of a set. The sets of a restore and of damage count as DR's: they may hold local entries, and have the
 * cluster's own keyring.
 */
export function strandedKindOf({ cause }: Pick<StrandedSet, 'cause'>): ReplicationKind {
  return cause === 'performance' ? 'performance' : 'dr';
}

/** Returns a message for operators that says what an incomplete set lacks, and what to do. */
export function incompleteText({ id, cause }: StrandedSet): string {
  if (cause === 'damage')
    return `The stranded set ${id} holds entries that a resync or a repair removed or replaced. Some may be outdated, or deleted on purpose. Put back each one that is missing, with its cas.`;
  const [moment, remedy] =
    cause === 'restore'
      ? ['the restored moment', 'restore a backup of a later moment']
      : ['the failover', 'compare with the audit log of the former primary'];
  return `The stranded set ${id} is incomplete: the log did not reach back to ${moment}. For writes older than the retained WAL, the set contains at most the latest value of each key, and no deletions. Most of these values show as conflicts: put each back with its cas. For anything that is still missing, ${remedy}.`;
}

/** Finds a stranded or quarantined set. */
export async function findStranded(tx: ReadTx, id: string): Promise<StrandedSet | undefined> {
  return (
    (await getJson<StrandedSet>(tx, `${folderOf(id)}set`)) ??
    getJson<StrandedSet>(tx, `${folderOf(id)}quarantine`)
  );
}

export function listStranded(tx: ReadTx): Promise<readonly StrandedSet[]> {
  return listBy(tx, 'set');
}

export function listQuarantined(tx: ReadTx): Promise<readonly StrandedSet[]> {
  return listBy(tx, 'quarantine');
}

export async function countStranded(store: Store, kind: ReplicationKind) {
  const sets = (await store.read(listStranded)).filter((set) => strandedKindOf(set) === kind);
  return { sets: sets.length, records: sets.reduce((sum, set) => sum + set.records, 0) };
}

/** Stores the description of a set. Its WAL entries must be stored already. */
export function putStrandedSet(tx: Tx, set: StrandedSet, keyring?: Bytes): void {
  if (keyring !== undefined) tx.put(`${folderOf(set.id)}keyring`, keyring);
  putJson(tx, folderOf(set.id) + (set.awaits === undefined ? 'set' : 'quarantine'), set);
}

/** Makes a quarantined set a stranded set. Undefined if there is none. */
export async function releaseQuarantined(tx: Tx, id: string): Promise<StrandedSet | undefined> {
  const found = await findStranded(tx, id);
  if (found?.awaits === undefined) return undefined;
  const set = { ...found, awaits: undefined };
  tx.delete(`${folderOf(id)}quarantine`);
  putStrandedSet(tx, set);
  return set;
}

/**
 * Permanently deletes a set, and returns whether it existed. A quarantined set keeps its description until last, so the deletion
 * may be interrupted.
 */
export async function dropStranded(store: Store, id: string, signal?: Signal): Promise<boolean> {
  const known = await store.read((tx) => findStranded(tx, id));
  if (known === undefined) return false;
  await store.transact(async (tx) => tx.delete(`${folderOf(id)}set`));
  for (;;) {
    if (signal?.aborted) throw signal.reason;
    const more = await store.transact(async (tx) => {
      const keys = await tx.scan(folderOf(id), DROPPED_ROWS_MAX);
      for (const key of keys) tx.delete(key);
      return keys.length === DROPPED_ROWS_MAX;
    });
    if (!more) return true;
  }
}

export function putChunks(tx: Tx, prefix: string, bytes: Bytes): void {
  for (let at = 0, n = 0; at < bytes.length; at += CHUNK_BYTES, n++) {
    tx.put(prefix + padded(n), bytes.subarray(at, at + CHUNK_BYTES));
  }
}

export async function deleteChunks(tx: Tx, prefix: string): Promise<void> {
  for (let n = 0; (await tx.get(prefix + padded(n))) !== undefined; n++) tx.delete(prefix + padded(n));
}

async function listBy(tx: ReadTx, row: 'set' | 'quarantine'): Promise<readonly StrandedSet[]> {
  const sets: StrandedSet[] = [];
  for (const name of await tx.list(STRANDED_PREFIX)) {
    const set = await getJson<StrandedSet>(tx, STRANDED_PREFIX + name + row);
    if (set !== undefined) sets.push(set);
  }
  return sets;
}

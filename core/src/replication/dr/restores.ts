/**
 * Notes of past restores. A restore loses WAL entries as a crash failover does, but opens no epoch. It stores a marker entry (a
 * note) instead, so that engines check what the lost writes did in external systems. A note has only a key and no value, because
 * the data of another cluster is restored while sealed. This file also records which epochs began without a loss: by a
 * switchover, or by a cut-over, the planned promotion of a warm standby.
 */

import { EMPTY } from '../../base/bytes.ts';
import type { EpochStart } from '../../model/logical/context.ts';
import { mountsInCluster } from '../../model/mounts/table.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Position, Reading } from '../../storage/ledger/ledger.ts';

export type WalPoint = Pick<Position, 'index' | 'hash'>;

/** A restore in place breaks the WAL's hash chain: it ends at `ended`, and resumes at `resumed` with the data of `restored`. */
export type RestoreLink = Readonly<Record<'ended' | 'restored' | 'resumed', WalPoint>> & {
  /** The entries after `resumed` up to this index repeat the revocations and keys that the restore kept. Absent before 0.6.0. */
  readonly keptTo?: number | undefined;
};

/** `own/` entries survive the next restore, and `local/` entries reach the secondaries. */
const OWN_NOTES = 'own/core/restores/';
const NOTES = 'local/core/restores/';
const COPY_NOTES = 'own/replication/copy/';
const LINKS = 'own/core/restore-links/';
const SWITCHOVERS = 'local/core/mended/switchovers/';
const CUT_OVERS = 'local/core/mended/cut-overs/';
const NOTES_MAX = 1000;
const TIME_MAX = 10 ** 15 - 1;

/** Builds the note of a restore. The newest sorts first by key. */
export function restoreNote(ledger: Reading, now: number): Entry {
  return { key: `${OWN_NOTES}${TIME_MAX - Math.floor(now)}@${ledger.epochs().at(-1)?.id}`, value: EMPTY };
}

export function putRestoreLink(tx: Tx, { ended, restored, resumed, keptTo }: RestoreLink): void {
  const point = ({ index, hash }: WalPoint) => ({ index, hash });
  const link: RestoreLink = {
    ended: point(ended),
    restored: point(restored),
    resumed: point(resumed),
    keptTo,
  };
  putJson(tx, LINKS + (Number.MAX_SAFE_INTEGER - resumed.index), link);
}

/** Returns the links of the restores after the WAL entry `index`, newest first. */
export async function restoreLinksAfter(tx: ReadTx, index: number): Promise<readonly RestoreLink[]> {
  const links: RestoreLink[] = [];
  for (const key of await tx.scan(LINKS, NOTES_MAX)) {
    const link = await getJson<RestoreLink>(tx, key);
    if (link === undefined || link.resumed.index <= index) break;
    links.push(link);
  }
  return links;
}

/** When this cluster last restored a backup or snapshot; 0 for never. */
export async function lastRestoreTime(tx: ReadTx): Promise<number> {
  const [newest] = await tx.scan(OWN_NOTES, 1);
  return newest === undefined ? 0 : TIME_MAX - Number.parseInt(newest.slice(OWN_NOTES.length), 10);
}

/** Records that the promotion which opens `epoch` lost nothing. */
export function noteSwitchover(tx: Tx, epoch: EpochStart): void {
  tx.put(SWITCHOVERS + epoch.id, EMPTY);
}

/** Records that a warm standby opens `epoch` as planned. No write is known to be lost, but its source cannot confirm that. */
export function noteCutOver(tx: Tx, epoch: EpochStart): void {
  tx.put(CUT_OVERS + epoch.id, EMPTY);
}

/** The IDs of the epochs that began with a switchover or a cut-over. */
export async function plannedEpochs(tx: ReadTx): Promise<ReadonlySet<string>> {
  return new Set([...(await tx.list(SWITCHOVERS)), ...(await tx.list(CUT_OVERS))]);
}

/**
 * Whether a promotion other than a switchover has opened one of `epochs`. Entries that stand for restores (see `withRestores`)
 * are ignored.
 */
export async function hasFailedOver(tx: ReadTx, epochs: readonly EpochStart[]): Promise<boolean> {
  for (const { id } of epochs.slice(1).reverse())
    if (!id.includes('@') && (await tx.get(SWITCHOVERS + id)) === undefined) return true;
  return false;
}

/** How many times this cluster has restored a backup or snapshot; undefined if there are too many to count. */
export async function restoreCount(tx: ReadTx): Promise<number | undefined> {
  const { length } = await tx.scan(OWN_NOTES, NOTES_MAX);
  return length < NOTES_MAX ? length : undefined;
}

/** The keys of the notes that former primaries have copied here. */
export async function inheritedNotes(tx: ReadTx): Promise<readonly string[]> {
  const own = new Set(await noteNames(tx, OWN_NOTES));
  return (await noteNames(tx, NOTES)).filter((note) => !own.has(note)).map((note) => NOTES + note);
}

/** The IDs of the epochs in which this cluster has restored a backup or snapshot. */
export async function epochsWithRestore(tx: ReadTx): Promise<readonly string[]> {
  return (await tx.scan(OWN_NOTES, NOTES_MAX)).map((key) => key.slice(key.indexOf('@') + 1));
}

/**
 * Marks this cluster as a copy: another cluster may serve with the same data, so this one must not take over the performance
 * replication role that the data contains.
 */
export const COPY_NOTE: Entry = { key: `${COPY_NOTES}note`, value: EMPTY };

/** Deletes `COPY_NOTE`, and returns whether it existed. */
export async function takeCopyNote(tx: Tx): Promise<boolean> {
  const found = await tx.scan(COPY_NOTES, 1);
  for (const key of found) tx.delete(key);
  return found.length > 0;
}

/**
 * Returns the notes of all restores, oldest first. `copy` is called to replicate each new one to the secondaries. New ones are
 * left out if there is no mount of one of `types`, so that the restored data keeps its Merkle root.
 */
export async function readRestores(
  store: Store,
  types: readonly string[],
  copy?: (tx: Tx, key: string) => Promise<void>,
): Promise<readonly string[]> {
  return store.transact(async (tx) => {
    const known = await noteNames(tx, NOTES);
    const fresh = (await noteNames(tx, OWN_NOTES)).filter((note) => !known.includes(note));
    if (fresh.length === 0 || !(await isAnyMounted(tx, types))) return known.reverse();
    for (const note of fresh) await copy?.(tx, NOTES + note);
    return [...known, ...fresh].sort().reverse();
  });
}

/** Returns `epochs` with each restore inserted after the epoch in which it happened. */
export function withRestores(epochs: readonly EpochStart[], notes: readonly string[]): readonly EpochStart[] {
  if (notes.length === 0) return epochs;
  const restores = notes.map((id) => ({ id, time: TIME_MAX - Number.parseInt(id, 10) }));
  return epochs.flatMap((epoch) => [epoch, ...restores.filter(({ id }) => id.endsWith(epoch.id))]);
}

async function noteNames(tx: ReadTx, prefix: string): Promise<string[]> {
  return (await tx.scan(prefix, NOTES_MAX)).map((key) => key.slice(prefix.length));
}

async function isAnyMounted(tx: ReadTx, types: readonly string[]): Promise<boolean> {
  for (const value of types) {
    if ((await mountsInCluster(tx, 'mounts', { order: 'type', value }, '', 1)).length > 0) return true;
  }
  return false;
}

/**
 * Records the storage areas in which this cluster's restores have lost writes. The entry outlives the stranded sets, which an
 * operator may drop. Each restore also leaves a marker entry, its note, which is copied to the secondaries with the losses.
 *
 * Invariant: the entry applies only while it covers every restore. A restore by an older version, or of another cluster's data,
 * makes the losses unknown.
 */

import { type MountEntry, uuidStem } from '../../model/mounts/mount.ts';
import { getJson, parseJsonEntry, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { ownStrandedRows, walEntriesIn } from '../skeleton/stranded/rows.ts';
import type { StrandedSet } from '../skeleton/stranded/set.ts';
import { inheritedNotes, restoreCount } from './restores.ts';

/** A storage area whose items clients hold: a mount, tokens or leases. */
export type StorageArea = Pick<MountEntry, 'uuid'> | 'token' | 'lease';

/** The names of the areas with lost writes. */
export type RestoreLosses = readonly string[] | 'unknown';

type Row = { readonly restores: number; readonly areas: readonly string[] };

const LOSSES_KEY = 'own/core/restore-losses';
const AREAS_MAX = 1000;

const AREA_KEY = /^(?:shared|local)\/(?:(token|lease)|(?:logical|auth)\/([^/]+))\//;
/** A lost mount may be enabled again under another UUID, and its clients then send their requests there. */
const MOUNT_TABLE_KEY = /^(?:shared|local)\/core\/(?:mounts|auth)/;

/** Whether a restore, on this cluster or on a former primary, may have lost writes in `area`. */
export async function restoreMayHaveLost(tx: ReadTx, area: StorageArea): Promise<boolean> {
  const name = typeof area === 'string' ? area : uuidStem(area.uuid);
  const inherited = await Promise.all((await inheritedNotes(tx)).map((key) => tx.get(key)));
  const ofOthers = inherited.map((note) => (note?.length ? parseJsonEntry<RestoreLosses>(note) : 'unknown'));
  return [await loadLosses(tx), ...ofOthers].some((losses) => losses === 'unknown' || losses.includes(name));
}

/**
 * Stores the replicated note of a restore at `key`, with the losses so far. Releases up to 0.4.0 store an empty one, and read
 * only its key.
 */
export async function copyNote(tx: Tx, key: string): Promise<void> {
  putJson(tx, key, await loadLosses(tx));
}

/** Returns the losses of all restores, including the one that is about to strand `set`. */
export async function lossesWith(store: Store, set: StrandedSet | undefined): Promise<RestoreLosses> {
  const before = await store.read(loadLosses);
  if (set === undefined || before === 'unknown') return before;
  if (!set.complete) return 'unknown';
  const areas = new Set(before);
  for await (const { ops } of walEntriesIn(ownStrandedRows(store), set)) {
    for (const { key } of ops) {
      const [, kind, uuid] = AREA_KEY.exec(key) ?? [];
      const name = uuid === undefined ? kind : uuidStem(uuid);
      if (name !== undefined) areas.add(name);
      if (MOUNT_TABLE_KEY.test(key) || areas.size > AREAS_MAX) return 'unknown';
    }
  }
  return [...areas];
}

/** Stores the losses. `tx` must already contain the restore's note. */
export async function storeLosses(tx: Tx, areas: RestoreLosses): Promise<void> {
  const restores = await restoreCount(tx);
  if (areas === 'unknown' || restores === undefined) tx.delete(LOSSES_KEY);
  else putJson(tx, LOSSES_KEY, { restores, areas } satisfies Row);
}

async function loadLosses(tx: ReadTx): Promise<RestoreLosses> {
  const { restores, areas } = (await getJson<Row>(tx, LOSSES_KEY)) ?? { restores: 0, areas: [] };
  return restores === (await restoreCount(tx)) ? areas : 'unknown';
}

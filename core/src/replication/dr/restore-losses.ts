/**
 * Where the restores of this cluster have lost writes. The entry outlasts the stranded sets, which an operator may drop.
 *
 * Invariant: it applies only while it covers every restore. One by an older version, or of another cluster's data, makes the losses unknown.
 */

import { type MountEntry, uuidStem } from '../../model/mounts/mount.ts';
import { getJson, parseJsonEntry, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { ownStrandedRows, walEntriesIn } from '../skeleton/stranded/rows.ts';
import type { StrandedSet } from '../skeleton/stranded/set.ts';
import { inheritedNotes, restoreCount } from './restores.ts';

/** A part of the storage with items that clients hold. */
export type Area = Pick<MountEntry, 'uuid'> | 'token' | 'lease';

/** The names of the areas with lost writes. */
export type Losses = readonly string[] | 'unknown';

type Row = { readonly restores: number; readonly areas: readonly string[] };

const LOSSES_KEY = 'own/core/restore-losses';
const AREAS_MAX = 1000;

const AREA_KEY = /^(?:shared|local)\/(?:(token|lease)|(?:logical|auth)\/([^/]+))\//;
/** A lost mount may be enabled again under another UUID, and its clients then send their requests there. */
const MOUNT_TABLE_KEY = /^(?:shared|local)\/core\/(?:mounts|auth)/;

export async function restoreMayHaveLost(tx: ReadTx, area: Area): Promise<boolean> {
  const name = typeof area === 'string' ? area : uuidStem(area.uuid);
  const inherited = await Promise.all((await inheritedNotes(tx)).map((key) => tx.get(key)));
  const ofOthers = inherited.map((note) => (note?.length ? parseJsonEntry<Losses>(note) : 'unknown'));
  return [await loadLosses(tx), ...ofOthers].some((losses) => losses === 'unknown' || losses.includes(name));
}

/** Stores a note for the secondaries, with the losses so far. Releases up to 0.4.0 store an empty one, and read only its key. */
export async function copyNote(tx: Tx, key: string): Promise<void> {
  putJson(tx, key, await loadLosses(tx));
}

/** Those of all restores, with the one that is about to strand `set`. */
export async function lossesWith(store: Store, set: StrandedSet | undefined): Promise<Losses> {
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

/** `tx` must have the note of the restore. */
export async function storeLosses(tx: Tx, areas: Losses): Promise<void> {
  const restores = await restoreCount(tx);
  if (areas === 'unknown' || restores === undefined) tx.delete(LOSSES_KEY);
  else putJson(tx, LOSSES_KEY, { restores, areas } satisfies Row);
}

async function loadLosses(tx: ReadTx): Promise<Losses> {
  const { restores, areas } = (await getJson<Row>(tx, LOSSES_KEY)) ?? { restores: 0, areas: [] };
  return restores === (await restoreCount(tx)) ? areas : 'unknown';
}

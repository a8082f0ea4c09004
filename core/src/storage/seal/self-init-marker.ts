/**
 * In a self-initialization, a node initializes and configures an empty cluster from its configuration file. The first commit of a
 * self-initialization stores the ID of its process, and the last one deletes it. In between only that process may become active,
 * so data that a failure or a crash has left half configured is never served. Snapshots and secondaries would not get the marker,
 * so no data is copied to them meanwhile.
 */
import { Fault } from '../../base/refusal.ts';
import { getJson, putJson } from '../barrier/json-entry.ts';
import type { ReadTx, Tx } from '../barrier/store.ts';
import { type Feature, featureKey } from '../ledger/features.ts';
import type { Reading } from '../ledger/ledger.ts';
import type { EntryReader } from './seal-config.ts';

const KEY = 'own/core/self-initialization';

/**
 * A storage feature (a stored flag in the format). It is set as long as the marker is stored, so that versions that do not know
 * the marker refuse the storage.
 */
export const UNFINISHED_FEATURE: Feature = 'local-unfinished-initialization';

export const UNFINISHED =
  'the self-initialization of this storage has not finished, so it is not served. Unless another node is still running it, correct the cause, empty the storage, and start again';

export type SelfInitRun = { readonly processId: string; readonly time: number; readonly software: string };

export function markUnfinished(tx: Tx, { processId, ...firstUse }: SelfInitRun): void {
  putJson(tx, featureKey(UNFINISHED_FEATURE), firstUse);
  putJson(tx, KEY, { processId });
}

export function markFinished(tx: Tx): void {
  tx.delete(KEY);
  tx.delete(featureKey(UNFINISHED_FEATURE));
}

/** Whether the marker is stored. It needs no key. */
export async function isUnfinished(ledger: EntryReader): Promise<boolean> {
  return (await ledger.begin().get(KEY)) !== undefined;
}

/** Like `isUnfinished`, for the active node, which knows it without a read. */
export function isInitializing(ledger: Pick<Reading, 'features'>): boolean {
  return ledger.features().includes(UNFINISHED_FEATURE);
}

/** Throws Fault if another process has left a self-initialization unfinished. */
export async function mustBeFinishedOrOwn(tx: ReadTx, processId: string): Promise<void> {
  const marker = await getJson<{ readonly processId: string }>(tx, KEY);
  if (marker !== undefined && marker.processId !== processId) throw new Fault(UNFINISHED);
}

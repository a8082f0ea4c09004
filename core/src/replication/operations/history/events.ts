/** The events of this cluster, in the order it observed them. One row, below the history's prefix, holds the most recent ones. */

import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

export type EventLevel = 'info' | 'warn' | 'error';

export type ClusterEvent = {
  /** Wall clock, ms since 1970. */
  readonly time: number;
  readonly kind: string;
  readonly level: EventLevel;
  /** Callers without a token can read it, so it contains no secret and no path of this host. */
  readonly text: string;
};

export type Change = readonly [kind: string, level: EventLevel, text: string];

export const EVENTS_MAX = 500;
export const EVENT_CHARACTERS_MAX = 400;

const EVENTS_KEY = 'events';

/** Returns the stored events, followed by those of `unsaved` that no commit has added meanwhile. */
export async function readEvents(
  tx: ReadTx,
  unsaved: readonly ClusterEvent[],
): Promise<readonly ClusterEvent[]> {
  const stored = (await getJson<readonly ClusterEvent[]>(tx, EVENTS_KEY)) ?? [];
  const isNew = (event: ClusterEvent) =>
    !stored.some(({ time, text }) => time === event.time && text === event.text);
  return [...stored, ...unsaved.filter(isNew)].slice(-EVENTS_MAX);
}

export async function saveEvents(tx: Tx, unsaved: readonly ClusterEvent[]): Promise<void> {
  if (unsaved.length > 0) putJson(tx, EVENTS_KEY, await readEvents(tx, unsaved));
}

/**
 * Tombstones record what was deleted on purpose in a performance replication set. Other clusters have local data below shared
 * objects, and an object that a promotion or a restore has lost looks like a deleted one there. They remove that data only for a
 * tombstone.
 *
 * A tombstone counts only while its object is absent, so putting the object back need not remove it.
 */

import type { Env, Signal } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import { isInSet, isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { namespaceById } from '../namespaces/registry.ts';

type Kind = 'namespace' | 'mount' | 'entity' | 'approle';

type Tombstone = {
  /** Set for a namespace. */
  readonly parentId?: string;
  /** When `expireTombstones` first saw it, ms since 1970. */
  readonly seen?: number;
};

export const TOMBSTONES = 'shared/core/tombstones/';

/** How long a tombstone is kept. A secondary that is offline for longer retains its data until an operator discards it. */
const KEPT_MS = 90 * 24 * 3_600_000;
const KEYS_PER_STEP_MAX = 200;

/** Records a deletion. It does nothing on a cluster that has never used performance replication. */
export async function addTombstone(tx: Tx, kind: Kind, id: string, tombstone: Tombstone = {}): Promise<void> {
  if (await isInSet(tx)) putJson(tx, `${TOMBSTONES}${kind}.${id}`, tombstone);
}

export function findTombstone(tx: ReadTx, kind: Kind, id: string): Promise<Tombstone | undefined> {
  return getFrozenJson<Tombstone>(tx, `${TOMBSTONES}${kind}.${id}`);
}

export async function hasTombstone(tx: ReadTx, kind: Kind, id: string): Promise<boolean> {
  return (await findTombstone(tx, kind, id)) !== undefined;
}

/** Whether the namespace is deleted, or its deletion is in progress. */
export async function isNamespaceDeleted(tx: ReadTx, id: string): Promise<boolean> {
  const entry = await namespaceById(tx, id);
  return entry === undefined ? hasTombstone(tx, 'namespace', id) : entry.isDeleting === true;
}

/** Deletes old tombstones, in one pass over all. A wrong clock can only make a secondary retain more data. */
export async function expireTombstones(
  store: Store,
  env: Pick<Env, 'clock' | 'timers'>,
  signal: Signal,
): Promise<void> {
  const pace = paceOf(env);
  for (let next: string | undefined = TOMBSTONES; next !== undefined && !signal.aborted; await pace()) {
    const after: string = next;
    next = await store.transact(async (tx) => {
      const now = env.clock.now();
      const keys = (await isSetReadOnly(tx)) ? [] : await tx.scan(TOMBSTONES, KEYS_PER_STEP_MAX, after);
      for (const key of keys) {
        const tombstone = await getFrozenJson<Tombstone>(tx, key);
        if (tombstone?.seen === undefined) putJson(tx, key, { ...tombstone, seen: now });
        else if (now - tombstone.seen > KEPT_MS) tx.delete(key);
      }
      return keys[KEYS_PER_STEP_MAX - 1];
    });
  }
}

/**
 * Tracks late writes. A late write is a forwarded write that was acknowledged before it reached this performance secondary. Only
 * the active node knows whose it is (`forwarding/freshness.ts`), so standby nodes forward every read until it has arrived.
 */

import { reachedPositionOf } from '../../../replication/performance/protocol/position.ts';
import { loadProgress, ROWS_PREFIX } from '../../../replication/performance/rows.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Core } from '../core.ts';
import { replicatedIndex } from './index-header.ts';

const KEY = `${ROWS_PREFIX}late-write`;

/**
 * `index` is the write's position in the primary's WAL, encoded with its epochs as in X-Vault-Index, in decimal. `time` is the
 * Unix time of the response in ms.
 */
type LateWrite = { readonly index: string; readonly time: number };

/**
 * Stores the marker of a late write. `index` is in the primary's WAL. Never rejects: the write has succeeded, and its client must
 * get that result.
 */
export async function storeLateWrite(core: Core, index: number): Promise<void> {
  const { barrier, config, env, replication, store } = core;
  if (!config.haEnabled) return;
  await store
    .transact(async (tx) => {
      const here = await reachedPositionOf(tx, barrier, replication.performance.roles.running());
      const earlier = BigInt((await getFrozenJson<LateWrite>(tx, KEY))?.index ?? 0);
      const late = replicatedIndex({ ...here, index });
      putJson(tx, KEY, { index: String(late > earlier ? late : earlier), time: env.clock.now() });
    })
    .catch(() => undefined);
}

/**
 * Whether a late write has yet to arrive. A primary that has lost the write never reaches its index, so it is enough to have
 * everything that the primary had at a later time.
 */
export async function lacksLateWrite({ barrier }: Core, tx: ReadTx): Promise<boolean> {
  const late = await getFrozenJson<LateWrite>(tx, KEY);
  if (late === undefined || ((await loadProgress(tx)).completeAt ?? 0) > late.time) return false;
  return replicatedIndex(await reachedPositionOf(tx, barrier, undefined)) < BigInt(late.index);
}

/** Clearing away secret ids whose time is over or whose role is gone, in bounded steps. They are dead before. */
import type { Store } from '../../barrier/store.ts';
import { viewOf } from '../../barrier/view.ts';
import type { Env, Signal } from '../../base/env.ts';
import { localPrefix, mountPrefix } from '../../mounts/mount.ts';
import { mountsForJob } from '../../mounts/walk.ts';
import { clearSecretIds, hasDeadSecretIds } from './secret-id.ts';

/** A secret id is three rows. */
const SECRET_IDS_PER_STEP_MAX = 500;

/** One round of all mounts. Returns how much it did; 0 when there is nothing. */
export async function expireSecretIds(store: Store, env: Env, signal?: Signal): Promise<number> {
  let cleared = 0;
  for await (const mount of mountsForJob(store, env, { table: 'auth', type: 'approle' }, signal)) {
    // The next round of many mounts is far off, so all that has ended by now goes in this one.
    const now = env.clock.now();
    for (const prefix of new Set([mountPrefix(mount), localPrefix(mount)])) {
      while (!signal?.aborted && (await store.read((tx) => hasDeadSecretIds(viewOf(tx, prefix), now)))) {
        cleared += await store.transact((tx) =>
          clearSecretIds(viewOf(tx, prefix), now, SECRET_IDS_PER_STEP_MAX),
        );
      }
    }
  }
  return cleared;
}

/** Rotation by time: keys with an auto_rotate_period get a new version when their latest is that old. */
import type { Store } from '../../barrier/store.ts';
import { viewOf } from '../../barrier/view.ts';
import type { Env, Signal } from '../../base/env.ts';
import { mountPrefix } from '../../mounts/mount.ts';
import { mountsForJob } from '../../mounts/walk.ts';
import { ItemFailure } from './failure.ts';
import { getKey, getVersions, type Key, listKeys } from './key.ts';
import { nextVersion, putNext } from './rotate.ts';

/** Keys that one transaction looks at. */
const KEYS_PER_STEP_MAX = 256;

/** Rotations come one at a time, and wait behind no request of their mount. */
const TURN = 'rotation of transit keys';

/** When the latest version of `key` has to be replaced; undefined is never. */
async function dueTime(view: Parameters<typeof getKey>[0], key: Key): Promise<number | undefined> {
  if (key.softDeleted || key.autoRotatePeriodMs === 0 || (key.imported && !key.allowImportedRotation))
    return undefined;
  const latest = (await getVersions(view, key.name, [key.latestVersion])).get(key.latestVersion);
  return latest && latest.creationTime + key.autoRotatePeriodMs;
}

/** Rotates every key of every mount that is due. Returns how many. */
export async function rotateDueKeys(store: Store, env: Env, signal: Signal): Promise<number> {
  let rotated = 0;
  for await (const mount of mountsForJob(store, env, { table: 'mounts', type: 'transit' }, signal)) {
    const prefix = mountPrefix(mount);
    let from = '';
    for (let isMore = true; isMore && !signal.aborted; ) {
      const page = { after: from, limit: KEYS_PER_STEP_MAX };
      const names = await store.read((tx) => listKeys(viewOf(tx, prefix), page));
      for (const name of names) {
        if (!signal.aborted && (await rotateIfDue(store, env, signal, prefix, name))) rotated += 1;
      }
      from = names.at(-1) ?? '';
      isMore = names.length === KEYS_PER_STEP_MAX;
    }
  }
  return rotated;
}

/** The new version is made between two transactions, for an RSA key takes seconds. */
async function rotateIfDue(
  store: Store,
  env: Env,
  signal: Signal,
  prefix: string,
  name: string,
): Promise<boolean> {
  const found = await store.read(async (tx) => {
    const key = await getKey(viewOf(tx, prefix), name);
    const due = key && (await dueTime(viewOf(tx, prefix), key));
    return due !== undefined && due <= env.clock.now() ? key : undefined;
  });
  if (found === undefined) return false;
  try {
    const version = await nextVersion({ env, signal, turn: TURN }, found);
    return await store.transact(async (tx) => {
      const view = viewOf(tx, prefix);
      const key = await getKey(view, name);
      // Somebody else rotated, changed or deleted it meanwhile.
      if (key === undefined || JSON.stringify(key) !== JSON.stringify(found)) return false;
      putNext(view, key, version);
      return true;
    });
  } catch (failure) {
    if (!(failure instanceof ItemFailure)) throw failure;
    env.log.write('warn', 'could not rotate a transit key', { key: name, reason: failure.text });
    return false;
  }
}

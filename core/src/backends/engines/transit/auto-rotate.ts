/** Rotation by time: keys with an auto_rotate_period get a new version when their latest is that old. */

import { sameJson } from '../../../base/json.ts';
import { hasElapsed } from '../../../base/steady-clock.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import type { JobContext } from '../../../model/logical/instance.ts';
import { ItemFailure } from './failure.ts';
import { getKey, getVersions, type Key, listKeys } from './key.ts';
import { nextVersion, putNext } from './rotate.ts';

/** The number of keys that one transaction checks. */
const KEYS_PER_STEP_MAX = 256;

/** The queue for rotations: they run one at a time, and never wait behind a request of their mount. */
const ROTATION_QUEUE = 'rotation of transit keys';

/** Whether the latest version of `key` has to be replaced. */
async function isDue(view: Parameters<typeof getKey>[0], key: Key, now: number): Promise<boolean> {
  if (key.softDeleted || key.autoRotatePeriodMs === 0 || (key.imported && !key.allowImportedRotation))
    return false;
  const latest = (await getVersions(view, key.name, [key.latestVersion])).get(key.latestVersion);
  return latest !== undefined && hasElapsed(latest.creationTime, key.autoRotatePeriodMs, now);
}

export const autoRotation: BackendJob = {
  name: 'rotation of transit keys',
  // The shortest auto_rotate_period is an hour.
  intervalMs: 60_000,
  async step(job) {
    const { instance, signal } = job;
    let from = '';
    for (let isMore = true; isMore && !signal.aborted;) {
      const page = { after: from, limit: KEYS_PER_STEP_MAX };
      const names = await instance.store.read(async (tx) => listKeys(await instance.view(tx), page));
      for (const name of names) if (!signal.aborted) await rotateIfDue(job, name);
      from = names.at(-1) ?? '';
      isMore = names.length === KEYS_PER_STEP_MAX;
    }
  },
};

/** The new version is generated between two transactions, because an RSA key takes seconds. */
async function rotateIfDue({ instance, env, signal }: JobContext, name: string): Promise<void> {
  const { store } = instance;
  const found = await store.read(async (tx) => {
    const view = await instance.view(tx);
    const key = await getKey(view, name);
    return key && (await isDue(view, key, env.clock.now())) ? key : undefined;
  });
  if (found === undefined) return;
  try {
    const version = await nextVersion({ env, signal, queueKey: ROTATION_QUEUE }, found);
    await store.transact(async (tx) => {
      const view = await instance.view(tx);
      const key = await getKey(view, name);
      // Another request rotated, changed or deleted it meanwhile.
      if (key === undefined || !sameJson(key, found)) return;
      putNext(view, key, version);
    });
  } catch (failure) {
    if (!(failure instanceof ItemFailure)) throw failure;
    env.log.write('warn', 'could not rotate a transit key', { key: name, reason: failure.text });
  }
}

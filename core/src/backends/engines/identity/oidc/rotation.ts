/** Rotates the keys of identity tokens when they are due. */

import type { Env, Signal } from '../../../../base/env.ts';
import { hasElapsed } from '../../../../base/steady-clock.ts';
import type { Store } from '../../../../storage/barrier/store.ts';
import { getNamedKey, listNamedKeys, type NamedKey, newPair, putNamedKey, rotated } from './named-key.ts';

const ROTATION_QUEUE = 'rotation of the keys of identity tokens';

/** Rotates every named key that is due. */
export async function rotateDueKeys(store: Store, env: Env, signal: Signal): Promise<void> {
  for (const name of await store.read(listNamedKeys)) {
    if (signal.aborted) break;
    const key = await store.read((tx) => getNamedKey(tx, name));
    if (key?.pairs === undefined || !isDue(key, env.clock.now())) continue;
    // Key generation is slow, so it runs outside the transaction.
    const next = await newPair({ env, signal, queueKey: ROTATION_QUEUE }, key.algorithm);
    await store.transact(async (tx) => {
      const now = env.clock.now();
      const current = await getNamedKey(tx, name);
      if (current?.pairs === undefined || !isDue(current, now)) return;
      if (current.algorithm !== key.algorithm) return;
      putNamedKey(tx, name, rotated({ ...current, pairs: current.pairs }, next, now));
    });
  }
}

function isDue({ nextRotation, rotationPeriodMs }: NamedKey, now: number): boolean {
  return hasElapsed(nextRotation - rotationPeriodMs, rotationPeriodMs, now);
}

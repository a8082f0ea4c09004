/**
 * Records when this cluster received each rotated root key. A backup file that is dated later must be authenticated with that
 * key.
 */
import type { BarrierControl } from '../storage/barrier/barrier.ts';
import { getJson, putJson } from '../storage/barrier/json-entry.ts';
import { isInSet } from '../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../storage/barrier/store.ts';
import { KEY_PROOFS_MAX, rotationsOf } from './link/rotation.ts';
import type { RenewalDeps } from './skeleton/renewal/follow-up.ts';

type RotationTime = { readonly id: string; readonly generation: number; readonly time: number };

/** Newest first. A restore in place keeps it. */
const TIMES_KEY = 'own/core/rotation-times';
/** A rotation is dated before its commit, and a file may be written in between. */
const COMMIT_MS_MAX = 10_000;

/** Stores the time of the current root key's rotation, unless it is stored already. */
export async function noteRotationTime({ env, barrier }: RenewalDeps, tx: Tx): Promise<void> {
  const { id, time, generation, retired } = barrier.rootKeyInfo();
  if (time === undefined) return;
  const stored = await timesIn(tx);
  if (stored[0]?.id === id) return;
  // Drop rotations that a failover has lost: the promoted cluster wrote its backups without them.
  const known = stored.filter((one) => one.generation < generation && retired.includes(one.id));
  // A performance secondary writes its backups under the former key until the rotation reaches it.
  const since = (await isInSet(tx)) ? Math.max(time, env.clock.now()) : time;
  putJson(tx, TIMES_KEY, [{ id, generation, time: since }, ...known].slice(0, KEY_PROOFS_MAX));
}

/** The ID of the root key at `time`. Undefined before the first rotation that this cluster has noted. */
export async function rotationAt(barrier: BarrierControl, time: number): Promise<string | undefined> {
  const recent = rotationsOf(barrier).slice(0, KEY_PROOFS_MAX);
  if (recent.length === 0) return undefined;
  const known = await barrier.read(timesIn);
  return known.find((one) => recent.includes(one.id) && one.time + COMMIT_MS_MAX < time)?.id;
}

async function timesIn(tx: ReadTx): Promise<readonly RotationTime[]> {
  return (await getJson<readonly RotationTime[]>(tx, TIMES_KEY)) ?? [];
}

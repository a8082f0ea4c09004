/**
 * A failover can lose a rotation. The replication set then runs on a root key that was retired, perhaps because it had leaked.
 * Each cluster that learns of this stores the key's ID, and warns for as long as that is its root key.
 */
import type { Env } from '../../../base/env.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { REPLICATION_TEXT } from '../texts.ts';

export type LostRotationDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  recordEvent(kind: string, level: 'warn', text: string): void;
};

/** Unless `isLost`, this cluster's own primary has retired the key, and the rotation is about to be applied. */
type Retired = { readonly id: string; readonly isLost: boolean };

const RETIRED_KEY = 'own/replication/retired-root-key';

export const LOST_ROTATION_WARNING = `${REPLICATION_TEXT.lostRotation} ${REPLICATION_TEXT.rotateAgain}`;

/** Whether another cluster, or this one before it rejoined, has replaced this cluster's root key. */
export async function hasRetiredRootKey(barrier: BarrierControl): Promise<boolean> {
  return (await barrier.read((tx) => getJson<Retired>(tx, RETIRED_KEY)))?.id === barrier.rootKeyInfo().id;
}

/** Records a retired root key, and returns whether that is new. */
export function noteRetired(barrier: BarrierControl, retired: Retired): Promise<boolean> {
  return barrier.transact(async (tx) => {
    const known = await getJson<Retired>(tx, RETIRED_KEY);
    if (known?.id === retired.id && known.isLost === retired.isLost) return false;
    putJson(tx, RETIRED_KEY, retired);
    return true;
  });
}

/** Whether the secondary has retired its primary's root key. Both lists are newest first. */
export function isRotationLost(
  ofPrimary: readonly string[] = [],
  ofSecondary: readonly string[] = [],
): boolean {
  return ofSecondary.slice(1).some((id) => id === ofPrimary[0]);
}

/**
 * Reports a lost rotation, on either side, before the secondary returns to the primary's root key `id`. Does nothing unless that
 * key was retired.
 */
export async function reportLostRotation(
  { env, barrier, recordEvent }: LostRotationDeps,
  id: string,
  ofSecondary: readonly string[] | undefined,
): Promise<void> {
  if (!isRotationLost([id], ofSecondary) || !(await noteRetired(barrier, { id, isLost: true }))) return;
  env.log.named('replication').write('warn', LOST_ROTATION_WARNING, { root_key_id: id });
  recordEvent('rotation-lost', 'warn', LOST_ROTATION_WARNING);
}

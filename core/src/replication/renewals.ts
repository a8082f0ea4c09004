/**
 * Tracks which credentials must still be replaced after a root key rotation: the CAs and certificates of both kinds of
 * replication, and last the password salt. Rotated passwords are derived with that salt, which is derived from the root key. The
 * `active` salt changes only after all certificates are renewed. The `known` salts are tried to recover a password that a
 * failover lost.
 */

import { toHex, utf8 } from '../base/bytes.ts';
import type { Scope } from '../base/scope.ts';
import {
  LOCAL_SALT_KEY,
  loadOwnSalts,
  PASSWORD_SALTS_KEY,
  SHARED_SALT_KEY,
} from '../model/logical/password-salts.ts';
import type { BarrierControl } from '../storage/barrier/barrier.ts';
import { getJson, putJson } from '../storage/barrier/json-entry.ts';
import { isSetReadOnly } from '../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../storage/barrier/store.ts';
import { listSecondaries } from './dr/known-secondaries.ts';
import { readRole } from './dr/role-store.ts';
import { type EnrolledSecondary, unrenewed } from './link/enroll/registry.ts';
import { rotationOf, rotationsOf } from './link/rotation.ts';
import { loadRole, SECONDARIES } from './performance/rows.ts';
import { noteRotationTime } from './rotation-times.ts';
import { followRotations, type RenewalDeps } from './skeleton/renewal/follow-up.ts';

/** The number of known salts is limited, because each adds a sequence of passwords to try after a failover. */
const SALTS_MAX = 4;
const SALT_LABEL = utf8('holdfast password salt v1');

/** Lists the credentials that have not been renewed since the last root key rotation, by their names in `sys/key-status`. */
export async function pendingCredentials(barrier: BarrierControl, tx: ReadTx): Promise<readonly string[]> {
  const rotation = rotationOf(barrier);
  if (rotation === undefined) return [];
  const isSalted = (await loadOwnSalts(tx)).active === saltsOf(barrier)[0];
  return [...(await pendingLinks(tx, rotation)), ...(isSalted ? [] : ['password-seeds'])];
}

/** Renews the salts after each rotation, until `scope` ends. Call the returned function when the role or the data has changed. */
export function renewPasswordSalts(deps: RenewalDeps, scope: Scope): () => void {
  const { barrier } = deps;
  return followRotations(deps, scope, 'the seeds of rotated passwords', (rotation) =>
    barrier.transact(async (tx) => {
      const all = saltsOf(barrier);
      const known = all.slice(0, SALTS_MAX);
      if (rotation !== rotationOf(barrier)) return false;
      await noteRotationTime(deps, tx);
      const before = await loadOwnSalts(tx);
      // If there is no rotation, any stored salts belong to one that a failover lost, or to replaced data.
      const isReady =
        rotation === undefined ||
        before.active === known[0] ||
        (await pendingLinks(tx, rotation)).length === 0;
      const after = { known, active: isReady ? known[0] : all.find((salt) => salt === before.active) };
      if (JSON.stringify(after) !== JSON.stringify(before)) putJson(tx, PASSWORD_SALTS_KEY, after);
      // Replicate an active salt that is about to drop out of the known ones. Do so one rotation early, so that no secondary gets
      // the rotation that drops it before this entry.
      if (all.length >= SALTS_MAX && !barrier.ledger.frozen())
        await replicateSalt(
          tx,
          all.slice(SALTS_MAX - 1).find((salt) => salt === after.active),
        );
      return isReady;
    }),
  );
}

async function replicateSalt(tx: Tx, salt: string | undefined): Promise<void> {
  const key = (await isSetReadOnly(tx)) ? LOCAL_SALT_KEY : SHARED_SALT_KEY;
  if ((await getJson<string>(tx, key)) === salt) return;
  if (salt === undefined) tx.delete(key);
  else putJson(tx, key, salt);
}

function saltsOf(barrier: BarrierControl): readonly string[] {
  const macs = rotationsOf(barrier).flatMap((id) => barrier.rootMac(SALT_LABEL, id) ?? []);
  return macs.map((mac) => toHex(mac));
}

/** Lists the replication CAs and certificates that have not been renewed since `rotation`. */
async function pendingLinks(tx: ReadTx, rotation: string): Promise<readonly string[]> {
  const dr = await readRole(tx);
  // A DR secondary rotates no password, and the performance role in its data is not its own.
  if (dr.mode === 'secondary' || dr.mode === 'bootstrapping') return [];
  const kinds = [
    { kind: 'dr', role: dr, secondaries: await listSecondaries(tx) },
    { kind: 'performance', role: await loadRole(tx), secondaries: await SECONDARIES.list(tx) },
  ];
  return kinds.flatMap(({ kind, role, secondaries }) => [
    ...(role.mode === 'primary' && role.rotation !== rotation ? [`${kind}-ca`] : []),
    ...(role.mode === 'secondary' && role.link && role.link.rotation !== rotation ? [`${kind}-link`] : []),
    ...unrenewed<EnrolledSecondary>(secondaries, rotation).map(({ id }) => `${kind}-secondary:${id}`),
  ]);
}

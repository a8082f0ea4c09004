/**
 * Re-encrypts the keyring of restored data under the cluster's current root key. An in-place restore keeps that key, so the
 * cluster's nodes, secondaries and key services need no change.
 */
import { assert } from '../../base/assert.ts';
import { wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import type { BarrierControl } from '../barrier/barrier.ts';
import { readSealEntries } from './seal-entries.ts';
import { bridged } from './sealed-root-key.ts';
import { putShareEntries, resealed, type ShareEntries, sealedShares } from './sealed-shares.ts';

/**
 * `present` is the barrier of the running cluster, and `restored` that of the restored data, unsealed with a root key that
 * `present` still holds. This re-encrypts `restored` under the current root key. `shares` says whose key shares open it
 * afterwards. Call it before any other write to `restored`, while `present` accepts no writes.
 */
export async function reencryptUnderCurrentKey(
  env: Env,
  present: BarrierControl,
  restored: BarrierControl,
  shares: 'present' | 'restored',
): Promise<void> {
  const isSameKey = present.rootKeyInfo().id === restored.rootKeyInfo().id;
  const stored = await readSealEntries((shares === 'present' ? present : restored).ledger);
  if (isSameKey && (shares === 'restored' || stored === undefined)) return;
  assert(stored !== undefined, 'unsealed data has seal entries');
  const entries = shares === 'present' ? stored : forPresentKey(env, stored, present, restored);
  await restored.takeRootKeyOf(present, (tx) => putShareEntries(tx, entries));
}

/**
 * Returns seal entries with which the restored key shares yield the current root key. That key is encrypted to the shares' public
 * key, or if that is unknown, under the old root key.
 */
function forPresentKey(
  env: Env,
  entries: ShareEntries,
  present: BarrierControl,
  restored: BarrierControl,
): ShareEntries {
  const [then, now] = [restored.rootKey(), present.rootKey()];
  try {
    return (
      resealed(env.crypto, sealedShares(env.crypto, entries, then), now) ?? {
        config: entries.config,
        sealedRootKey: bridged(env, entries.sealedRootKey, then, now),
      }
    );
  } finally {
    [then, now].forEach(wipe);
  }
}

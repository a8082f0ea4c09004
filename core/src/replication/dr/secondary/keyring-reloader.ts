/** Reloads the barrier's keyring after replication has changed the stored one. */

import { wipe } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { Refusal } from '../../../base/refusal.ts';
import { openBox } from '../../../base/sealed-box.ts';
import { type BarrierControl, KEYRING_KEY, SET_KEYRING_KEY } from '../../../storage/barrier/barrier.ts';
import { Divergence } from '../../../storage/ledger/ledger.ts';
import { loadPair, type StoredKeyPair } from '../../link/enroll/credentials.ts';
import type { PrimaryConnection } from './primary-connection.ts';

/**
 * Loads the stored keyring without the primary. After a sync, the keys in memory may be those of a branch that was given up,
 * with the same terms. Changes nothing while a sync is incomplete, or if only the primary has the keyring's root key.
 */
export async function loadStoredKeyring(barrier: BarrierControl): Promise<void> {
  if (barrier.ledger.repairing()) return;
  try {
    await barrier.reloadKeyring();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
  }
}

export class KeyringReloader {
  readonly #env: Env;
  readonly #barrier: BarrierControl;
  readonly #packageKey: StoredKeyPair;
  readonly #unwatch: () => void;
  #stale = false;

  constructor(env: Env, barrier: BarrierControl, packageKey: StoredKeyPair) {
    this.#env = env;
    this.#barrier = barrier;
    this.#packageKey = packageKey;
    this.#unwatch = barrier.ledger.onChange((keys) => {
      if (keys.includes(KEYRING_KEY) || keys.includes(SET_KEYRING_KEY)) this.markStale();
    });
  }

  get isStale(): boolean {
    return this.#stale;
  }

  markStale(): void {
    this.#stale = true;
  }

  /** Requests the primary's root key over `connection` when ours no longer decrypts the keyring. */
  async reload(connection: PrimaryConnection): Promise<void> {
    this.#stale = false;
    try {
      await this.#barrier.reloadKeyring();
    } catch {
      this.#env.log
        .named('replication')
        .write('info', 'the primary changed its root key; requesting the new one');
      const pair = loadPair(this.#packageKey);
      const rootKey = openBox(
        this.#env.crypto,
        pair,
        'bootstrap',
        await connection.rootKeyFor(pair.publicKey),
      );
      if (rootKey === undefined) throw new Divergence('the root key could not be decrypted');
      await this.#barrier.unseal(rootKey);
      wipe(rootKey);
    }
  }

  /** When a connection has ended: this secondary may have to authorize a promotion before there is another. */
  async reloadStored(): Promise<void> {
    if (this.#stale) await loadStoredKeyring(this.#barrier);
  }

  close(): void {
    this.#unwatch();
  }
}

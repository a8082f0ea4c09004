/** Reloads the barrier's keyring after replication has changed the stored one. */

import type { Bytes } from '../../../base/bytes.ts';
import { Refusal } from '../../../base/refusal.ts';
import { type BarrierControl, KEYRING_KEY, SET_KEYRING_KEY } from '../../../storage/barrier/barrier.ts';

/**
 * Loads the stored keyring without the primary. After a sync, the keys in memory may belong to a diverged history that used the
 * same key terms. Changes nothing while a sync is incomplete, or if only the primary has the keyring's root key.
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
  readonly #barrier: BarrierControl;
  readonly #unwatch: () => void;
  #stale = false;

  constructor(barrier: BarrierControl) {
    this.#barrier = barrier;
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

  /** Reloads the keyring. Pass `rootKey` if the stored keyring is now encrypted under a new root key. */
  async reload(rootKey?: Bytes): Promise<void> {
    this.#stale = false;
    await this.#barrier.reloadKeyring(rootKey).catch((error: unknown) => {
      this.markStale();
      throw error;
    });
  }

  /** Call it when a connection has ended: this secondary may have to authorize a promotion before it reconnects. */
  async reloadStored(): Promise<void> {
    if (this.#stale) await loadStoredKeyring(this.#barrier);
  }

  close(): void {
    this.#unwatch();
  }
}

/**
 * Tracks whether this cluster's data came from an initial sync that copied the primary's storage files, and has not yet been
 * compared with its Merkle index. A marker row is committed with the data, and survives restarts and role changes until a check
 * of every entry has passed.
 */
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import { UNVERIFIED_KEY } from '../rows.ts';

/** Verification progress, in entries. Both are 0 until the verification starts. */
export type VerifyProgress = { readonly checked: number; readonly total: number };

export class UnverifiedCopy {
  readonly #store: Store;
  #progress: VerifyProgress | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Undefined when there is nothing to verify. */
  progress(): VerifyProgress | undefined {
    return this.#progress;
  }

  /** Loads the marker: after an unseal, and after the data was replaced. */
  async load(): Promise<void> {
    const row = await this.#store.read((tx) => tx.get(UNVERIFIED_KEY));
    this.#progress = row && { checked: 0, total: 0 };
  }

  /** Writes the marker into staged data. Call `load` after that data was swapped in. */
  async stage(staged: Store, now: number): Promise<void> {
    await staged.transact(async (tx) => putJson(tx, UNVERIFIED_KEY, { time: now }));
  }

  report(progress: VerifyProgress): void {
    this.#progress &&= progress;
  }

  /** Deletes the marker in `tx`, once every entry is verified. */
  clear(tx: Tx): void {
    if (this.#progress === undefined) return;
    tx.delete(UNVERIFIED_KEY);
    tx.afterCommit(() => {
      this.#progress = undefined;
    });
  }
}

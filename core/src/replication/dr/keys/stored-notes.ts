/**
 * Unconfirmed key material as a standby node sees it. Only the active node receives the secondaries' confirmations, so every key
 * with a stored note counts as unconfirmed here (R34). A note lists new keys that the DR secondaries may lack. It is stored in
 * the commit of its keys, and the WAL announces that commit.
 */

import { Reloader } from '../../../base/reloader.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { mayBeKeyMaterial } from './material.ts';
import { getNote, noteIds, type UnconfirmedKeyNote } from './notes.ts';

export class StoredNotes {
  readonly #store: Store;
  readonly #backends: readonly Backend[];
  readonly #reloader: Reloader;
  /** By ID. The keys of a note never change. */
  #notes: ReadonlyMap<string, UnconfirmedKeyNote> = new Map();

  constructor(store: Store, backends: readonly Backend[]) {
    this.#store = store;
    this.#backends = backends;
    // After a failure `mayBeUnconfirmed` tries again, and rejects.
    this.#reloader = new Reloader(
      () => this.#load(),
      () => undefined,
    );
  }

  /** Reloads the notes if a WAL entry that changed `keys` may have written key material. */
  changed(keys: readonly string[]): void {
    if (keys.some((key) => mayBeKeyMaterial(this.#backends, key))) this.reload();
  }

  /** Reloads the notes. This is needed because no WAL entry announces a note's deletion. */
  reload(): void {
    this.#reloader.invalidate();
  }

  /** Whether any of `keys` may be unconfirmed. */
  async mayBeUnconfirmed(keys: readonly string[]): Promise<boolean> {
    const loading = this.#reloader.current();
    if (loading === undefined && this.#notes.size === 0) return false;
    const material = keys.filter((key) => mayBeKeyMaterial(this.#backends, key));
    if (material.length === 0) return false;
    await loading;
    return [...this.#notes.values()].some((note) => note.keys?.some((key) => material.includes(key)) ?? true);
  }

  async #load(): Promise<void> {
    const notes = new Map<string, UnconfirmedKeyNote>();
    for (const id of await this.#store.read(noteIds)) {
      const note = this.#notes.get(id) ?? (await this.#store.read((tx) => getNote(tx, id)));
      if (note !== undefined) notes.set(id, note);
    }
    this.#notes = notes;
  }
}

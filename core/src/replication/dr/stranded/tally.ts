/** Counts this cluster's DR stranded sets and their WAL entries. Status and heartbeats read it without touching storage. */
import type { Store } from '../../../storage/barrier/store.ts';
import { countStranded, type StrandedSet } from '../../skeleton/stranded/set.ts';

export class StrandedTally {
  readonly #store: Store;
  #sets = 0;
  #records = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  sets(): number {
    return this.#sets;
  }

  records(): number {
    return this.#records;
  }

  async recount(): Promise<void> {
    ({ sets: this.#sets, records: this.#records } = await countStranded(this.#store, 'dr'));
  }

  /** `set` was stored, as a new set or in place of `before`. */
  add(set: StrandedSet, before: StrandedSet | undefined): void {
    if (before === undefined) this.#sets += 1;
    this.#records += set.records - (before?.records ?? 0);
  }
}

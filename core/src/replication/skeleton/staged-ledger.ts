/** The ledger that an initial sync builds beside the live one. There is at most one, and it is adopted or discarded once. */
import { assert } from '../../base/assert.ts';
import type { Ledger, Staging } from '../../storage/ledger/ledger.ts';

export class StagedLedger {
  readonly #live: Staging;
  #ledger: Ledger | undefined;
  #discarded: Promise<void> | undefined;

  constructor(live: Staging) {
    this.#live = live;
  }

  get ledger(): Ledger | undefined {
    return this.#ledger;
  }

  /** Takes ownership of a newly staged ledger, and returns it. */
  hold(ledger: Ledger): Ledger {
    assert(this.#ledger === undefined, 'an initial sync stages one ledger at a time');
    this.#ledger = ledger;
    return ledger;
  }

  /** Replaces the live data with the staged ledger. */
  async adopt(): Promise<void> {
    assert(this.#ledger !== undefined, 'only a staged ledger is adopted');
    await this.#live.adopt(this.#ledger);
    this.#ledger = undefined;
  }

  /** Discards the staged ledger, or waits for a discard that is under way. */
  async discard(): Promise<void> {
    if (this.#ledger === undefined) return this.#discarded?.catch(() => undefined);
    this.#discarded = this.#live.discard(this.#ledger);
    this.#ledger = undefined;
    await this.#discarded;
  }
}

/** How much of the WAL the designated secondary must have, so that its promotion makes up for the renewals that it lacks (R58). */
import { utf8 } from '../../../base/bytes.ts';
import type { Pace } from '../../../base/pace.ts';
import { ASSUMED_RENEWALS_FEATURE, UNASSUMABLE_KEY } from '../../../model/tokens/assumed-renewal.ts';
import { featureKey } from '../../../storage/ledger/features.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import { writesKey } from '../../../storage/ledger/wal/record.ts';
import { walBetween } from '../../sync/wal-range.ts';

const MARKS: readonly string[] = [UNASSUMABLE_KEY, featureKey(ASSUMED_RENEWALS_FEATURE)];

export class RenewalGate {
  readonly #ledger: Reading;
  /** Of the WAL before this node became active. All of it counts until `inherit` has read it. */
  #inherited: number;
  #marked = 0;

  constructor(ledger: Reading) {
    this.#ledger = ledger;
    this.#inherited = ledger.head().index;
  }

  /** For the renewal with the WAL index `index`. */
  required(index: number): number {
    const isAssumed = this.#ledger.features().includes(ASSUMED_RENEWALS_FEATURE);
    return isAssumed ? Math.min(index, Math.max(this.#inherited, this.#marked)) : index;
  }

  written(keys: readonly string[], index: number): void {
    if (MARKS.some((mark) => keys.includes(mark))) this.#marked = index;
  }

  /** `confirmed` is what the secondary had confirmed to the former active node. */
  async inherit(confirmed: number, pace: Pace): Promise<void> {
    const marks = MARKS.map(utf8);
    let [required, unread] = [confirmed, this.#inherited - confirmed];
    for await (const { index, bytes } of walBetween(this.#ledger, confirmed + 1, this.#inherited, pace)) {
      unread -= 1;
      if (marks.some((mark) => writesKey(bytes, mark))) required = index;
    }
    if (unread === 0) this.#inherited = required;
  }
}

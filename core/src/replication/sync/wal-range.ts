import { SHIP_BYTES_MAX } from '../../base/limits.ts';
import type { Pace } from '../../base/pace.ts';
import type { EncodedRecord, Reading } from '../../storage/ledger/ledger.ts';

/** The WAL entries `from` to `to`, without those that are damaged or no longer retained. */
export async function* walBetween(
  ledger: Reading,
  from: number,
  to: number,
  pace: Pace,
): AsyncGenerator<EncodedRecord> {
  for (let next = from; next <= to;) {
    const batch = await ledger.read(next, SHIP_BYTES_MAX);
    for (const entry of batch) {
      if (entry.index > to) return;
      yield entry;
      await pace();
    }
    next = Math.max(next + Math.max(1, batch.length), ledger.oldest());
  }
}

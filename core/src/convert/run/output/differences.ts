/** Computes the writes that a ledger must commit to match the output of a conversion. */
import { sameValue } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { inBatches, type Pace } from '../../../base/pace.ts';
import { type BarrierControl, UNENCRYPTED_KEYS } from '../../../storage/barrier/barrier.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { Difference } from '../conversion.ts';
import type { Output } from './output.ts';
import type { OutputKeys } from './output-keys.ts';

const PAGE_ENTRIES_MAX = 512;
const PAGE_BYTES = 256 * 1024;

/**
 * Yields the writes that make the barrier's entries equal to the output, except for existing keys for which `isKept` is true. It
 * yields undefined for each entry that needs no write. One that the barrier cannot decrypt differs.
 */
export async function* compared(
  output: Output,
  keys: OutputKeys,
  barrier: BarrierControl,
  isKept: (key: string) => boolean,
  pace: Pace,
): AsyncGenerator<Difference | undefined> {
  const decrypt = barrier.openerOf(await barrier.read((tx) => barrier.keyringToKeep(tx)));
  const stored = inBatches<Entry>(pace, (last) => barrier.ledger.scan(last?.key ?? '', PAGE_BYTES));
  const surplus = ({ key }: Entry) =>
    UNENCRYPTED_KEYS.has(key) || isKept(key) ? undefined : { key, value: undefined };
  let theirs = await stored.next();
  for await (const page of output.entries()) {
    for (const { key, value: ciphertext } of page) {
      for (; !theirs.done && compareKeys(theirs.value.key, key) < 0; theirs = await stored.next())
        yield surplus(theirs.value);
      const present = !theirs.done && theirs.value.key === key ? theirs.value.value : undefined;
      if (present !== undefined) theirs = await stored.next();
      const value = keys.decrypt(key, ciphertext);
      yield present && (isKept(key) || sameValue(decrypt?.(key, present), value))
        ? undefined
        : { key, value };
    }
  }
  for (; !theirs.done; theirs = await stored.next()) yield surplus(theirs.value);
}

/** Groups the differences into pages that fit into one transaction. */
export async function* inPages(
  differences: AsyncIterable<Difference | undefined>,
  pace: Pace,
  signal: Signal,
): AsyncGenerator<readonly Difference[]> {
  let [page, bytes]: [Difference[], number] = [[], 0];
  for await (const difference of differences) {
    await pace();
    if (signal.aborted) throw signal.reason;
    if (difference === undefined) continue;
    bytes += difference.key.length + (difference.value?.length ?? 0);
    if (page.push(difference) < PAGE_ENTRIES_MAX && bytes < PAGE_BYTES) continue;
    yield page;
    [page, bytes] = [[], 0];
  }
  if (page.length > 0) yield page;
}

/** Finds the index at which two WALs diverge, by entry hashes: each hash covers everything before it. */
import { assert } from '../../base/assert.ts';
import type { Reading } from '../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../storage/ledger/wal/record.ts';
import type { SyncClient } from './client.ts';

const ZERO_HASH = '0'.repeat(64);

/** Hash of the WAL entry at `index`; undefined when it is no longer known. */
export async function hashAt(ledger: Reading, index: number): Promise<string | undefined> {
  if (index === 0) return ZERO_HASH;
  const head = ledger.head();
  if (index === head.index) return head.hash;
  if (index > head.index) return undefined;
  const [record] = await ledger.read(index, 1);
  if (record !== undefined) return record.hash;
  // The list of epochs keeps the last hash of every epoch, however old, and that is where WALs diverge most often. During a sync
  // the list may already be another cluster's.
  const next = ledger.repairing()
    ? undefined
    : ledger.epochs().find((epoch) => epoch.fromIndex === index + 1);
  if (next !== undefined) return next.fromHash;
  // The WAL entry after a truncated or damaged one still contains its hash.
  const [first] = await ledger.read(index + 1, 1);
  return first === undefined ? undefined : decodeRecord(first.bytes).previousHash;
}

/**
 * Returns the highest index up to `limit` at which both WALs hold the same entry; undefined when neither reaches back far enough
 * to tell.
 */
export async function findFork(
  ledger: Reading,
  primary: SyncClient,
  limit: number,
): Promise<number | undefined> {
  const same = async (index: number): Promise<boolean | undefined> => {
    const mine = await hashAt(ledger, index);
    if (mine === undefined) return undefined;
    const { hash } = await primary.request({ kind: 'hash-request', index });
    return hash === undefined ? undefined : hash === mine;
  };
  const atLimit = await same(limit);
  if (atLimit === true) return limit;
  // Binary search. Hashes match up to the fork and differ after it. They are unknown only below what both WALs retain, so an
  // unknown one counts as a match, but the search must end on a known one.
  let low = Math.max(0, ledger.oldest() - 1);
  let high = limit;
  let certain = await same(low);
  if (certain === false || low >= limit) return undefined;
  while (high - low > 1) {
    const middle = low + Math.floor((high - low) / 2);
    const found = await same(middle);
    if (found === false) {
      high = middle;
    } else {
      low = middle;
      certain = found;
    }
  }
  assert(high === low + 1 && high <= limit, 'the search ends between two neighbouring records');
  return certain === true && (high < limit || atLimit === false) ? low : undefined;
}

/**
 * Finds the part of this cluster's WAL whose shared writes a primary lacks, by walking back from the head. The *origin* of a
 * write is the epoch and WAL position at which a primary first committed it. `history` describes the origins that the new primary
 * has.
 *
 * An entry that this cluster wrote as the primary is its own origin. An entry that it committed as a secondary includes its
 * replication progress, which names the origin of the entry's last write.
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Pace } from '../../../base/pace.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { isSetKey, PROGRESS_KEY } from '../../../storage/barrier/set-keys.ts';
import type { EncodedRecord, Position, Reading } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { walBetween } from '../../sync/wal-range.ts';
import { EPOCHS_KEY, type SecondaryProgress, type SetEpoch } from '../rows.ts';
import { type History, historyContains, type WriteOrigin } from './history.ts';

const WINDOW_ENTRIES = 1024;

export type LostRangeSearch = {
  readonly ledger: Reading;
  readonly history: History;
  readonly progress: SecondaryProgress;
  /** The epochs in which this cluster was the primary, oldest first. */
  readonly ownEpochs: readonly SetEpoch[];
  readonly open: (key: string, stored: Bytes) => Bytes | undefined;
  /** Whether a stranded set would keep this key. */
  readonly isKept: (key: string) => boolean;
  readonly pace: Pace;
};

export type LostRange = {
  readonly from: number;
  /** The last entry with a write to keep. */
  readonly last: Position | undefined;
  /** False if the WAL does not reach back to a write that the primary has, or if later entries are damaged. */
  readonly isComplete: boolean;
  /** The origin of this cluster's last shared write. */
  readonly origin: WriteOrigin;
};

type Summary = Position & {
  readonly followed: WriteOrigin | undefined;
  readonly writesSet: boolean;
  readonly opensEpoch: boolean;
  readonly isKept: boolean;
};

/** Returns the range of lost writes, or undefined if the primary has every write. */
export async function findLostRange(search: LostRangeSearch): Promise<LostRange | undefined> {
  const { ledger, history, progress } = search;
  const origin = lastOrigin(search);
  if (origin === undefined || historyContains(history, origin)) return undefined;
  const ownEpochs = [...search.ownEpochs];
  let wasPrimary = progress.position === undefined;
  let last: Position | undefined;
  let from = ledger.head().index + 1;
  let hasHoles = false;
  for await (const entry of backwards(search)) {
    hasHoles ||= entry.index < from - 1;
    const own = ownEpochs.at(-1);
    const isOwn = entry.followed === undefined && (wasPrimary || entry.writesSet);
    const at = isOwn ? own && { epoch: own, position: entry } : entry.followed;
    // Own writes of an epoch that is no longer listed were stranded when another primary's list replaced it.
    if (at === undefined ? isOwn : historyContains(history, at))
      return last || hasHoles ? { from, last, isComplete: !hasHoles, origin } : undefined;
    from = entry.index;
    if (entry.isKept) last ??= { epoch: entry.epoch, index: entry.index, hash: entry.hash };
    if (isOwn && entry.opensEpoch) {
      ownEpochs.pop();
      wasPrimary = false;
    }
  }
  return { from, last, isComplete: false, origin };
}

/**
 * Returns the origin of this cluster's last shared write. Undefined during the initial sync, and on a secondary that was restored
 * from a snapshot.
 */
function lastOrigin({ ledger, progress, ownEpochs }: LostRangeSearch): WriteOrigin | undefined {
  const { position, epoch, lastShared, stoppedAt } = progress;
  if (position !== undefined || epoch !== undefined)
    return epoch && position && { epoch, position: { epoch: position.epoch, index: lastShared } };
  const own = ownEpochs.at(-1);
  return own && { epoch: own, position: stoppedAt ?? ledger.head() };
}

async function* backwards(search: LostRangeSearch): AsyncGenerator<Summary> {
  const { ledger, pace } = search;
  for (let to = ledger.head().index; to >= ledger.oldest(); to -= WINDOW_ENTRIES) {
    const window: Summary[] = [];
    const from = Math.max(ledger.oldest(), to - WINDOW_ENTRIES + 1);
    for await (const entry of walBetween(ledger, from, to, pace)) window.push(summaryOf(search, entry));
    yield* window.reverse();
  }
}

function summaryOf({ open, isKept }: LostRangeSearch, { index, hash, bytes }: EncodedRecord): Summary {
  const { epoch, ops } = decodeRecord(bytes);
  const stored = ops.find(({ key }) => key === PROGRESS_KEY)?.value;
  const row = stored && open(PROGRESS_KEY, stored);
  const progress = row && parseJsonEntry<SecondaryProgress>(row);
  return {
    epoch,
    index,
    hash,
    followed: progress?.epoch && progress.position && { epoch: progress.epoch, position: progress.position },
    writesSet: ops.some(({ key }) => isSetKey(key)),
    opensEpoch: ops.some(({ key }) => key === EPOCHS_KEY),
    isKept: ops.some(({ key }) => isKept(key)),
  };
}

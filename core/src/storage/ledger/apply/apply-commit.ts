/**
 * Applies changes that were committed elsewhere, or before a crash, to a draft of the ledger's next state. The draft collects the
 * changes in memory. The inbox holds WAL entries that a secondary has stored but not yet applied. Its callers differ in where the
 * changes come from, in whether their rows are stored already, and in what they do if the resulting Merkle root is not the
 * expected one.
 *
 *   who                  caller                     rows        another Merkle root
 *   Raft member          replica/follower.ts        to store    marks its store as damaged, and takes a copy
 *   DR secondary, inbox  from-primary.ts            to store    runs a Merkle sync
 *   restore, repair      from-primary.ts            to store    fails at its end, where it learns the Merkle root
 *   standby node         from-shared-storage.ts     stored      loads the Merkle index again
 *   start after a crash  from-own-wal.ts            stored      builds the Merkle index from the data
 *
 * Invariants
 *   R4  A WAL entry is applied only on top of the one whose hash it names.
 *   -   Nothing is stored here. After an error the caller drops the draft, and the ledger is as it was.
 */
import { sameValue } from '../../../base/bytes.ts';
import { LARGE_BYTES, type Pace, runPaced } from '../../../base/pace.ts';
import type { Write } from '../../engine/engine.ts';
import type { IndexDraft } from '../draft.ts';
import { EPOCHS_KEY, extendsHistory } from '../epochs.ts';
import { Divergence, type LogRecord, type Position } from '../ledger.ts';
import type { WalEntry } from '../wal/record.ts';

/**
 * A change to apply. A WAL entry advances the head, the ledger's WAL position. A bare write does not: it is unreplicated (below
 * `own/`), part of a repair, or replayed below a head that is already stored.
 */
export type Change = WalEntry | Write;

export type OnMismatch = (mismatch: Divergence) => void;

export type IncomingCommit = {
  readonly batches: Iterable<Iterable<Change>> | AsyncIterable<Iterable<Change>>;
  /** The writer's Merkle root: at the WAL entry `index`, or else after the last change. */
  readonly expected?: { readonly root: string | undefined; readonly index?: number } | undefined;
  /**
   * Set if another cluster wrote it, so that its epochs are checked too. `onMismatch` is called for each old value that differs
   * from ours, and may throw.
   */
  readonly foreign?: { readonly onMismatch: OnMismatch };
};

/** The result of comparing the Merkle root. 'unknown' if no expected root was given for the position that was reached. */
export type RootCheck = 'matches' | 'differs' | 'unknown';

/** Writes of one step: up to a millisecond, when each reads a page of the index. */
const STEP_WRITES = 8;

/** Puts the changes into `draft`, and compares its Merkle root. Throws Divergence when a WAL entry does not continue it. */
export async function applyCommit(
  draft: IndexDraft,
  { batches, expected, foreign }: IncomingCommit,
  pace: Pace,
): Promise<RootCheck> {
  const endsStep = stepCounter();
  for await (const batch of batches) {
    for (const change of batch) {
      if ('key' in change) {
        draft.write(change.key, change.value);
        if (endsStep(change)) await pace();
        continue;
      }
      const { record } = change;
      const { position, epochs } = draft;
      assertFollows(record, position);
      for (const op of record.ops) {
        const was = draft.write(op.key, op.value);
        if (foreign && !sameValue(op.was, was))
          foreign.onMismatch(
            new Divergence(`WAL entry ${record.index} replaces a value that we do not have`),
          );
        if (endsStep(op)) await pace();
      }
      if (foreign) {
        if (
          record.ops.some(({ key }) => key === EPOCHS_KEY) &&
          !extendsHistory(epochs, draft.epochs, position)
        )
          throw new Divergence(`WAL entry ${record.index} opens an epoch that does not follow ours`);
        assertInEpoch(record, draft.epochs.at(-1));
      }
      draft.advance(change);
    }
    await pace();
  }
  if (draft.isLarge) await runPaced(draft.digest(), pace);
  const { index } = draft.position;
  if (expected?.root === undefined || (expected.index ?? index) !== index) return 'unknown';
  return draft.content().head.root === expected.root ? 'matches' : 'differs';
}

/** Throws Divergence unless `record` is the next WAL entry after `position`. */
export function assertFollows(record: LogRecord, position: Position): void {
  if (record.index !== position.index + 1)
    throw new Divergence(`WAL entry ${record.index} does not follow entry ${position.index}`);
  if (record.previousHash !== position.hash)
    throw new Divergence(`WAL entry ${record.index} follows a different entry ${position.index} than ours`);
}

/** Throws Divergence unless `record` was written in `epoch`. */
export function assertInEpoch(record: LogRecord, epoch: Position['epoch'] | undefined): void {
  if (epoch?.counter !== record.epoch.counter || epoch.id !== record.epoch.id)
    throw new Divergence(`WAL entry ${record.index} belongs to another epoch`);
}

/** Returns a function that says after each write whether it is time to yield. */
function stepCounter(): (write: Write) => boolean {
  let [writes, bytes] = [0, 0];
  return ({ key, value }) => {
    bytes += key.length + (value?.length ?? 0);
    if (++writes < STEP_WRITES && bytes < LARGE_BYTES) return false;
    [writes, bytes] = [0, 0];
    return true;
  };
}

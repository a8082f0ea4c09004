/** The follower's side of the log: records of another cluster are checked against everything we have (R4). */
import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import { inTurns, paceOf, type Steps } from '../../../base/pace.ts';
import type { Draft, OpenRecord } from '../content.ts';
import { EPOCHS_KEY, extendsHistory } from '../epochs.ts';
import type { Journal } from '../journal.ts';
import { decodeLogRow, keyClassOf } from '../layout/rows.ts';
import { Divergence, type EncodedRecord, type LogRecord, type Position } from '../ledger.ts';
import { decodeRecord } from '../wal/record.ts';

/** Hears that a record replaces a value other than ours. */
type OnMisfit = (misfit: Divergence) => void;

/**
 * Appends `records`. All are checked before the first is written. Records that we have already are skipped.
 * Throws Divergence when one does not follow from our head and data.
 */
export async function applyRecords(journal: Journal, records: readonly EncodedRecord[]): Promise<void> {
  if (journal.content.repairing) throw new Divergence('a repair is in progress');
  const { head } = journal.content;
  for (const encoded of records) if (encoded.index <= head.index) await checkSame(journal, encoded);
  await append(journal, openBehind(journal, records, head.index), (misfit) => {
    throw misfit;
  });
}

/**
 * Appends records that the primary counts on, even on a disk that is nearly full, and even over other values than they expect:
 * the chain proves that they are the primary's, so the fault is in our data.
 */
export function applyAcknowledged(
  journal: Journal,
  records: Iterable<OpenRecord>,
  onMisfit: OnMisfit,
): Promise<void> {
  assert(!journal.content.repairing, 'a repair begins with an empty inbox');
  return append(journal, records, onMisfit, { isUrgent: true });
}

/** The record in `encoded`. Throws Divergence when its bytes do not have its hash, Fault when they are none. */
export function openRecord(journal: Journal, encoded: EncodedRecord): LogRecord {
  if (toHex(journal.sha256(encoded.bytes)) !== encoded.hash) {
    throw new Divergence(`WAL entry ${encoded.index} does not match its hash`);
  }
  const record = decodeRecord(encoded.bytes);
  if (record.index !== encoded.index)
    throw new Divergence(`WAL entry ${encoded.index} contains the index ${record.index}`);
  for (const { key } of record.ops) assertReplicated(key);
  return record;
}

/** Throws Divergence for a key that another cluster must not write here. */
export function assertReplicated(key: string): void {
  const keyClass = keyClassOf(key);
  if (keyClass === undefined || keyClass === 'own' || !key.isWellFormed()) {
    throw new Divergence('a replicated entry is of no replicated class');
  }
}

/** Throws Divergence unless `record` is the next one behind `position`. */
export function assertFollows(record: LogRecord, position: Position): void {
  if (record.index !== position.index + 1) {
    throw new Divergence(`WAL entry ${record.index} does not follow entry ${position.index}`);
  }
  if (record.previousHash !== position.hash) {
    throw new Divergence(`WAL entry ${record.index} follows a different entry ${position.index} than ours`);
  }
}

/** Throws Divergence unless `record` was written in `epoch`. */
export function assertInEpoch(record: LogRecord, epoch: Position['epoch'] | undefined): void {
  if (epoch?.counter !== record.epoch.counter || epoch.id !== record.epoch.id) {
    throw new Divergence(`WAL entry ${record.index} belongs to another epoch`);
  }
}

/** Whether the rows of one more record fit in the same engine commit. */
export function fits(journal: Journal, draft: Draft, encoded: EncodedRecord, record: LogRecord): boolean {
  const { batchBytesMax, batchWritesMax } = journal.engine.limits;
  const { rows, bytes } = draft.size;
  const more = 4 * (encoded.bytes.length + 512);
  return bytes + more <= batchBytesMax && rows + 2 * record.ops.length + 8 <= batchWritesMax;
}

function* openBehind(
  journal: Journal,
  records: readonly EncodedRecord[],
  index: number,
): Generator<OpenRecord> {
  for (const encoded of records) {
    if (encoded.index > index) yield { encoded, record: openRecord(journal, encoded) };
  }
}

async function append(
  journal: Journal,
  records: Iterable<OpenRecord>,
  onMisfit: OnMisfit,
  { isUrgent } = { isUrgent: false },
): Promise<void> {
  for (const draft of await inTurns(draftsOf(journal, records, onMisfit), paceOf(journal.env))) {
    const [first] = draft.records;
    if (first === undefined) continue;
    assert(first.index === journal.content.head.index + 1, 'apply: a commit continues at the durable head');
    draft.isUrgent = isUrgent;
    await journal.write(draft);
    assert(
      journal.content.head.hash === draft.position.hash,
      'apply: the head is the last record that was written',
    );
  }
}

/** One draft for each engine commit, each on top of the one before. */
function* draftsOf(
  journal: Journal,
  records: Iterable<OpenRecord>,
  onMisfit: OnMisfit,
): Steps<readonly Draft[]> {
  const drafts: Draft[] = [];
  let draft = journal.draft();
  const misfits = ({ index }: LogRecord) =>
    onMisfit(new Divergence(`WAL entry ${index} replaces a value that we do not have`));
  for (const opened of records) {
    const { encoded, record } = opened;
    if (!fits(journal, draft, encoded, record)) {
      yield* draft.digest();
      drafts.push(draft);
      draft = journal.draft(draft.finish().content);
    }
    const { position, epochs } = draft;
    assertFollows(record, position);
    yield* draft.place(opened, misfits);
    const opens = record.ops.some(({ key }) => key === EPOCHS_KEY);
    if (opens && !extendsHistory(epochs, draft.epochs, position)) {
      throw new Divergence(`WAL entry ${record.index} opens an epoch that does not follow ours`);
    }
    assertInEpoch(record, draft.epochs.at(-1));
  }
  return [...drafts, draft];
}

/** A record that came again must be the one we have; of a truncated or damaged one nothing can be said, and it is old. */
async function checkSame(journal: Journal, encoded: EncodedRecord): Promise<void> {
  const { head, oldest, rows } = journal.content;
  openRecord(journal, encoded);
  let ours = head.hash;
  if (encoded.index < head.index) {
    if (encoded.index < oldest) return;
    const row = await journal.engine.get(rows.logRow(encoded.index));
    const stored = row && decodeLogRow(encoded.index, row, journal.sha256);
    if (stored === undefined) return;
    ours = stored.hash;
  }
  if (ours !== encoded.hash) throw new Divergence(`WAL entry ${encoded.index} differs from ours`);
}

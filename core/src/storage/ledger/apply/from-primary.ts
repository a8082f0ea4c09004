/**
 * Applies and stores what another cluster wrote: the stream of a DR primary, the inbox (WAL entries that were acknowledged but
 * not yet applied), an incremental backup, or the patches of a Merkle sync. A patch is a write without a WAL entry. The head is
 * the ledger's WAL position with its Merkle roots. The caller must hold the ledger's commit lock (`exclusive`).
 *
 * Invariants
 *   R4  All changes of a call are checked before the first is stored, even if they take several commits of the engine.
 *   -   Another cluster never writes below `own/`, the prefix of this cluster's unreplicated entries.
 */
import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Write } from '../../engine/engine.ts';
import type { Draft } from '../draft.ts';
import { keyClassOf } from '../layout/rows.ts';
import { Divergence, type EncodedRecord, type Head } from '../ledger.ts';
import type { StateMachine } from '../state-machine.ts';
import { decodeRecord, opBytesMax, type WalEntry } from '../wal/record.ts';
import { storedHashAt } from '../wal/stored-entries.ts';
import { applyCommit, type Change, type OnMismatch } from './apply-commit.ts';

/** `head` is the primary's after the last WAL entry, if it sent one. */
type Acknowledged = { readonly head: Head | undefined; readonly onMismatch: OnMismatch };

/**
 * Applies the primary's WAL entries, and skips those that we have already. The writes in `own` are stored in the same commit.
 * Throws Divergence when an entry does not follow from our head and data.
 */
export async function applyWalEntries(
  machine: StateMachine,
  records: readonly EncodedRecord[],
  own?: readonly Write[],
): Promise<void> {
  const { head, repairing } = machine.content;
  if (repairing) throw new Divergence('a repair is in progress');
  for (const encoded of records) if (encoded.index <= head.index) await assertOurs(machine, encoded);
  function* fresh() {
    for (const encoded of records) if (encoded.index > head.index) yield verified(machine, encoded);
  }
  await store(machine, fresh(), { own });
}

/**
 * Applies WAL entries that were already acknowledged to the primary. They are stored even on a nearly full disk, and even if the
 * old values differ: the hash chain proves that they are the primary's, so the fault is in our data.
 */
export function applyAcknowledged(
  machine: StateMachine,
  entries: Iterator<WalEntry>,
  how: Acknowledged,
): Promise<void> {
  assert(!machine.content.repairing, 'a repair begins with an empty inbox');
  return store(machine, entries, { acknowledged: how });
}

/** Stores bare writes of a repair or Merkle sync, without a WAL entry. */
export function patch(machine: StateMachine, writes: readonly Write[]): Promise<void> {
  assert(machine.content.repairing, 'patch: no repair is under way');
  for (const { key } of writes) assertReplicated(key);
  return store(machine, writes.values());
}

/** Stores only the writes of these WAL entries, because partially synced data is at no WAL position. */
export function patchFromWal(machine: StateMachine, records: readonly EncodedRecord[]): Promise<void> {
  assert(machine.content.repairing, 'patchFromWal: no repair is under way');
  function* writes() {
    for (const encoded of records) yield* verified(machine, encoded).record.ops;
  }
  return store(machine, writes());
}

/** Decodes a WAL entry. Throws Divergence if its hash does not match, and Fault if the bytes are malformed. */
export function verified({ sha256 }: StateMachine, encoded: EncodedRecord): WalEntry {
  if (toHex(sha256(encoded.bytes)) !== encoded.hash)
    throw new Divergence(`WAL entry ${encoded.index} does not match its hash`);
  const record = decodeRecord(encoded.bytes);
  if (record.index !== encoded.index)
    throw new Divergence(`WAL entry ${encoded.index} contains the index ${record.index}`);
  for (const { key } of record.ops) assertReplicated(key);
  return { encoded, record };
}

/** Throws Divergence for a key that another cluster must not write here. */
export function assertReplicated(key: string): void {
  const keyClass = keyClassOf(key);
  if (keyClass === undefined || keyClass === 'own' || !key.isWellFormed())
    throw new Divergence('a replicated entry is of no replicated class');
}

/** Fills one draft for each commit of the engine, each on top of the one before, and then stores them. */
async function store(
  machine: StateMachine,
  changes: Iterator<Change>,
  {
    acknowledged,
    own,
  }: { readonly acknowledged?: Acknowledged; readonly own?: readonly Write[] | undefined } = {},
): Promise<void> {
  for (const { key } of own ?? []) assert(keyClassOf(key) === 'own', 'this cluster adds only its own rows');
  const { head: expected, onMismatch = refuse } = acknowledged ?? {};
  const pace = paceOf(machine.env);
  const drafts: Draft[] = [];
  let next = changes.next();
  function* fitting(draft: Draft): Generator<Change> {
    do {
      yield next.value;
      next = changes.next();
    } while (!next.done && (own !== undefined || fits(machine, draft, next.value)));
    yield* own ?? [];
  }
  while (!next.done) {
    const draft = machine.draft(drafts.at(-1)?.content());
    const commit = { batches: [fitting(draft)], expected, foreign: { onMismatch } };
    if ((await applyCommit(draft, commit, pace)) === 'differs')
      onMismatch(new Divergence(`state at index ${draft.position.index} differs from the primary's`));
    if (acknowledged !== undefined) draft.need = 'urgent';
    drafts.push(draft);
    machine.env.budget?.noteRequests(machine.env.clock.monotonic(), draft.records.length);
  }
  for (const draft of drafts) {
    const from = draft.position.index - draft.records.length;
    assert(from === machine.content.head.index, 'apply: a commit continues at the durable head');
    await machine.write(draft);
    assert(machine.content.head.hash === draft.position.hash, 'apply: the head is that of the commit');
  }
}

function fits({ engine }: StateMachine, draft: Draft, change: Change): boolean {
  return 'key' in change
    ? draft.hasCapacity(engine.limits, 1, opBytesMax(change))
    : draft.hasCapacity(engine.limits, change.record.ops.length, change.encoded.bytes.length);
}

function refuse(mismatch: Divergence): never {
  throw mismatch;
}

/**
 * Checks that a WAL entry that was sent again equals the one we have. A truncated or damaged one cannot be compared, and is old
 * anyway.
 */
async function assertOurs(machine: StateMachine, encoded: EncodedRecord): Promise<void> {
  const { head, oldest, rows } = machine.content;
  const { index, hash } = verified(machine, encoded).encoded;
  if (index < Math.min(oldest, head.index)) return;
  const ours = index === head.index ? head.hash : await storedHashAt(machine, rows, index);
  if (ours !== undefined && ours !== hash) throw new Divergence(`WAL entry ${index} differs from ours`);
}

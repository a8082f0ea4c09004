/**
 * Turns consecutive commits of the log into one commit of a member's store. A commit has WAL entries, or during a repair (a
 * Merkle sync) patches of single entries; `settled` is the head at which a repair ends. A `swap` commit replaces all data, and is
 * never batched.
 */

import type { Pace } from '../../base/pace.ts';
import { applyCommit, type Change } from '../../storage/ledger/apply/apply-commit.ts';
import { assertSupported } from '../../storage/ledger/features.ts';
import { walEntryIn } from '../../storage/ledger/wal/record.ts';
import { type Commit, positionAfter } from './commit.ts';
import type { LocalStore } from './local-store.ts';

/** Size limit of a batch. Commits of this size have fewer rows than an engine accepts at once. */
const BATCH_BYTES_MAX: number = 1024 * 1024;

/**
 * Returns how many of `commits`, from the first, can be applied as one batch. A batch has WAL entries or the patches of a repair,
 * never both.
 */
export function batchLength(commits: readonly Commit[], isRepairing: boolean): number {
  let bytes = 0;
  for (const [at, { command, size, repairing }] of commits.entries()) {
    bytes += size;
    if (command.kind === 'swap' || repairing !== isRepairing || bytes > BATCH_BYTES_MAX)
      return Math.max(1, at);
  }
  return commits.length;
}

/**
 * Applies a batch of commits. A store whose Merkle root then differs from the writer's is marked as damaged. Call it only while
 * holding the state machine's `exclusive` lock.
 */
export async function applyBatch(local: LocalStore, batch: readonly Commit[], pace: Pace): Promise<void> {
  const { machine } = local;
  const { command, oldest, repairing, root } = batch.at(-1) as Commit;
  const draft = machine.draft();
  const check = await applyCommit(draft, { batches: [changesOf(batch)], expected: { root } }, pace);
  machine.env.budget?.noteRequests(machine.env.clock.monotonic(), draft.records.length);
  if (check !== 'unknown') draft.set({ damaged: check === 'differs' });
  const settled = command.kind === 'write' ? command.settled : undefined;
  if (settled !== undefined) draft.moveTo(settled);
  // This node may have lost old WAL entries that the writer has.
  const keepsLog = settled === undefined || settled.hash === machine.content.head.hash;
  draft.set({ repairing, oldest: keepsLog ? Math.max(oldest, machine.content.oldest) : oldest });
  const position = batch.reduce(positionAfter, local.position);
  await machine.write(draft, 'new', (writes, { features }) => {
    assertSupported(features);
    return local.commit(writes, position);
  });
  if (settled !== undefined) machine.replace(machine);
}

function* changesOf(batch: readonly Commit[]): Generator<Change> {
  for (const { records, entries } of batch) {
    yield* entries;
    for (const row of records) yield walEntryIn(row);
  }
}

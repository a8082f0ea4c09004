/** Turns consecutive commits of the log into one commit of a member's store. */

import { toHex } from '../../base/bytes.ts';
import { inTurns, paceOf, type Steps } from '../../base/pace.ts';
import { Fault } from '../../base/refusal.ts';
import type { Draft } from '../../storage/ledger/content.ts';
import { FEATURES, unsupported } from '../../storage/ledger/features.ts';
import { HASH_BYTES } from '../../storage/ledger/merkle/trie.ts';
import { decodeRecord } from '../../storage/ledger/wal/record.ts';
import { type Commit, positionAfter } from './commit.ts';
import type { LocalStore } from './local-store.ts';

/** So many bytes of commits have fewer rows than an engine takes at once. */
const BATCH_BYTES_MAX: number = 1024 * 1024;

/** How many of `commits`, from the first, go into one frame. A frame has WAL entries or the patches of a repair, never both. */
export function batchLength(commits: readonly Commit[], isRepairing: boolean): number {
  let bytes = 0;
  for (const [at, { command, size, repairing }] of commits.entries()) {
    bytes += size;
    if (command.kind === 'swap' || repairing !== isRepairing || bytes > BATCH_BYTES_MAX)
      return Math.max(1, at);
  }
  return commits.length;
}

/** A store that ends with another Merkle root than the writer's is marked as damaged. Only for work that runs in `exclusive`. */
export async function applyBatch(local: LocalStore, batch: readonly Commit[]): Promise<void> {
  const { journal } = local;
  const { command, oldest, repairing, root } = batch.at(-1) as Commit;
  const draft = journal.draft();
  await inTurns(place(draft, batch), paceOf(journal.env));
  const settled = command.kind === 'write' ? command.settled : undefined;
  if (settled !== undefined) draft.moveTo(settled);
  // This node may have lost old WAL entries that the writer has.
  draft.set({ repairing, oldest: settled === undefined ? Math.max(oldest, journal.content.oldest) : oldest });
  if (root !== undefined) draft.expectRoot(root);
  const position = batch.reduce(positionAfter, local.position);
  await journal.write(draft, 'new', (writes, { features }) => {
    const unknown = unsupported(features, FEATURES);
    if (unknown.length > 0)
      throw new Fault(
        `the data uses features that this version lacks (${unknown.join(', ')}): upgrade this server`,
      );
    return local.commit(writes, position);
  });
  if (settled !== undefined) journal.replace(journal);
}

function* place(draft: Draft, batch: readonly Commit[]): Steps<void> {
  for (const { records, entries } of batch) {
    for (const { key, value } of entries) {
      draft.write(key, value);
      if (draft.endsStep()) yield;
    }
    for (const row of records) {
      const bytes = row.subarray(0, -HASH_BYTES);
      const record = decodeRecord(bytes);
      const encoded = { index: record.index, hash: toHex(row.subarray(-HASH_BYTES)), bytes };
      yield* draft.place({ encoded, record, row });
    }
  }
}

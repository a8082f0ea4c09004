/**
 * Repair: brings the data to another cluster's state entry by entry, without the WAL. Until `settle` ends the repair, the data is
 * partially synced and at no WAL position. The head row, which stores the ledger's WAL position and Merkle roots (its head),
 * records this, so it survives a crash.
 */

import { assert } from '../../../base/assert.ts';
import { equalConstantTime, fromHex } from '../../../base/bytes.ts';
import { SWEEP_ROWS_MAX } from '../../../base/limits.ts';
import type { Key, Write } from '../../engine/engine.ts';
import type { Content } from '../content.ts';
import { Divergence, type Head } from '../ledger.ts';
import type { StateMachine } from '../state-machine.ts';

/** Marks the ledger as being repaired, unless it already is. */
export async function beginRepair(machine: StateMachine): Promise<void> {
  if (machine.content.repairing) return;
  const draft = machine.draft();
  draft.set({ repairing: true });
  await machine.write(draft);
}

/**
 * Ends the repair at `head`, if our Merkle roots match it. The unreplicated writes in `own` are part of the same commit. WAL rows
 * before it are left to `sweepLog`.
 */
export async function settle(machine: StateMachine, head: Head, own: readonly Write[] = []): Promise<void> {
  const { content } = machine;
  assert(content.repairing, 'settle: no repair is under way');
  assertMatchesHead(content, head);
  const draft = machine.draft();
  draft.need = 'urgent';
  for (const { key, value } of own) draft.write(key, value);
  draft.moveTo(head);
  draft.set({ oldest: head.index + 1, repairing: false, damaged: false });
  await machine.write(draft);
  machine.tail.clear();
  assert(machine.content.head.index === head.index, 'settle: the head is the one that was taken over');
}

/** Throws Divergence unless `content` has the Merkle roots and the epoch of `head`. */
export function assertMatchesHead(content: Content, head: Head): void {
  if (
    !sameRoot(content.head.sharedRoot, head.sharedRoot) ||
    !sameRoot(content.head.localRoot, head.localRoot)
  ) {
    throw new Divergence('the repaired data does not match the expected Merkle root');
  }
  const epoch = content.epochs.at(-1);
  if ((epoch?.counter ?? 0) !== head.epoch.counter || (epoch !== undefined && epoch.id !== head.epoch.id)) {
    throw new Divergence('the history of epochs does not end with the epoch of the head');
  }
}

/** Deletes one batch of WAL rows that are outside the retained WAL. Returns whether there may be more. */
export async function sweepLog(machine: StateMachine): Promise<boolean> {
  const { rows, oldest, head } = machine.content;
  const stale: Key[] = [];
  const ranges = [
    { from: rows.log, to: rows.logRow(oldest) },
    { from: rows.logRow(head.index + 1), to: rows.logRow(Number.MAX_SAFE_INTEGER) },
  ];
  for (const bounds of ranges) {
    const limit = SWEEP_ROWS_MAX - stale.length;
    if (limit > 0) {
      const found = await machine.engine.range({ ...bounds, limit, keysOnly: true });
      stale.push(...found.map(({ key }) => key));
    }
  }
  if (stale.length > 0)
    await machine.commit(
      stale.map((key) => ({ key, value: undefined })),
      'urgent',
    );
  return stale.length === SWEEP_ROWS_MAX;
}

/** Truncates one batch of the WAL towards `index`. Returns whether it has reached `index`. */
export async function truncate(machine: StateMachine, index: number): Promise<boolean> {
  const { rows, oldest, head, repairing } = machine.content;
  const target = Math.min(index, head.index + 1);
  // Keep the WAL during a repair. If the repair continues with another primary that lacks more of our writes, those must still be
  // there.
  if (repairing || target <= oldest) return true;
  const next = Math.min(target, oldest + SWEEP_ROWS_MAX);
  const draft = machine.draft();
  for (let at = oldest; at < next; at++) draft.row(rows.logRow(at), undefined);
  draft.set({ oldest: next });
  await machine.write(draft);
  return next === target;
}

function sameRoot(ours: string, theirs: string): boolean {
  const a = fromHex(ours);
  const b = fromHex(theirs);
  return a !== undefined && b !== undefined && equalConstantTime(a, b);
}

/**
 * Repairs a Raft member's cluster-local entries (below `own/`) from another member's store, which may be damaged too, or at
 * another commit. These entries are not in the Merkle index, so only their overall checksum can tell which of two values is
 * right. The repair searches for a combination of the differing values that restores the checksum, and changes nothing if there
 * is none. The balance is the checksum minus the sum of the stored entries, so it is zero for an intact store.
 */
import { equalConstantTime } from '../../base/bytes.ts';
import { paceOf } from '../../base/pace.ts';
import { DamagedData, type Key } from '../../storage/engine/engine.ts';
import type { Content } from '../../storage/ledger/content.ts';
import { readableValue } from '../../storage/ledger/copy/fetch.ts';
import { pagesOf } from '../../storage/ledger/integrity/scan.ts';
import { addSum, type EntrySum, isEmpty } from '../../storage/ledger/merkle/entry-sum.ts';
import type { StateMachine } from '../../storage/ledger/state-machine.ts';
import type { LocalStore } from './local-store.ts';
import { type OwnChange, ownChanges } from './own-sum.ts';

/** Maximum number of differing entries. Every combination of them is tried. */
const DIFFERENCES_MAX = 14;

/** Repairs the entries from `other`, and returns how many it has changed. */
export async function repairOwn(local: LocalStore, other: Content): Promise<number> {
  const { machine } = local;
  const { engine, content } = machine;
  const { rows } = content;
  const pace = paceOf(machine.env);
  const balance = await local.ownBalance(async () => pace());
  if (balance === undefined) return 0;
  const keys = new Set<Key>();
  await addDifferences(keys, machine, content, other);
  await addDifferences(keys, machine, other, content);
  const candidates = await Promise.all(
    [...keys].map(async (key) => ({
      key: rows.dataRow(key),
      value: await readableValue({ engine, content: other }, key),
    })),
  );
  return machine.exclusive(async () => {
    if (rows !== machine.content.rows) return 0;
    const chosen = rowsThatRestoreChecksum(balance, await ownChanges(machine, candidates)) ?? [];
    if (chosen.length === 0) return 0;
    const draft = machine.draft();
    for (const { key, value } of candidates)
      if (chosen.includes(key)) draft.write(key.slice(rows.data.length), value);
    await machine.write(draft, 'new', machine.locally);
    return chosen.length;
  });
}

/** Adds the readable keys of `one` that have another value, or none, in `other`. */
async function addDifferences(
  keys: Set<Key>,
  { engine, env }: StateMachine,
  one: Content,
  other: Content,
): Promise<void> {
  const pace = paceOf(env);
  try {
    for await (const page of pagesOf(engine, one.rows.ownData)) {
      for (const { key: row, value } of page) {
        if (keys.size === DIFFERENCES_MAX) return;
        const key = row.slice(one.rows.data.length);
        const found = await readableValue({ engine, content: other }, key);
        if (found === undefined || !equalConstantTime(found, value)) keys.add(key);
        await pace();
      }
    }
  } catch (error) {
    if (!(error instanceof DamagedData)) throw error;
  }
}

function rowsThatRestoreChecksum(
  balance: EntrySum,
  [first, ...rest]: readonly OwnChange[],
): readonly Key[] | undefined {
  if (isEmpty(balance)) return [];
  if (first === undefined) return undefined;
  const left = balance.slice();
  addSum(left, -1, first.difference);
  return rowsThatRestoreChecksum(balance, rest) ?? rowsThatRestoreChecksum(left, rest)?.concat(first.row);
}

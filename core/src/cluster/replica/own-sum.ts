/**
 * The checksum of a member's cluster-local entries (below `own/`), which are in no Merkle root. It needs no key, so a sealed node
 * can check them. Each member keeps its own checksum: a commit subtracts the old value as that member has stored it, so one
 * member's damage never affects another's checksum.
 */
import { utf8 } from '../../base/bytes.ts';
import { paceOf } from '../../base/pace.ts';
import { DamagedData, type Key, type Write } from '../../storage/engine/engine.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import { readableValue } from '../../storage/ledger/copy/fetch.ts';
import { pagesOf } from '../../storage/ledger/integrity/scan.ts';
import type { RowKeys } from '../../storage/ledger/layout/rows.ts';
import { addEntry, addSum, type EntrySum, emptySum, isEmpty } from '../../storage/ledger/merkle/entry-sum.ts';
import type { StateMachine } from '../../storage/ledger/state-machine.ts';

/** An `EntrySum`, as JSON holds it. */
export type OwnSum = readonly number[];

export type OwnChange = { readonly row: Key; readonly difference: EntrySum };

/** The checksum minus the sum of the stored entries. No commit changes it. Undefined if the entries cannot be read. */
export type OwnBalance = EntrySum | undefined;

/** Whether the stored entries match their checksum. */
export function isBalanced(balance: OwnBalance): boolean {
  return balance !== undefined && isEmpty(balance);
}

/** Computes the checksum of a generation that nobody writes. Unreadable entries are left for the first check to report. */
export async function ownSumOf(machine: StateMachine, rows: RowKeys): Promise<OwnSum> {
  const [sum, pace] = [emptySum(), paceOf(machine.env)];
  try {
    for await (const page of pagesOf(machine.engine, rows.ownData)) {
      for (const entry of page) add(sum, 1, entry, rows, machine);
      await pace();
    }
  } catch (error) {
    if (!(error instanceof DamagedData)) throw error;
  }
  return [...sum];
}

/** Computes how `writes`, all below `own/`, change the checksum. Call it before they are committed. */
export function ownChanges(machine: StateMachine, writes: readonly Write[]): Promise<readonly OwnChange[]> {
  const { rows } = machine.content;
  return Promise.all(
    writes.map(async (write) => {
      const difference = emptySum();
      const value = await readableValue(machine, write.key.slice(rows.data.length));
      add(difference, -1, { key: write.key, value }, rows, machine);
      add(difference, 1, write, rows, machine);
      return { row: write.key, difference };
    }),
  );
}

/** Returns the checksum with `changes` applied. */
export function sumAfter(before: OwnSum, changes: readonly OwnChange[]): OwnSum {
  if (changes.length === 0) return before;
  const sum = Int32Array.from(before);
  for (const { difference } of changes) addSum(sum, 1, difference);
  return [...sum];
}

/** One comparison of the entries with their sum. Commits go on between its pages. */
export class OwnCheck {
  readonly #balance: EntrySum;
  /** The last row that was subtracted. */
  #position: Key = '';

  constructor(sum: OwnSum) {
    this.#balance = Int32Array.from(sum);
  }

  /** Accounts for the changes of a commit. Called after each commit. */
  follow(changes: readonly OwnChange[]): void {
    for (const { row, difference } of changes)
      if (compareKeys(row, this.#position) > 0) addSum(this.#balance, 1, difference);
  }

  /** Subtracts every stored entry from the checksum, and returns what is left. */
  async run(machine: StateMachine, pace: () => Promise<void>): Promise<OwnBalance> {
    const { rows } = machine.content;
    const pages = pagesOf(machine.engine, rows.ownData);
    const step = async (): Promise<boolean> => {
      const page = await pages.next();
      if (page.done) return false;
      for (const entry of page.value) {
        add(this.#balance, -1, entry, rows, machine);
        this.#position = entry.key;
      }
      return true;
    };
    try {
      while (await machine.exclusive(step)) await pace();
      return this.#balance;
    } catch (error) {
      if (error instanceof DamagedData) return undefined;
      throw error;
    }
  }
}

function add(
  sum: EntrySum,
  sign: 1 | -1,
  { key, value }: Write,
  rows: RowKeys,
  { sha256 }: StateMachine,
): void {
  if (value !== undefined) addEntry(sum, sign, sha256(utf8(key.slice(rows.data.length))), sha256(value));
}

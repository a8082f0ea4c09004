/** Rewrites the stored rows of the Merkle index from the index in memory, while commits go on. It reads no value. */
import { type Bytes, equalConstantTime, utf8 } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import type { Entry, Write } from '../../engine/engine.ts';
import { pagesOf } from '../integrity/scan.ts';
import type { RowKeys } from '../layout/rows.ts';
import type { Progress } from '../ledger.ts';
import type { StateMachine } from '../state-machine.ts';
import { REPLICATED_CLASSES, type ReplicatedClass } from './classes.ts';
import type { IndexRows } from './index-rows.ts';
import { HASH_BYTES, lookup, type Trie, TrieBuilder } from './trie.ts';

export async function writeIndexRows(machine: StateMachine<IndexRows>, progress: Progress): Promise<void> {
  const { rows, shared, local } = machine.content;
  const total = shared.count + local.count;
  let done = 0;
  for (const keyClass of REPLICATED_CLASSES) {
    const correct = await correctRows(machine, rows, keyClass, () => progress(Math.min(done, total), total));
    for await (const page of pagesOf(machine.engine, rows.dataRow(`${keyClass}/`), true)) {
      const keys = page.map(({ key }) => utf8(key.slice(rows.data.length)));
      const missing = keys.filter((key) => lookup(correct, machine.sha256(key)) === undefined);
      await commitEach(machine, rows, missing, (key) => rowOf(machine, keyClass, key));
      done += page.length;
      progress(Math.min(done, total), total);
    }
  }
  progress(total, total);
}

/** Rewrites or deletes each row that is wrong. Returns the entries of the others. */
async function correctRows(
  machine: StateMachine<IndexRows>,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  onPage: () => void,
): Promise<Trie> {
  const correct = new TrieBuilder(machine.sha256);
  for await (const page of pagesOf(machine.engine, rows.index(keyClass))) {
    const wrong: Entry[] = [];
    for (const row of page) {
      const key = row.value.subarray(HASH_BYTES);
      if (isCorrect(machine, keyClass, row)) correct.add(machine.sha256(key), row.value.slice(0, HASH_BYTES));
      else wrong.push(row);
    }
    await commitEach(machine, rows, wrong, ({ key, value }) => {
      const right = rowOf(machine, keyClass, value.subarray(HASH_BYTES));
      return right.key === key ? right : { key, value: undefined };
    });
    onPage();
  }
  return correct.finish();
}

function isCorrect(
  machine: StateMachine<IndexRows>,
  keyClass: ReplicatedClass,
  { key, value }: Entry,
): boolean {
  const right = rowOf(machine, keyClass, value.subarray(HASH_BYTES));
  return right.key === key && right.value !== undefined && equalConstantTime(right.value, value);
}

/** The index row of `key` as of now: a deletion if the index lacks it. */
function rowOf(
  { content, index, sha256 }: StateMachine<IndexRows>,
  keyClass: ReplicatedClass,
  key: Bytes,
): Write {
  const keyHash = sha256(key);
  return index.rowOf(keyClass, key, keyHash, lookup(content[keyClass], keyHash));
}

/** `writeOf` runs between two commits, so it sees the index that the storage must show. */
async function commitEach<T>(
  machine: StateMachine<IndexRows>,
  rows: RowKeys,
  items: readonly T[],
  writeOf: (item: T) => Write,
): Promise<void> {
  if (items.length === 0) return;
  await machine.exclusive(async () => {
    if (machine.content.rows !== rows)
      throw new Fault('the data was replaced while its Merkle tree was rebuilt');
    await machine.commit(items.map(writeOf));
  });
}

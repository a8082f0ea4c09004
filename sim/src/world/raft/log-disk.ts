/**
 * The data of a Raft cluster as it follows from its commit log. No node has this disk. The checkers read it as they read that of a
 * single node, and compare the members' stores with it.
 */
import { assert } from '@holdfast/core/base/assert';
import { type Bytes, toHex } from '@holdfast/core/base/bytes';
import type { Command, Commit } from '@holdfast/core/cluster/replica/commit';
import type { Key, Write } from '@holdfast/core/storage/engine/engine';
import { SortedMap } from '@holdfast/core/storage/engine/sorted-map';
import type { HeadDocument } from '@holdfast/core/storage/ledger/content';
import { CURRENT_ROW, encodeDocument, RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import { HASH_BYTES } from '@holdfast/core/storage/ledger/merkle/trie';
import { decodeRecord } from '@holdfast/core/storage/ledger/wal/record';
import { cheapHash } from '../cheap-hash.ts';
import { SimDisk } from '../disk.ts';

/** One generation, without its number. */
export type Data = {
  readonly document: HeadDocument;
  readonly entries: ReadonlyMap<Key, Bytes>;
  /** The retained WAL entries, by index. */
  readonly wal: ReadonlyMap<number, Bytes>;
};

/** What holds after one commit. `swapId` names the last swap that was announced. */
export type State = Data & { readonly hash: string; readonly kind: Command['kind']; readonly swapId: string };

export class LogDisk extends SimDisk {
  /** By sequence. */
  readonly states: State[] = [];
  /** What the writer had staged, by the ID of its swap. */
  readonly staged: Map<string, Data> = new Map();
  #keys = new RowKeys(1);

  override get hasIndexRows(): boolean {
    return false;
  }

  get last(): number {
    return this.states.length - 1;
  }

  at(sequence: number): State {
    const state = this.states[sequence];
    assert(state !== undefined, `the log has no commit ${sequence}`);
    return state;
  }

  /** Initializes the cluster with `data`, at sequence 0. */
  found(data: Data): void {
    this.states.push({ ...data, hash: '', kind: 'write', swapId: '' });
    this.rows = new SortedMap();
    for (const { key, value } of [...this.#writes(undefined, data), this.#pointer()])
      if (value) this.rows.set(key, value);
  }

  append(commit: Commit): void {
    const before = this.at(this.last);
    const { hash, command } = commit;
    const isSwap = command.kind === 'swap';
    const data = isSwap ? this.staged.get(before.swapId) : applied(before, commit);
    assert(data !== undefined, 'a swap follows its preparation');
    const swapId = command.kind === 'prepare' ? hash : before.swapId;
    this.states.push({ ...data, hash, kind: command.kind, swapId });
    if (command.kind === 'write') {
      // An entry that one commit both writes and deletes is in neither state.
      const deleted = writesOf(commit).filter(({ key }) => !data.entries.has(key));
      const deletions = deleted.map(({ key }) => ({ key: this.#keys.dataRow(key), value: undefined }));
      this.store([...deletions, ...this.#writes(before, data)]);
    } else if (isSwap) {
      this.#keys = new RowKeys(this.#keys.generation + 1);
      this.store(this.#writes(undefined, data));
      this.store([this.#pointer()]);
    }
  }

  #pointer(): Write {
    return {
      key: CURRENT_ROW,
      value: encodeDocument({ format: 1, generation: this.#keys.generation }, cheapHash),
    };
  }

  #writes(before: Data | undefined, after: Data): readonly Write[] {
    const keys = this.#keys;
    return [
      ...changes(before?.entries, after.entries, (key) => keys.dataRow(key)),
      ...changes(before?.wal, after.wal, (index) => keys.logRow(index)),
      { key: keys.head, value: encodeDocument(after.document, cheapHash) },
    ];
  }
}

/** A commit names only the common Merkle root, so those of the two classes are not kept up. */
function applied(before: Data, commit: Commit): Data {
  const { command, oldest, repairing, root = '' } = commit;
  const [entries, wal] = [new Map(before.entries), new Map(before.wal)];
  let { head } = before.document;
  for (const row of commit.records) {
    const { epoch, index, time } = decodeRecord(row.subarray(0, -HASH_BYTES));
    head = { ...head, epoch, index, time, hash: toHex(row.subarray(-HASH_BYTES)) };
    wal.set(index, row);
  }
  for (const { key, value } of writesOf(commit)) {
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
  }
  if (command.kind === 'write') head = command.settled ?? head;
  for (const index of wal.keys()) if (index < oldest || index > head.index) wal.delete(index);
  return { document: { ...before.document, head: { ...head, root }, oldest, repairing }, entries, wal };
}

function writesOf({ entries, records }: Commit): readonly Write[] {
  return [...entries, ...records.flatMap((row) => decodeRecord(row.subarray(0, -HASH_BYTES)).ops)];
}

function* changes<Name>(
  before: ReadonlyMap<Name, Bytes> | undefined,
  after: ReadonlyMap<Name, Bytes>,
  rowOf: (name: Name) => Key,
): Iterable<Write> {
  for (const name of before?.keys() ?? []) if (!after.has(name)) yield { key: rowOf(name), value: undefined };
  for (const [name, value] of after) if (before?.get(name) !== value) yield { key: rowOf(name), value };
}

/** The durable content of one generation, and a draft of what follows it. Neither is ever changed in part. */

import { assert } from '../../base/assert.ts';
import { brief, briefUtf8 } from '../../base/brief.ts';
import { type Bytes, EMPTY, equalConstantTime, fromHex, toHex } from '../../base/bytes.ts';
import type { Steps } from '../../base/pace.ts';
import { LARGE_BYTES } from '../../base/pace.ts';
import type { Key, Write } from '../engine/engine.ts';
import { decodeEpochs, EPOCHS_KEY } from './epochs.ts';
import { type Features, featuresAfter } from './features.ts';
import { encodeDocument, encodeLogRow, keyClassOf, RowKeys } from './layout/rows.ts';
import type { EncodedRecord, Epoch, Head, LogRecord, Position } from './ledger.ts';
import { IndexChanges } from './merkle/index-changes.ts';
import type { IndexStore } from './merkle/index-store.ts';
import type { Backing } from './merkle/trie.ts';
import { EMPTY_TRIE, type Trie, TrieEdit } from './merkle/trie.ts';

type Sha256 = (message: Bytes) => Bytes;

export type Content<B extends Backing = Backing> = {
  readonly rows: RowKeys;
  readonly head: Head;
  /** Index of the oldest retained WAL entry. */
  readonly oldest: number;
  readonly repairing: boolean;
  /** The index did not fit the head when the ledger was opened, and nothing has repaired it since. */
  readonly damaged: boolean;
  readonly shared: Trie<B>;
  readonly local: Trie<B>;
  readonly epochs: readonly Epoch[];
  readonly features: Features;
};

/** What the head row holds. */
export type HeadDocument = Pick<Content, 'oldest' | 'repairing' | 'damaged'> & {
  /** 1, followed by `+` and the name of each feature in use. A version that cannot read it shows it in its error. */
  readonly format: 1 | string;
  readonly head: Head;
};

type State = Pick<Content, 'oldest' | 'repairing' | 'damaged' | 'epochs' | 'features'>;

/** A record whose bytes have its hash, and what they say. `row` is its log row, where that is at hand. */
export type OpenRecord = {
  readonly encoded: EncodedRecord;
  readonly record: LogRecord;
  readonly row?: Bytes;
};

/** Entries that are placed in one step: about half a millisecond. */
const STEP_OPS = 32;

/** Position before the first record. */
export const START: Position = {
  epoch: { counter: 0, id: '0'.repeat(32) },
  index: 0,
  hash: '0'.repeat(64),
};

/** A generation with nothing in it. */
export function emptyContent(generation: number, sha256: Sha256): Content<'memory'> {
  const roots = rootsOf(EMPTY_TRIE, EMPTY_TRIE, sha256);
  return {
    rows: new RowKeys(generation),
    head: { ...START, ...roots, time: 0 },
    oldest: 1,
    repairing: false,
    damaged: false,
    shared: EMPTY_TRIE,
    local: EMPTY_TRIE,
    epochs: [],
    features: [],
  };
}

/** Merkle roots in hex; the common one is SHA-256(shared root || local root). */
export function rootsOf(
  shared: Trie,
  local: Trie,
  sha256: Sha256,
): Pick<Head, 'root' | 'sharedRoot' | 'localRoot'> {
  const both = brief(64);
  both.set(shared.root);
  both.set(local.root, 32);
  return { root: toHex(sha256(both)), sharedRoot: toHex(shared.root), localRoot: toHex(local.root) };
}

/** The row that makes `content` the state of its generation. */
export function headRow(content: Content, sha256: Sha256): Write {
  const { head, oldest, repairing, damaged, features } = content;
  const format = features.length === 0 ? 1 : [1, ...features].join('+');
  const document: HeadDocument = { format, head, oldest, repairing, damaged };
  return { key: content.rows.head, value: encodeDocument(document, sha256) };
}

export function featuresIn({ format }: HeadDocument): Features {
  return String(format).split('+').slice(1);
}

/** Changes on top of a content: the rows of one engine commit and the content that holds after it. */
export class Draft<B extends Backing = Backing> {
  readonly records: EncodedRecord[] = [];
  /** The last write of each key. */
  readonly entries: Map<Key, Bytes | undefined> = new Map<Key, Bytes | undefined>();
  /** What is written below own/: no record tells of it. */
  readonly own: Map<Key, Bytes | undefined> = new Map<Key, Bytes | undefined>();
  readonly indexChanges: IndexChanges = new IndexChanges();
  /** Its records were acknowledged, so it may take the reserve of a disk that is nearly full. */
  isUrgent = false;
  readonly #base: Content<B>;
  readonly #index: IndexStore;
  readonly #sha256: Sha256;
  readonly #logRows: Write[] = [];
  /** Every other row. */
  readonly #rows = new Map<Key, Bytes | undefined>();
  readonly #tries: Readonly<Record<'shared' | 'local', TrieEdit<B>>>;
  #position: Position & { readonly time: number };
  #state: State;
  #bytes = 0;
  /** Entries written, less entries deleted. */
  #growth = 0;
  /** The writes of the current step, and `#bytes` at its start. */
  #stepOps = 0;
  #stepFrom = 0;
  #expectedRoot: string | undefined;

  constructor(base: Content<B>, index: IndexStore, sha256: Sha256) {
    this.#index = index;
    this.#base = base;
    this.#sha256 = sha256;
    this.#tries = {
      shared: new TrieEdit(base.shared, sha256),
      local: new TrieEdit(base.local, sha256),
    };
    this.#position = positionOf(base.head);
    this.#state = base;
  }

  get position(): Position {
    return this.#position;
  }

  get epochs(): readonly Epoch[] {
    return this.#state.epochs;
  }

  /** Whether it deletes at least as many existing entries as it writes. */
  get isDeletion(): boolean {
    return this.#growth <= 0;
  }

  /** Rows and bytes of the commit so far, the head row not counted. */
  get size(): { readonly rows: number; readonly bytes: number } {
    return { rows: this.entries.size + this.#logRows.length + this.#rows.size, bytes: this.#bytes };
  }

  /** Writes an entry and its place in the index; `undefined` deletes. Returns the hash of what it replaces. */
  write(key: Key, value: Bytes | undefined): Bytes | undefined {
    const keyClass = keyClassOf(key);
    assert(keyClass !== undefined, 'a key begins with shared/, local/ or own/');
    this.entries.set(key, value);
    this.#bytes += this.#base.rows.data.length + key.length + (value?.length ?? 0);
    if (keyClass === 'own') {
      this.own.set(key, value);
      return undefined;
    }
    const keyBytes = briefUtf8(key);
    const keyHash = this.#sha256(keyBytes);
    const trie = this.#tries[keyClass];
    const valueHash = value && this.#sha256(value);
    const was = valueHash === undefined ? trie.delete(keyHash) : trie.set(keyHash, valueHash);
    if (was !== undefined) this.indexChanges.add(key, -1, keyHash, was);
    if (valueHash !== undefined) this.indexChanges.add(key, 1, keyHash, valueHash);
    this.#growth += value !== undefined ? 1 : was === undefined ? 0 : -1;
    this.#index.note(keyHash, was === undefined && value !== undefined ? keyBytes : undefined);
    const indexRow = this.#index.rowOf(keyClass, keyBytes, keyHash, valueHash);
    if (indexRow !== undefined) this.row(indexRow.key, indexRow.value);
    if (key === EPOCHS_KEY) this.set({ epochs: value === undefined ? [] : decodeEpochs(value) });
    const features = featuresAfter(this.#state.features, key, value !== undefined);
    if (features !== this.#state.features) this.set({ features });
    return was;
  }

  /** Whether a replicated entry is there. */
  has(key: Key): boolean {
    const keyClass = keyClassOf(key);
    assert(keyClass === 'shared' || keyClass === 'local', 'only replicated entries are in the index');
    return this.#tries[keyClass].get(this.#sha256(briefUtf8(key))) !== undefined;
  }

  /**
   * Writes the ops of a record that another ledger has written, and moves the head to it. `onMisfit` is told when an op
   * replaces another value than ours.
   */
  *place({ encoded, record, row }: OpenRecord, onMisfit?: (record: LogRecord) => void): Steps<void> {
    for (const op of record.ops) {
      const was = this.write(op.key, op.value);
      if (onMisfit !== undefined && !isSameHash(op.was, was)) onMisfit(record);
      if (this.endsStep()) yield;
    }
    this.#advance(record, encoded, row ?? encodeLogRow(encoded.bytes, fromHex(encoded.hash) ?? EMPTY));
  }

  /** After each `write` of a long run: whether others should get a turn. */
  endsStep(): boolean {
    if (++this.#stepOps < STEP_OPS && this.#bytes - this.#stepFrom < LARGE_BYTES) return false;
    this.#stepOps = 0;
    this.#stepFrom = this.#bytes;
    return true;
  }

  /** Moves the head to a new record, whose ops were written with `write`. */
  append(record: LogRecord, bytes: Bytes): void {
    const hash = this.#sha256(bytes);
    this.#advance(record, { index: record.index, hash: toHex(hash), bytes }, encodeLogRow(bytes, hash));
  }

  #advance({ epoch, index, time }: LogRecord, encoded: EncodedRecord, row: Bytes): void {
    assert(index === this.#position.index + 1, 'append: the record does not follow the head');
    const key = this.#base.rows.logRow(index);
    this.#logRows.push({ key, value: row, isInRecord: false });
    this.#bytes += key.length + row.length;
    this.#position = { epoch, index, hash: encoded.hash, time };
    this.records.push(encoded);
  }

  /** Sets a row of this generation that is no entry's. */
  row(key: Key, value: Bytes | undefined): void {
    this.#rows.set(key, value);
    this.#bytes += key.length + (value?.length ?? 0);
  }

  set(state: Partial<State>): void {
    this.#state = { ...this.#state, ...state };
  }

  /** The content is damaged exactly if it ends with another Merkle root. */
  expectRoot(root: string): void {
    this.#expectedRoot = root;
  }

  /** Puts the head to a position that no record of ours leads to. */
  moveTo(position: Position & { readonly time: number }): void {
    this.#position = positionOf(position);
  }

  /** Hashes the changes so far, so that `finish` has little left to do. */
  *digest(): Steps<void> {
    yield* this.#tries.shared.digest();
    yield* this.#tries.local.digest();
  }

  /** The content with everything in the draft, and the rows that make it durable. */
  finish(): { readonly content: Content<B>; readonly writes: readonly Write[] } {
    const shared = this.#tries.shared.finish();
    const local = this.#tries.local.finish();
    const { oldest, repairing, epochs, features } = this.#state;
    const head = { ...this.#position, ...rootsOf(shared, local, this.#sha256) };
    const damaged = this.#expectedRoot === undefined ? this.#state.damaged : head.root !== this.#expectedRoot;
    const content = {
      rows: this.#base.rows,
      head,
      oldest,
      repairing,
      damaged,
      shared,
      local,
      epochs,
      features,
    };
    const writes: Write[] = [];
    const hasRecords = this.records.length > 0;
    for (const [key, value] of this.entries)
      writes.push({ key: content.rows.dataRow(key), value, isInRecord: hasRecords && !this.own.has(key) });
    for (const [key, value] of this.#rows) writes.push({ key, value, isInRecord: false });
    for (const row of this.#logRows) writes.push(row);
    writes.push(headRow(content, this.#sha256));
    return { content, writes };
  }
}

function isSameHash(a: Bytes | undefined, b: Bytes | undefined): boolean {
  return a === undefined || b === undefined ? a === b : equalConstantTime(a, b);
}

function positionOf(head: Position & { readonly time: number }): Position & { readonly time: number } {
  return { epoch: head.epoch, index: head.index, hash: head.hash, time: head.time };
}

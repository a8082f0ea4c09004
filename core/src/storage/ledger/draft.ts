/**
 * Pending changes on top of a `Content`, the immutable in-memory state of a ledger: its head (WAL position and Merkle roots),
 * Merkle index and epochs. Entries below `own/` are not replicated, and are not in the index. An `IndexDraft` produces the next
 * content, which is enough where the rows are stored already. A `Draft` also collects the rows of one engine commit, and the
 * changes to report to listeners.
 *
 * Invariants
 *   R5  Every replicated write changes the Merkle index in the same call.
 *   -   The base never changes, so a draft that fails is simply dropped.
 */
import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY, fromHex } from '../../base/bytes.ts';
import type { Steps } from '../../base/pace.ts';
import { slabUtf8 } from '../../base/slab.ts';
import type { Key, SpacePriority, StorageEngine, Write } from '../engine/engine.ts';
import { type Content, headRow, rootsOf } from './content.ts';
import { decodeEpochs, EPOCHS_KEY } from './epochs.ts';
import { featuresAfter } from './features.ts';
import { encodeLogRow, keyClassOf } from './layout/rows.ts';
import type { EncodedRecord, Epoch, Position } from './ledger.ts';
import type { ReplicatedClass, Tries } from './merkle/classes.ts';
import { IndexChanges } from './merkle/index-changes.ts';
import { type Backing, TrieEdit } from './merkle/trie.ts';
import type { WalEntry } from './wal/record.ts';

/** The hooks that the stored form of a Merkle index gets for each write. */
export interface IndexWriter {
  /** Called before an entry is written or deleted. `newKey` is its key, unless the index already has it. */
  note(keyHash: Bytes, newKey: Bytes | undefined): void;
  /** The row that must be in the same commit as the entry, if any. */
  rowOf(keyClass: ReplicatedClass, key: Bytes, keyHash: Bytes, valueHash?: Bytes): Write | undefined;
}

type Sha256 = (message: Bytes) => Bytes;
type TimedPosition = Position & { readonly time: number };

/** Changed entries whose paths in the Merkle index take a few milliseconds. */
const HASHED_AT_ONCE_MAX = 256;

export class IndexDraft<B extends Backing = Backing> {
  /** How many writes have reached the Merkle index. */
  changes = 0;
  /** The base, with what `set` has changed. */
  protected base: Content<B>;
  protected readonly sha256: Sha256;
  readonly #index: Pick<IndexWriter, 'note'> | undefined;
  readonly #edits: Readonly<Record<ReplicatedClass, TrieEdit<B>>>;
  #position: TimedPosition;

  constructor(base: Content<B>, sha256: Sha256, index?: Pick<IndexWriter, 'note'>) {
    this.base = base;
    this.sha256 = sha256;
    this.#index = index;
    this.#edits = { shared: new TrieEdit(base.shared, sha256), local: new TrieEdit(base.local, sha256) };
    this.#position = positionOf(base.head);
  }

  get position(): Position {
    return this.#position;
  }

  get epochs(): readonly Epoch[] {
    return this.base.epochs;
  }

  /** Whether computing its Merkle root without `digest` would block other work for too long. */
  get isLarge(): boolean {
    return this.changes > HASHED_AT_ONCE_MAX;
  }

  has(key: Key): boolean {
    return this.#edits[replicatedClassOf(key)].get(this.sha256(slabUtf8(key))) !== undefined;
  }

  /** Writes `key`, or deletes it if `value` is undefined. Returns the hash of the value that it replaces. */
  write(key: Key, value: Bytes | undefined): Bytes | undefined {
    if (key === EPOCHS_KEY) this.set({ epochs: value === undefined ? [] : decodeEpochs(value) });
    const features = featuresAfter(this.base.features, key, value !== undefined);
    if (features !== this.base.features) this.set({ features });
    return this.setHash(key, value && this.sha256(value));
  }

  /** The part of `write` that changes the Merkle index. */
  setHash(key: Key, valueHash: Bytes | undefined): Bytes | undefined {
    const edit = this.#edits[replicatedClassOf(key)];
    const keyBytes = slabUtf8(key);
    const keyHash = this.sha256(keyBytes);
    const was = valueHash === undefined ? edit.delete(keyHash) : edit.set(keyHash, valueHash);
    this.changes += 1;
    this.#index?.note(keyHash, was === undefined && valueHash !== undefined ? keyBytes : undefined);
    this.indexed?.(key, keyBytes, keyHash, valueHash, was);
    return was;
  }

  protected indexed?(key: Key, keyBytes: Bytes, keyHash: Bytes, valueHash?: Bytes, was?: Bytes): void;

  /** Moves the head to a WAL entry whose ops were written with `write`. */
  advance({ record: { epoch, index, time }, encoded }: WalEntry): void {
    assert(index === this.#position.index + 1, 'a WAL entry follows the head');
    this.#position = { epoch, index, hash: encoded.hash, time };
  }

  /** Moves the head to a position that no WAL entry of ours leads to. */
  moveTo(position: TimedPosition): void {
    this.#position = positionOf(position);
  }

  set(state: Partial<Omit<Content, 'rows' | 'head' | ReplicatedClass>>): void {
    this.base = { ...this.base, ...state };
  }

  /** Hashes the changes so far, so that `tries` and `content` have little left to do. */
  *digest(): Steps<void> {
    yield* this.#edits.shared.digest();
    yield* this.#edits.local.digest();
  }

  /** Returns the Merkle tries with the changes so far. */
  tries(): Tries<B> {
    return { shared: this.#edits.shared.finish(), local: this.#edits.local.finish() };
  }

  /** Returns the ledger's state with the changes so far. */
  content(): Content<B> {
    const { shared, local } = this.tries();
    const head = { ...this.#position, ...rootsOf(shared, local, this.sha256) };
    return { ...this.base, head, shared, local };
  }
}

export class Draft<B extends Backing = Backing> extends IndexDraft<B> {
  readonly records: EncodedRecord[] = [];
  /** The last write of each key. */
  readonly entries: Map<Key, Bytes | undefined> = new Map<Key, Bytes | undefined>();
  /** The writes below `own/`, which are in no WAL entry. */
  readonly own: Map<Key, Bytes | undefined> = new Map<Key, Bytes | undefined>();
  readonly indexChanges: IndexChanges = new IndexChanges();
  /** Its priority on a nearly full disk, where the writes alone do not determine it, as for WAL entries that were acknowledged. */
  need: SpacePriority | undefined;
  /** Size of the rows so far. */
  bytes = 0;
  readonly #index: IndexWriter;
  readonly #logRows: Write[] = [];
  readonly #otherRows = new Map<Key, Bytes | undefined>();
  /** Entries written, less entries deleted. */
  #growth = 0;

  constructor(base: Content<B>, sha256: Sha256, index: IndexWriter) {
    super(base, sha256, index);
    this.#index = index;
  }

  /** Whether it deletes at least as many existing entries as it writes. */
  get isDeletion(): boolean {
    return this.#growth <= 0;
  }

  /**
   * Whether this many more writes and bytes fit in the same commit. A write takes a data row, an index row and its part of the
   * WAL entry.
   */
  hasCapacity(limits: StorageEngine['limits'], writes: number, bytes: number): boolean {
    const rows = this.entries.size + this.#logRows.length + this.#otherRows.size + 2 * writes + 8;
    return rows <= limits.batchWritesMax && this.bytes + 4 * (bytes + 512) <= limits.batchBytesMax;
  }

  override write(key: Key, value: Bytes | undefined): Bytes | undefined {
    const isOwn = keyClassOf(key) === 'own';
    const was = isOwn ? undefined : super.write(key, value);
    if (isOwn) this.own.set(key, value);
    this.entries.set(key, value);
    this.bytes += this.base.rows.data.length + key.length + (value?.length ?? 0);
    return was;
  }

  protected override indexed(
    key: Key,
    keyBytes: Bytes,
    keyHash: Bytes,
    valueHash?: Bytes,
    was?: Bytes,
  ): void {
    if (was !== undefined) this.indexChanges.add(key, -1, keyHash, was);
    if (valueHash !== undefined) this.indexChanges.add(key, 1, keyHash, valueHash);
    this.#growth += valueHash !== undefined ? 1 : was === undefined ? 0 : -1;
    const indexRow = this.#index.rowOf(replicatedClassOf(key), keyBytes, keyHash, valueHash);
    if (indexRow !== undefined) this.row(indexRow.key, indexRow.value);
  }

  override advance(entry: WalEntry): void {
    super.advance(entry);
    const { encoded, row = encodeLogRow(encoded.bytes, fromHex(encoded.hash) ?? EMPTY) } = entry;
    const key = this.base.rows.logRow(encoded.index);
    this.#logRows.push({ key, value: row, isInRecord: false });
    this.bytes += key.length + row.length;
    this.records.push(encoded);
  }

  /** Sets a row of this generation that does not belong to an entry. */
  row(key: Key, value: Bytes | undefined): void {
    this.#otherRows.set(key, value);
    this.bytes += key.length + (value?.length ?? 0);
  }

  /** The next content, and the rows that make it durable. */
  finish(): { readonly content: Content<B>; readonly writes: readonly Write[] } {
    const content = this.content();
    const writes: Write[] = [];
    const hasRecords = this.records.length > 0;
    for (const [key, value] of this.entries)
      writes.push({ key: content.rows.dataRow(key), value, isInRecord: hasRecords && !this.own.has(key) });
    for (const [key, value] of this.#otherRows) writes.push({ key, value, isInRecord: false });
    for (const row of this.#logRows) writes.push(row);
    writes.push(headRow(content, this.sha256));
    return { content, writes };
  }
}

function replicatedClassOf(key: Key): ReplicatedClass {
  const keyClass = keyClassOf(key);
  assert(keyClass === 'shared' || keyClass === 'local', 'a key begins with shared/, local/ or own/');
  return keyClass;
}

function positionOf({ epoch, index, hash, time }: TimedPosition): TimedPosition {
  return { epoch, index, hash, time };
}

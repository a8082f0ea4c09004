/**
 * Reads the sync index from its packed form and the log behind it, which spares a row for every entry.
 *
 * Each bucket is of the checkpoint's record or a later one. The last change of a key in the log wins, so all end at the
 * head. The result is believed only when its roots are the head's.
 */
import { briefUtf8 } from '../base/brief.ts';
import { type Bytes, EMPTY, toHex } from '../base/bytes.ts';
import { inTurns, type Pace, UNPACED } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import type { Content } from './content.ts';
import { decodeRecord } from './record.ts';
import { decodeDocument, decodeLogRow, type RowKeys } from './rows.ts';
import { pagesOf, type Readable, type ReplicatedClass, type Tries } from './scan.ts';
import { BUCKETS, compareAt, ENTRY_BYTES, HASH_BYTES, position, type Trie, TrieBuilder } from './trie.ts';
import { TrieSorter } from './trie-sorter.ts';

type Sha256 = (message: Bytes) => Bytes;
type Stored = Pick<Content, 'rows' | 'head' | 'oldest'>;
type Changes = Readonly<Record<ReplicatedClass, TrieSorter>>;

export type CheckpointDocument = { readonly format: 1; readonly index: number; readonly hash: string };
export type Checkpoint = { readonly tries: Tries; readonly index: number };

/** Stands for a deletion among changes: no value has this hash. */
const DELETED: Bytes = new Uint8Array(HASH_BYTES);

/** The tries at the head, and the record of the checkpoint that gave them. Undefined when no checkpoint leads there. */
export async function readCheckpoint(
  engine: Readable,
  stored: Stored,
  sha256: Sha256,
  pace: Pace = UNPACED,
): Promise<Checkpoint | undefined> {
  const { rows, head, oldest } = stored;
  const row = await engine.get(rows.trieAt);
  // The hash of the row says that this program wrote it.
  const at = row && unlessDamaged(() => decodeDocument(rows.trieAt, row, sha256) as CheckpointDocument);
  if (at?.format !== 1 || at.index + 1 < oldest) return undefined;
  await pace();
  const changes = await changesSince(at, engine, stored, sha256, pace);
  if (changes === undefined) return undefined;
  const shared = await trieOf(bucketsOf(engine, rows, 'shared'), changes.shared, sha256, pace);
  const local = await trieOf(bucketsOf(engine, rows, 'local'), changes.local, sha256, pace);
  if (shared === undefined || local === undefined) return undefined;
  const fits = toHex(shared.root) === head.sharedRoot && toHex(local.root) === head.localRoot;
  return fits ? { tries: { shared, local }, index: at.index } : undefined;
}

/** A checkpoint only saves time: a damaged one is as good as none. */
function unlessDamaged<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof Fault) return undefined;
    throw error;
  }
}

/** Undefined unless the log leads from the checkpoint to the head. */
async function changesSince(
  at: CheckpointDocument,
  engine: Readable,
  { rows, head }: Stored,
  sha256: Sha256,
  pace: Pace,
): Promise<Changes | undefined> {
  const changes = { shared: new TrieSorter(), local: new TrieSorter() };
  let { hash } = at;
  if (hash === head.hash) return changes;
  for await (const page of pagesOf(engine, rows.log, false, rows.logRow(at.index + 1))) {
    for (const row of page) {
      const sealed = unlessDamaged(() => decodeLogRow(rows.indexOfLogRow(row.key), row.value, sha256));
      const record = sealed && unlessDamaged(() => decodeRecord(sealed.bytes));
      if (sealed === undefined || record?.previousHash !== hash) return undefined;
      for (const { key, value } of record.ops) {
        const sorter = key.startsWith('shared/') ? changes.shared : changes.local;
        sorter.add(sha256(briefUtf8(key)), value === undefined ? DELETED : sha256(value));
      }
      hash = sealed.hash;
      if (hash === head.hash) return changes;
      await pace();
    }
  }
  return undefined;
}

/** The rows of a class, and an empty one in the place of each bucket that has none. */
async function* bucketsOf(engine: Readable, rows: RowKeys, keyClass: ReplicatedClass): AsyncGenerator<Bytes> {
  let bucket = 0;
  for await (const page of pagesOf(engine, rows.trieRows(keyClass))) {
    for (const { key, value } of page) {
      for (; bucket < BUCKETS && rows.trieRow(keyClass, bucket) < key; bucket++) yield EMPTY;
      if (bucket++ < BUCKETS) yield value;
    }
  }
  for (; bucket < BUCKETS; bucket++) yield EMPTY;
}

async function trieOf(
  buckets: AsyncIterable<Bytes>,
  changes: TrieSorter,
  sha256: Sha256,
  pace: Pace,
): Promise<Trie | undefined> {
  const builder = new TrieBuilder(sha256);
  let bucket = 0;
  // One array for all buckets: the collector would let dozens pile up.
  let room = EMPTY;
  for await (const packed of buckets) {
    if (packed.length % ENTRY_BYTES !== 0) return undefined;
    const changed = (await inTurns(changes.take(bucket++), pace))?.entries ?? EMPTY;
    if (room.length < packed.length + changed.length)
      room = new Uint8Array(2 * (packed.length + changed.length));
    const entries = merged(packed, changed, room);
    if (entries.length > 0 && !(await inTurns(builder.addPacked(entries), pace))) return undefined;
  }
  return builder.finish();
}

/** `packed` after the last of the sorted `changes` of each key, as a view of `room`. */
function merged(packed: Bytes, changes: Bytes, room: Bytes): Bytes {
  let rest = packed;
  let length = 0;
  const keep = (entries: Bytes) => {
    room.set(entries, length);
    length += entries.length;
  };
  for (let at = 0; at < changes.length; at += ENTRY_BYTES) {
    const next = at + ENTRY_BYTES;
    if (next < changes.length && compareAt(changes, at, changes, next) === 0) continue;
    const change = changes.subarray(at, next);
    const place = position(rest, change);
    const before = ENTRY_BYTES * (place < 0 ? -place - 1 : place);
    keep(rest.subarray(0, before));
    if (compareAt(change, HASH_BYTES, DELETED) !== 0) keep(change);
    rest = rest.subarray(place < 0 ? before : before + ENTRY_BYTES);
  }
  keep(rest);
  return room.subarray(0, length);
}

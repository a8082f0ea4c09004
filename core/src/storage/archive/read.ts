/**
 * Reads the state of a snapshot (its stream of storage entries and WAL entries) into a ledger that is not in use yet, and
 * verifies it against what was written.
 */
import { MalformedBinary } from '../../base/binary.ts';
import { type Bytes, equalConstantTime, fromBase64, text, toHex } from '../../base/bytes.ts';
import { badRequest, Fault } from '../../base/refusal.ts';
import type { Entry, Key } from '../engine/engine.ts';
import { compareKeys } from '../engine/key-order.ts';
import { isCount } from '../ledger/epochs.ts';
import { FEATURES, unsupported } from '../ledger/features.ts';
import {
  type BulkLoad,
  Divergence,
  type EncodedRecord,
  type Following,
  type Head,
  type Reading,
} from '../ledger/ledger.ts';
import {
  ARCHIVE_FORMAT,
  BEGIN_NAME,
  END_NAME,
  FEATURES_ARCHIVE_FORMAT,
  INCREMENTAL_NAME,
  LOG_PREFIX,
  OWN_PREFIX,
  ROOT_KEY_NAME,
  STRICT_ARCHIVE_FORMAT,
  type StateSink,
} from './archive.ts';
import { type Message, messagesIn } from './message.ts';

export type StateRead = {
  readonly head: Head;
  readonly entries: number;
  /** The snapshot's entries below `own/`, in their stored form. They describe the cluster that wrote it, and are never replicated. */
  readonly own: readonly Entry[];
  /** The root key under the auto seals of the clusters that wrote the files, newest first. None under a Shamir seal. */
  readonly wrappedRootKeys: readonly Bytes[];
  /** ID of the cluster's root key when it finished the file. Absent before the first rotation. */
  readonly rootKeyId?: string;
};

type Begin = Pick<StateRead, 'wrappedRootKeys' | 'rootKeyId'>;

/** WAL entries per durable commit. Small, so that a commit does not delay requests. */
const BATCH_RECORDS_MAX = 64;
const BATCH_ENTRIES_MAX = 512;
const BATCH_BYTES_MAX = 256 * 1024;
/** The wrapped root key changes with a failover, a migration, and a rotation of the root key or the service key. */
const WRAPPED_KEYS_MAX = 8;

const DAMAGED = 'the snapshot is damaged: its data does not match its metadata';

/**
 * Loads the snapshot into the empty ledger `staged`, and leaves it at the snapshot's head, with Merkle roots recomputed from the
 * data. On failure it throws Refusal 400 with the cause, and the caller must discard `staged`.
 */
export async function readState(
  staged: Reading & Following,
  sha256: (message: Bytes) => Bytes,
  state: AsyncIterable<Bytes>,
): Promise<StateRead> {
  await staged.beginRepair();
  return readMessages(state, sha256, new SnapshotLoader(staged));
}

/** Passes the state of a snapshot or an incremental backup to `sink`. Throws Refusal 400 with the cause if it is damaged. */
export async function readMessages(
  state: AsyncIterable<Bytes>,
  sha256: (message: Bytes) => Bytes,
  sink: StateSink,
): Promise<StateRead> {
  const batch = new Batch(sink, sha256);
  let begin: Begin | undefined;
  const own: Entry[] = [];
  let end: ReturnType<typeof endOf> | undefined;
  try {
    for await (const message of messagesIn(state)) {
      const { name, value } = message;
      if (begin === undefined) begin = beginOf(message, sink.begin);
      else if (end !== undefined) throw badRequest(DAMAGED);
      else if (name === END_NAME) end = endOf(value);
      else if (name === ROOT_KEY_NAME) begin = withRootKey(begin, value);
      else if (name.startsWith(OWN_PREFIX)) own.push({ key: name, value: value.slice() });
      else await batch.add(message);
    }
    if (begin === undefined) throw badRequest('the snapshot is empty');
    if (end === undefined) throw badRequest('the snapshot is incomplete: its end is missing');
    await batch.write();
    if (batch.entries + (sink.sifted?.() ?? 0) !== end.entries || batch.records !== end.records)
      throw badRequest(DAMAGED);
    await sink.end(end.head);
    return { head: end.head, entries: end.entries, own, ...begin };
  } catch (error) {
    throw refusalOf(error);
  }
}

/** Joins two lists of wrapped root keys, without duplicates, and keeps the newest WRAPPED_KEYS_MAX. */
export function newestFirst(newer: readonly Bytes[], older: readonly Bytes[]): readonly Bytes[] {
  const others = older.filter((old) => !newer.some((wrapped) => equalConstantTime(wrapped, old)));
  return [...newer, ...others].slice(0, WRAPPED_KEYS_MAX);
}

/** Converts the ledger's validation and decoding errors to refusals, because the file caused them. */
function refusalOf(error: unknown): unknown {
  const undecodable =
    error instanceof Fault &&
    (error.cause === undefined ||
      error.cause instanceof MalformedBinary ||
      error.cause instanceof SyntaxError);
  return error instanceof Divergence || undecodable ? badRequest(`${DAMAGED} (${error.message})`) : error;
}

function beginOf({ name, value }: Message, expected: string): Begin {
  if (name === INCREMENTAL_NAME && name !== expected) {
    throw badRequest('the file is an incremental backup: restore it with "operator dr backup restore"');
  }
  if (name !== expected) {
    throw badRequest(
      'the snapshot was written by another program: restore one of Vault or OpenBao unchanged, with "operator raft snapshot restore -force"',
    );
  }
  const { format, features = [], wrappedRootKey } = (parse(value) ?? {}) as Readonly<Record<string, unknown>>;
  if (format !== ARCHIVE_FORMAT && format !== STRICT_ARCHIVE_FORMAT && format !== FEATURES_ARCHIVE_FORMAT) {
    throw badRequest(
      `the snapshot has format ${typeof format === 'number' ? format : 'unknown'}, this version reads formats up to ${FEATURES_ARCHIVE_FORMAT}: restore it with the version that wrote it, or a newer one`,
    );
  }
  if (!Array.isArray(features)) throw badRequest(DAMAGED);
  const unknown = unsupported(features.map(String), FEATURES);
  if (unknown.length > 0) {
    throw badRequest(
      `the snapshot uses features that this version lacks (${unknown.join(', ')}): restore it with the version that wrote it, or a newer one`,
    );
  }
  return { wrappedRootKeys: wrappedKeysIn(wrappedRootKey) };
}

function withRootKey(before: Begin, value: Bytes): Begin {
  const { id, wrappedRootKey } = (parse(value) ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof id !== 'string') throw badRequest(DAMAGED);
  return {
    rootKeyId: id,
    wrappedRootKeys: newestFirst(wrappedKeysIn(wrappedRootKey), before.wrappedRootKeys),
  };
}

function wrappedKeysIn(wrappedRootKey: unknown): readonly Bytes[] {
  if (wrappedRootKey === undefined) return [];
  const wrapped = typeof wrappedRootKey === 'string' ? fromBase64(wrappedRootKey) : undefined;
  if (wrapped === undefined) throw badRequest(DAMAGED);
  return [wrapped];
}

function endOf(value: Bytes): { readonly head: Head; readonly entries: number; readonly records: number } {
  const found = parse(value) as {
    readonly head?: Partial<Head>;
    readonly entries?: unknown;
    readonly records?: unknown;
  } | null;
  const { head, entries, records } = found ?? {};
  const hashes = [head?.hash, head?.root, head?.sharedRoot, head?.localRoot];
  const sound =
    hashes.every((hash) => typeof hash === 'string' && /^[0-9a-f]{64}$/.test(hash)) &&
    isCount(head?.index) &&
    isCount(head?.time) &&
    isCount(head?.epoch?.counter) &&
    typeof head?.epoch?.id === 'string' &&
    isCount(entries) &&
    isCount(records);
  if (!sound) throw badRequest(DAMAGED);
  // Every field has been validated.
  return { head: head as Head, entries, records };
}

function parse(value: Bytes): unknown {
  try {
    return JSON.parse(text(value));
  } catch {
    throw badRequest(DAMAGED);
  }
}

/** Buffers what was read but not yet written: entries or WAL entries, in file order. */
class Batch {
  readonly #sink: StateSink;
  readonly #sha256: (message: Bytes) => Bytes;
  #entries: Entry[] = [];
  #records: EncodedRecord[] = [];
  #bytes = 0;
  entries = 0;
  records = 0;

  constructor(sink: StateSink, sha256: (message: Bytes) => Bytes) {
    this.#sink = sink;
    this.#sha256 = sha256;
  }

  async add({ name, value }: Message): Promise<void> {
    const isRecord = name.startsWith(LOG_PREFIX);
    const other = isRecord ? this.#entries : this.#records;
    const full =
      this.#bytes >= BATCH_BYTES_MAX ||
      this.#entries.length >= BATCH_ENTRIES_MAX ||
      this.#records.length >= BATCH_RECORDS_MAX;
    if (full || other.length > 0) await this.write();
    this.#bytes += name.length + value.length;
    if (isRecord) {
      const hash = toHex(this.#sha256(value));
      this.#records.push({ index: Number(name.slice(LOG_PREFIX.length)), hash, bytes: value });
      this.records += 1;
    } else {
      this.#entries.push({ key: name, value });
      this.entries += 1;
    }
  }

  async write(): Promise<void> {
    const entries = this.#entries;
    const records = this.#records;
    this.#entries = [];
    this.#records = [];
    this.#bytes = 0;
    if (entries.length > 0) await this.#sink.entries(entries);
    if (records.length > 0) await this.#sink.records(records);
  }
}

const WAITING_BYTES_MAX = 32 * 1024 * 1024;
/** Writes per commit. Small, so that a commit does not delay requests. */
const PATCHED_AT_ONCE_MAX = 64;

/**
 * Loads a snapshot into a ledger in repair mode, in which it accepts patches: direct writes without a WAL entry. `settle` ends that
 * mode, and checks the data against the snapshot's Merkle roots.
 *
 * Entries in key order use the ledger's bulk load, which is several times cheaper than patches. WAL entries are buffered until it
 * ends: applying them after the entries gives the same state. The load falls back to patches if too many are buffered, or if the
 * entries come in another order, as in the files of earlier releases.
 */
class SnapshotLoader implements StateSink {
  readonly begin: string = BEGIN_NAME;
  readonly #ledger: Reading & Following;
  #bulkLoad: BulkLoad | undefined;
  #last: Key = '';
  readonly #waiting: (readonly EncodedRecord[])[] = [];
  #waitingBytes = 0;

  constructor(ledger: Reading & Following) {
    this.#ledger = ledger;
    this.#bulkLoad = ledger.bulkLoad();
  }

  async entries(entries: readonly Entry[]): Promise<void> {
    const isInOrder = entries.every(
      ({ key }, at) => compareKeys(entries[at - 1]?.key ?? this.#last, key) < 0,
    );
    this.#last = entries.at(-1)?.key ?? this.#last;
    if (this.#bulkLoad !== undefined && isInOrder) return this.#bulkLoad.add(entries);
    await this.#endBulkLoad();
    for (let at = 0; at < entries.length; at += PATCHED_AT_ONCE_MAX) {
      await this.#ledger.patch(entries.slice(at, at + PATCHED_AT_ONCE_MAX));
    }
  }

  async records(records: readonly EncodedRecord[]): Promise<void> {
    if (this.#bulkLoad === undefined) return this.#ledger.patchFromWal(records);
    // Copy the bytes: a view would retain the whole chunk of the file.
    this.#waiting.push(records.map((record) => ({ ...record, bytes: new Uint8Array(record.bytes) })));
    for (const { bytes } of records) this.#waitingBytes += bytes.length;
    if (this.#waitingBytes > WAITING_BYTES_MAX) await this.#endBulkLoad();
  }

  async end(head: Head): Promise<void> {
    await this.#endBulkLoad();
    await this.#ledger.settle(head);
  }

  async #endBulkLoad(): Promise<void> {
    await this.#bulkLoad?.finish(() => undefined);
    this.#bulkLoad = undefined;
    for (const records of this.#waiting.splice(0)) await this.#ledger.patchFromWal(records);
  }
}

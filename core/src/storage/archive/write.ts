/**
 * Writes a snapshot of a ledger while commits continue. It holds no lock, and keeps two pages in memory. The stream contains:
 *
 *   1  every entry in key order, with its value when the scan reaches it, except entries that are being written just then
 *   2  interleaved and at the end, every WAL entry committed since the start
 *   3  the head after the last of these WAL entries
 *
 * Applied in this order, they give the state at that head. A key that changed after the start ends with the value of its last WAL
 * entry, or with an entry that was read after that WAL entry. All other keys never changed.
 */

import { type Bytes, toBase64, utf8 } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { mapPaced, type Pace, paceOf, runPaced } from '../../base/pace.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { DamagedData, type Entry } from '../engine/engine.ts';
import { type Features, unsupported } from '../ledger/features.ts';
import type { EncodedRecord, Head, Reading } from '../ledger/ledger.ts';
import { REPLICATED_CLASSES } from '../ledger/merkle/classes.ts';
import { sumOfTries } from '../ledger/merkle/entry-sum.ts';
import {
  ARCHIVE_FORMAT,
  type ArchiveBegin,
  type ArchiveEnd,
  type ArchiveSeal,
  BEGIN_NAME,
  END_NAME,
  FEATURES_ARCHIVE_FORMAT,
  INCREMENTAL_NAME,
  LOG_PREFIX,
  ROOT_KEY_NAME,
  STRICT_ARCHIVE_FORMAT,
} from './archive.ts';
import { encodeMessages, type Message } from './message.ts';
import { ScanCheck } from './scan-check.ts';

/** Messages are emitted in chunks of about this many bytes. Each chunk delays requests by a few milliseconds. */
const PIECE_BYTES = 192 * 1024;
const INDEX_DIGITS = 16;
/** Pages are large, because under load each read waits for some turns of the event loop. */
const PAGE_BYTES = 1024 * 1024;
const LOG_PAGE_BYTES = 512 * 1024;
/**
 * The cost reported to the throttle: the approximate main thread time per MB of entries, in ms. The work is spread over engine,
 * core and server, so no clock here could time it. `npm run bench -- snapshot` shows the effect.
 */
const WORK_MS_PER_MB = { withThread: 6.5, alone: 20 };
/** Besides its key and value, an entry costs as much as this many bytes. */
const ENTRY_OVERHEAD_BYTES = 200;

/** The dependencies and callbacks of `writeState` and `writeIncrementalBackup`. */
export type StateWriteOptions = {
  readonly env: Pick<Env, 'clock' | 'timers' | 'crypto' | 'sumOnThread'>;
  readonly software: string;
  /** Returns the unreplicated entries (below `own/`) that belong in the snapshot, in their stored form. Called at the end. */
  readonly own: () => Promise<readonly Entry[]>;
  /** Returns the root key as the auto seal has wrapped it. Undefined under a Shamir seal. */
  readonly seal?: () => Promise<ArchiveSeal | undefined>;
  /** Returns the ID of the current root key. Undefined before the first rotation. */
  readonly rootKeyId?: () => Promise<string | undefined>;
  /** Called with the snapshot's head while that is still the head of the ledger. */
  readonly ended: (head: Head) => void;
  /**
   * Awaited after each page, with the fraction that is done and the page's estimated cost. May throttle, or throw to stop the
   * snapshot.
   */
  readonly paged?: (share: number, workMs: number) => Promise<void>;
};

/** What the first and the last messages of a state need. */
type Framing = Omit<StateWriteOptions, 'env' | 'paged'>;

/**
 * Yields the state stream of a full snapshot. Throws Refusal 503 while the data is being replaced with a primary's, and Fault if
 * an entry or the WAL is damaged.
 */
export async function* writeState(ledger: Reading, options: StateWriteOptions): AsyncGenerator<Bytes> {
  const watch = watchFor(ledger);
  const pace = paceOf(options.env);
  const first = ledger.head().index;
  const check = new ScanCheck(options.env, entriesIn(ledger));
  const tries = REPLICATED_CLASSES.map((keyClass) => ledger.trie(keyClass));
  const summing = sumOfTries(tries, options.env.crypto.sha256);
  const indexed = inBackground(runPaced(summing, () => pace().then(watch.check)));
  const reader = { needs: first + 1 };
  let entries = 0;

  const recordsTo = async function* (last: number, page?: readonly Entry[]): AsyncGenerator<Bytes> {
    for await (const records of logPages(ledger, reader.needs - 1, last, watch.check)) {
      if (page !== undefined) await mapPaced(records, pace, (record) => check.follow(record, page));
      yield encodeMessages(records.map(recordMessage));
      await pace();
    }
    reader.needs = last + 1;
  };

  try {
    ledger.logReaders.add(reader);
    watch.check();
    yield encodeMessages([await beginMessage(BEGIN_NAME, ledger.features(), options)]);
    for (let next = ledger.settledScan('', PAGE_BYTES); ;) {
      const page = await next;
      watch.check();
      const last = page.entries.at(-1);
      if (last !== undefined) next = inBackground(ledger.settledScan(last.key, PAGE_BYTES));
      yield* recordsTo(page.index, page.entries);
      if (last === undefined) break;
      const exact = check.exact(page.entries);
      let bytes = ENTRY_OVERHEAD_BYTES * exact.length;
      for (const piece of piecesOf(exact)) {
        await check.subtract(piece);
        yield piece;
        bytes += piece.length;
        await pace();
      }
      entries += exact.length;
      await options.paged?.(
        check.share,
        (bytes / 1e6) * WORK_MS_PER_MB[check.usesThread ? 'withThread' : 'alone'],
      );
    }
    await check.finish(await indexed);
    const own = await options.own();
    // The root key ID is read before and after the head. A rotation may commit in between, so one of the two names the key that
    // opens the data.
    const before = await rootKeyMessages(options);
    watch.check();
    const head = ledger.head();
    options.ended(head);
    const rootKeys = [...before, ...(await rootKeyMessages(options))];
    yield* piecesOf(own);
    yield* recordsTo(head.index);
    yield encodeMessages([...rootKeys, endMessage({ head, entries, records: head.index - first })]);
  } catch (error) {
    if (error instanceof DamagedData) ledger.integrity.report();
    throw error;
  } finally {
    ledger.logReaders.delete(reader);
    watch.stop();
  }
}

/** Yields an incremental backup: the WAL entries after index `after`, up to `head`. Throws like `writeState`. */
export async function* writeIncrementalBackup(
  ledger: Reading,
  after: number,
  head: Head,
  options: StateWriteOptions,
): AsyncGenerator<Bytes> {
  const watch = watchFor(ledger);
  async function* records(): AsyncGenerator<Bytes> {
    for await (const page of logPages(ledger, after, head.index, watch.check)) {
      yield encodeMessages(page.map(recordMessage));
      await options.paged?.(((page.at(-1)?.index ?? after) - after) / (head.index - after), 0);
    }
  }
  try {
    yield* incrementalState(ledger.features(), records(), after, head, options);
  } finally {
    watch.stop();
  }
}

/** Yields the state of an incremental backup around `records`, which are the encoded WAL entries after index `after`. */
export async function* incrementalState(
  features: Features,
  records: AsyncIterable<Bytes>,
  after: number,
  head: Head,
  options: Framing,
): AsyncGenerator<Bytes> {
  yield encodeMessages([await beginMessage(INCREMENTAL_NAME, features, options)]);
  yield* records;
  const own = await options.own();
  options.ended(head);
  const end = endMessage({ head, entries: 0, records: head.index - after });
  yield encodeMessages([...own.map(entryMessage), ...(await rootKeyMessages(options)), end]);
}

/** Reads the replicated entries, and returns the size of their keys and values. Throws once `signal` is aborted. */
export async function countBytes(ledger: Reading, pace: Pace, signal: Signal): Promise<number> {
  let bytes = 0;
  for (let after: string | undefined = ''; after !== undefined; await pace()) {
    if (signal.aborted) throw signal.reason;
    const page = await ledger.scan(after, PAGE_BYTES);
    for (const { key, value } of page) bytes += key.length + value.length;
    after = page.at(-1)?.key;
  }
  return bytes;
}

/** The number of replicated entries. */
export function entriesIn(ledger: Reading): number {
  return REPLICATED_CLASSES.reduce((sum, keyClass) => sum + (ledger.node(keyClass, '')?.count ?? 0), 0);
}

async function* logPages(
  ledger: Reading,
  after: number,
  last: number,
  check: () => void,
): AsyncGenerator<readonly EncodedRecord[]> {
  for (let next = after + 1; next <= last;) {
    const page = (await ledger.read(next, LOG_PAGE_BYTES)).filter(({ index }) => index <= last);
    check();
    if (page.length === 0)
      throw new Fault(`WAL entry ${next} is damaged, or was removed before the snapshot could include it`);
    yield page;
    next += page.length;
  }
}

/**
 * Suppresses the unhandled rejection of `work`. A failure is thrown where it is awaited, and is irrelevant if the snapshot has
 * ended by then.
 */
function inBackground<T>(work: Promise<T>): Promise<T> {
  work.catch(() => undefined);
  return work;
}

/**
 * Watches the ledger during a snapshot. `check` throws if data was replaced without WAL entries, or uses a feature that the first
 * message does not name.
 */
function watchFor(ledger: Reading): { check(): void; stop(): void } {
  let replaced = ledger.repairing();
  let isStopped = false;
  // A primary of 0.5.0 names its first root key rotation as a feature. A separate message at the end reports that rotation.
  const named = [...ledger.features(), 'root-key-rotation'];
  const stops = [
    ledger.onReplace(() => {
      replaced = true;
    }),
    ledger.onChange(() => {
      replaced ||= ledger.repairing();
    }),
  ];
  return {
    check() {
      if (isStopped) throw new Fault('the snapshot has ended');
      // The index was rebuilt from the damaged data and matches it, so the file would look intact.
      if (ledger.integrity.isIndexLost)
        throw new DamagedData('the stored data is damaged: it does not match the latest WAL entry');
      if (replaced) {
        throw new Refusal(503, "the data is being replaced by the primary's: take the snapshot later");
      }
      if (unsupported(ledger.features(), named).length > 0)
        throw new Refusal(503, 'the cluster began to use a new feature during the snapshot: take it again');
    },
    stop() {
      isStopped = true;
      for (const stop of stops) stop();
    },
  };
}

async function beginMessage(name: string, features: Features, options: Framing): Promise<Message> {
  const seal = await options.seal?.();
  const begin: ArchiveBegin = {
    format: seal?.strict ? STRICT_ARCHIVE_FORMAT : ARCHIVE_FORMAT,
    ...(features.length > 0 && { format: FEATURES_ARCHIVE_FORMAT, features }),
    software: options.software,
    ...(seal && { wrappedRootKey: toBase64(seal.wrappedRootKey) }),
  };
  return { name, value: utf8(JSON.stringify(begin)) };
}

/** Returns the message with the root key's ID, or none before the first rotation. */
async function rootKeyMessages(options: Framing): Promise<readonly Message[]> {
  const id = await options.rootKeyId?.();
  if (id === undefined) return [];
  const seal = await options.seal?.();
  const rootKey = { id, wrappedRootKey: seal && toBase64(seal.wrappedRootKey) };
  return [{ name: ROOT_KEY_NAME, value: utf8(JSON.stringify(rootKey)) }];
}

function entryMessage({ key, value }: Entry): Message {
  return { name: key, value };
}

export function recordMessage({ index, bytes }: EncodedRecord): Message {
  return { name: LOG_PREFIX + String(index).padStart(INDEX_DIGITS, '0'), value: bytes };
}

function endMessage(end: ArchiveEnd): Message {
  return { name: END_NAME, value: utf8(JSON.stringify(end)) };
}

function* piecesOf(entries: readonly Entry[]): Generator<Bytes> {
  const messages: Message[] = [];
  let bytes = 0;
  for (const entry of entries) {
    messages.push(entryMessage(entry));
    bytes += entry.key.length + entry.value.length;
    if (bytes < PIECE_BYTES) continue;
    yield encodeMessages(messages.splice(0));
    bytes = 0;
  }
  if (messages.length > 0) yield encodeMessages(messages);
}

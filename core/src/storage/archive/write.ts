/**
 * Writes the state of a ledger while everybody goes on writing to it. It holds no lock, and two pages in memory.
 *
 *   1  every entry in key order, as it is when its turn comes, except those that are written at that very moment
 *   2  in between and at the end, every record that was written since the begin
 *   3  the head behind the last of these records
 *
 * Read in this order the result is the state at that head: a key that changed after the begin ends with the value of its
 * last record, or with an entry that was read after that record; every other key never changed.
 */

import { type Bytes, toBase64, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { mapPaced, paceOf, runPaced } from '../../base/pace.ts';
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
  INCREMENT_NAME,
  LOG_PREFIX,
  ROOT_KEY_NAME,
  STRICT_ARCHIVE_FORMAT,
} from './archive.ts';
import { encodeMessages, type Message } from './message.ts';
import { ScanCheck } from './scan-check.ts';

/** Messages are handed on in pieces of about this many bytes: requests wait a few milliseconds for each. */
const PIECE_BYTES = 192 * 1024;
const INDEX_DIGITS = 16;
/** Pages are large, because under load each read waits for some turns of the event loop. */
const PAGE_BYTES = 1024 * 1024;
const LOG_PAGE_BYTES = 512 * 1024;
/**
 * What the throttle is told: about the time for which a MB of entries keeps the main thread busy, ms. The work is spread over
 * engine, core and edge, so no clock here could time it. `npm run bench -- snapshot` shows the effect.
 */
const WORK_MS_PER_MB = { withThread: 6.5, alone: 20 };
/** Besides its key and value, an entry costs as much as this many bytes. */
const ENTRY_OVERHEAD_BYTES = 200;

export type StateFacts = {
  readonly env: Pick<Env, 'clock' | 'timers' | 'crypto' | 'sumOnThread'>;
  readonly software: string;
  /** Entries of the cluster's own that belong to it, as they are stored; asked for at the end. */
  readonly own: () => Promise<readonly Entry[]>;
  /** Undefined under a Shamir seal. */
  readonly seal?: () => Promise<ArchiveSeal | undefined>;
  /** Undefined before the first rotation. */
  readonly rootKeyId?: () => Promise<string | undefined>;
  /** Gets the head of the snapshot while it is still the head of the ledger. */
  readonly ended: (head: Head) => void;
  /** Awaited after each page, with the share that is done and about what its entries cost. May rest, or throw to stop. */
  readonly paged?: (share: number, workMs: number) => Promise<void>;
};

/** Refusal 503 while the data is being replaced by that of a primary, Fault when an entry or the log is damaged. */
export async function* writeState(ledger: Reading, facts: StateFacts): AsyncGenerator<Bytes> {
  const watch = watchFor(ledger);
  const pace = paceOf(facts.env);
  const first = ledger.head().index;
  const check = new ScanCheck(facts.env, entriesIn(ledger));
  const tries = REPLICATED_CLASSES.map((keyClass) => ledger.trie(keyClass));
  const summing = sumOfTries(tries, (message) => facts.env.crypto.sha256(message));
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
    yield encodeMessages([await beginMessage(BEGIN_NAME, ledger.features(), facts)]);
    for (let next = ledger.settledScan('', PAGE_BYTES); ; ) {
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
      await facts.paged?.(
        check.share,
        (bytes / 1e6) * WORK_MS_PER_MB[check.usesThread ? 'withThread' : 'alone'],
      );
    }
    await check.finish(await indexed);
    const own = await facts.own();
    // A rotation may commit between either reading and the head, so one of the two has the key that opens it.
    const before = await rootKeyMessages(facts);
    watch.check();
    const head = ledger.head();
    facts.ended(head);
    const rootKeys = [...before, ...(await rootKeyMessages(facts))];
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

/** The records behind the index `after` up to `head`. Throws as `writeState`. */
export async function* writeIncrement(
  ledger: Reading,
  after: number,
  head: Head,
  facts: StateFacts,
): AsyncGenerator<Bytes> {
  const watch = watchFor(ledger);
  let records = 0;
  try {
    yield encodeMessages([await beginMessage(INCREMENT_NAME, ledger.features(), facts)]);
    for await (const page of logPages(ledger, after, head.index, watch.check)) {
      yield encodeMessages(page.map(recordMessage));
      records += page.length;
      await facts.paged?.(records / (head.index - after), 0);
    }
    const own = await facts.own();
    facts.ended(head);
    const rootKeys = await rootKeyMessages(facts);
    yield encodeMessages([...own.map(entryMessage), ...rootKeys, endMessage({ head, entries: 0, records })]);
  } finally {
    watch.stop();
  }
}

/** A usual entry with its key. */
const ENTRY_BYTES = 512;

/** The room that a copy of the data needs, about. */
export function estimatedBytes(ledger: Reading): number {
  return entriesIn(ledger) * ENTRY_BYTES;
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
  for (let next = after + 1; next <= last; ) {
    const page = (await ledger.read(next, LOG_PAGE_BYTES)).filter(({ index }) => index <= last);
    check();
    if (page.length === 0)
      throw new Fault(`WAL entry ${next} is damaged, or was removed before the snapshot could include it`);
    yield page;
    next += page.length;
  }
}

/** Its failure is thrown where it is awaited, and is of no interest when the snapshot has ended before. */
function inBackground<T>(work: Promise<T>): Promise<T> {
  work.catch(() => undefined);
  return work;
}

/** Refuses to go on when data was replaced without records, or uses a feature that the first message does not name. */
function watchFor(ledger: Reading): { check(): void; stop(): void } {
  let replaced = ledger.repairing();
  let isStopped = false;
  // A rotation has a message of its own.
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
      // Such data matches its index, so the file would pass for a good one.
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

async function beginMessage(name: string, features: Features, facts: StateFacts): Promise<Message> {
  const seal = await facts.seal?.();
  const begin: ArchiveBegin = {
    format: seal?.strict ? STRICT_ARCHIVE_FORMAT : ARCHIVE_FORMAT,
    ...(features.length > 0 && { format: FEATURES_ARCHIVE_FORMAT, features }),
    software: facts.software,
    ...(seal && { wrappedRootKey: toBase64(seal.wrappedRootKey) }),
  };
  return { name, value: utf8(JSON.stringify(begin)) };
}

/** None before the first rotation. */
async function rootKeyMessages(facts: StateFacts): Promise<readonly Message[]> {
  const id = await facts.rootKeyId?.();
  if (id === undefined) return [];
  const seal = await facts.seal?.();
  const rootKey = { id, wrappedRootKey: seal && toBase64(seal.wrappedRootKey) };
  return [{ name: ROOT_KEY_NAME, value: utf8(JSON.stringify(rootKey)) }];
}

function entryMessage({ key, value }: Entry): Message {
  return { name: key, value };
}

function recordMessage({ index, bytes }: EncodedRecord): Message {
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

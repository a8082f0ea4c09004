/**
 * Writes the state of a ledger while everybody goes on writing to it. One page is in memory.
 *
 *   1  every entry in key order, as it is when its turn comes
 *   2  in between and at the end, every record that was written since the begin
 *   3  the head behind the last of these records
 *
 * Read in this order the result is the state at that head: a key that changed after the begin ends with the value of its
 * last record, or with an entry that was read after that record; every other key never changed.
 */

import { type Bytes, toBase64, utf8 } from '../base/bytes.ts';
import { Fault, Refusal } from '../base/refusal.ts';
import { type Features, unsupported } from '../ledger/features.ts';
import type { EncodedRecord, Head, Ledger } from '../ledger/ledger.ts';
import { decodeRecord } from '../ledger/record.ts';
import { REPLICATED_CLASSES } from '../ledger/scan.ts';
import type { Entry, Key } from '../storage/engine.ts';
import { compareKeys } from '../storage/key-order.ts';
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
  STRICT_ARCHIVE_FORMAT,
} from './archive.ts';
import { encodeMessages, type Message } from './message.ts';

/** Messages are handed on in pieces of about this many bytes. */
const PIECE_BYTES = 256 * 1024;
const INDEX_DIGITS = 16;
/** Entries and records are read in pages of this size: requests wait a few milliseconds for each. */
const PAGE_BYTES = 128 * 1024;
/** To read, check, pack and store a page costs about this many times its check, which alone can be timed. */
const WORK_PER_CHECK = 3;

export type StateFacts = {
  readonly software: string;
  /** Entries of the cluster's own that belong to it, as they are stored; asked for at the end. */
  readonly own: () => Promise<readonly Entry[]>;
  /** Undefined under a Shamir seal. */
  readonly seal?: () => Promise<ArchiveSeal | undefined>;
  /** Gets the head of the snapshot while it is still the head of the ledger. */
  readonly ended: (head: Head) => void;
  /** Awaited after each page, with the share that is done and about what its entries cost. May rest, or throw to stop. */
  readonly paged?: (share: number, workMs: number) => Promise<void>;
};

/** Refusal 503 while the data is being replaced by that of a primary, Fault when an entry or the log is damaged. */
export async function* writeState(ledger: Ledger, facts: StateFacts): AsyncGenerator<Bytes> {
  const watch = watchFor(ledger);
  const pieces = new Pieces();
  const first = ledger.head().index;
  let followed = first;
  let after: Key = '';
  let entries = 0;
  /** Entries behind `after` by the sync index. The scan must find as many, or the disk has lost a row. */
  let left = entriesIn(ledger);

  const follow = async function* (last: number): AsyncGenerator<Bytes> {
    for await (const page of logPages(ledger, followed, last, watch.check)) {
      for (const record of page) left += growthBehind(after, record);
      pieces.add(page.map(recordMessage));
      yield* pieces.full();
    }
    followed = last;
  };

  try {
    watch.check();
    pieces.add([await beginMessage(BEGIN_NAME, ledger.features(), facts)]);
    for (;;) {
      const page = await ledger.checkedScan(after, PAGE_BYTES);
      watch.check();
      yield* follow(page.index);
      if (page.entries.length === 0) break;
      pieces.add(page.entries.map(entryMessage));
      after = page.entries.at(-1)?.key ?? after;
      entries += page.entries.length;
      left -= page.entries.length;
      yield* pieces.full();
      await facts.paged?.(entries / (entries + left), WORK_PER_CHECK * page.checkMs);
    }
    if (left !== 0)
      throw new Fault(`the stored data is damaged: ${left} entries of the Merkle tree are missing`);
    pieces.add((await facts.own()).map(entryMessage));
    watch.check();
    const head = ledger.head();
    facts.ended(head);
    yield* follow(head.index);
    pieces.add([endMessage({ head, entries, records: head.index - first })]);
    yield* pieces.rest();
  } finally {
    watch.stop();
  }
}

/** The records behind the index `after` up to `head`. Throws as `writeState`. */
export async function* writeIncrement(
  ledger: Ledger,
  after: number,
  head: Head,
  facts: StateFacts,
): AsyncGenerator<Bytes> {
  const watch = watchFor(ledger);
  const pieces = new Pieces();
  let records = 0;
  try {
    pieces.add([await beginMessage(INCREMENT_NAME, ledger.features(), facts)]);
    for await (const page of logPages(ledger, after, head.index, watch.check)) {
      pieces.add(page.map(recordMessage));
      records += page.length;
      yield* pieces.full();
      await facts.paged?.(records / (head.index - after), 0);
    }
    pieces.add([...(await facts.own()).map(entryMessage), endMessage({ head, entries: 0, records })]);
    facts.ended(head);
    yield* pieces.rest();
  } finally {
    watch.stop();
  }
}

/** The number of replicated entries. Only after `indexed`. */
export function entriesIn(ledger: Ledger): number {
  return REPLICATED_CLASSES.reduce((sum, keyClass) => sum + (ledger.node(keyClass, '')?.count ?? 0), 0);
}

async function* logPages(
  ledger: Ledger,
  after: number,
  last: number,
  check: () => void,
): AsyncGenerator<readonly EncodedRecord[]> {
  for (let next = after + 1; next <= last; ) {
    const page = (await ledger.read(next, PAGE_BYTES)).filter(({ index }) => index <= last);
    check();
    if (page.length === 0)
      throw new Fault(`WAL entry ${next} was removed before the snapshot could include it`);
    yield page;
    next += page.length;
  }
}

/** Entries that `record` makes behind the key `after`, less those that it deletes there. */
function growthBehind(after: Key, record: EncodedRecord): number {
  let growth = 0;
  for (const { key, value, was } of decodeRecord(record.bytes).ops) {
    const change = Number(value !== undefined) - Number(was !== undefined);
    if (change !== 0 && compareKeys(key, after) > 0) growth += change;
  }
  return growth;
}

/** Refuses to go on when data was replaced without records, or uses a feature that the first message does not name. */
function watchFor(ledger: Ledger): { check(): void; stop(): void } {
  let replaced = ledger.repairing();
  const named = ledger.features();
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
      if (replaced) {
        throw new Refusal(503, "the data is being replaced by the primary's: take the snapshot later");
      }
      if (unsupported(ledger.features(), named).length > 0)
        throw new Refusal(503, 'the cluster began to use a new feature during the snapshot: take it again');
    },
    stop() {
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

function entryMessage({ key, value }: Entry): Message {
  return { name: key, value };
}

function recordMessage({ index, bytes }: EncodedRecord): Message {
  return { name: LOG_PREFIX + String(index).padStart(INDEX_DIGITS, '0'), value: bytes };
}

function endMessage(end: ArchiveEnd): Message {
  return { name: END_NAME, value: utf8(JSON.stringify(end)) };
}

/** Joins small messages, so that what follows does not run once for each. */
class Pieces {
  #messages: Message[] = [];
  #length = 0;

  add(messages: readonly Message[]): void {
    this.#messages.push(...messages);
    for (const { name, value } of messages) this.#length += name.length + value.length;
  }

  *full(): Generator<Bytes> {
    if (this.#length >= PIECE_BYTES) yield* this.rest();
  }

  *rest(): Generator<Bytes> {
    const piece = encodeMessages(this.#messages);
    this.#messages = [];
    this.#length = 0;
    yield piece;
  }
}

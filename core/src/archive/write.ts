/**
 * Writes the state of a ledger while everybody goes on writing to it. Nothing is locked and one batch is in memory.
 *
 *   1  every entry, as it is when its turn comes
 *   2  in between and at the end, every record that was written since the begin
 *   3  the head behind the last of these records
 *
 * Read in this order the result is the state at that head: a key that changed after the begin ends with the value of its
 * last record, or with an entry that was read after that record; every other key never changed.
 */
import { type Bytes, concat, utf8 } from '../base/bytes.ts';
import { SHIP_BYTES_MAX } from '../base/limits.ts';
import { Fault, Refusal } from '../base/refusal.ts';
import type { Head, Ledger } from '../ledger/ledger.ts';
import { REPLICATED_CLASSES, type ReplicatedClass } from '../ledger/scan.ts';
import type { Entry } from '../storage/engine.ts';
import {
  ARCHIVE_FORMAT,
  type ArchiveBegin,
  type ArchiveEnd,
  BEGIN_NAME,
  END_NAME,
  LOG_PREFIX,
} from './archive.ts';
import { encodeMessage } from './message.ts';

/** Messages are handed on in pieces of about this many bytes. */
const PIECE_BYTES = 256 * 1024;
const INDEX_DIGITS = 16;
/** Entries that are read at the same time: few, so that requests in between wait for little. */
const BATCH_ENTRIES = 32;

export type StateFacts = {
  readonly software: string;
  /** Entries of the cluster's own that belong to it, as they are stored; asked for at the end. */
  readonly own: () => Promise<readonly Entry[]>;
  /** Gets the head of the snapshot. */
  readonly ended: (head: Head) => void;
};

/** Refusal 503 while the data is being replaced by that of a primary, Fault when an entry or the log is damaged. */
export async function* writeState(ledger: Ledger, facts: StateFacts): AsyncGenerator<Bytes> {
  await ledger.indexed();
  const watch = watchFor(ledger);
  const pieces = new Pieces();
  let records = 0;
  let entries = 0;
  let next = ledger.head().index + 1;

  /** The records up to `last`, and behind what was read before. */
  const follow = async function* (last: number): AsyncGenerator<Bytes> {
    while (next <= last) {
      const batch = (await ledger.read(next, SHIP_BYTES_MAX)).filter(({ index }) => index <= last);
      watch.check();
      if (batch.length === 0) throw new Fault(`log record ${next} went before the snapshot had it`);
      for (const { index, bytes } of batch) {
        const name = LOG_PREFIX + String(index).padStart(INDEX_DIGITS, '0');
        yield* pieces.add(encodeMessage({ name, value: bytes }));
      }
      records += batch.length;
      next += batch.length;
    }
  };

  try {
    watch.check();
    const begin: ArchiveBegin = { format: ARCHIVE_FORMAT, software: facts.software };
    yield* pieces.add(encodeMessage({ name: BEGIN_NAME, value: json(begin) }));
    for (const keyClass of REPLICATED_CLASSES) {
      for (const hashes of batchesOf(ledger, keyClass)) {
        const found = await ledger.fetch(keyClass, hashes);
        watch.check();
        for (const { key, value } of found) yield* pieces.add(encodeMessage({ name: key, value }));
        entries += found.length;
        yield* follow(ledger.head().index);
      }
    }
    for (const { key, value } of await facts.own()) yield* pieces.add(encodeMessage({ name: key, value }));
    // Nothing comes between the last look at the head and the end: the records up to it are all there are.
    let head = ledger.head();
    while (next <= head.index) {
      yield* follow(head.index);
      head = ledger.head();
    }
    watch.check();
    const end: ArchiveEnd = { head, entries, records };
    facts.ended(head);
    yield* pieces.add(encodeMessage({ name: END_NAME, value: json(end) }));
    yield* pieces.rest();
  } finally {
    watch.stop();
  }
}

/** Refuses to go on when data was replaced without records. */
function watchFor(ledger: Ledger): { check(): void; stop(): void } {
  let replaced = ledger.repairing();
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
        throw new Refusal(503, 'the data is being replaced by that of the primary: take the snapshot later');
      }
    },
    stop() {
      for (const stop of stops) stop();
    },
  };
}

function* batchesOf(ledger: Ledger, keyClass: ReplicatedClass): Generator<readonly string[]> {
  let batch: string[] = [];
  for (const key of keysBelow(ledger, keyClass, '')) {
    batch.push(key);
    if (batch.length < BATCH_ENTRIES) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** Hashes of the keys below `path`, each subtrie as it is when its turn comes. */
function* keysBelow(ledger: Ledger, keyClass: ReplicatedClass, path: string): Generator<string> {
  const node = ledger.node(keyClass, path);
  if (node?.children === undefined) for (const { key } of node?.leaf ?? []) yield key;
  else for (const child of node.children) yield* keysBelow(ledger, keyClass, child.path);
}

function json(document: unknown): Bytes {
  return utf8(JSON.stringify(document));
}

/** Joins small messages, so that what follows does not run once for each. */
class Pieces {
  #parts: Bytes[] = [];
  #length = 0;

  *add(message: Bytes): Generator<Bytes> {
    this.#parts.push(message);
    this.#length += message.length;
    if (this.#length >= PIECE_BYTES) yield* this.rest();
  }

  *rest(): Generator<Bytes> {
    if (this.#length === 0) return;
    const piece = concat(...this.#parts);
    this.#parts = [];
    this.#length = 0;
    yield piece;
  }
}

/**
 * Reads a range of LevelDB, in steps on the thread pool.
 *
 * A closed iterator of the binding keeps the rows of its last step, and a buffer for its largest one, until a full collection. V8
 * does not know of that memory: a scan of 150 MB held 380 MB, and one pause freed them all. So steps are small, and the last is
 * empty.
 */
import { codeOf } from '@holdfast/api/values';
import { EMPTY } from '@holdfast/core/base/bytes';
import { type Entry, type Key, keyAfter, type Range } from '@holdfast/core/storage/engine/engine';
import { compareKeys } from '@holdfast/core/storage/engine/key-order';
import { plain } from '../crypto/symmetric.ts';
import type { KnownSpans, Span } from './known-spans.ts';
import { type Database, LAST_KEY } from './level-files.ts';

const STEP_BYTES: number = 1024 * 1024;
/** Most ranges without a bound of bytes end within the first step. */
const FIRST_STEP_ROWS = 64;
const STEP_ROWS_MIN = 128;
const STEPS_OF_A_LONG_RANGE = 4;
/** A closed iterator may retain this many bytes. Freeing less is not worth another round trip to the thread pool. */
const LEFT_BYTES_MAX: number = 8 * 1024;
/** A range with fewer keys takes one trip to the thread pool. */
const PROBE_KEYS = 4;

type Row = readonly [string, Uint8Array | undefined];

type NativeIterator = { _nextv(rows: number): Promise<readonly Row[]> };

/**
 * Reads a range. `mayRecall` allows a cached result: such a keys-only read is served from `known`, a cache of the key spans in
 * which every key is known, where possible.
 */
export async function rangeOf(
  database: Database,
  known: KnownSpans,
  range: Range,
): Promise<readonly Entry[]> {
  const { from, to, limit } = range;
  // LevelDB would order a bound with a lone surrogate differently.
  if (range.mayRecall && range.keysOnly && !range.reverse && from.isWellFormed() && to?.isWellFormed())
    return (await keysOf(database, known, from, to, limit)) ?? readStored(database, range);
  const entries = await readStored(database, range);
  // Spans that were cached from a damaged file last only until a check has read the range.
  if (!range.mayRecall && !range.reverse) known.invalidate(from, entries.at(-1)?.key ?? to);
  return entries;
}

/** Lists keys through the span cache. Returns undefined if there is damage in or near the range. */
async function keysOf(
  database: Database,
  known: KnownSpans,
  first: Key,
  to: Key,
  limit: number,
): Promise<readonly Entry[] | undefined> {
  const entries: Entry[] = [];
  let hasProbed = false;
  for (let from = first; entries.length < limit && compareKeys(from, to) < 0;) {
    const left = limit - entries.length;
    let span = known.lookup(from, to, left);
    if (span === undefined) {
      span = await known.load(() =>
        hasProbed ? spanOf(database, from, to, left) : probe(database, from, to),
      );
      if (span === undefined) return undefined;
      hasProbed = true;
    }
    for (const key of span.keys) if (entries.length < limit) entries.push({ key, value: EMPTY });
    from = span.to;
  }
  return entries;
}

/** Reads the first keys of a range. If it has no more, the span extends to the next live key, which LevelDB walks to in any case. */
async function probe(database: Database, from: Key, to: Key): Promise<Span | undefined> {
  // The binding reports a block that it had to skip only when a step meets the end, which here is the limit.
  const options = { gte: from, limit: PROBE_KEYS, values: false, highWaterMarkBytes: 2 ** 31 };
  const iterator = database.iterator(options);
  // abstract-level never asks for a row beyond the limit. The types leave this method out; level-range.system.test.ts checks its effect.
  const native = iterator as unknown as NativeIterator;
  native._nextv = native._nextv.bind(iterator, PROBE_KEYS + 1);
  // The failure may be beyond the range. If not, the caller's next read meets it.
  const rows = await iterator.nextv(PROBE_KEYS).catch(() => undefined);
  await iterator.close();
  const keys = rows?.map(([key]) => key);
  if (keys === undefined || keys.some(isSuspect)) return undefined;
  const beyond = keys.findIndex((key) => compareKeys(key, to) >= 0);
  if (beyond >= 0) return { from, to: keys[beyond] as Key, keys: keys.slice(0, beyond) };
  const last = keys[PROBE_KEYS - 1];
  if (last !== undefined) return { from, to: keyAfter(last), keys };
  return { from, to: compareKeys(to, LAST_KEY) > 0 ? to : LAST_KEY, keys };
}

/** A damaged key may not be UTF-8, or be out of order. As the end of a span it would hide intact keys. */
function isSuspect(key: Key, at: number, keys: readonly Key[]): boolean {
  return key.includes('\ufffd') || (at > 0 && compareKeys(keys[at - 1] as Key, key) >= 0);
}

async function spanOf(database: Database, from: Key, to: Key, limit: number): Promise<Span> {
  const keys = (await readStored(database, { from, to, limit, keysOnly: true }, true)).map(({ key }) => key);
  const last = keys[limit - 1];
  return { from, to: last === undefined ? to : keyAfter(last), keys };
}

/** Reads a range from the files. With `mustBeWhole`, a skipped block also fails a range that ends at its limit. */
async function readStored(database: Database, range: Range, mustBeWhole = false): Promise<readonly Entry[]> {
  const { limit, bytesMax = Number.POSITIVE_INFINITY } = range;
  // The binding listens to this imitation of a signal. After a real one, abstract-level would refuse a further step.
  const signal = new EventTarget();
  const iterator = database.iterator({
    gte: range.from,
    ...(range.to !== undefined && { lt: range.to }),
    reverse: range.reverse === true,
    values: range.keysOnly !== true,
    highWaterMarkBytes: Math.min(bytesMax, STEP_BYTES),
    signal: signal as AbortSignal,
  });
  const entries: Entry[] = [];
  let bytes = 0;
  let step: readonly Row[] = [];
  let hasEnded = false;
  try {
    const laterRows = Math.max(STEP_ROWS_MIN, Math.ceil(limit / STEPS_OF_A_LONG_RANGE));
    let rows = range.bytesMax === undefined ? FIRST_STEP_ROWS : laterRows;
    for (; entries.length < limit && bytes < bytesMax; rows = laterRows) {
      const next = await iterator.nextv(Math.min(limit - entries.length, rows));
      hasEnded = next.length === 0;
      if (hasEnded) break;
      step = next;
      for (const [key, row] of step) {
        if (bytes >= bytesMax) break;
        // A damaged key that is not UTF-8 could never be read or deleted by this name.
        if (key.includes('\ufffd') && (await database.get(key)) === undefined) continue;
        const value = range.keysOnly === true || row === undefined ? EMPTY : plain(row);
        entries.push({ key, value });
        bytes += value.length;
      }
    }
    if (mustBeWhole && !hasEnded) {
      step = [];
      signal.dispatchEvent(new Event('abort'));
      await iterator.nextv(1).catch(unlessAborted);
    }
  } finally {
    if (bytesOf(step) <= LEFT_BYTES_MAX) await iterator.close();
    else {
      // An iterator at its end takes no step until it is moved. This block has just been read.
      if (hasEnded) iterator.seek((step.at(-1) as Row)[0]);
      // An aborted step drops the rows of the one before, reads none, and rejects. `close` follows it, and neither is awaited.
      signal.dispatchEvent(new Event('abort'));
      void Promise.allSettled([iterator.nextv(1), iterator.close()]);
    }
  }
  return entries;
}

function unlessAborted(error: unknown): void {
  if (codeOf(error) !== 'LEVEL_ABORTED') throw error;
}

function bytesOf(rows: readonly Row[]): number {
  return rows.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0);
}

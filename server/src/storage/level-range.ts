/**
 * Reads a range of LevelDB, in steps on the thread pool.
 *
 * A closed iterator of the binding keeps the rows of its last step, and room for its largest one, until a full collection. V8 does
 * not know of that memory: a scan of 150 MB held 380 MB, and one pause freed them all. So steps are small, and the last is empty.
 */
import { EMPTY } from '@holdfast/core/base/bytes';
import type { Entry, Range } from '@holdfast/core/storage/engine/engine';
import { plain } from '../crypto/symmetric.ts';
import type { Database } from './level-files.ts';

const STEP_BYTES: number = 1024 * 1024;
/** Most ranges without a bound of bytes end within the first step. */
const FIRST_STEP_ROWS = 64;
const STEP_ROWS_MIN = 128;
const STEPS_OF_A_LONG_RANGE = 4;
/** Less is not worth another trip to the thread pool. */
const LEFT_BYTES_MAX: number = 8 * 1024;

type Row = readonly [string, Uint8Array | undefined];

export async function rangeOf(database: Database, range: Range): Promise<readonly Entry[]> {
  const { limit, bytesMax = Number.POSITIVE_INFINITY } = range;
  // The binding hears this signal. abstract-level would refuse a further step after a real one.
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
  try {
    const laterRows = Math.max(STEP_ROWS_MIN, Math.ceil(limit / STEPS_OF_A_LONG_RANGE));
    let rows = range.bytesMax === undefined ? FIRST_STEP_ROWS : laterRows;
    for (; entries.length < limit && bytes < bytesMax; rows = laterRows) {
      step = await iterator.nextv(Math.min(limit - entries.length, rows));
      if (step.length === 0) break;
      for (const [key, stored] of step) {
        if (bytes >= bytesMax) break;
        // A damaged key that is not UTF-8 could never be read or deleted by this name.
        if (key.includes('\ufffd') && (await database.get(key)) === undefined) continue;
        const value = range.keysOnly === true || stored === undefined ? EMPTY : plain(stored);
        entries.push({ key, value });
        bytes += value.length;
      }
    }
  } finally {
    if (bytesOf(step) <= LEFT_BYTES_MAX) await iterator.close();
    else {
      // An aborted step drops the rows of the one before, reads none, and rejects. `close` follows it, and nobody waits.
      signal.dispatchEvent(new Event('abort'));
      void Promise.allSettled([iterator.nextv(1), iterator.close()]);
    }
  }
  return entries;
}

function bytesOf(rows: readonly Row[]): number {
  return rows.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0);
}

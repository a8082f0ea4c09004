/**
 * Locates the encoded WAL entries (log rows) of the embedded store. They stay in the segment files, inside the frames (one for
 * each commit) that wrote them. "The log" is the range of WAL entries that is retained. Their indexes are consecutive, so memory
 * holds only the first and last index, and the file position of one entry in every few hundred.
 */
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { WalPosition } from '../../engine/volume.ts';
import { LOST_LOG_ROW } from '../layout/rows.ts';
import { decodeFrame, type Frame } from './frame.ts';
import type { Segments } from './segments.ts';

/** The WAL entries from `index` up to that of the next run are in the frames from this position on. */
type Run = WalPosition & { readonly index: number };

/** `next` is the index after the last WAL entry. */
export type LogBounds = { readonly oldest: number; readonly next: number; readonly runs: readonly Run[] };

export type LogWrite = { readonly index: number; readonly value: Bytes | undefined };

export const NO_LOG: LogBounds = { oldest: 1, next: 1, runs: [] };

const RUN_BYTES: number = 128 * 1024;

/**
 * Computes the effect of `writes` on the log. A WAL entry that does not follow the last one replaces the entry at its index and
 * all later ones, or else restarts the log. A deletion removes the oldest WAL entry, or else all from its index on. The ledger
 * makes no other changes.
 */
export function changeOf(
  log: LogBounds,
  writes: readonly LogWrite[],
): Pick<Frame, 'oldest' | 'first' | 'records'> {
  let { oldest, next: first } = log;
  const records: Bytes[] = [];
  for (const { index, value } of writes) {
    if (value === undefined) {
      assert(records.length === 0, 'a commit deletes log rows before it writes any');
      if (index < oldest || index >= first) continue;
      if (index === oldest) oldest += 1;
      else first = index;
    } else {
      if (records.length === 0 && (index < oldest || index > first)) oldest = index;
      if (records.length === 0) first = index;
      assert(index === first + records.length, 'the log rows of a commit are consecutive');
      records.push(value);
    }
  }
  return { oldest, first, records };
}

/** Returns the log's bounds after the frame at `position`. A 'moved' frame only copies older entries, and changes nothing. */
export function advanced(
  log: LogBounds,
  { kind, oldest, first, records }: Frame,
  position: WalPosition,
): LogBounds {
  if (kind === 'moved') return log;
  const next = first + records.length;
  if (oldest === next) return { oldest, next, runs: [] };
  const last = log.runs.at(-1);
  const isFar = last?.segment !== position.segment || position.offset - last.offset >= RUN_BYTES;
  let { runs } = log;
  // Replaced WAL entries stay in their frames, so their replacements start a new run.
  if (first !== log.next || (records.length > 0 && isFar))
    runs = [...runs.filter(({ index }) => index < first), { index: first, ...position }];
  const start = oldest === log.oldest ? 0 : runs.findLastIndex(({ index }) => index <= oldest);
  return { oldest, next, runs: start > 0 ? runs.slice(start) : runs };
}

/** Returns the log's bounds without the segments before `segment`. */
export function withoutSegmentsBefore(log: LogBounds, segment: number): LogBounds {
  const runs = log.runs.slice(log.runs.findLastIndex((run) => run.segment < segment) + 1);
  return runs.length === log.runs.length ? log : { ...log, oldest: runs[0]?.index ?? log.next, runs };
}

/** Drops the WAL entries whose position is unknown, after a replay that began without a checkpoint. */
export function withinRuns(log: LogBounds): LogBounds {
  return { ...log, oldest: Math.max(log.oldest, log.runs[0]?.index ?? log.next) };
}

/** The oldest segment that the log needs. */
export function segmentNeeded({ runs }: LogBounds): number {
  return runs.reduce((least, { segment }) => Math.min(least, segment), Number.POSITIVE_INFINITY);
}

/** The log rows from `from` up to `to`, which are within `log`. Those of a damaged frame are LOST_LOG_ROW. */
export async function* logRows(
  segments: Segments,
  log: LogBounds,
  from: number,
  to: number,
): AsyncGenerator<Bytes> {
  let wanted = from;
  for (let at = log.runs.findLastIndex(({ index }) => index <= from); wanted < to; at++) {
    const run = log.runs[at];
    assert(run !== undefined, 'every record of the log is in a run');
    const end = Math.min(to, log.runs[at + 1]?.index ?? to);
    if (wanted >= end) continue;
    for await (const { payload } of segments.intactSince(run)) {
      const { first, records } = decodeFrame(payload);
      for (; wanted < Math.min(end, first); wanted++) yield LOST_LOG_ROW;
      for (; wanted >= first && wanted < Math.min(end, first + records.length); wanted++)
        yield records[wanted - first] as Bytes;
      if (wanted === end) break;
    }
    for (; wanted < end; wanted++) yield LOST_LOG_ROW;
  }
}

/** WAL streaming: the start position, the records, and their acknowledgement. */
import type { EncodedRecord, Head } from '../../../storage/ledger/ledger.ts';
import {
  type FrameReader,
  type FrameWriter,
  MalformedFrame,
  readEncodedRecords,
  readHead,
  writeEncodedRecords,
  writeHead,
} from '../../link/frames/wire.ts';

/** Requests every record after `index`, whose record has `hash`. */
export type Follow = { readonly kind: 'follow'; readonly index: number; readonly hash: string };

/**
 *   following  the stream starts
 *   behind     the next record was truncated: run a Merkle sync
 *   diverged   the record at `index` differs: find the fork
 */
export type FollowAnswer = {
  readonly kind: 'follow-answer';
  readonly result: 'following' | 'behind' | 'diverged';
  readonly oldest: number;
};
const RESULTS: readonly FollowAnswer['result'][] = ['following', 'behind', 'diverged'];

export type Records = {
  readonly kind: 'records';
  /** The bytes of the primary's log as they are stored. */
  readonly records: readonly EncodedRecord[];
  /** The primary's head when its index is that of the last record: lets every batch be checked (R5). */
  readonly head: Head | undefined;
};

/** The secondary holds everything up to `index` durably. It has yet to apply the last `unapplied` records. */
export type Ack = { readonly kind: 'ack'; readonly index: number; readonly unapplied?: number };

/** The primary was demoted: `head` is the last it will ever write in its epoch (R11). */
export type Sealed = { readonly kind: 'sealed'; readonly head: Head };

export function writeFollow(to: FrameWriter, frame: Follow): void {
  to.number(frame.index).hash(frame.hash);
}

export function readFollow(from: FrameReader): Follow {
  return { kind: 'follow', index: from.number(), hash: from.hash() };
}

export function writeFollowAnswer(to: FrameWriter, frame: FollowAnswer): void {
  to.number(RESULTS.indexOf(frame.result)).number(frame.oldest);
}

export function readFollowAnswer(from: FrameReader): FollowAnswer {
  const result = RESULTS[from.number()];
  if (result === undefined) throw new MalformedFrame('unknown follow result');
  return { kind: 'follow-answer', result, oldest: from.number() };
}

export function writeRecords(to: FrameWriter, frame: Records): void {
  writeEncodedRecords(to, frame.records);
  to.flag(frame.head !== undefined);
  if (frame.head !== undefined) writeHead(to, frame.head);
}

export function readRecords(from: FrameReader): Records {
  const records = readEncodedRecords(from);
  return { kind: 'records', records, head: from.flag() ? readHead(from) : undefined };
}

export function writeAck(to: FrameWriter, frame: Ack): void {
  to.number(frame.index).number(frame.unapplied ?? 0);
}

export function readAck(from: FrameReader): Ack {
  const index = from.number();
  const unapplied = from.more ? from.number() : 0;
  return { kind: 'ack', index, ...(unapplied > 0 && { unapplied }) };
}

export function writeSealed(to: FrameWriter, frame: Sealed): void {
  writeHead(to, frame.head);
}

export function readSealed(from: FrameReader): Sealed {
  return { kind: 'sealed', head: readHead(from) };
}

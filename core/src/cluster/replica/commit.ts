/**
 * Encodes the commits in the log of a Raft cluster. Each is a frame of the embedded store, followed by its hash
 * (docs/formats/raft-log.md). A swap replaces all data with a staged generation (a separate copy of all data): `prepare`
 * announces it, and `swap` or `abort` ends it. A repair is a Merkle sync, and `compact` asks the members to erase deleted data
 * from their files.
 */

import { type Bytes, equalConstantTime, text, toHex, utf8 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { slabConcat } from '../../base/slab.ts';
import type { Write } from '../../storage/engine/engine.ts';
import type { Content } from '../../storage/ledger/content.ts';
import { decodeFrame, encodeFrame, HEAD } from '../../storage/ledger/folder/frame.ts';
import { FRAME_HEADER_BYTES } from '../../storage/ledger/folder/segments.ts';
import type { Head } from '../../storage/ledger/ledger.ts';
import type { LogMark } from '../../storage/ledger/member/store-status.ts';
import { HASH_BYTES } from '../../storage/ledger/merkle/trie.ts';

type Sha256 = (message: Bytes) => Bytes;

const FORMAT = 4;

/** The command that a commit instructs the members to apply. */
export type Command =
  /** `settled` ends a repair at that head. */
  | { readonly kind: 'write'; readonly settled?: Head }
  /** The first commit of each writer. It cancels a pending swap. */
  | { readonly kind: 'takeover' }
  /** The members are to fetch the staged generation from the node `source`. */
  | { readonly kind: 'prepare'; readonly source: string; readonly root: string }
  | { readonly kind: 'swap' | 'abort' }
  /** The members are to remove deleted entries from their files. */
  | { readonly kind: 'compact' };

/** A swap that has been announced, but not completed. `id` is the hash of its `prepare` commit. */
export type PendingSwap = {
  readonly id: string;
  readonly sequence: number;
  readonly source: string;
  readonly root: string;
};

/** The state that results from the log up to one commit. Equal hashes mean equal histories. */
export type LogPosition = LogMark & {
  readonly hash: string;
  readonly swap?: PendingSwap | undefined;
  /** The last `swap` commit. */
  readonly swapped?: number | undefined;
  /** The last `compact` commit. */
  readonly compact: number;
};

export const LOG_START: LogPosition = { sequence: 0, bytes: 0, hash: '', compact: 0 };

type Header = {
  readonly format: typeof FORMAT;
  readonly previous: Pick<LogPosition, 'sequence' | 'bytes' | 'hash'>;
  readonly command: Command;
  /** The Merkle root after the commit. Undefined if the writer has lost its index. */
  readonly root: string | undefined;
  readonly repairing: boolean;
};

/** The changes of one commit. `records` are encoded WAL entries, and `entries` are the writes that are in none of them. */
export type Changes = { readonly records: readonly Bytes[]; readonly entries: readonly Write[] };

export type Commit = Header &
  Changes & {
    /** Index of the oldest WAL entry that is retained afterwards. */
    readonly oldest: number;
    readonly hash: string;
    readonly size: number;
  };

export const NO_CHANGES: Changes = { records: [], entries: [] };

/** Extracts the changes from the rows of one engine commit. Generation numbers differ between the nodes, so they are left out. */
export function changesIn(writes: readonly Write[], { rows }: Content): Changes {
  const records: Bytes[] = [];
  const entries: Write[] = [];
  for (const { key, value, isInRecord } of writes) {
    if (isInRecord) continue;
    if (key.startsWith(rows.data)) entries.push({ key: key.slice(rows.data.length), value });
    else if (value !== undefined && key.startsWith(rows.log)) records.push(value);
  }
  return { records, entries };
}

/** Encodes the commit after `position`, which leads to `content`. */
export function encodeCommit(
  position: LogPosition,
  command: Command,
  { records, entries }: Changes,
  { head, oldest, repairing, damaged }: Content,
  sha256: Sha256,
): { readonly bytes: Bytes; readonly position: LogPosition } {
  const previous = { sequence: position.sequence, bytes: position.bytes, hash: position.hash };
  const header: Header = {
    format: FORMAT,
    previous,
    command,
    root: damaged ? undefined : head.root,
    repairing,
  };
  const rows = [{ key: HEAD, value: utf8(JSON.stringify(header)) }, ...entries];
  const first = head.index + 1 - records.length;
  const frame = encodeFrame({ kind: 'records', oldest, first, records, rows }).subarray(FRAME_HEADER_BYTES);
  const hash = sha256(frame);
  const bytes = slabConcat(frame, hash);
  return { bytes, position: positionAfter(position, { command, hash: toHex(hash), size: bytes.length }) };
}

/** Decodes a commit, or returns undefined if the bytes do not match their hash. Its values are views into `bytes`. */
export function decodeCommit(bytes: Bytes, sha256: Sha256): Commit | undefined {
  const frame = bytes.subarray(0, Math.max(0, bytes.length - HASH_BYTES));
  const hash = sha256(frame);
  if (!equalConstantTime(hash, bytes.subarray(frame.length))) return undefined;
  const { oldest, records, rows } = decodeFrame(frame);
  const header = JSON.parse(text(rows[0]?.value as Bytes)) as Header;
  if (header.format !== FORMAT)
    throw new Fault(
      `the Raft log has format ${header.format}, which this version cannot read: upgrade this node`,
    );
  return { ...header, oldest, records, entries: rows.slice(1), hash: toHex(hash), size: bytes.length };
}

/** Returns the position in the log after one more commit. */
export function positionAfter(
  before: LogPosition,
  { command, hash, size }: Pick<Commit, 'command' | 'hash' | 'size'>,
): LogPosition {
  const sequence = before.sequence + 1;
  const next = { ...before, sequence, bytes: before.bytes + size, hash };
  switch (command.kind) {
    case 'write':
      return next;
    case 'compact':
      return { ...next, compact: sequence };
    case 'prepare':
      return { ...next, swap: { id: hash, sequence, source: command.source, root: command.root } };
    case 'swap':
      return { ...next, swap: undefined, swapped: sequence };
    default:
      return { ...next, swap: undefined };
  }
}

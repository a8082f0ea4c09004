/**
 * The keys of the commit log in etcd (docs/formats/etcd.md). etcd limits a range by keys and not by bytes. So the key of a commit
 * has a small value: the commit itself, or the size of one whose parts have keys of their own.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import { type Operation, withPrefix } from '../../storage/etcd/api.ts';
import { Layout, RAFT_PREFIX, type Span } from '../../storage/etcd/layout.ts';

export const INLINE_BYTES_MAX = 4096;
/** A compaction rewrites the neighbors of the keys that it deletes, and holds those of 1,000 keys in memory. */
export const PART_BYTES: number = 64 * 1024;
const INLINE = 0;
const IN_PARTS = 1;
const SIZE_BYTES = 6;

const PREFIX = `${RAFT_PREFIX}log/`;
export const WRITER_KEY: Buffer = new Layout(RAFT_PREFIX).writer;
export const LOG_KEYS: Span = withPrefix(PREFIX);

/** The value under a commit's key: its size, and its bytes if it is stored inline. */
export type StoredCommit = { readonly bytes: number; readonly inline: Bytes | undefined };

export function commitKey(sequence: number): Buffer {
  return Buffer.from(`${PREFIX}c/${sortable(sequence, 16)}`);
}

export function partKey(sequence: number, index: number): Buffer {
  return Buffer.from(`${PREFIX}p/${sortable(sequence, 16)}/${sortable(index, 6)}`);
}

/** Splits a commit into parts, as views of `commit`. Returns none if it is stored inline. */
export function partsOf(commit: Bytes): readonly Bytes[] {
  if (commit.length <= INLINE_BYTES_MAX) return [];
  return Array.from({ length: Math.ceil(commit.length / PART_BYTES) }, (_, i) =>
    commit.subarray(i * PART_BYTES, (i + 1) * PART_BYTES),
  );
}

/** Encodes the value under a commit's key: the commit itself if it is small, and otherwise its size. */
export function encodeStored(commit: Bytes): Buffer {
  const isInline = commit.length <= INLINE_BYTES_MAX;
  const value = Buffer.allocUnsafe(1 + (isInline ? commit.length : SIZE_BYTES));
  value[0] = isInline ? INLINE : IN_PARTS;
  if (isInline) value.set(commit, 1);
  else value.writeUIntBE(commit.length, 1, SIZE_BYTES);
  return value;
}

/** Decodes the value under a commit's key. Undefined if it is malformed. */
export function decodeStored(value: Bytes): StoredCommit | undefined {
  if (value[0] === INLINE) return { bytes: value.length - 1, inline: value.subarray(1) };
  if (value[0] !== IN_PARTS || value.length !== 1 + SIZE_BYTES) return undefined;
  return { bytes: Buffer.from(value).readUIntBE(1, SIZE_BYTES), inline: undefined };
}

/** Deletes the commits from `from` to before `to`. */
export function deleteCommits(from: number, to: number): readonly Operation[] {
  return [
    { delete: { key: commitKey(from), rangeEnd: commitKey(to) } },
    { delete: { key: partKey(from, 0), rangeEnd: partKey(to, 0) } },
  ];
}

/** Deletes the parts of one commit, from the one numbered `first`. */
export function deleteParts(sequence: number, first: number): Operation {
  return { delete: { key: partKey(sequence, first), rangeEnd: partKey(sequence + 1, 0) } };
}

function sortable(number: number, digits: number): string {
  return String(number).padStart(digits, '0');
}

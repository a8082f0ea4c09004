/**
 * The payload of a frame, which stores one commit of the embedded store in its WAL files. A commit has WAL entries (`records`),
 * whose writes are called ops, and key-value rows. docs/formats/embedded-store.md has the bytes.
 */
import { BinaryReader, BinaryWriter } from '../../../base/binary.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import type { Write } from '../../engine/engine.ts';
import { HASH_BYTES } from '../merkle/trie.ts';
import { decodeRecord } from '../wal/record.ts';
import { FRAME_HEADER_BYTES } from './segments.ts';

const KINDS = [
  /** `rows` lists every row that the commit wrote. */
  'rows',
  /** The commit wrote the ops of its WAL entries, in addition to `rows`. */
  'records',
  /** A copy of older WAL entries, made so that their file can be deleted. It changes no row. */
  'moved',
] as const;

export type Frame = {
  readonly kind: (typeof KINDS)[number];
  /**
   * After this frame, the log has the WAL entries from `oldest` up to the last of `records`. `first` is the index of the first of
   * `records`.
   */
  readonly oldest: number;
  readonly first: number;
  /** WAL entries, encoded as log rows. */
  readonly records: readonly Bytes[];
  /**
   * The head row (the ledger's WAL position and Merkle roots) under `HEAD`, a Raft member's position in the commit log under
   * `APPLIED`, and entries under their own keys.
   */
  readonly rows: readonly Write[];
};

export const HEAD = 'head';
export const APPLIED = 'applied';

/** Encodes a frame, leaving space for the header in front. */
export function encodeFrame({ kind, oldest, first, records, rows }: Frame): Bytes {
  const keys = rows.map(({ key }) => slabUtf8(key));
  let size = FRAME_HEADER_BYTES + 25;
  for (const record of records) size += 4 + record.length;
  for (const [i, { value }] of rows.entries())
    size += 3 + (keys[i] as Bytes).length + (value ? 4 + value.length : 0);
  const out = new BinaryWriter(size).uint32(0).uint32(0).uint32(0);
  out.uint8(KINDS.indexOf(kind)).uint64(oldest).uint64(first).uint32(records.length);
  for (const record of records) out.bytes32(record);
  out.uint32(rows.length);
  for (const [i, { value }] of rows.entries()) {
    out.bytes16(keys[i] as Bytes).uint8(value === undefined ? 0 : 1);
    if (value !== undefined) out.bytes32(value);
  }
  return out.finish();
}

/** Decodes a payload whose checksum has been verified. The values are views of it. */
export function decodeFrame(payload: Bytes): Frame {
  const input = new BinaryReader(payload);
  const kind = KINDS[input.uint8()] as Frame['kind'];
  const [oldest, first] = [input.uint64(), input.uint64()];
  const records = Array.from({ length: input.uint32() }, () => input.bytes32());
  const rows = Array.from({ length: input.uint32() }, () => ({
    key: input.text16(),
    value: input.uint8() === 0 ? undefined : input.bytes32(),
  }));
  return { kind, oldest, first, records, rows };
}

/** Every row that the commit wrote. */
export function rowsIn({ kind, records, rows }: Frame): readonly Write[] {
  if (kind !== 'records') return rows;
  return [...records.flatMap((row) => decodeRecord(row.subarray(0, -HASH_BYTES)).ops), ...rows];
}

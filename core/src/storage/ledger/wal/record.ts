/**
 * The binary encoding of a WAL entry (docs/formats/log-record.md). Identifiers call it a record. An op is one write in it, and
 * `was` is the hash of the value that the op replaces. A log row is the stored form: the encoded entry, followed by its hash. The
 * encoding is canonical, so that its hash is the same on every cluster. An entry is encoded once, and replicated as the bytes
 * that were synced.
 */

import { assert } from '../../../base/assert.ts';
import { BinaryReader, BinaryWriter, MalformedBinary } from '../../../base/binary.ts';
import { type Bytes, fromHex, toHex } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import type { Entry } from '../../engine/engine.ts';
import type { EncodedRecord, LogRecord, Op } from '../ledger.ts';

/** A WAL entry whose hash has been verified, in encoded and decoded form. `row` is its log row, if available. */
export type WalEntry = { readonly encoded: EncodedRecord; readonly record: LogRecord; readonly row?: Bytes };

const VERSION = 1;
const HASH_BYTES = 32;
const EPOCH_ID_BYTES = 16;
const HEADER_BYTES = 1 + 4 + EPOCH_ID_BYTES + 8 + 8 + HASH_BYTES + 4;

const HAS_VALUE = 1;
const HAS_WAS = 2;

/** Encodes `record` in a versioned, self-contained form. */
export function encodeRecord(record: LogRecord): Bytes {
  const keys = record.ops.map(({ key }) => slabUtf8(key));
  let size = HEADER_BYTES;
  for (const [i, { value, was }] of record.ops.entries()) {
    size += 1 + 2 + (keys[i] as Bytes).length;
    if (was !== undefined) size += HASH_BYTES;
    if (value !== undefined) size += 4 + value.length;
  }
  const out = new BinaryWriter(size)
    .uint8(VERSION)
    .uint32(record.epoch.counter)
    .raw(hexBytes(record.epoch.id, EPOCH_ID_BYTES))
    .uint64(record.index)
    .uint64(record.time)
    .raw(hexBytes(record.previousHash, HASH_BYTES))
    .uint32(record.ops.length);
  for (const [i, { value, was }] of record.ops.entries()) {
    out.uint8((value === undefined ? 0 : HAS_VALUE) | (was === undefined ? 0 : HAS_WAS));
    out.bytes16(keys[i] as Bytes);
    if (was !== undefined) {
      assert(was.length === HASH_BYTES, 'encodeRecord: `was` is not a SHA-256 hash');
      out.raw(was);
    }
    if (value !== undefined) out.bytes32(value);
  }
  return out.finish();
}

/**
 * Decodes a WAL entry, whose values are views of `bytes`. Throws Fault for an unknown version (R27: halt, never skip), a
 * truncated field, or trailing bytes after the last op.
 */
export function decodeRecord(bytes: Bytes): LogRecord {
  const input = new BinaryReader(bytes);
  try {
    const version = input.uint8();
    if (version !== VERSION) throw new Fault(`WAL entry with unknown format version ${version}`);
    const counter = input.uint32();
    const id = toHex(input.view(EPOCH_ID_BYTES));
    const index = input.uint64();
    const time = input.uint64();
    const previousHash = toHex(input.view(HASH_BYTES));
    const count = input.uint32();
    const ops: Op[] = [];
    for (let i = 0; i < count; i++) ops.push(readOp(input));
    if (input.left > 0) throw new Fault('WAL entry has trailing bytes');
    return { epoch: { counter, id }, index, time, previousHash, ops };
  } catch (error) {
    if (error instanceof MalformedBinary) throw new Fault('WAL entry is malformed', error);
    throw error;
  }
}

/** Whether an intact WAL entry writes or deletes the key with these bytes. Far cheaper than decoding it. */
export function writesKey(bytes: Bytes, key: Bytes): boolean {
  const input = new BinaryReader(bytes.subarray(HEADER_BYTES));
  while (input.left > 0) {
    const flags = input.uint8();
    const written = input.view(input.uint16());
    if (written.length === key.length && written.every((byte, at) => byte === key[at])) return true;
    if ((flags & HAS_WAS) !== 0) input.view(HASH_BYTES);
    if ((flags & HAS_VALUE) !== 0) input.bytes32();
  }
  return false;
}

/** Decodes a log row that is known to be intact. */
export function walEntryIn(row: Bytes): WalEntry {
  const bytes = row.subarray(0, -HASH_BYTES);
  const record = decodeRecord(bytes);
  return { encoded: { index: record.index, hash: toHex(row.subarray(-HASH_BYTES)), bytes }, record, row };
}

/** The maximum size of `op` in a WAL entry, counting its key at three bytes per UTF-16 unit. */
export function opBytesMax(op: { readonly key: string; readonly value: Bytes | undefined }): number {
  return 1 + 2 + 3 * op.key.length + HASH_BYTES + 4 + (op.value?.length ?? 0);
}

function readOp(input: BinaryReader): Op {
  const flags = input.uint8();
  if (flags > (HAS_VALUE | HAS_WAS)) throw new Fault(`WAL entry: unknown flags ${flags} of an op`);
  const key = input.text16();
  const was = (flags & HAS_WAS) === 0 ? undefined : input.view(HASH_BYTES);
  const value = (flags & HAS_VALUE) === 0 ? undefined : input.bytes32();
  return { key, value, was };
}

function hexBytes(hex: string, length: number): Bytes {
  const bytes = fromHex(hex);
  assert(bytes?.length === length, `encodeRecord: expected ${length} bytes in hex`);
  return bytes;
}

/** The values that a WAL entry writes. */
export function entriesOf({ bytes }: { readonly bytes: Bytes }): readonly Entry[] {
  return decodeRecord(bytes).ops.flatMap(({ key, value }) => (value === undefined ? [] : [{ key, value }]));
}

/**
 * The names and encoding of inbox files, which hold WAL entries that a secondary has received but not yet applied
 * (docs/formats/inbox.md).
 */
import { assert } from '../../../base/assert.ts';
import { BinaryReader, BinaryWriter } from '../../../base/binary.ts';
import { type Bytes, fromHex, toHex } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import type { EncodedRecord } from '../ledger.ts';
import { HASH_BYTES } from '../merkle/trie.ts';
import type { WalEntry } from '../wal/record.ts';
import { decodeRecord } from '../wal/record.ts';

const VERSION = 1;
/** What a crash leaves in place of a first block that was never synced. */
const UNWRITTEN = 0;
/** The length before a batch, and the checksum after it. */
const FRAMING_BYTES = 8;

type Checksum = (bytes: Bytes) => number;

export function nameOf(firstIndex: number): string {
  return `inbox-${String(firstIndex).padStart(16, '0')}`;
}

/** Parses the name of an inbox file. Undefined for any other file. */
export function firstIndexOf(name: string): number | undefined {
  const [, digits] = /^inbox-(\d{16})$/.exec(name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/** Returns the bytes to append to a file that has `offset` bytes. The WAL entries must form a chain. */
export function encodeBatch(records: readonly EncodedRecord[], offset: number, checksum: Checksum): Bytes {
  const lastHash = fromHex(records.at(-1)?.hash ?? '');
  assert(lastHash?.length === HASH_BYTES, 'a batch ends with a record whose hash was checked');
  const size = records.reduce((sum, { bytes }) => sum + 4 + bytes.length, HASH_BYTES);
  const out =
    offset === 0
      ? new BinaryWriter(1 + size + FRAMING_BYTES).uint8(VERSION)
      : new BinaryWriter(size + FRAMING_BYTES);
  out.uint32(size).raw(lastHash);
  for (const { bytes } of records) out.bytes32(bytes);
  const batch = out.uint32(0).finish();
  const end = batch.length - 4;
  new DataView(batch.buffer, batch.byteOffset).setUint32(end, checksum(batch.subarray(end - size, end)));
  return batch;
}

/** Yields the WAL entries of a file, up to the first batch that is torn or damaged. Throws Fault for an unknown version (R27). */
export function* recordsIn(file: Bytes, checksum: Checksum): Generator<WalEntry> {
  for (const batch of batchesIn(file, checksum)) {
    if (batch === undefined) return;
    yield* recordsOfBatch(new BinaryReader(batch));
  }
}

/** Returns the last index of the last intact batch, even after a damaged one. 0 if there is none. */
export function lastIndexIn(file: Bytes, checksum: Checksum): number {
  const batch = [...batchesIn(file, checksum)].findLast((each) => each !== undefined);
  return (batch && [...recordsOfBatch(new BinaryReader(batch))].at(-1)?.record.index) ?? 0;
}

/** Yields undefined for a batch that does not match its checksum. */
function* batchesIn(file: Bytes, checksum: Checksum): Generator<Bytes | undefined> {
  const input = new BinaryReader(file);
  const version = input.left > 0 ? input.uint8() : UNWRITTEN;
  if (version === UNWRITTEN) return;
  if (version !== VERSION)
    throw new Fault(`an inbox file has format ${version}, which this version cannot read`);
  while (input.left >= FRAMING_BYTES) {
    const size = input.uint32();
    if (size <= HASH_BYTES || size + 4 > input.left) return;
    const batch = input.view(size);
    yield checksum(batch) === input.uint32() ? batch : undefined;
  }
}

/** No WAL entry is hashed a second time: each names the hash of the one before it. */
function* recordsOfBatch(input: BinaryReader): Generator<WalEntry> {
  const lastHash = toHex(input.view(HASH_BYTES));
  const next = () => {
    const bytes = input.left > 0 ? input.bytes32() : undefined;
    return bytes && { bytes, record: decodeRecord(bytes) };
  };
  for (let current = next(); current !== undefined;) {
    const { bytes, record } = current;
    current = next();
    yield { encoded: { index: record.index, hash: current?.record.previousHash ?? lastHash, bytes }, record };
  }
}

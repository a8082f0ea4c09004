/** The names and bytes of inbox files, as docs/formats/inbox.md describes them. */
import { assert } from '../../base/assert.ts';
import { BinaryReader, BinaryWriter } from '../../base/binary.ts';
import { type Bytes, fromHex, toHex } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import type { OpenRecord } from '../follow.ts';
import type { EncodedRecord } from '../ledger.ts';
import { decodeRecord } from '../record.ts';
import { HASH_BYTES } from '../trie.ts';

const VERSION = 1;
/** What a crash leaves in place of a first block that was never synced. */
const UNWRITTEN = 0;
const HEADER_BYTES: number = 4 + HASH_BYTES;

export function nameOf(firstIndex: number): string {
  return `inbox-${String(firstIndex).padStart(16, '0')}`;
}

/** Undefined for any other file. */
export function firstIndexOf(name: string): number | undefined {
  const [, digits] = /^inbox-(\d{16})$/.exec(name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/** What to append to a file that has `offset` bytes. */
export function encodeBatch(records: readonly EncodedRecord[], offset: number): Bytes {
  const size = records.reduce((sum, { bytes }) => sum + HEADER_BYTES + bytes.length, 0);
  const out = offset === 0 ? new BinaryWriter(1 + size).uint8(VERSION) : new BinaryWriter(size);
  for (const { hash, bytes } of records) {
    const hashBytes = fromHex(hash);
    assert(hashBytes?.length === HASH_BYTES, 'the hash of a record was checked');
    out.uint32(bytes.length).raw(hashBytes).raw(bytes);
  }
  return out.finish();
}

/** The records of a file, up to the first that is torn or damaged. Throws Fault for an unknown version (R27). */
export function* recordsIn(file: Bytes, sha256: (message: Bytes) => Bytes): Generator<OpenRecord> {
  const input = new BinaryReader(file);
  const version = input.left > 0 ? input.uint8() : UNWRITTEN;
  if (version === UNWRITTEN) return;
  if (version !== VERSION)
    throw new Fault(`an inbox file has format ${version}, which this version cannot read`);
  while (input.left >= HEADER_BYTES) {
    const length = input.uint32();
    const hash = toHex(input.view(HASH_BYTES));
    if (length > input.left) return;
    const bytes = input.view(length);
    if (toHex(sha256(bytes)) !== hash) return;
    const record = decodeRecord(bytes);
    yield { encoded: { index: record.index, hash, bytes }, record };
  }
}

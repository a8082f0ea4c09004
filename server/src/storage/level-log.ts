/**
 * A check of LevelDB's write-ahead log before LevelDB replays it. LevelDB drops what does not pass its checksum and continues
 * after it, which would silently lose synced commits in the middle of the history. Here a hole is told apart from the torn end of
 * the last commit, which a crash may leave and which was never acknowledged.
 *
 * Format (LevelDB, doc/log_format.md): blocks of 32 KiB; in them records of a masked CRC-32C of type and data (4 bytes), a length
 * (2), a type (1) and the data, all little-endian. A commit is one FULL record, or FIRST, MIDDLE ... LAST. Fewer than 7 bytes at
 * the end of a block are zeros.
 */

import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { crcOf } from '@holdfast/core/base/crc';
import { LostFile } from '@holdfast/core/storage/engine/volume';

export const BLOCK_BYTES: number = 32 * 1024;
export const HEADER_BYTES = 7;
export const FULL = 1;
const FIRST = 2;
const MIDDLE = 3;
export const LAST = 4;
const MASK_DELTA = 0xa282ead8;
/** CRC-32C (Castagnoli), reflected. */
const crc32c = crcOf(0x82f63b78);

/** The masked CRC that LevelDB stores in its logs and tables. */
export function checksumOf(bytes: Buffer): number {
  const crc = crc32c(bytes);
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0;
}

/** The bytes that append `data` to a log of `offset` bytes. */
export function encodeRecord(data: Buffer, offset: number, isFirst = true): Buffer {
  const left = BLOCK_BYTES - (offset % BLOCK_BYTES);
  if (left < HEADER_BYTES) return Buffer.concat([Buffer.alloc(left), encodeRecord(data, 0)]);
  const length = Math.min(data.length, left - HEADER_BYTES);
  const isLast = length === data.length;
  const record = Buffer.concat([Buffer.alloc(HEADER_BYTES), data.subarray(0, length)]);
  record.writeUInt16LE(length, 4);
  record.writeUInt8(isFirst ? (isLast ? FULL : FIRST) : isLast ? LAST : MIDDLE, 6);
  record.writeUInt32LE(checksumOf(record.subarray(6)));
  return isLast ? record : Buffer.concat([record, encodeRecord(data.subarray(length), 0, false)]);
}

/** Throws Fault when a log in the LevelDB folder `path` lost something before its end. */
export async function checkLevelLogs(path: string): Promise<void> {
  for (const name of (await readdir(path)).filter((file) => /^\d+\.log$/.test(file)).sort()) {
    await using file = await open(join(path, name), 'r');
    const hole = await findHole(file);
    if (hole === undefined) continue;
    throw new LostFile(
      `the storage file ${join(path, name)} is damaged at byte ${hole}, before intact commits`,
    );
  }
}

/** Position of the first damage that another commit follows. */
async function findHole(file: Awaited<ReturnType<typeof open>>): Promise<number | undefined> {
  const block = Buffer.alloc(BLOCK_BYTES);
  let damage: number | undefined;
  for (let at = 0; ; at += BLOCK_BYTES) {
    const { bytesRead } = await file.read(block, 0, BLOCK_BYTES, at);
    if (bytesRead === 0) return undefined;
    const found = scanBlock(block.subarray(0, bytesRead), damage !== undefined);
    if (found.begins) return damage ?? at + (found.damage ?? 0);
    damage ??= found.damage === undefined ? undefined : at + found.damage;
  }
}

/** `damage`: the first bad byte; `begins`: a commit begins after damage, in this block or an earlier one. */
type BlockScan = { readonly damage: number | undefined; readonly begins: boolean };

function scanBlock(block: Buffer, damagedBefore: boolean): BlockScan {
  let damage: number | undefined;
  for (let at = 0; at + HEADER_BYTES <= block.length;) {
    const record = recordAt(block, at);
    if (record !== undefined) {
      const begins = record.type === FULL || record.type === FIRST;
      if (begins && (damagedBefore || damage !== undefined)) return { damage, begins: true };
      at += HEADER_BYTES + record.length;
      continue;
    }
    damage ??= at;
    // The length field cannot be trusted either, so the next record may begin anywhere.
    at += 1;
  }
  return { damage, begins: false };
}

/** The whole record at `at`; undefined when there is none. */
function recordAt(block: Buffer, at: number): { readonly type: number; readonly length: number } | undefined {
  const length = block.readUInt16LE(at + 4);
  const type = block.readUInt8(at + 6);
  const end = at + HEADER_BYTES + length;
  if (type < FULL || type > LAST || end > block.length) return undefined;
  if (block.readUInt32LE(at) !== checksumOf(block.subarray(at + 6, end))) return undefined;
  return { type, length };
}

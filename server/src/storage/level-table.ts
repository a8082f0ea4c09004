/**
 * Finds the damage in a table file on which LevelDB aborts the process. The binding never verifies a block's checksum, and
 * LevelDB asserts that each key has its suffix and, in a compaction, that the keys ascend. All other damage passes: LevelDB
 * reports what it cannot parse, and the ledger repairs a wrong entry while the node serves the rest.
 *
 * Format (LevelDB, doc/table_format.md): data blocks, meta blocks, an index block and a footer. A block has entries, the offsets
 * of its restart points and their count; a compression type and a checksum follow it. An entry has three varints (bytes shared
 * with the previous key, further bytes of the key, bytes of the value) and those bytes. The index has an entry for each data
 * block, with an upper bound of its keys and its handle.
 */
import type { FileHandle } from 'node:fs/promises';
import { checksumOf } from './level-log.ts';
import { KEY_SUFFIX_BYTES, type TableFile } from './level-manifest.ts';

const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const TRAILER_BYTES = 5;
const VARINT_BYTES_MAX = 5;
const READ_BYTES = 1024 * 1024;

type Handle = { readonly offset: number; readonly bytes: number };
type BlockEntry = { readonly key: Buffer; readonly value: Buffer; readonly end: number };
type Block = { readonly entries: Buffer; readonly restarts: readonly number[] };

/** The offset of the first block that LevelDB must not read. */
export async function findFatalBlock(file: FileHandle, table: TableFile): Promise<number | undefined> {
  const footerAt = table.bytes - FOOTER_BYTES;
  if (footerAt < 0 || (await file.stat()).size < table.bytes) return undefined;
  const read = readAhead(file, table.bytes);
  const footer = await read({ offset: footerAt, bytes: FOOTER_BYTES });
  if (!footer.subarray(-MAGIC.length).equals(MAGIC)) return undefined;
  const index = handleAt(footer, varintsAt(footer, 0, 2)?.end ?? FOOTER_BYTES);
  if (index === undefined || index.offset + index.bytes !== footerAt) return footerAt;
  const stored = Buffer.from(await read(index));
  if (!isIntact(stored) && hasShortKey(blockOf(stored))) return index.offset;

  let lower: Buffer = Buffer.concat([Buffer.from(table.first), Buffer.alloc(KEY_SUFFIX_BYTES, 0xff)]);
  const last = Buffer.concat([Buffer.from(table.last), Buffer.alloc(KEY_SUFFIX_BYTES)]);
  let offset = 0;
  for (const { key: upper, value } of entriesOf(blockOf(stored))) {
    const handle = handleAt(value, 0);
    if (handle?.offset !== offset || offset + handle.bytes > index.offset) return index.offset;
    const data = await read(handle);
    if (!isIntact(data) && !hasValidKeys(blockOf(data), lower, [upper, last])) return offset;
    offset += handle.bytes;
    lower = upper;
  }
  return undefined;
}

/** Returns a buffered reader for the file. Each result is valid until the next read. */
function readAhead(file: FileHandle, fileBytes: number): (handle: Handle) => Promise<Buffer> {
  let buffer = Buffer.alloc(Math.min(READ_BYTES, fileBytes));
  let [from, to] = [0, 0];
  return async ({ offset, bytes }) => {
    if (offset < from || offset + bytes > to) {
      if (bytes > buffer.length) buffer = Buffer.alloc(bytes);
      from = offset;
      to = from + (await file.read(buffer, 0, buffer.length, from)).bytesRead;
    }
    return buffer.subarray(offset - from, offset - from + bytes);
  };
}

function isIntact(stored: Buffer): boolean {
  return checksumOf(stored.subarray(0, -4)) === stored.readUInt32LE(stored.length - 4);
}

function hasValidKeys(block: Block, lower: Buffer, uppers: readonly Buffer[]): boolean {
  if (hasShortKey(block)) return false;
  let previous = lower;
  for (const { key } of entriesOf(block)) {
    if (compare(previous, key) >= 0) return false;
    previous = key;
  }
  return uppers.every((upper) => compare(previous, upper) <= 0);
}

/** Whether a key lacks its suffix. A seek may begin at any restart point, also after an entry that ends a scan. */
function hasShortKey(block: Block): boolean {
  // The lengths of the following keys depend only on the position and on the length of this key.
  const visited = new Map<number, number>();
  for (const restart of block.restarts) {
    for (const { key, end } of entriesOf(block, restart)) {
      if (key.length < KEY_SUFFIX_BYTES) return true;
      if (visited.get(end) === key.length) break;
      visited.set(end, key.length);
    }
  }
  return false;
}

/** Compares internal keys. Of two versions of a key, the newer one comes first. */
function compare(a: Buffer, b: Buffer): number {
  const suffix = (key: Buffer) => key.readBigUInt64LE(key.length - KEY_SUFFIX_BYTES);
  const order = a.subarray(0, -KEY_SUFFIX_BYTES).compare(b.subarray(0, -KEY_SUFFIX_BYTES));
  return order || Number(suffix(b) - suffix(a));
}

/** Parses a block. The result is empty if LevelDB rejects the whole block. The store never compresses blocks. */
function blockOf(stored: Buffer): Block {
  const countAt = stored.length - TRAILER_BYTES - 4;
  const count = countAt < 0 || stored.at(-TRAILER_BYTES) !== 0 ? 0 : stored.readUInt32LE(countAt);
  const end = countAt - 4 * count;
  if (count === 0 || end < 0) return { entries: Buffer.alloc(0), restarts: [] };
  const restarts = Array.from({ length: count }, (_, i) => stored.readUInt32LE(end + 4 * i));
  return { entries: stored.subarray(0, end), restarts };
}

/** Iterates over a block's entries, and stops where LevelDB would report a bad entry. */
function* entriesOf({ entries, restarts }: Block, from = restarts[0] ?? 0): Generator<BlockEntry> {
  let key = Buffer.alloc(0);
  for (let header = varintsAt(entries, from, 3); header !== undefined;) {
    const [shared = 0, keyBytes = 0, valueBytes = 0] = header.values;
    const valueAt = header.end + keyBytes;
    const end = valueAt + valueBytes;
    if (shared > key.length || end > entries.length) return;
    key = Buffer.concat([key.subarray(0, shared), entries.subarray(header.end, valueAt)]);
    yield { key, value: entries.subarray(valueAt, end), end };
    header = varintsAt(entries, end, 3);
  }
}

/** Decodes a block handle. Its length includes the block's trailer. */
function handleAt(bytes: Buffer, at: number): Handle | undefined {
  const [offset, size] = varintsAt(bytes, at, 2)?.values ?? [];
  return offset === undefined || size === undefined ? undefined : { offset, bytes: size + TRAILER_BYTES };
}

/** Varints of 32 bits, which is enough for every offset in a table. */
function varintsAt(bytes: Buffer, from: number, count: number) {
  const values: number[] = [];
  let end = from;
  for (let value = 0, length = 0; values.length < count;) {
    const byte = bytes[end++];
    if (byte === undefined || length === VARINT_BYTES_MAX) return undefined;
    value |= (byte & 0x7f) << (7 * length++);
    if (byte >= 0x80) continue;
    values.push(value >>> 0);
    [value, length] = [0, 0];
  }
  return { values, end };
}

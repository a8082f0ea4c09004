/**
 * Reads which files make up a LevelDB database. Its manifest has the format of its log (`level-log.ts`), and each record is a
 * version edit: fields of a tag and its values (LevelDB, db/version_edit.cc). Checksums are left to whoever opens the database.
 */
import { Fault } from '@holdfast/core/base/refusal';
import { BLOCK_BYTES, encodeRecord, FULL, HEADER_BYTES, LAST } from './level-log.ts';

export type TableFile = {
  readonly level: number;
  readonly bytes: number;
  readonly first: string;
  readonly last: string;
};

export type Manifest = {
  /** The manifest's length up to the end of its last complete record. LevelDB may be appending another. */
  readonly bytes: number;
  /** By file number. */
  readonly tables: ReadonlyMap<number, TableFile>;
  /** The logs from this file number on hold writes that are in no table. */
  readonly firstLog: number;
};

const LOG_NUMBER = 2;
const COMPACTION_KEY = 5;
const DELETED_FILE = 6;
const NEW_FILE = 7;
const LEVELS = 7;
/** A sequence number and a type follow each key. */
export const KEY_SUFFIX_BYTES = 8;

/** The values after each tag: `n` is a varint, `b` a varint length and as many bytes. */
const VALUES: ReadonlyMap<number, string> = new Map([
  [1, 'b'], // Comparator.
  [LOG_NUMBER, 'n'],
  [3, 'n'], // Next file number.
  [4, 'n'], // Last sequence number.
  [COMPACTION_KEY, 'nb'], // Level, and the key at which its next compaction starts.
  [DELETED_FILE, 'nn'], // Level, file number.
  [NEW_FILE, 'nnnbb'], // Level, file number, size, first key, last key.
  [9, 'n'], // Previous log number, which is always 0.
]);

export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.ldb`;
}

/** Parses a manifest. Throws Fault if LevelDB has not written it. */
export function readManifest(content: Buffer): Manifest {
  const tables = new Map<number, TableFile>();
  let firstLog = 0;
  let bytes = 0;
  for (const { edit, end } of editsIn(content)) {
    // An edit lists its deleted files first, so a table that only moves to another level stays.
    for (const { tag, numbers, keys } of fieldsIn(edit)) {
      const [level = 0, file = 0, size = 0] = numbers;
      const [first = '', last = ''] = keys;
      if (tag === LOG_NUMBER) firstLog = numbers[0] ?? 0;
      if (tag === DELETED_FILE) tables.delete(file);
      if (tag === NEW_FILE) tables.set(file, { level, bytes: size, first, last });
    }
    bytes = end;
  }
  return { bytes, tables, firstLog };
}

/** Returns the manifest with one more edit, after which the next compaction of each level starts at the empty key. */
export function withoutCompactionKeys(content: Buffer): Buffer {
  const { bytes } = readManifest(content);
  const fields = Array.from({ length: LEVELS }, (_, level) =>
    Buffer.concat([Buffer.of(COMPACTION_KEY, level, KEY_SUFFIX_BYTES), Buffer.alloc(KEY_SUFFIX_BYTES)]),
  );
  return Buffer.concat([content.subarray(0, bytes), encodeRecord(Buffer.concat(fields), bytes)]);
}

function* editsIn(content: Buffer): Generator<{ readonly edit: Buffer; readonly end: number }> {
  let fragments: Buffer[] = [];
  for (let at = 0; at + HEADER_BYTES <= content.length;) {
    const type = content.readUInt8(at + 6);
    const end = at + HEADER_BYTES + content.readUInt16LE(at + 4);
    if (end > content.length) return;
    fragments.push(content.subarray(at + HEADER_BYTES, end));
    if (type === FULL || type === LAST) {
      yield { edit: Buffer.concat(fragments), end };
      fragments = [];
    }
    const leftInBlock = BLOCK_BYTES - (end % BLOCK_BYTES);
    at = leftInBlock < HEADER_BYTES ? end + leftInBlock : end;
  }
}

function* fieldsIn(edit: Buffer): Generator<{ tag: number; numbers: number[]; keys: string[] }> {
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1; at < edit.length; scale *= 0x80) {
      const byte = edit.readUInt8(at++);
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new Fault("LevelDB's manifest ends inside a field");
  };
  while (at < edit.length) {
    const tag = varint();
    const kinds = VALUES.get(tag);
    if (kinds === undefined) throw new Fault(`LevelDB's manifest has the unknown field ${tag}`);
    const numbers: number[] = [];
    const keys: string[] = [];
    for (const kind of kinds) {
      const value = varint();
      if (kind === 'n') numbers.push(value);
      else {
        keys.push(edit.toString('utf8', at, at + value - KEY_SUFFIX_BYTES));
        at += value;
      }
    }
    yield { tag, numbers, keys };
  }
}

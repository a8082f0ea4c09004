/**
 * Reads the end of a stopped etcd's write-ahead log, and commits it.
 *
 * etcd's `--force-new-cluster` discards the entries that the member has stored without learning that they were committed.
 * Among them are the last acknowledged writes. It also cannot start from a learner. So two records are appended first: an
 * entry that promotes the member, which a voter ignores, and a state that commits everything. The format is the same in
 * etcd 3.4 to 3.6 (`wal/encoder.go`, `walpb/record.proto`, `raftpb/raft.proto`).
 *
 * Before 3.5.25 and 3.6.6 that flag can also leave members behind. Voters stay only if the stored commit index trails what the
 * member has applied, which the appended state rules out. Learners are removed by the reconciler (plan.ts).
 */
import { open, readFile } from 'node:fs/promises';
import { decode } from '@holdfast/api/protobuf';
import type { Bytes } from '@holdfast/core/base/bytes';
import { crcOf } from '@holdfast/core/base/crc';
import { Fault } from '@holdfast/core/base/refusal';
import { encode } from '../../libraries/protobuf.ts';
import { walFiles } from './directory.ts';

const RECORD = { type: [1, 'int'], crc: [2, 'int'], data: [3, 'bytes'] } as const;
const TYPES = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;
const METADATA = { nodeId: [1, 'id'] } as const;
const ENTRY = { type: [1, 'int'], term: [2, 'int'], index: [3, 'int'], data: [4, 'bytes'] } as const;
const STATE = { term: [1, 'int'], vote: [2, 'id'], commit: [3, 'int'] } as const;
const SNAPSHOT = { index: [1, 'int'], term: [2, 'int'] } as const;
const CONF_CHANGE = { type: [2, 'int'], nodeId: [3, 'id'], context: [4, 'string'] } as const;
const ENTRY_CONF_CHANGE = 1;
const ADD_NODE = 0;

const LENGTH_BYTES = 8;
const SECTOR_BYTES = 512;
const castagnoli = crcOf(0x82f63b78);

/** The last entry of a Raft log. */
export type LogEnd = { readonly term: number; readonly index: number };

type Tail = {
  memberId?: string;
  end: LogEnd;
  state: { readonly term: number; readonly vote: string };
  /** The checksum runs through all records. */
  crc: number;
  /** Where the records of the last file end. */
  offset: number;
};

/** The last entry of the log in `data`, or zeros without a log. Rejects with Fault if it is damaged. */
export async function logEnd(data: string): Promise<LogEnd> {
  return (await readTail(await walFiles(data))).end;
}

/** The member that wrote the log. Undefined without one. */
export async function logOwner(data: string): Promise<string | undefined> {
  return (await readTail(await walFiles(data))).memberId;
}

/** Appends the two records described above to the log in `data`, so that all its entries are committed and `memberId` is a voter. */
export async function commitLog(data: string, memberId: string): Promise<void> {
  const files = await walFiles(data);
  const last = files.at(-1);
  if (last === undefined) throw new Fault(`there is no Raft log in ${data}`);
  const { end, state, crc, offset } = await readTail(files);
  const index = end.index + 1;
  // The ID may exceed 2^53, so it is not written through a number.
  const context = `{"id":${BigInt(`0x${memberId}`)},"isPromote":true}`;
  const promotion = encode(CONF_CHANGE, { type: ADD_NODE, nodeId: memberId, context });
  const term = Math.max(state.term, end.term);
  const entry = encode(ENTRY, { type: ENTRY_CONF_CHANGE, term: end.term, index, data: promotion });
  const commit = encode(STATE, { term, vote: state.vote, commit: index });
  const entryCrc = castagnoli(entry, crc);
  const frames = Buffer.concat([
    frame(TYPES.entry, entryCrc, entry),
    frame(TYPES.state, castagnoli(commit, entryCrc), commit),
  ]);
  await using file = await open(last, 'r+');
  await file.truncate(offset);
  await file.write(frames, 0, frames.length, offset);
  await file.sync();
}

async function readTail(files: readonly string[]): Promise<Tail> {
  const tail: Tail = { end: { term: 0, index: 0 }, state: { term: 0, vote: '0' }, crc: 0, offset: 0 };
  for (const path of files) {
    const file = await readFile(path);
    for (tail.offset = 0; tail.offset + LENGTH_BYTES <= file.length;) {
      const length = file.readUIntLE(tail.offset, 6);
      if (length === 0) break;
      const start = tail.offset + LENGTH_BYTES;
      if (!applyRecord(tail, file.subarray(start, start + length))) {
        if (path === files.at(-1) && isTorn(file, start, length)) break;
        throw new Fault(`the Raft log ${path} is damaged at byte ${tail.offset}`);
      }
      tail.offset = start + length + padding(length);
    }
  }
  return tail;
}

/** Applies one record to `tail`. Returns false if it is malformed, or has the wrong checksum. */
function applyRecord(tail: Tail, bytes: Buffer): boolean {
  try {
    const record = decode(RECORD, bytes);
    const data = Buffer.from(record.data.buffer, record.data.byteOffset, record.data.length);
    if (record.type !== TYPES.crc && record.crc !== castagnoli(data, tail.crc)) return false;
    tail.crc = record.crc;
    if (record.type === TYPES.metadata) tail.memberId = decode(METADATA, data).nodeId;
    if (record.type === TYPES.state) tail.state = decode(STATE, data);
    if (record.type === TYPES.entry) {
      const { term, index } = decode(ENTRY, data);
      tail.end = { term, index };
    }
    // A snapshot from the leader replaces the log.
    if (record.type === TYPES.snapshot && decode(SNAPSHOT, data).index > tail.end.index)
      tail.end = decode(SNAPSHOT, data);
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

/** etcd's own test for a write that a crash cut short: the file ends, or a sector of the record is still zero. */
function isTorn(file: Buffer, start: number, length: number): boolean {
  const end = start + length;
  if (end > file.length) return true;
  for (let at = start; at < end; at += SECTOR_BYTES - (at % SECTOR_BYTES)) {
    const sector = file.subarray(at, Math.min(end, at + SECTOR_BYTES - (at % SECTOR_BYTES)));
    if (sector.every((byte) => byte === 0)) return true;
  }
  return false;
}

function frame(type: number, crc: number, data: Bytes): Buffer {
  const record = encode(RECORD, { type, crc, data });
  const pad = padding(record.length);
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUIntLE(record.length, 0, 6);
  if (pad > 0) length.writeUInt8(0x80 | pad, LENGTH_BYTES - 1);
  return Buffer.concat([length, record, Buffer.alloc(pad)]);
}

function padding(length: number): number {
  return (8 - (length % 8)) % 8;
}

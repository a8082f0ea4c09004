/**
 * The requests and responses of a Merkle sync. A response repeats the ID of its request, and the primary responds in order,
 * one request at a time.
 */

import type { Bytes } from '../../base/bytes.ts';
import {
  FETCH_KEYS_MAX,
  FRAME_KEY_BYTES_MAX,
  TRIE_LEAF_MAX,
  TRIE_NODES_MAX,
  TRIE_PATH_MAX,
} from '../../base/limits.ts';
import type { EncodedRecord, Head, TrieNode } from '../../storage/ledger/ledger.ts';
import type { FrameTable } from '../link/frames/codec.ts';
import {
  type FrameReader,
  type FrameWriter,
  MalformedFrame,
  readEncodedRecords,
  readHead,
  writeEncodedRecords,
  writeHead,
} from '../link/frames/wire.ts';

/** The most that one scan-request returns: heartbeats queue behind it, while each further request costs a round trip. */
export const SCAN_BYTES_MAX: number = 8 * 1024 * 1024;

export type SyncClass = 'shared' | 'local';
const CLASSES: readonly SyncClass[] = ['shared', 'local'];

/** The primary's current head. Later trie nodes are of this index or a later one. */
type HeadRequest = { readonly kind: 'head-request'; readonly id: number };
type HeadAnswer = {
  readonly kind: 'head-answer';
  readonly id: number;
  readonly head: Head;
  readonly oldest: number;
};

type NodesRequest = {
  readonly kind: 'nodes-request';
  readonly id: number;
  readonly class: SyncClass;
  readonly paths: readonly string[];
};
/** In the order requested; undefined where the primary has nothing. */
type NodesAnswer = {
  readonly kind: 'nodes-answer';
  readonly id: number;
  readonly nodes: readonly (TrieNode | undefined)[];
};

type FetchRequest = {
  readonly kind: 'fetch-request';
  readonly id: number;
  readonly class: SyncClass;
  /** Hex hashes of keys. */
  readonly keys: readonly string[];
};
/** Everything below a trie path, for a secondary that has nothing there. It saves sending the hashes first. */
type RangeRequest = {
  readonly kind: 'range-request';
  readonly id: number;
  readonly class: SyncClass;
  readonly path: string;
};
/** About `bytes` of entries after the key `after`, in key order, for an empty secondary. The end is an empty response. */
export type ScanRequest = {
  readonly kind: 'scan-request';
  readonly id: number;
  readonly after: string;
  readonly bytes: number;
};
/** Entries that the primary has now; keys it no longer has are absent. `more`: another part follows. */
export type EntriesAnswer = {
  readonly kind: 'entries-answer';
  readonly id: number;
  readonly entries: readonly { readonly key: string; readonly value: Bytes }[];
  readonly more: boolean;
};

/** Records from `index` on, outside of streaming: the writes made while the tries were compared. */
type LogRequest = {
  readonly kind: 'log-request';
  readonly id: number;
  readonly index: number;
};
/** `retained` is false when the record at `index` was truncated. */
type LogAnswer = {
  readonly kind: 'log-answer';
  readonly id: number;
  readonly retained: boolean;
  readonly records: readonly EncodedRecord[];
};

/** Hash of the record at `index`, to find where two logs diverge. */
type HashRequest = { readonly kind: 'hash-request'; readonly id: number; readonly index: number };
type HashAnswer = {
  readonly kind: 'hash-answer';
  readonly id: number;
  readonly hash: string | undefined;
};

export type TrieRequest = NodesRequest | FetchRequest | RangeRequest;
export type TrieResponse = NodesAnswer | EntriesAnswer;
export type SyncRequest = TrieRequest | HeadRequest | LogRequest | HashRequest | ScanRequest;
export type SyncResponse = TrieResponse | HeadAnswer | LogAnswer | HashAnswer;
export type SyncFrame = SyncRequest | SyncResponse;

/** A protocol that syncs includes these rows in its own table. */
export const SYNC_FRAMES: FrameTable<SyncFrame> = {
  'head-request': { number: 13, write: writeHeadRequest, read: readHeadRequest },
  'head-answer': { number: 14, write: writeHeadAnswer, read: readHeadAnswer },
  'nodes-request': { number: 15, write: writeNodesRequest, read: readNodesRequest },
  'nodes-answer': { number: 16, write: writeNodesAnswer, read: readNodesAnswer },
  'fetch-request': { number: 17, write: writeFetchRequest, read: readFetchRequest },
  'range-request': { number: 18, write: writeRangeRequest, read: readRangeRequest },
  'entries-answer': { number: 19, write: writeEntriesAnswer, read: readEntriesAnswer },
  'log-request': { number: 20, write: writeLogRequest, read: readLogRequest },
  'log-answer': { number: 21, write: writeLogAnswer, read: readLogAnswer },
  'hash-request': { number: 22, write: writeHashRequest, read: readHashRequest },
  'hash-answer': { number: 23, write: writeHashAnswer, read: readHashAnswer },
  'scan-request': { number: 24, write: writeScanRequest, read: readScanRequest },
};

function readClass(from: FrameReader): SyncClass {
  const found = CLASSES[from.number()];
  if (found === undefined) throw new MalformedFrame('unknown key class');
  return found;
}

function readPath(from: FrameReader): string {
  const path = from.text();
  if (path.length > TRIE_PATH_MAX || !/^[0-9a-f]*$/.test(path)) throw new MalformedFrame('not a trie path');
  return path;
}

function writeNode(to: FrameWriter, node: TrieNode): void {
  to.number(CLASSES.indexOf(node.class)).text(node.path).hash(node.hash).number(node.count);
  to.list(node.children ?? [], (child) => to.text(child.path).hash(child.hash).number(child.count));
  to.list(node.leaf ?? [], (pair) => to.hash(pair.key).hash(pair.value));
}

function readNode(from: FrameReader): TrieNode {
  const node = { class: readClass(from), path: readPath(from), hash: from.hash(), count: from.number() };
  const children = from.list(16, () => ({ path: readPath(from), hash: from.hash(), count: from.number() }));
  const leaf = from.list(TRIE_LEAF_MAX, () => ({ key: from.hash(), value: from.hash() }));
  if (children.length > 0 && leaf.length > 0) throw new MalformedFrame('a trie node is a leaf or not');
  return children.length > 0 ? { ...node, children } : { ...node, leaf };
}

function writeHeadRequest(to: FrameWriter, frame: HeadRequest): void {
  to.number(frame.id);
}
function readHeadRequest(from: FrameReader): HeadRequest {
  return { kind: 'head-request', id: from.number() };
}

function writeHeadAnswer(to: FrameWriter, frame: HeadAnswer): void {
  to.number(frame.id);
  writeHead(to, frame.head);
  to.number(frame.oldest);
}
function readHeadAnswer(from: FrameReader): HeadAnswer {
  return { kind: 'head-answer', id: from.number(), head: readHead(from), oldest: from.number() };
}

function writeNodesRequest(to: FrameWriter, frame: NodesRequest): void {
  to.number(frame.id)
    .number(CLASSES.indexOf(frame.class))
    .list(frame.paths, (path) => to.text(path));
}
function readNodesRequest(from: FrameReader): NodesRequest {
  return {
    kind: 'nodes-request',
    id: from.number(),
    class: readClass(from),
    paths: from.list(TRIE_NODES_MAX, () => readPath(from)),
  };
}

function writeNodesAnswer(to: FrameWriter, frame: NodesAnswer): void {
  to.number(frame.id).list(frame.nodes, (node) => {
    to.flag(node !== undefined);
    if (node !== undefined) writeNode(to, node);
  });
}
function readNodesAnswer(from: FrameReader): NodesAnswer {
  return {
    kind: 'nodes-answer',
    id: from.number(),
    nodes: from.list(TRIE_NODES_MAX, () => (from.flag() ? readNode(from) : undefined)),
  };
}

function writeFetchRequest(to: FrameWriter, frame: FetchRequest): void {
  to.number(frame.id)
    .number(CLASSES.indexOf(frame.class))
    .list(frame.keys, (key) => to.hash(key));
}
function readFetchRequest(from: FrameReader): FetchRequest {
  return {
    kind: 'fetch-request',
    id: from.number(),
    class: readClass(from),
    keys: from.list(FETCH_KEYS_MAX, () => from.hash()),
  };
}

function writeRangeRequest(to: FrameWriter, frame: RangeRequest): void {
  to.number(frame.id).number(CLASSES.indexOf(frame.class)).text(frame.path);
}
function readRangeRequest(from: FrameReader): RangeRequest {
  return { kind: 'range-request', id: from.number(), class: readClass(from), path: readPath(from) };
}

function writeScanRequest(to: FrameWriter, frame: ScanRequest): void {
  to.number(frame.id).text(frame.after).number(frame.bytes);
}
function readScanRequest(from: FrameReader): ScanRequest {
  return {
    kind: 'scan-request',
    id: from.number(),
    after: from.text(FRAME_KEY_BYTES_MAX),
    bytes: from.number(),
  };
}

function writeEntriesAnswer(to: FrameWriter, frame: EntriesAnswer): void {
  to.number(frame.id)
    .list(frame.entries, (entry) => to.text(entry.key).bytes(entry.value))
    .flag(frame.more);
}
function readEntriesAnswer(from: FrameReader): EntriesAnswer {
  return {
    kind: 'entries-answer',
    id: from.number(),
    entries: from.list(FETCH_KEYS_MAX, () => ({ key: from.text(FRAME_KEY_BYTES_MAX), value: from.bytes() })),
    more: from.flag(),
  };
}

function writeLogRequest(to: FrameWriter, frame: LogRequest): void {
  to.number(frame.id).number(frame.index);
}
function readLogRequest(from: FrameReader): LogRequest {
  return { kind: 'log-request', id: from.number(), index: from.number() };
}

function writeLogAnswer(to: FrameWriter, frame: LogAnswer): void {
  to.number(frame.id).flag(frame.retained);
  writeEncodedRecords(to, frame.records);
}
function readLogAnswer(from: FrameReader): LogAnswer {
  return { kind: 'log-answer', id: from.number(), retained: from.flag(), records: readEncodedRecords(from) };
}

function writeHashRequest(to: FrameWriter, frame: HashRequest): void {
  to.number(frame.id).number(frame.index);
}
function readHashRequest(from: FrameReader): HashRequest {
  return { kind: 'hash-request', id: from.number(), index: from.number() };
}

function writeHashAnswer(to: FrameWriter, frame: HashAnswer): void {
  to.number(frame.id).flag(frame.hash !== undefined);
  if (frame.hash !== undefined) to.hash(frame.hash);
}
function readHashAnswer(from: FrameReader): HashAnswer {
  return { kind: 'hash-answer', id: from.number(), hash: from.flag() ? from.hash() : undefined };
}

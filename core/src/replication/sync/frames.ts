/**
 * The requests and responses of a Merkle sync. A response repeats the ID of its request, and the primary responds in order, one
 * request at a time. The Merkle index is a trie over key hashes: "nodes" are its trie nodes, and a path is a hex prefix of a
 * hash. Shared and local keys (the `class`) each have their own trie.
 */

import { FETCH_KEYS_MAX, TRIE_LEAF_MAX, TRIE_NODES_MAX, TRIE_PATH_MAX } from '../../base/limits.ts';
import type { TrieNode } from '../../storage/ledger/ledger.ts';
import {
  checked,
  flag,
  frame,
  hash,
  key,
  list,
  mapped,
  number,
  type Of,
  oneOf,
  optional,
  struct,
  text,
} from '../link/frames/fields.ts';
import { ENTRY, HEAD, WAL_ENTRIES } from '../link/frames/ledger-fields.ts';
import { MalformedFrame } from '../link/frames/wire.ts';

/** The most that one scan-request returns: heartbeats queue behind it, while each further request costs a round trip. */
export const SCAN_BYTES_MAX: number = 8 * 1024 * 1024;

const CLASS = oneOf('key class', ['shared', 'local']);
export type SyncClass = Of<typeof CLASS>;

const PATH = checked(
  text,
  (path) => path.length <= TRIE_PATH_MAX && /^[0-9a-f]*$/.test(path),
  'not a trie path',
);
const SUBTREE = { path: PATH, hash, count: number };
const NODE = mapped(
  struct({
    class: CLASS,
    ...SUBTREE,
    children: list(16, struct(SUBTREE)),
    leaf: list(TRIE_LEAF_MAX, struct({ key: hash, value: hash })),
  }),
  (node: TrieNode) => ({ ...node, children: node.children ?? [], leaf: node.leaf ?? [] }),
  ({ children, leaf, ...node }): TrieNode => {
    if (children.length > 0 && leaf.length > 0) throw new MalformedFrame('a trie node is a leaf or not');
    return children.length > 0 ? { ...node, children } : { ...node, leaf };
  },
);

const id = number;

/** The primary's current head. Later trie nodes are of this index or a later one. */
const HEAD_REQUEST = frame(13, 'head-request', { id });
const HEAD_RESPONSE = frame(14, 'head-answer', { id, head: HEAD, oldest: number });

const NODES_REQUEST = frame(15, 'nodes-request', { id, class: CLASS, paths: list(TRIE_NODES_MAX, PATH) });
/** In the order requested; undefined where the primary has nothing. */
const NODES_RESPONSE = frame(16, 'nodes-answer', { id, nodes: list(TRIE_NODES_MAX, optional(NODE)) });

const FETCH_REQUEST = frame(17, 'fetch-request', { id, class: CLASS, keys: list(FETCH_KEYS_MAX, hash) });
/** Everything below a trie path, for a secondary that has nothing there. It saves sending the hashes first. */
const RANGE_REQUEST = frame(18, 'range-request', { id, class: CLASS, path: PATH });
/** About `bytes` of entries after the key `after`, in key order, for an empty secondary. The end is an empty response. */
const SCAN_REQUEST = frame(24, 'scan-request', { id, after: key, bytes: number });
export type ScanRequest = Of<typeof SCAN_REQUEST>;
/** Entries that the primary has now; keys it no longer has are absent. `more`: another part follows. */
const ENTRIES_RESPONSE = frame(19, 'entries-answer', {
  id,
  entries: list(FETCH_KEYS_MAX, ENTRY),
  more: flag,
});

/** The size of what a fetch-request for `keys` and a range-request for each of `paths` would return, bytes. */
const SIZE_REQUEST = frame(35, 'size-request', {
  id,
  class: CLASS,
  keys: list(FETCH_KEYS_MAX, hash),
  paths: list(TRIE_NODES_MAX, PATH),
});
const SIZE_RESPONSE = frame(36, 'size-answer', { id, bytes: number });

/** WAL entries from `index` on, outside of streaming: the writes made while the tries were compared. */
const LOG_REQUEST = frame(20, 'log-request', { id, index: number });
/** `retained` is false when the WAL entry at `index` was truncated. */
const LOG_RESPONSE = frame(21, 'log-answer', { id, retained: flag, records: WAL_ENTRIES });

/** Hash of the WAL entry at `index`, to find where two WALs diverge. */
const HASH_REQUEST = frame(22, 'hash-request', { id, index: number });
const HASH_RESPONSE = frame(23, 'hash-answer', { id, hash: optional(hash) });

/** The frames that reveal nothing of the WAL. */
export const ENTRY_FRAMES = [
  NODES_REQUEST,
  NODES_RESPONSE,
  FETCH_REQUEST,
  RANGE_REQUEST,
  SCAN_REQUEST,
  ENTRIES_RESPONSE,
  SIZE_REQUEST,
  SIZE_RESPONSE,
] as const;
const WAL_FRAMES = [
  HEAD_REQUEST,
  HEAD_RESPONSE,
  LOG_REQUEST,
  LOG_RESPONSE,
  HASH_REQUEST,
  HASH_RESPONSE,
] as const;
export const SYNC_FRAMES = [...ENTRY_FRAMES, ...WAL_FRAMES] as const;

export type TrieRequest = Of<
  typeof NODES_REQUEST | typeof FETCH_REQUEST | typeof RANGE_REQUEST | typeof SIZE_REQUEST
>;
export type TrieResponse = Of<typeof NODES_RESPONSE | typeof ENTRIES_RESPONSE | typeof SIZE_RESPONSE>;
export type SyncResponse =
  TrieResponse | Of<typeof HEAD_RESPONSE | typeof LOG_RESPONSE | typeof HASH_RESPONSE>;
export type SyncRequest = Exclude<Of<(typeof SYNC_FRAMES)[number]>, SyncResponse>;

/**
 * Serves a secondary's sync requests on the primary: trie nodes of the Merkle index, entries by key hash or in key order, and WAL
 * entries. Every response has a bounded size, whatever was requested (invariant R20).
 */
import { FETCH_KEYS_MAX, SHIP_BYTES_MAX, SHIP_RECORDS_MAX } from '../../base/limits.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Ledger, Reading } from '../../storage/ledger/ledger.ts';
import { pairsBelow } from './compare.ts';
import { hashAt } from './fork.ts';
import {
  SCAN_BYTES_MAX,
  type ScanRequest,
  type SyncClass,
  type SyncRequest,
  type SyncResponse,
  type TrieRequest,
  type TrieResponse,
} from './frames.ts';

type Send = (response: SyncResponse) => Promise<void>;
type SendTrie = (response: TrieResponse) => Promise<void>;
type TrieSource = Pick<Ledger, 'node' | 'fetch'>;

/** Values are read this many at a time, so that a batch of the largest entries still fits a frame. */
const READ_AHEAD_KEYS = 16;

export async function serveSyncRequest(ledger: Reading, request: SyncRequest, send: Send): Promise<void> {
  const { id } = request;
  switch (request.kind) {
    case 'head-request':
      return send({ kind: 'head-answer', id, head: ledger.head(), oldest: ledger.unbrokenFrom() });
    case 'nodes-request':
    case 'fetch-request':
    case 'range-request':
    case 'size-request':
      return serveTrieRequest(ledger, request, send);
    case 'scan-request':
      return serveScanRequest(ledger, request, send);
    case 'log-request': {
      const records = await ledger.read(request.index, SHIP_BYTES_MAX);
      const retained = records.length > 0 || request.index >= ledger.unbrokenFrom();
      return send({ kind: 'log-answer', id, retained, records: records.slice(0, SHIP_RECORDS_MAX) });
    }
    case 'hash-request':
      return send({ kind: 'hash-answer', id, hash: await hashAt(ledger, request.index) });
  }
}

/** Serves the requests that compare tries and fetch what differs. */
export async function serveTrieRequest(
  source: TrieSource,
  request: TrieRequest,
  send: SendTrie,
): Promise<void> {
  const { id } = request;
  if (request.kind === 'nodes-request') {
    const nodes = request.paths.map((path) => source.node(request.class, path));
    return send({ kind: 'nodes-answer', id, nodes });
  }
  if (request.kind === 'size-request') {
    let bytes = await sizeOf(source, request.class, request.keys);
    for (const path of request.paths)
      bytes += await sizeOf(source, request.class, keysBelow(source, request.class, path));
    return send({ kind: 'size-answer', id, bytes });
  }
  const keys =
    request.kind === 'fetch-request' ? request.keys : keysBelow(source, request.class, request.path);
  return sendEntries(source, id, request.class, keys, send);
}

export async function serveScanRequest(
  ledger: Pick<Reading, 'scan'>,
  request: ScanRequest,
  send: SendTrie,
): Promise<void> {
  let { after } = request;
  let left = Math.max(1, Math.min(request.bytes, SCAN_BYTES_MAX));
  for (let more = true; more;) {
    const entries = await ledger.scan(after, Math.min(left, SHIP_BYTES_MAX));
    for (const { key, value } of entries) {
      left -= key.length + value.length;
      after = key;
    }
    more = entries.length > 0 && left > 0;
    await send({ kind: 'entries-answer', id: request.id, entries, more });
  }
}

/** The size in bytes of the entries with these key hashes. */
export async function sizeOf(
  source: Pick<TrieSource, 'fetch'>,
  keyClass: SyncClass,
  keys: Iterable<string>,
): Promise<number> {
  let bytes = 0;
  for await (const entries of readAhead(source, keyClass, keys))
    for (const { key, value } of entries) bytes += key.length + value.length;
  return bytes;
}

async function* readAhead(
  source: Pick<TrieSource, 'fetch'>,
  keyClass: SyncClass,
  keys: Iterable<string>,
): AsyncGenerator<readonly Entry[]> {
  let hashes: string[] = [];
  for (const key of keys) {
    if (hashes.push(key) < READ_AHEAD_KEYS) continue;
    yield await source.fetch(keyClass, hashes);
    hashes = [];
  }
  if (hashes.length > 0) yield await source.fetch(keyClass, hashes);
}

function* keysBelow(ledger: TrieSource, keyClass: SyncClass, path: string): Generator<string> {
  for (const pair of pairsBelow(path, (at) => ledger.node(keyClass, at))) yield pair.key;
}

async function sendEntries(
  ledger: TrieSource,
  id: number,
  keyClass: SyncClass,
  keys: Iterable<string>,
  send: SendTrie,
): Promise<void> {
  let entries: Entry[] = [];
  let bytes = 0;
  for await (const read of readAhead(ledger, keyClass, keys)) {
    for (const entry of read) {
      entries.push(entry);
      bytes += entry.key.length + entry.value.length;
    }
    if (bytes < SHIP_BYTES_MAX && entries.length + READ_AHEAD_KEYS <= FETCH_KEYS_MAX) continue;
    await send({ kind: 'entries-answer', id, entries, more: true });
    [entries, bytes] = [[], 0];
  }
  await send({ kind: 'entries-answer', id, entries, more: false });
}

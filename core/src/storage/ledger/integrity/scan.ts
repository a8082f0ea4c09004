/**
 * Scans the stored rows page by page, and builds Merkle tries from them for comparison with the index in memory. There is one
 * trie for each replicated key class, `shared/` and `local/`.
 */

import { type Bytes, fromHex, toHex, utf8 } from '../../../base/bytes.ts';
import { type Pace, runPaced } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import {
  DamagedData,
  type Entry,
  type Key,
  keyAfter,
  prefixEnd,
  type Range,
  type StorageEngine,
} from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';
import type { Content } from '../content.ts';
import { keyClassOf, type RowKeys, valueHashOf } from '../layout/rows.ts';
import { REPLICATED_CLASSES, type ReplicatedClass, type Tries } from '../merkle/classes.ts';
import { GatheredIndex } from '../merkle/gathered-index.ts';
import type { Backing } from '../merkle/trie.ts';
import { EMPTY_TRIE, HASH_BYTES, type Trie, TrieBuilder, TrieEdit } from '../merkle/trie.ts';
import { TrieSorter } from '../merkle/trie-sorter.ts';
import type { PagedClass } from '../pages/page-writer.ts';
import type { PagedIndex } from '../pages/paged-index.ts';
import type { StateMachine } from '../state-machine.ts';

type Sha256 = (message: Bytes) => Bytes;

export type Readable = Pick<StorageEngine, 'get' | 'range' | 'limits'>;

/** Maximum bytes of values in one page. Requests wait while it is hashed. */
const PAGE_BYTES_MAX = 128 * 1024;
const PAGE_ENTRIES_MAX = 512;
/** Once fewer keys than this have changed, a scan finishes with commits blocked. */
const LATE_KEYS_MAX = 256;
/** Interval of the log lines on the progress of loading the index, ms. */
const PROGRESS_MS = 5000;
const KEY_HASH = /^[0-9a-f]{64}$/;

/** All rows below `prefix` from `first` on, page by page. */
export function pagesOf(
  engine: Readable,
  prefix: Key,
  keysOnly = false,
  first: Key = prefix,
): AsyncGenerator<readonly Entry[]> {
  const to = prefixEnd(prefix);
  return pagesIn(engine, { from: first, to, keysOnly, limit: PAGE_ENTRIES_MAX, bytesMax: PAGE_BYTES_MAX });
}

/** All rows of `range`, whose limits are those of one page. */
export async function* pagesIn(
  engine: Readable,
  range: Omit<Range, 'reverse'> & { readonly to: Key },
): AsyncGenerator<readonly Entry[]> {
  const limit = Math.min(range.limit, engine.limits.rangeEntriesMax);
  for (let { from } = range; compareKeys(from, range.to) < 0;) {
    const page = await engine.range({ ...range, from, limit });
    const last = page.at(-1);
    if (last === undefined) return;
    // A damaged key may be out of order, and must not make the scan loop forever.
    if (compareKeys(last.key, from) < 0) throw new DamagedData('the stored keys are out of order');
    yield page;
    from = keyAfter(last.key);
  }
}

/** The trie that the index rows of a class describe, without malformed rows. `progress` gets the size of each page. */
export async function trieOfIndex(
  engine: Readable,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  sha256: Sha256,
  progress: (rows: number) => void = () => undefined,
): Promise<Trie<'memory'>> {
  const prefix = rows.index(keyClass);
  const builder = new TrieBuilder(sha256);
  for await (const page of pagesOf(engine, prefix)) {
    for (const { key, value } of page) {
      const name = key.slice(prefix.length);
      const keyHash = fromHex(name);
      if (keyHash !== undefined && KEY_HASH.test(name) && value.length > HASH_BYTES)
        builder.add(keyHash, valueHashOf(value));
    }
    progress(page.length);
  }
  return builder.finish();
}

/** The trie of the values that are stored in a class. */
export async function trieOfData(
  engine: Readable,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  sha256: Sha256,
  pace: Pace,
  progress: (entries: number) => void = () => undefined,
): Promise<Trie<'memory'>> {
  const sorter = new TrieSorter();
  for await (const page of pagesOf(engine, rows.dataRow(`${keyClass}/`))) {
    for (const { key, value } of page) {
      sorter.add(sha256(slabUtf8(key.slice(rows.data.length))), sha256(value));
    }
    progress(page.length);
  }
  return runPaced(sorter.finish(sha256), pace);
}

/** Like `trieOfData`, but writes the trie as pages of `index`, in a new file. `progress` gets the size of each page of entries. */
export async function pagesOfData(
  engine: Readable,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  index: PagedIndex,
  sha256: Sha256,
  pace: Pace,
  progress: (entries: number) => void = () => undefined,
): Promise<PagedClass> {
  const gathered = new GatheredIndex(sha256);
  for await (const page of pagesOf(engine, rows.dataRow(`${keyClass}/`))) {
    for (const { key, value } of page) gathered.add(key.slice(rows.data.length), value);
    progress(page.length);
    await pace();
  }
  return gathered.pages(index, keyClass, pace);
}

/** Returns a progress callback that periodically logs the number of entries so far. */
export function loadProgress({ clock, log }: StateMachine['env']): (rows: number) => void {
  let entries = 0;
  let loggedAt = clock.monotonic();
  return (rows) => {
    entries += rows;
    if (clock.monotonic() - loggedAt < PROGRESS_MS) return;
    loggedAt = clock.monotonic();
    log.write('info', 'loading the Merkle tree', { entries });
  };
}

/**
 * Scans both classes with `scan` while writes continue. It then blocks commits, and calls `conclude` with tries that match the
 * durable content at that moment. `reread` returns the hash of a key's current stored value.
 */
export async function scanOnline<T, B extends Backing>(
  machine: StateMachine,
  scan: (keyClass: ReplicatedClass) => Promise<Trie<B>>,
  reread: (key: Key) => Promise<Bytes | undefined>,
  conclude: (tries: Tries<B | 'memory'>, content: Content) => Promise<T>,
): Promise<T> {
  const { sha256 } = machine;
  const generation = machine.content.rows.generation;
  const changed = new Set<Key>();
  const stop = machine.onChange((keys) => {
    for (const key of keys) changed.add(key);
  });
  const edits: Record<ReplicatedClass, TrieEdit<B | 'memory'>> = {
    shared: new TrieEdit(EMPTY_TRIE, sha256),
    local: new TrieEdit(EMPTY_TRIE, sha256),
  };
  const catchUp = async (): Promise<void> => {
    for (const key of [...changed]) {
      changed.delete(key);
      const keyClass = keyClassOf(key);
      if (keyClass !== 'shared' && keyClass !== 'local') continue;
      const keyHash = sha256(utf8(key));
      const valueHash = await reread(key);
      if (valueHash === undefined) edits[keyClass].delete(keyHash);
      else edits[keyClass].set(keyHash, valueHash);
    }
  };
  try {
    for (const keyClass of REPLICATED_CLASSES) {
      edits[keyClass] = new TrieEdit(await scan(keyClass), sha256);
    }
    for (let round = 0; changed.size > LATE_KEYS_MAX && round < 8; round++) await catchUp();
    return await machine.exclusive(async () => {
      await catchUp();
      if (machine.content.rows.generation !== generation) {
        throw new Fault('the content of the ledger was replaced while it was scanned');
      }
      return conclude({ shared: edits.shared.finish(), local: edits.local.finish() }, machine.content);
    });
  } finally {
    stop();
  }
}

/** Hash of the stored value of `key`. */
export async function storedHash(machine: StateMachine, key: Key): Promise<Bytes | undefined> {
  const value = await machine.engine.get(machine.content.rows.dataRow(key));
  return value === undefined ? undefined : machine.sha256(value);
}

/** Hash of the value of `key` by its index row. */
export async function indexedHash(machine: StateMachine, key: Key): Promise<Bytes | undefined> {
  const keyClass = keyClassOf(key);
  if (keyClass !== 'shared' && keyClass !== 'local') return undefined;
  const keyHash = toHex(machine.sha256(utf8(key)));
  const row = await machine.engine.get(machine.content.rows.indexRow(keyClass, keyHash));
  return row === undefined || row.length <= HASH_BYTES ? undefined : valueHashOf(row).slice();
}

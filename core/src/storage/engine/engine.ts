/**
 * The storage engine: an ordered map of text keys to bytes with one atomic durable commit.
 * It knows nothing of what the bytes mean. Engines: memory (here), LevelDB, PostgreSQL and etcd (server/src/storage), which
 * pass `conformance.ts`, and the embedded store (ledger/folder), which takes only the rows of a ledger.
 *
 * Order of keys is the order of their UTF-8 bytes (PostgreSQL: COLLATE "C"), not of UTF-16 units.
 */
import { assert } from '../../base/assert.ts';
import type { Bytes } from '../../base/bytes.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { compareKeys } from './key-order.ts';
import type { GenerationFolders } from './volume.ts';

export type Key = string;
export type Entry = {
  readonly key: Key;
  readonly value: Bytes;
  /**
   * The same entry, with its key stripped of the ledger's row prefix. The embedded store adds it in a range with `mayRecall`,
   * which spares the ledger a copy of each key.
   */
  readonly bare?: Entry;
};

/** `value: undefined` deletes. */
export type Write = {
  readonly key: Key;
  readonly value: Bytes | undefined;
  /** A WAL row of the same commit also has this write, so an engine that understands WAL entries need not store it twice. */
  readonly isInRecord?: boolean;
};

export type Range = {
  /** First key, inclusive. */
  readonly from: Key;
  /** End, exclusive; undefined reads to the last key. */
  readonly to?: Key;
  /** The maximum number of entries to return; 1 .. engine.limits.rangeEntriesMax. */
  readonly limit: number;
  readonly reverse?: boolean;
  /** Leaves the values out (they are returned empty): what a LIST needs. */
  readonly keysOnly?: boolean;
  /** A ledger's transaction checks each key against the Merkle index. Engines ignore it. */
  readonly checksKeys?: boolean;
  /**
   * The engine may answer from its cache of keys, and may then show a concurrent commit in part. A transaction allows this,
   * because it validates its reads. A check for damage must read the files.
   */
  readonly mayRecall?: boolean;
  /**
   * Stops after the entry with which the values reach this many bytes, so a range that is not empty returns at least one. Omitted
   * values do not count.
   */
  readonly bytesMax?: number;
};

/** Identifies the single writer. `acquire` returns it, and every commit checks it. */
export type FencingToken = { readonly token: number };

export type EngineLimits = {
  /** Maximum writes per commit. */
  readonly batchWritesMax: number;
  /** Maximum bytes of keys and values per commit. */
  readonly batchBytesMax: number;
  readonly rangeEntriesMax: number;
};

/** The limits of every engine. */
export const ENGINE_LIMITS: EngineLimits = {
  batchWritesMax: 65_536,
  batchBytesMax: 128 * 1024 * 1024,
  rangeEntriesMax: 4096,
};

/** A commit came with a fence that a later `acquire` replaced: nothing was written. */
export class FencedError extends Error {
  override readonly name = 'FencedError';
}

/**
 * The priority of a commit when the disk is nearly full. 'urgent' must be written even then: the role of this cluster, and
 * whatever frees space. 'deletion' removes at least as many entries as it writes: a storage with a size limit accepts it at that
 * limit, but a full disk does not.
 */
export type SpacePriority = 'ordinary' | 'deletion' | 'urgent';

/** The storage is full or temporarily read-only. Nothing was written, reads continue, and a later commit may succeed. */
export class NoFreeSpace extends Refusal {
  readonly why: string;

  constructor(why: string, until = 'the disk is writable again') {
    super(500, `${why}: the storage is read-only until ${until}`);
    this.why = why;
  }
}

/** Writes arrive faster than the disks store them. */
export class Backpressure extends NoFreeSpace {}

/** The stored data differs from what was written. A retry reads the same. */
export class DamagedData extends Fault {}

export interface StorageEngine {
  /** Vault's name of the storage type, as `sys/seal-status` reports it ("inmem", "file", "raft"). */
  readonly type: string;
  readonly limits: EngineLimits;
  /**
   * The folders of the generations (complete copies of the data), which only the embedded store has. It stores no index rows: the
   * ledger keeps its Merkle index in the folders.
   */
  readonly folders?: GenerationFolders | undefined;
  /** The value of `key`, or undefined. */
  get(key: Key): Promise<Bytes | undefined>;
  /**
   * The values of `keys`, with every commit that any node has finished before the call. An engine omits it if `get` already
   * guarantees that. Rejects when that cannot be confirmed, as without a quorum.
   */
  latest?(keys: readonly Key[]): Promise<readonly (Bytes | undefined)[]>;
  /** Entries in key order (descending when `reverse`). */
  range(range: Range): Promise<readonly Entry[]>;
  /** Becomes the one writer; earlier fences no longer commit. */
  acquire(): Promise<FencingToken>;
  /**
   * Writes all or nothing. Resolves only when the batch is durable (R1). Rejects with FencedError for an old fence, with
   * NoFreeSpace while the disk is full, with Fault when it failed: then the engine refuses all further commits (fail-stop).
   */
  commit(writes: readonly Write[], fence: FencingToken, need?: SpacePriority): Promise<void>;
  /**
   * Gives up the writer role on a shared storage. A commit that is waiting for the storage ends now, and later ones are refused
   * until the next `acquire`. Reads return what is stored, even if it is older than what this engine wrote.
   */
  retreat?(): void;
  /**
   * Rewrites the engine's files. Returns true if no file still has the key or value of a previously deleted row; false or absent
   * if that is unknown.
   */
  compact?(): Promise<boolean>;
  close(): Promise<void>;
}

/** An engine that stores the Merkle index as rows. Only such an engine can be shared by several nodes. */
export interface RowEngine extends StorageEngine {
  readonly folders?: undefined;
}

export interface EmbeddedEngine extends StorageEngine {
  readonly folders: GenerationFolders;
}

/** An engine that wraps another, and is of the same kind. */
export type WrapperOf<Engine extends StorageEngine> = StorageEngine & { readonly folders: Engine['folders'] };

export function isEmbedded(engine: StorageEngine): engine is EmbeddedEngine {
  return engine.folders !== undefined;
}

/**
 * The first key after all keys that begin with `prefix` (not empty), for use as `Range.to`: the last code point moved up by one,
 * so that no key below the prefix is missed, whatever its characters.
 */
export function prefixEnd(prefix: string): Key {
  assert(prefix !== '', 'prefixEnd of the empty prefix');
  if (prefix.endsWith('/')) return `${prefix.slice(0, -1)}0`;
  const characters = [...prefix];
  for (let last = characters.pop(); last !== undefined; last = characters.pop()) {
    const point = last.codePointAt(0) as number;
    if (point === 0x10ffff) continue;
    return characters.join('') + String.fromCodePoint(point === 0xd7ff ? 0xe000 : point + 1);
  }
  throw new RangeError('no key comes after this prefix');
}

/** The next possible key after `key`. */
export function keyAfter(key: Key): Key {
  return `${key}\0`;
}

export function isWithin(
  key: Key,
  { from, to }: { readonly from: Key; readonly to?: Key | undefined },
): boolean {
  return compareKeys(key, from) >= 0 && (to === undefined || compareKeys(key, to) < 0);
}

/** Returns the rest of `range` after a page that ended with `last`. */
export function rangeAfter(range: Range, last: Key): Range {
  return range.reverse === true ? { ...range, to: last } : { ...range, from: keyAfter(last) };
}

/** Checks of a commit that are the same for all engines. Lone surrogates have no UTF-8 form. */
export function assertBatch(writes: readonly Write[], limits: EngineLimits): void {
  assert(writes.length <= limits.batchWritesMax, 'commit: too many writes');
  let bytes = 0;
  for (const { key, value } of writes) {
    assert(key !== '' && key.isWellFormed(), 'commit: a key is empty or not well-formed');
    bytes += key.length + (value?.length ?? 0);
  }
  assert(bytes <= limits.batchBytesMax, 'commit: too many bytes');
}

/** Checks of a range read that are the same for all engines. */
export function assertRange(range: Range, limits: EngineLimits): void {
  assert(Number.isInteger(range.limit) && range.limit >= 1, 'range: limit below 1');
  assert(range.limit <= limits.rangeEntriesMax, 'range: limit over rangeEntriesMax');
}

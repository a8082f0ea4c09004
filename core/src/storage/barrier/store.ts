/**
 * Plaintext storage for everything above the barrier: transactions over logical keys.
 *
 * `transact` runs the work against a view of the data, encrypts what it wrote and commits it as one WAL entry. If something it
 * read has changed meanwhile, the work runs again, so the work must have no effect besides its transaction; what must happen
 * after the commit is handed to `tx.afterCommit`.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { Position } from '../ledger/ledger.ts';

/** Parses the bytes of an entry. It must depend on nothing else, and must not modify the bytes. */
export type Parse<T> = {
  (bytes: Bytes): T;
  /** How many asymmetric keys may stay parsed with the value (base/keys.ts). The cache counts their memory. */
  readonly keysIn?: (bytes: Bytes) => number;
};

/** The parsed form of a written value. `build` returns what `parse` would, at less cost. It is called after the commit, or never. */
export type ParsedForm<T = unknown> = { readonly parse: Parse<T>; readonly build: () => T };

/**
 * Describes one kind of derived value: a result that is computed from entries, and cached until one of them changes. Each kind is
 * a constant.
 */
export type DerivedKind<T> = {
  /** A unique word that identifies the kind. */
  readonly name: string;
  /** Memory of a value, without the derived values that it refers to. */
  readonly bytesOf: (value: T) => number;
  /** Requests need only the value, so the entries and listings that it is read from are not cached for it. */
  readonly replacesEntries?: boolean;
};

/** A request for a derived value: its cache key, the namespace that reads it, and how to compute it on a miss. `derive` builds it. */
export type Derivation<T> = {
  readonly key: string;
  readonly kind: DerivedKind<T>;
  readonly reader: Namespace | undefined;
  readonly isOutsideSet: boolean | undefined;
  readonly compute: (tx: ReadTx) => Promise<T>;
};

/**
 * A read-only transaction. Keys begin with their class: `shared/` is replicated to all secondaries, `local/` only to DR
 * secondaries, and `own/` never.
 */
export interface ReadTx {
  /** True if this cluster has never been in a performance replication set, which saves reads. Any other value means unknown. */
  readonly isOutsideSet?: boolean | undefined;
  /** Set by `inNamespace`. */
  readonly namespace?: Namespace | undefined;
  /** `inNamespace` passes `reader`: the namespace in whose share of the cache the entry counts. */
  get(key: string, reader?: Namespace): Promise<Bytes | undefined>;
  /**
   * Returns the parsed entry, or undefined if there is none. The barrier caches the result with the entry, and shares it with
   * every transaction that passes the same function. So `parse` must be a constant, and its result is read-only.
   */
  parsed<T>(key: string, parse: Parse<T>, reader?: Namespace): Promise<T | undefined>;
  /**
   * Names directly below `prefix` (which ends with "/"), sorted, as Vault lists: entries by name, folders
   * once with a trailing "/". `after` and `limit` page through them. The result may be shared with other transactions.
   */
  list(
    prefix: string,
    page?: { readonly after?: string; readonly limit?: number },
    reader?: Namespace,
  ): Promise<readonly string[]>;
  /** All keys below `prefix` in order, whole keys, at most `limit`, beginning after `after`. */
  scan(prefix: string, limit: number, after?: string, reader?: Namespace): Promise<readonly string[]>;
  /**
   * Returns a derived value from the cache, or computes it. Only `derive` calls it. Returns undefined without a cache. A wrapper
   * that changes or watches what is read omits this method.
   */
  derived?<T>(derivation: Derivation<T>): Promise<T> | undefined;
  /** From now on, tells `meter` the bytes that the transaction has read into memory so far. A read fails if it throws. */
  measure?(meter: (bytes: number) => void): void;
}

export interface Tx extends ReadTx {
  /** `form` saves later readers of a large entry from parsing it. */
  put(key: string, value: Bytes, form?: ParsedForm): void;
  delete(key: string): void;
  /** Runs `effect` once after this transaction is durable; its failure does not undo the commit. */
  afterCommit(effect: (position: Position) => void): void;
}

export interface Store {
  /**
   * Runs `work` in a transaction. Throws what the work throws (nothing is written then), Refusal 503 while sealed or frozen,
   * Refusal 413 for a WAL entry over a limit. Work that has written something, or has asked for `afterCommit`, waits for
   * `beforeEffect` and fails with it.
   */
  transact<T>(
    work: (tx: Tx) => Promise<T>,
    beforeEffect?: (writes: boolean) => Promise<void> | undefined,
  ): Promise<T>;
  /** Like `transact`, for work that only reads. */
  read<T>(work: (tx: ReadTx) => Promise<T>): Promise<T>;
}

/**
 * Types a read-only transaction as a `Tx`. For code that is shared with writers, such as a handler's context. A write through it
 * throws AssertionError.
 */
export function withoutWrites(tx: ReadTx): Tx {
  // Every store hands its readers a transaction with writing turned off.
  return tx as Tx;
}

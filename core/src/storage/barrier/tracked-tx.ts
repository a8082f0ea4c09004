/** A transaction that records which keys it reads and writes. */
import type { Bytes } from '../../base/bytes.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { Position } from '../ledger/ledger.ts';
import type { Derivation, Parse, ParsedForm, Tx } from './store.ts';

/**
 * The keys that a transaction has read and written. In the order of use, with repetitions. Listings, deletions and the reads
 * behind a cached computed value (`derived`) are not recorded.
 */
export type TouchedKeys = { readonly read: string[]; readonly written: string[] };

export class TrackedTx implements Tx {
  readonly #tx: Tx;
  readonly #touched: TouchedKeys;

  constructor(tx: Tx, touched: TouchedKeys) {
    this.#tx = tx;
    this.#touched = touched;
  }

  /** True if this cluster has never been in a performance replication set. */
  get isOutsideSet(): boolean | undefined {
    return this.#tx.isOutsideSet;
  }

  get(key: string, reader?: Namespace): Promise<Bytes | undefined> {
    this.#touched.read.push(key);
    return this.#tx.get(key, reader);
  }

  parsed<T>(key: string, parse: Parse<T>, reader?: Namespace): Promise<T | undefined> {
    this.#touched.read.push(key);
    return this.#tx.parsed(key, parse, reader);
  }

  put(key: string, value: Bytes, form?: ParsedForm): void {
    this.#touched.written.push(key);
    this.#tx.put(key, value, form);
  }

  delete(key: string): void {
    this.#tx.delete(key);
  }

  list(prefix: string, page?: Parameters<Tx['list']>[1], reader?: Namespace): Promise<readonly string[]> {
    return this.#tx.list(prefix, page, reader);
  }

  scan(prefix: string, limit: number, after?: string, reader?: Namespace): Promise<readonly string[]> {
    return this.#tx.scan(prefix, limit, after, reader);
  }

  derived<T>(derivation: Derivation<T>): Promise<T> | undefined {
    return this.#tx.derived?.(derivation);
  }

  afterCommit(effect: (position: Position) => void): void {
    this.#tx.afterCommit(effect);
  }
}

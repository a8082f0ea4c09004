/**
 * Returns the store for a request that a performance standby node serves itself. A transaction fails with NotActive at the first
 * operation that only the active node can do.
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Namespace } from '../../../base/namespace.ts';
import { NotActive } from '../../../base/refusal.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Derivation, Parse, ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';

export function standbyStore(barrier: BarrierControl): Store {
  return {
    read: (work) => barrier.readCaughtUp(work),
    transact: (work) =>
      barrier.readCaughtUp((stored) => {
        const tx = new StandbyTx(stored);
        return work(tx).finally(() => tx.confirm());
      }),
  };
}

class StandbyTx implements Tx {
  readonly #tx: ReadTx;
  #needsActiveNode = false;

  constructor(tx: ReadTx) {
    this.#tx = tx;
  }

  /**
   * Throws NotActive again if the transaction tried an operation that needs the active node, because a handler may have caught
   * the first error.
   */
  confirm(): void {
    if (this.#needsActiveNode) throw new NotActive();
  }

  get(key: string, reader?: Namespace): Promise<Bytes | undefined> {
    return this.#tx.get(this.#replicated(key), reader);
  }

  parsed<T>(key: string, parse: Parse<T>, reader?: Namespace): Promise<T | undefined> {
    return this.#tx.parsed(this.#replicated(key), parse, reader);
  }

  list(prefix: string, page?: Parameters<Tx['list']>[1], reader?: Namespace): Promise<readonly string[]> {
    return this.#tx.list(this.#replicated(prefix), page, reader);
  }

  scan(prefix: string, limit: number, after?: string, reader?: Namespace): Promise<readonly string[]> {
    return this.#tx.scan(this.#replicated(prefix), limit, after, reader);
  }

  derived<T>(derivation: Derivation<T>): Promise<T> | undefined {
    return this.#tx.derived?.(derivation);
  }

  measure(meter: (bytes: number) => void): void {
    this.#tx.measure?.(meter);
  }

  put(): never {
    return this.#decline();
  }

  delete(): never {
    return this.#decline();
  }

  afterCommit(): never {
    return this.#decline();
  }

  /**
   * Returns `key` if it is replicated. Keys below `own/` are in no WAL entry, so a standby node cannot know their current values,
   * and reading one needs the active node.
   */
  #replicated(key: string): string {
    return key.startsWith('own/') ? this.#decline() : key;
  }

  #decline(): never {
    this.#needsActiveNode = true;
    throw new NotActive();
  }
}

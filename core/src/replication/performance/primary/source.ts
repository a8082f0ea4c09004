/** The state shared by a primary's sessions: the index of its last shared write, and one Merkle index for each distinct filter. */

import type { Env } from '../../../base/env.ts';
import type { MountSet } from '../../../model/mounts/mount-set.ts';
import { isSetKey } from '../../../storage/barrier/set-keys.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { FilteredIndex } from '../../../storage/ledger/merkle/filtered-index.ts';
import { RisingIndex } from '../../skeleton/rising-index.ts';
import { selectionOf } from '../filters/selection.ts';

export class ChangeSource {
  /** No WAL entry after this index changes the replication set's data. At a start the head is used. */
  readonly lastShared: RisingIndex;
  /** The head when this role started. */
  readonly startIndex: number;
  readonly #env: Env;
  readonly #ledger: Ledger;
  readonly #indexes = new Map<string, { readonly index: FilteredIndex; isUsed: boolean }>();
  readonly #unwatch: () => void;

  constructor(env: Env, ledger: Ledger) {
    this.#env = env;
    this.#ledger = ledger;
    this.startIndex = ledger.head().index;
    this.lastShared = new RisingIndex(this.startIndex);
    this.#unwatch = ledger.onChange((keys, head) => {
      if (keys.some(isSetKey)) this.lastShared.raise(head.index);
    });
  }

  /** Returns the Merkle index for `mounts`. It is valid until the second `sweep` from now. */
  indexOf(mounts: MountSet): FilteredIndex {
    const name = `${mounts.kind} ${mounts.uuids.join()}`;
    const known = this.#indexes.getOrInsertComputed(name, () => ({
      index: new FilteredIndex(this.#ledger, this.#env, selectionOf(mounts)),
      isUsed: true,
    }));
    known.isUsed = true;
    return known.index;
  }

  /** Drops the indexes that were not requested since the last call. */
  sweep(): void {
    for (const [name, known] of this.#indexes) {
      if (!known.isUsed && !known.index.isBusy) {
        known.index.close();
        this.#indexes.delete(name);
      }
      known.isUsed = known.index.isBusy;
    }
  }

  /** Resets all indexes, after a reindex. */
  reset(): void {
    for (const { index } of this.#indexes.values()) index.reset();
  }

  close(): void {
    this.#unwatch();
    for (const { index } of this.#indexes.values()) index.close();
    this.#indexes.clear();
  }
}

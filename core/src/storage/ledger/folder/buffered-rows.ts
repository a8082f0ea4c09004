/**
 * Rows that are not yet written to their table; undefined is a deletion. Only range reads sort the keys, so writes alone pay
 * nothing for it.
 */
import type { Bytes } from '../../../base/bytes.ts';
import { isWithin, type Key, type Range } from '../../engine/engine.ts';
import { lowerBound } from '../../engine/key-order.ts';

/** One range read sorts this many new keys in, and checks the remaining ones individually. */
const STEP_KEYS = 64;

export class BufferedRows extends Map<Key, Bytes | undefined> {
  readonly #sorted: Key[] = [];
  readonly #unsorted: Key[] = [];

  override set(key: Key, value: Bytes | undefined): this {
    const { size } = this;
    if (super.set(key, value).size > size) this.#unsorted.push(key);
    return this;
  }

  /** Returns the keys within `range`, in no particular order. */
  keysWithin(range: Range): readonly Key[] {
    const sorted = this.#sorted;
    for (const key of this.#unsorted.splice(-STEP_KEYS)) sorted.splice(lowerBound(sorted, key), 0, key);
    const end = range.to === undefined ? sorted.length : lowerBound(sorted, range.to);
    return sorted
      .slice(lowerBound(sorted, range.from), end)
      .concat(this.#unsorted.filter((key) => isWithin(key, range)));
  }
}

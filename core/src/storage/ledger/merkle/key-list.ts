/** A compact list of millions of sorted keys, addressed by number. Neighboring keys share a prefix, which each block stores once. */

import { type Bytes, concat } from '../../../base/bytes.ts';
import { slabConcat } from '../../../base/slab.ts';

const BLOCK_KEYS = 256;

/** The common prefix, then the rest of each key. `ends` has the end offset of each of these parts. */
type Block = { readonly bytes: Bytes; readonly ends: Uint32Array };

export class KeyList {
  readonly #blocks: Block[] = [];
  #newest: Bytes[] = [];

  push(key: Bytes): void {
    if (this.#newest.push(key) < BLOCK_KEYS) return;
    this.#blocks.push(blockOf(this.#newest));
    this.#newest = [];
  }

  at(number: number): Bytes {
    const block = this.#blocks[Math.floor(number / BLOCK_KEYS)];
    const position = number % BLOCK_KEYS;
    if (block === undefined) return this.#newest[position] as Bytes;
    const { bytes, ends } = block;
    return slabConcat(bytes.subarray(0, ends[0]), bytes.subarray(ends[position], ends[position + 1]));
  }
}

function blockOf(keys: readonly Bytes[]): Block {
  const first = keys[0] as Bytes;
  const last = keys.at(-1) as Bytes;
  let common = 0;
  while (common < first.length && first[common] === last[common]) common += 1;
  const parts = [first.subarray(0, common), ...keys.map((key) => key.subarray(common))];
  let end = 0;
  const ends = Uint32Array.from(parts, ({ length }) => {
    end += length;
    return end;
  });
  return { bytes: concat(...parts), ends };
}

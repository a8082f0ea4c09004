/** A range over several sources of rows, each of which holds the keys with one prefix. */
import { type Entry, type Key, prefixEnd, type Range } from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';

export type Section = {
  readonly prefix: Key;
  /** Reads a range that lies within the prefix. */
  readonly read: (range: Range & { readonly to: Key }) => Promise<readonly Entry[]>;
};

/** `sections` are in key order. */
export async function rangeOver(sections: readonly Section[], range: Range): Promise<readonly Entry[]> {
  let entries: readonly Entry[] = [];
  let bytes = 0;
  for (const { prefix, read } of range.reverse === true ? sections.toReversed() : sections) {
    const end = prefixEnd(prefix);
    const from = compareKeys(range.from, prefix) > 0 ? range.from : prefix;
    const to = range.to !== undefined && compareKeys(range.to, end) < 0 ? range.to : end;
    if (compareKeys(from, to) >= 0) continue;
    const left = range.bytesMax === undefined ? undefined : { bytesMax: range.bytesMax - bytes };
    const page = await read({ ...range, from, to, limit: range.limit - entries.length, ...left });
    entries = entries.length === 0 ? page : [...entries, ...page];
    for (const { value } of page) bytes += value.length;
    if (entries.length === range.limit || bytes >= (range.bytesMax ?? Number.POSITIVE_INFINITY)) break;
  }
  return entries;
}

/**
 * Reads ranges of rows. Whatever the limit, etcd walks its index over the whole range of a request, has no limit in bytes, and
 * loads every value to sort in descending order. So a large range is read in narrow windows, and backwards by bisection. A window
 * is the part of the range whose keys share a prefix. A `View` runs range requests at one revision.
 */
import { type Bytes, EMPTY } from '@holdfast/core/base/bytes';
import type { Entry, Key, Range } from '@holdfast/core/storage/engine/engine';
import type { KeyValue, Request, Response } from './api.ts';
import { inlineValue, keyIn, type Layout } from './layout.ts';
import type { View } from './views.ts';

/** A range with fewer keys is cheaper to walk than to narrow. */
const WIDE_KEYS = 2048;
/** Rows in a request while the size of their values is unknown. */
const FIRST_ROWS = 128;
/** What one response should hold at most, bytes. */
const RESPONSE_BYTES = 4 * 1024 * 1024;
const HINTS_MAX = 256;
/**
 * A window is widened by one byte this many times, and then faster. A larger step after the end of a folder would include all
 * folders.
 */
const BYTEWISE_WIDENINGS = 8;

/** What the last read of a wide range found: its last key, how many bytes all its keys shared, and their mean value size. */
type Hint = { readonly last: Buffer; readonly depth: number; readonly valueBytes: number };

export class RangeReader {
  readonly #layout: Layout;
  /** Keyed by the end of the range, oldest first. */
  readonly #hints = new Map<string, Hint>();

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  async read(view: View, range: Range): Promise<readonly Entry[]> {
    const from = this.#layout.row(range.from);
    const to = range.to === undefined ? this.#layout.rows.rangeEnd : this.#layout.row(range.to);
    const page = new Page(view, this.#layout, range);
    if (from.compare(to) >= 0) return [];
    await (range.reverse === true ? readBackwards(page, from, to) : this.#readForwards(page, from, to));
    return page.entries;
  }

  async #readForwards(page: Page, from: Buffer, to: Buffer): Promise<void> {
    // Ranges of the WAL end at an index that keeps growing.
    const name = (page.range.to ?? '').replace(/\d{16}$/, '');
    const hint = this.#hints.get(name);
    page.valueBytes = hint?.valueBytes;
    // A window ends with the keys that share `depth` bytes with `anchor`.
    let anchor = hint === undefined || from.length >= hint.depth ? from : hint.last;
    let depth = hint?.depth ?? 0;
    let isWide = hint !== undefined;
    let first: Bytes | undefined;
    let last: Bytes | undefined;
    for (let key = from, widenings = 0; !page.isFull();) {
      const rangeEnd = windowEnd(anchor, depth, to);
      if (key.compare(rangeEnd) < 0) {
        const { kvs, more, count } = await page.request({ key, rangeEnd, limit: page.nextLimit() });
        await page.add(kvs);
        first ??= kvs[0]?.key;
        last = kvs.at(-1)?.key ?? last;
        if (rangeEnd === to) isWide = count > WIDE_KEYS;
        if (more && first !== undefined && last !== undefined) {
          key = Buffer.concat([last, Buffer.of(0)]);
          if (count > WIDE_KEYS) [anchor, depth] = [key, sharedBytes(first, last)];
          continue;
        }
        key = rangeEnd;
      }
      if (rangeEnd === to) break;
      depth -= 2 ** Math.max(0, ++widenings - BYTEWISE_WIDENINGS);
    }
    this.#hints.delete(name);
    if (!isWide || first === undefined || last === undefined) return;
    const { valueBytes = 0 } = page;
    this.#hints.set(name, { last: Buffer.from(last), depth: sharedBytes(first, last), valueBytes });
    if (this.#hints.size > HINTS_MAX) this.#hints.delete(this.#hints.keys().next().value as string);
  }
}

/** The value of a row, with its parts if it has any. */
export async function wholeValue(view: View, layout: Layout, key: Key, stored: Bytes): Promise<Bytes> {
  const value = inlineValue(stored);
  if (value !== undefined) return value;
  const parts = (await view([layout.parts(key)])).flatMap(({ kvs }) => kvs);
  return new Uint8Array(Buffer.concat(parts.map((part) => part.value)));
}

/** The entries that one read has found so far. */
class Page {
  readonly range: Range;
  readonly entries: Entry[] = [];
  /** The mean size of a value in the last response. */
  valueBytes: number | undefined;
  readonly #view: View;
  readonly #layout: Layout;
  #bytesLeft: number;

  constructor(view: View, layout: Layout, range: Range) {
    this.range = range;
    this.#view = view;
    this.#layout = layout;
    this.#bytesLeft = range.bytesMax ?? Number.POSITIVE_INFINITY;
  }

  isFull(): boolean {
    return this.entries.length >= this.range.limit || (this.entries.length > 0 && this.#bytesLeft <= 0);
  }

  /** How many rows to request next. */
  nextLimit(): number {
    const left = this.range.limit - this.entries.length;
    if (this.range.keysOnly === true) return left;
    if (!this.valueBytes) return Math.min(left, FIRST_ROWS);
    return Math.min(left, 1 + Math.ceil(Math.min(this.#bytesLeft, RESPONSE_BYTES) / this.valueBytes));
  }

  async request(request: Request<'range'>): Promise<Response<'range'>> {
    const [response] = await this.#view([{ keysOnly: this.range.keysOnly, ...request }]);
    return response as Response<'range'>;
  }

  async add(rows: readonly KeyValue[]): Promise<void> {
    if (rows.length > 0)
      this.valueBytes = rows.reduce((sum, { value }) => sum + value.length, 0) / rows.length;
    for (const row of rows) {
      if (this.isFull()) return;
      const key = keyIn(this.#layout.rows, row.key);
      const inline = this.range.keysOnly === true ? EMPTY : inlineValue(row.value);
      const value = inline ?? (await wholeValue(this.#view, this.#layout, key, row.value));
      this.entries.push({ key, value });
      this.#bytesLeft -= value.length;
    }
  }
}

/** Reads a range in descending order. Halves the last window until it has few enough rows to read them all. */
async function readBackwards(page: Page, from: Buffer, to: Buffer): Promise<void> {
  const starts = [from];
  for (let rangeEnd = to, key = starts.pop(); key !== undefined && !page.isFull(); key = starts.pop()) {
    const { kvs, count } = await page.request({ key, rangeEnd, limit: 1, keysOnly: true });
    if (kvs[0] !== undefined && count > Math.max(page.nextLimit(), FIRST_ROWS)) {
      starts.push(key, middle(kvs[0].key, rangeEnd));
      continue;
    }
    if (count > 0) await page.add((await page.request({ key, rangeEnd })).kvs.toReversed());
    rangeEnd = key;
  }
}

/** The end of the window of keys that share `depth` bytes with `anchor`. Returns `to` itself if the window reaches it. */
function windowEnd(anchor: Buffer, depth: number, to: Buffer): Buffer {
  if (depth <= 0) return to;
  // No key has the byte 0xff, which UTF-8 does not use.
  const end = Buffer.concat([anchor.subarray(0, depth), Buffer.of(0xff)]);
  return end.compare(to) < 0 ? end : to;
}

function sharedBytes(a: Bytes, b: Bytes): number {
  let shared = 0;
  while (shared < a.length && a[shared] === b[shared]) shared += 1;
  return shared;
}

/** The mean of two keys, read as fractions in base 256. Keys that differ only in final zeros are split by length. */
function middle(low: Bytes, high: Bytes): Buffer {
  const digits = 2 * (Math.max(low.length, high.length) + 1);
  const numberOf = (key: Bytes) => BigInt(`0x${Buffer.from(key).toString('hex').padEnd(digits, '0')}`);
  const [a, b] = [numberOf(low), numberOf(high)];
  if (a === b) return Buffer.from(high.subarray(0, Math.ceil((low.length + high.length) / 2)));
  return Buffer.from(((a + b) / 2n).toString(16).padStart(digits, '0'), 'hex');
}

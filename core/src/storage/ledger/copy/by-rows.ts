/**
 * Row-level copy: pages in key order, from any store into any other. `copyInKeyOrder` is the loop, which also serves the initial
 * sync of a secondary. `copyGeneration` runs it over a generation (one complete copy of a ledger's data): for `operator migrate`,
 * the conversion of an old embedded store, and the upgrade of a Raft cluster.
 *
 * - The cursor only moves forward, and the target has every row up to it. So a copy resumes at any cursor that it has reported.
 * - The copy of a generation has a row for each retained WAL entry, and no other: the embedded store takes only consecutive ones.
 * - The Merkle index is not copied, because each engine stores it in its own form.
 * - Nothing is verified here. The caller compares the copy before it makes it the current data.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { type Entry, type Key, prefixEnd } from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';
import type { HeadDocument } from '../content.ts';
import { pagesIn, type Readable } from '../integrity/scan.ts';
import { decodeDocument, encodeDocument, LOST_LOG_ROW, type RowKeys } from '../layout/rows.ts';
import { Divergence } from '../ledger.ts';

type Page = readonly Entry[];
type Sha256 = (message: Bytes) => Bytes;

/** The last key that was copied, and the rows and bytes up to it. */
export type Cursor = { readonly key: Key; readonly rows: number; readonly bytes: number };

/** Passes the next pages after the key `after` to `take`, one at a time. Returns whether there may be more. */
export type RowSource = (after: Key, take: (page: Page) => Promise<void>) => Promise<boolean>;

export type RowCopy = {
  readonly source: RowSource;
  /** Stores a page, which is never empty. It may store `cursor`, the end of that page, in the same commit. */
  readonly target: (page: Page, cursor: Cursor) => Promise<void>;
  readonly from?: Cursor;
  /** Awaited after each page, so it may throttle. */
  readonly progress?: (cursor: Cursor) => Promise<void> | void;
  readonly signal?: Signal;
};

export type GenerationCopy = Pick<RowCopy, 'target' | 'progress'> & {
  readonly source: Readable;
  readonly rows: RowKeys;
  readonly sha256: Sha256;
  /** The first row that the target lacks. */
  readonly next?: Key | undefined;
  readonly pageBytesMax: number;
  /** Pages in memory at once. With 1, a page is read only after `progress` has returned for the previous one. */
  readonly pagesMax: number;
  /**
   * Called when all entries are copied. Returns the head that they belong to: the WAL position and Merkle roots, as the head row
   * stores them.
   */
  readonly head: () => Promise<HeadDocument> | HeadDocument;
};

/** The stored progress of a generation's copy. `source` identifies the state of the data that was being copied. */
export type ResumePoint = { readonly source: string; readonly next: Key };

const START: Cursor = { key: '', rows: 0, bytes: 0 };
const PAGE_ROWS_MAX = 4096;

/** Copies pages from `source` to `target` until the source ends, and returns the final cursor. */
export async function copyInKeyOrder({
  source,
  target,
  from = START,
  progress,
  signal,
}: RowCopy): Promise<Cursor> {
  let cursor = from;
  const take = async (page: Page) => {
    if (signal?.aborted) throw signal.reason;
    const key = page.at(-1)?.key;
    if (key === undefined) return;
    if (compareKeys(cursor.key, key) >= 0) throw new Divergence('the entries of a copy are out of order');
    const bytes = page.reduce((sum, row) => sum + row.key.length + row.value.length, cursor.bytes);
    cursor = { key, rows: cursor.rows + page.length, bytes };
    await target(page, cursor);
    await progress?.(cursor);
  };
  for (let more = true; more;) more = await source(cursor.key, take);
  return cursor;
}

/** Copies the entries, the WAL, and then the head row. Returns the number of rows. */
export async function copyGeneration(copy: GenerationCopy): Promise<number> {
  const { source, rows, next = '', pageBytesMax: bytesMax, pagesMax } = copy;
  const unread = (from: Key, to: Key) =>
    pagesIn(source, { from: compareKeys(from, next) < 0 ? next : from, to, limit: PAGE_ROWS_MAX, bytesMax });
  const entries = unread(rows.data, prefixEnd(rows.data));
  const from = await copyInKeyOrder({ ...copy, source: readAhead(entries, pagesMax) });

  const document = await copy.head();
  const end = document.head.index + 1;
  let first = document.oldest;
  while (first < end && rows.logRow(first) < next) first += 1;
  const wal = withoutGaps(unread(rows.logRow(first), rows.logRow(end)), rows, first, end);
  const cursor = await copyInKeyOrder({ ...copy, source: readAhead(wal, pagesMax), from });

  await copy.target([{ key: rows.head, value: encodeDocument(document, copy.sha256) }], cursor);
  return cursor.rows + 1;
}

/**
 * Returns the key at which a copy of `source` resumes, by the resume point in `row`. Undefined if there is none, or the data has
 * changed since.
 */
export async function resumeKey(
  engine: Readable,
  row: Key,
  source: string,
  sha256: Sha256,
): Promise<Key | undefined> {
  const stored = await engine.get(row);
  // Its hash has been checked.
  const point = stored && (decodeDocument(row, stored, sha256) as ResumePoint);
  return point?.source === source ? point.next : undefined;
}

/** Reads the next pages while one is stored. */
export function readAhead(pages: AsyncIterator<Page>, pagesMax: number): RowSource {
  const reading: Promise<IteratorResult<Page>>[] = [];
  return async (_, take) => {
    const oldest = reading.shift() ?? pages.next();
    while (reading.length + 1 < pagesMax) {
      const page = pages.next();
      // A failure is thrown later, where the promise is awaited.
      page.catch(() => undefined);
      reading.push(page);
    }
    const { done, value } = await oldest;
    if (!done) await take(value);
    return !done;
  };
}

/** A row for each WAL entry from `first` up to `end`. One that is missing, or was truncated meanwhile, is marked as lost. */
async function* withoutGaps(
  pages: AsyncIterable<Page>,
  rows: RowKeys,
  first: number,
  end: number,
): AsyncGenerator<Page> {
  let index = first;
  function* upTo(last: Key, found: Page): Generator<Page> {
    const values = new Map(found.map(({ key, value }) => [key, value]));
    const page: Entry[] = [];
    for (let key = rows.logRow(index); index < end && key <= last; key = rows.logRow(++index))
      if (page.push({ key, value: values.get(key) ?? LOST_LOG_ROW }) === PAGE_ROWS_MAX) yield page.splice(0);
    yield page;
  }
  for await (const page of pages) yield* upTo(page.at(-1)?.key ?? '', page);
  yield* upTo(rows.logRow(end), []);
}

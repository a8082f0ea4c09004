/**
 * Copies everything that one engine holds into another, while nobody writes: row by row, as it is, so that keys and tokens
 * stay what they are. How far it came stands in the destination, in the very commits that carry the rows, so a copy that was
 * cut off goes on where it stopped. The row that names the current generation comes last: until then no server starts there.
 */
import { type Bytes, toHex } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import { UNPACED } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import {
  type Entry,
  type FencingToken,
  type Key,
  keyAfter,
  prefixEnd,
  type StorageEngine,
  type Write,
} from '../../engine/engine.ts';
import type { HeadDocument } from '../content.ts';
import { pagesOf, REPLICATED_CLASSES, type Readable, trieOfData } from '../integrity/scan.ts';
import { deleteGenerations, readCurrent } from '../layout/generations.ts';
import { layoutOf } from '../layout/layout-of.ts';
import {
  COPY_ROW,
  CURRENT_ROW,
  decodeDocument,
  decodeLogRow,
  encodeDocument,
  isOfIndex,
  LOST_LOG_ROW,
  RowKeys,
} from '../layout/rows.ts';

const PAGE_ROWS_MAX = 4096;
const PAGE_BYTES_MAX = 4 * 1024 * 1024;

/** `source` is the hash of its head row: another one was written since. */
type CopyDocument = { readonly format: 1; readonly source: string; readonly next: Key };

export type CopyOptions = {
  readonly crypto: Pick<Crypto, 'sha256'>;
  /** Begins with this row instead of the one where an earlier copy stopped. */
  readonly start?: Key;
  /** Throws away what an earlier copy left. */
  readonly reset?: boolean;
  /** Pages that are read ahead of the one that is written. */
  readonly aheadMax: number;
  readonly progress: (step: CopyStep) => void;
};

export type CopyStep =
  | { readonly kind: 'resumed' | 'cleared' }
  | { readonly kind: 'copied'; readonly rows: number; readonly bytes: number; readonly next: Key }
  | { readonly kind: 'comparing' };

export type Copied = { readonly rows: number; readonly root: string; readonly index: number };

/** Throws Fault with a sentence for the operator when the two cannot be, or are not, equal. */
export async function copyStorage(
  source: StorageEngine,
  destination: StorageEngine,
  options: CopyOptions,
): Promise<Copied> {
  const sha256 = (message: Bytes): Bytes => options.crypto.sha256(message);
  const generation = await readCurrent(source, sha256);
  if (generation === undefined) throw new Fault('the source contains no data');
  const rows = new RowKeys(generation);
  const headRow = (await source.get(rows.head)) ?? missing('the head row');
  const { head, oldest, repairing } = decodeDocument('head', headRow, sha256) as HeadDocument;
  if (repairing) throw new Fault('the source is in the middle of a repair: let its server finish it first');
  if (await layoutOf(source).hasUnapplied(rows))
    throw new Fault(
      'the source has WAL entries that are not applied yet: start its server once, and stop it again',
    );
  if ((await destination.get(CURRENT_ROW)) !== undefined)
    throw new Fault('the destination already contains data');
  const fence = await destination.acquire();
  const id = toHex(sha256(headRow));
  let from = await resumeAt(destination, fence, id, options, sha256);
  if (from !== undefined) options.progress({ kind: 'resumed' });
  from = options.start ?? from ?? rows.prefix;
  let copied = 0;
  let bytes = 0;
  for await (const page of ahead(pagesFrom(source, from, prefixEnd(rows.prefix)), options.aheadMax)) {
    const next = keyAfter((page.at(-1) as Entry).key);
    const document: CopyDocument = { format: 1, source: id, next };
    const written = rowsFor(destination, withWholeLog(page, from, rows, [oldest, head.index]), rows, sha256);
    from = next;
    await destination.commit([...written, { key: COPY_ROW, value: encodeDocument(document, sha256) }], fence);
    copied += page.length;
    bytes += page.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    options.progress({ kind: 'copied', rows: copied, bytes, next });
  }
  options.progress({ kind: 'comparing' });
  await compare(source, destination, rows, sha256);
  const now = (await source.get(rows.head)) ?? missing('the head row');
  if (toHex(sha256(now)) !== id)
    throw new Fault('the source was modified during the copy: stop its server, and run it again');
  const current = (await source.get(CURRENT_ROW)) ?? missing('the row that names the current generation');
  await destination.commit(
    [
      { key: CURRENT_ROW, value: current },
      { key: COPY_ROW, value: undefined },
    ],
    fence,
  );
  return { rows: copied, root: head.root, index: head.index };
}

/** What `destination` stores of these rows of a source. Index rows are made anew, since only some engines have them. */
function rowsFor(
  destination: StorageEngine,
  writes: readonly Write[],
  rows: RowKeys,
  sha256: (message: Bytes) => Bytes,
): readonly Write[] {
  const kept = writes.filter(({ key }) => !isOfIndex(key, rows));
  return [...kept, ...layoutOf(destination).indexRowsOf(kept, rows, sha256)];
}

/** A page that begins at `from`, with a row for each retained WAL entry and no others: the embedded store takes only consecutive ones. */
export function withWholeLog(
  page: readonly Entry[],
  from: Key,
  rows: RowKeys,
  [oldest, last]: readonly [number, number],
): readonly Entry[] {
  let before = from;
  return page.flatMap((entry) => {
    if (!entry.key.startsWith(rows.log)) return [entry];
    const index = rows.indexOfLogRow(entry.key);
    if (!(index >= oldest && index <= last)) return [];
    const entries = [entry];
    for (let at = index - 1; at >= oldest && rows.logRow(at) >= before; at--)
      entries.push({ key: rows.logRow(at), value: LOST_LOG_ROW });
    before = keyAfter(entry.key);
    return entries.reverse();
  });
}

/** Where an earlier copy of the very same data stopped; whatever else is there is cleared away. */
async function resumeAt(
  destination: StorageEngine,
  fence: FencingToken,
  source: string,
  { reset, start, progress }: CopyOptions,
  sha256: (message: Bytes) => Bytes,
): Promise<Key | undefined> {
  const row = await destination.get(COPY_ROW);
  const before = row && (decodeDocument(COPY_ROW, row, sha256) as CopyDocument);
  if (reset !== true && before?.source === source) return before.next;
  if (reset !== true && start !== undefined) return undefined;
  const cleared = await deleteGenerations(layoutOf(destination), (writes) =>
    destination.commit(writes, fence),
  );
  if (cleared) progress({ kind: 'cleared' });
  return undefined;
}

export async function* pagesFrom(
  engine: StorageEngine,
  start: Key,
  to: Key,
  bytesMax: number = PAGE_BYTES_MAX,
): AsyncGenerator<readonly Entry[]> {
  const limit = Math.min(PAGE_ROWS_MAX, engine.limits.rangeEntriesMax);
  for (let from = start; ; ) {
    const page = await engine.range({ from, to, limit, bytesMax });
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    from = keyAfter(last.key);
  }
}

/** The same pages, read while earlier ones are worked on. */
export async function* ahead<T>(pages: AsyncGenerator<T>, count: number): AsyncGenerator<T> {
  const waiting: Promise<IteratorResult<T>>[] = [];
  for (;;) {
    while (waiting.length < Math.max(1, count)) {
      const page = pages.next();
      // Seen when its turn comes.
      page.catch(() => undefined);
      waiting.push(page);
    }
    const next = await (waiting.shift() as Promise<IteratorResult<T>>);
    if (next.done === true) return;
    yield next.value;
  }
}

/**
 * What the Merkle index covers is computed from the stored values and compared with the head; records of the log have their
 * hashes with them; the rest is compared value by value.
 */
async function compare(
  source: StorageEngine,
  destination: StorageEngine,
  rows: RowKeys,
  sha256: (message: Bytes) => Bytes,
): Promise<void> {
  const row = (await destination.get(rows.head)) ?? missing('the head row of the copy');
  const { head, oldest } = decodeDocument('head', row, sha256) as HeadDocument;
  for (const keyClass of REPLICATED_CLASSES) {
    const { root } = await trieOfData(destination, rows, keyClass, sha256, UNPACED);
    const wanted = keyClass === 'shared' ? head.sharedRoot : head.localRoot;
    if (toHex(root) !== wanted) differs(`the Merkle root of "${keyClass}"`);
  }
  let index = oldest;
  // What the copy lacks must be damaged or missing in the source too.
  const skipTo = async (next: number) => {
    for (; index < next; index++) {
      const original = await source.get(rows.logRow(index));
      if (original && decodeLogRow(index, original, sha256)) differs(`WAL entry ${index}`);
    }
  };
  for await (const page of pagesOf(destination, rows.log)) {
    for (const { key, value } of page) {
      const at = rows.indexOfLogRow(key);
      // Records that the log has dropped may wait to be deleted.
      if (at < oldest || at > head.index || decodeLogRow(at, value, sha256) === undefined) continue;
      await skipTo(at);
      index += 1;
    }
  }
  await skipTo(head.index + 1);
  if (!(await compareOwnRows(source, destination, rows))) differs('the cluster-local data');
}

/** Whether the data below own/, which no Merkle root covers, is the same in both. */
async function compareOwnRows(source: Readable, destination: Readable, rows: RowKeys): Promise<boolean> {
  const copies = entriesOf(destination, rows.dataRow('own/'));
  for await (const entry of entriesOf(source, rows.dataRow('own/'))) {
    if (!isSame(entry, (await copies.next()).value)) return false;
  }
  return (await copies.next()).done === true;
}

async function* entriesOf(engine: Readable, prefix: Key): AsyncGenerator<Entry, undefined> {
  for await (const page of pagesOf(engine, prefix)) yield* page;
}

function isSame(a: Entry, b: Entry | undefined): boolean {
  return b !== undefined && a.key === b.key && toHex(a.value) === toHex(b.value);
}

function differs(what: string): never {
  throw new Fault(`${what} differs between source and destination: run it again with -reset`);
}

function missing(what: string): never {
  throw new Fault(`${what} is missing`);
}

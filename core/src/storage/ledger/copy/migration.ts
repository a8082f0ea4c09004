/**
 * `operator migrate`: a row-level copy of everything that one engine holds, while no server writes. The data is in a generation
 * (one complete copy), whose head row stores the last WAL position and the Merkle roots.
 *
 * - The resume point is in the destination, in the same commits as the rows.
 * - The row that names the current generation is written last, after the comparison. Until then no server starts there.
 */
import { type Bytes, toHex } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import { UNPACED } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { type Entry, type Key, keyAfter, type StorageEngine } from '../../engine/engine.ts';
import type { HeadDocument } from '../content.ts';
import { pagesOf, type Readable, trieOfData } from '../integrity/scan.ts';
import { deleteGenerations, readCurrent } from '../layout/generations.ts';
import { layoutOf } from '../layout/layout-of.ts';
import {
  COPY_ROW,
  CURRENT_ROW,
  decodeDocument,
  decodeLogRow,
  encodeDocument,
  RowKeys,
} from '../layout/rows.ts';
import { REPLICATED_CLASSES } from '../merkle/classes.ts';
import { copyGeneration, type ResumePoint, resumeKey } from './by-rows.ts';

const PAGE_BYTES_MAX = 4 * 1024 * 1024;

export type CopyOptions = {
  readonly crypto: Pick<Crypto, 'sha256'>;
  /** Begins with this row instead of the one where an earlier copy stopped. */
  readonly start?: Key;
  /** Discards what an earlier copy left. */
  readonly reset?: boolean;
  /** Pages that are read ahead of the one that is written. */
  readonly aheadMax: number;
  readonly progress: (step: CopyStep) => void;
};

export type CopyStep =
  | { readonly kind: 'resumed' | 'cleared' }
  | { readonly kind: 'copied'; readonly rows: number; readonly bytes: number; readonly next: Key }
  | { readonly kind: 'comparing' };

export type CopyResult = { readonly rows: number; readonly root: string; readonly index: number };

/**
 * Copies `source` to `destination` and compares them. Throws Fault, with a message for the operator, if the copy is impossible or
 * differs.
 */
export async function copyStorage(
  source: StorageEngine,
  destination: StorageEngine,
  options: CopyOptions,
): Promise<CopyResult> {
  const { sha256 } = options.crypto;
  const generation = await readCurrent(source, sha256);
  if (generation === undefined) throw new Fault('the source contains no data');
  const rows = new RowKeys(generation);
  const headRow = (await source.get(rows.head)) ?? missing('the head row');
  const document = decodeDocument('head', headRow, sha256) as HeadDocument;
  if (document.repairing)
    throw new Fault('the source is in the middle of a repair: let its server finish it first');
  if (await layoutOf(source).hasUnapplied(rows))
    throw new Fault(
      'the source has WAL entries that are not applied yet: start its server once, and stop it again',
    );
  if ((await destination.get(CURRENT_ROW)) !== undefined)
    throw new Fault('the destination already contains data');
  const fence = await destination.acquire();
  const id = toHex(sha256(headRow));
  const { reset, start, progress } = options;
  const layout = layoutOf(destination);
  const resumed = reset ? undefined : await resumeKey(destination, COPY_ROW, id, sha256);
  if (resumed !== undefined) progress({ kind: 'resumed' });
  else if (reset || start === undefined) {
    if (await deleteGenerations(layout, (writes) => destination.commit(writes, fence)))
      progress({ kind: 'cleared' });
  }
  const copied = await copyGeneration({
    source,
    rows,
    sha256,
    next: start ?? resumed,
    pageBytesMax: PAGE_BYTES_MAX,
    pagesMax: options.aheadMax,
    head: () => document,
    target(page, { key }) {
      const point: ResumePoint = { source: id, next: keyAfter(key) };
      const note = { key: COPY_ROW, value: encodeDocument({ format: 1, ...point }, sha256) };
      // A resumed copy that had no rows left has no cursor, and keeps its resume point.
      const notes = key === '' ? [] : [note];
      return destination.commit([...page, ...layout.indexRowsOf(page, rows, sha256), ...notes], fence);
    },
    progress: ({ key, ...counts }) => progress({ kind: 'copied', ...counts, next: keyAfter(key) }),
  });
  progress({ kind: 'comparing' });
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
  return { rows: copied, root: document.head.root, index: document.head.index };
}

/**
 * Verifies the copy. The Merkle roots are computed from the stored values and compared with the head. WAL entries carry their own
 * hashes. Everything else is compared value by value.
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
      // Truncated WAL entries may wait to be deleted.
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

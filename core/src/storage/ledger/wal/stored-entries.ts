/** Reads stored WAL entries directly from the engine's rows. Each is checked against the hash in its row. */
import type { Bytes } from '../../../base/bytes.ts';
import type { StorageEngine } from '../../engine/engine.ts';
import { decodeLogRow, type RowKeys } from '../layout/rows.ts';
import { Divergence, type EncodedRecord } from '../ledger.ts';
import { decodeRecord, type WalEntry } from './record.ts';

type Source = {
  readonly engine: Pick<StorageEngine, 'get' | 'range' | 'limits'>;
  sha256(message: Bytes): Bytes;
};

type StoredEntry = { readonly encoded: EncodedRecord; readonly row: Bytes };

/** The first and the last index. */
export type Span = readonly [number, number];

const BATCH_ROWS_MAX = 512;
const BATCH_BYTES_MAX: number = 4 * 1024 * 1024;

/** Returns the hash of the WAL entry `index`. Undefined if it is missing or damaged. */
export async function storedHashAt(from: Source, rows: RowKeys, index: number): Promise<string | undefined> {
  const row = await from.engine.get(rows.logRow(index));
  return row && decodeLogRow(index, row, from.sha256)?.hash;
}

/** Yields the WAL entries of a span in batches. Throws Divergence at one that is missing or damaged. */
export async function* storedBatches(
  from: Source,
  rows: RowKeys,
  [first, last]: Span,
): AsyncGenerator<readonly WalEntry[]> {
  for (let index = first; index <= last;) {
    const batch = await readContiguous(from, rows, [index, last]);
    if (batch.length === 0) throw new Divergence(`WAL entry ${index} is missing or damaged`);
    yield batch.map(({ encoded, row }) => ({ encoded, record: decodeRecord(encoded.bytes), row }));
    index += batch.length;
  }
}

/** One batch from either end of a span, up to a WAL entry that is missing or damaged. */
export async function readContiguous(
  { engine, sha256 }: Source,
  rows: RowKeys,
  [first, last]: Span,
  { reverse = false } = {},
): Promise<readonly StoredEntry[]> {
  const limit = Math.min(BATCH_ROWS_MAX, engine.limits.rangeEntriesMax);
  const range = { from: rows.logRow(first), to: rows.logRow(last + 1), limit, bytesMax: BATCH_BYTES_MAX };
  const batch: StoredEntry[] = [];
  for (const { key, value } of await engine.range({ ...range, reverse })) {
    const encoded = decodeLogRow(rows.indexOfLogRow(key), value, sha256);
    if (encoded?.index !== (reverse ? last - batch.length : first + batch.length)) break;
    batch.push({ encoded, row: value });
  }
  return batch;
}

/** For `catch`: ignores Divergence, where the caller has a fallback for a gap in the stored WAL. Rethrows any other error. */
export function unlessDivergence(error: unknown): undefined {
  if (!(error instanceof Divergence)) throw error;
}

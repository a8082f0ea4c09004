/**
 * Stores the primary's writes aside on a performance secondary until a sync is complete and they can be applied, as batches in
 * the primary's order (docs/formats/performance-replication.md). They are local entries, so Raft nodes and DR secondaries have
 * them too.
 *
 * A Merkle sync can resume from any leftover batches, because it compares the data as it would be after them.
 */

import { type Bytes, concat } from '../../../base/bytes.ts';
import type { StoredWrite } from '../../../storage/barrier/barrier.ts';
import { STAGED_WRITES_PREFIX } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';
import { START } from '../../../storage/ledger/content.ts';
import { decodeRecord, encodeRecord, opBytesMax } from '../../../storage/ledger/wal/record.ts';
import { padded, putChunks } from '../../skeleton/stranded/set.ts';

/** A batch is closed at either limit, so one commit can apply it and delete its rows. */
const BATCH_WRITES_MAX = 2048;
const BATCH_BYTES = 1024 * 1024;
/** More than the chunks of the largest batch. */
const ROWS_PER_PAGE = 256;

export type StagedBatch = { readonly rows: readonly string[]; readonly writes: readonly StoredWrite[] };

export class StagedWrites {
  readonly #store: Store;
  /** The number of the next batch. Undefined until the stored ones have been counted. */
  #next: number | undefined;
  /** The size of each batch that was written or read here, by its number. */
  readonly #sizes = new Map<number, number>();

  constructor(store: Store) {
    this.#store = store;
  }

  async append(writes: readonly StoredWrite[]): Promise<void> {
    for (const batch of batchesOf(writes)) {
      const number = await this.end();
      // A commit that fails may still have been stored.
      this.#next = number + 1;
      const prefix = `${STAGED_WRITES_PREFIX}${padded(number)}/`;
      await this.#store.transact(async (tx) => putChunks(tx, prefix, encode(batch)));
      this.#sizes.set(number, bytesOf(batch));
    }
  }

  /** The number of the next batch. */
  async end(): Promise<number> {
    return this.#next ?? this.#count();
  }

  /** The size of the staged writes. It includes those of an earlier process once `batches` has read them. */
  async bytes(): Promise<number> {
    const [first] = await this.#store.read((tx) => tx.scan(STAGED_WRITES_PREFIX, 1));
    const stored = [...this.#sizes].filter(([number]) => first !== undefined && number >= numberOf(first));
    return stored.reduce((sum, [, bytes]) => sum + bytes, 0);
  }

  async hasAny(): Promise<boolean> {
    return (await this.#store.read((tx) => tx.scan(STAGED_WRITES_PREFIX, 1))).length > 0;
  }

  /** Yields the batches before the number `end`, oldest first. The caller may delete the rows of each. */
  async *batches(end = Number.POSITIVE_INFINITY): AsyncGenerator<StagedBatch> {
    for (let after: string | undefined; ;) {
      const batch = await this.#store.read((tx) => batchAfter(tx, after));
      const number = numberOf(batch?.rows[0] ?? '');
      if (batch === undefined || number >= end) return;
      this.#sizes.set(number, bytesOf(batch.writes));
      yield batch;
      after = batch.rows.at(-1);
    }
  }

  /** The last write of each key that `matches`. */
  async latest(matches: (key: string) => boolean): Promise<readonly StoredWrite[]> {
    const found = new Map<string, StoredWrite>();
    for await (const { writes } of this.batches())
      for (const { key, value } of writes) if (matches(key)) found.set(key, { key, value: value?.slice() });
    return [...found.values()];
  }

  /** Deletes every batch without reading it. `dropped` runs in the last transaction, if there was anything to delete. */
  async drop(dropped: (tx: Tx) => Promise<void>): Promise<void> {
    while (this.#next !== 0) {
      const rows = await this.#store.read((tx) => rowsAfter(tx, undefined));
      if (rows.length > 0)
        await this.#store.transact(async (tx) => {
          for (const row of rows) tx.delete(row);
          if ((await rowsAfter(tx, undefined)).length === 0) await dropped(tx);
        });
      else this.#next = 0;
    }
    this.#sizes.clear();
  }

  async #count(): Promise<number> {
    let last: string | undefined;
    for (;;) {
      const row = (await this.#store.read((tx) => rowsAfter(tx, last))).at(-1);
      if (row === undefined) return last === undefined ? 0 : numberOf(last) + 1;
      last = row;
    }
  }
}

async function batchAfter(tx: ReadTx, after: string | undefined): Promise<StagedBatch | undefined> {
  const page = await rowsAfter(tx, after);
  const [first] = page;
  if (first === undefined) return undefined;
  const rows = page.filter((row) => numberOf(row) === numberOf(first));
  const chunks: Bytes[] = [];
  for (const row of rows) chunks.push((await tx.get(row)) ?? concat());
  return { rows, writes: decodeRecord(concat(...chunks)).ops };
}

/** A page of rows that ends with a whole batch. */
async function rowsAfter(tx: ReadTx, after: string | undefined): Promise<readonly string[]> {
  const rows = await tx.scan(STAGED_WRITES_PREFIX, ROWS_PER_PAGE, after);
  const cut = rows[ROWS_PER_PAGE - 1];
  return cut === undefined ? rows : rows.filter((row) => numberOf(row) !== numberOf(cut));
}

export function bytesOf(writes: readonly StoredWrite[]): number {
  return writes.reduce((sum, write) => sum + opBytesMax(write), 0);
}

function numberOf(row: string): number {
  return Number.parseInt(row.slice(STAGED_WRITES_PREFIX.length), 10);
}

function encode(writes: readonly StoredWrite[]): Bytes {
  const ops = writes.map(({ key, value }) => ({ key, value, was: undefined }));
  return encodeRecord({ ...START, time: 0, previousHash: START.hash, ops });
}

function* batchesOf(writes: readonly StoredWrite[]): Generator<readonly StoredWrite[]> {
  let [batch, bytes]: [StoredWrite[], number] = [[], 0];
  for (const write of writes) {
    batch.push(write);
    bytes += opBytesMax(write);
    if (batch.length < BATCH_WRITES_MAX && bytes < BATCH_BYTES) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}

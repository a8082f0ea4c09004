/** The WAL entries since a snapshot: from incremental backups as far as this cluster has dropped them, then from its own WAL. */

import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../base/bytes.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { INCREMENT_NAME, type StateSink } from '../storage/archive/archive.ts';
import { readMessages } from '../storage/archive/read.ts';
import type { EncodedRecord, LogRecord, Position, Reading } from '../storage/ledger/ledger.ts';
import { decodeRecord } from '../storage/ledger/wal/record.ts';
import { type BackupDeps, type Destination, edgeOf } from './deps.ts';
import { type BackupFile, indexOf, type Point, pointOf } from './file-name.ts';
import type { Source } from './source.ts';

/** Moves on with each entry that `take` has got. */
export type WalReader = {
  position: Pick<Position, 'index' | 'hash'>;
  readonly take: (record: LogRecord) => Promise<void>;
};

const PAGE_BYTES_MAX = 256 * 1024;

/**
 * True when the hashes chain from the reader's position to this cluster's head, which also authenticates what the files held.
 * After false, what the reader has got is worthless. It throws instead when a backup that might close the gap could not be read.
 */
export async function readWalSince(
  deps: BackupDeps,
  sources: readonly (() => Promise<Source>)[],
  reader: WalReader,
): Promise<boolean> {
  const { ledger } = deps.barrier;
  const hold = { needs: Math.max(ledger.oldest(), reader.position.index + 1) };
  const failures: unknown[] = [];
  ledger.logReaders.add(hold);
  try {
    if (await readOwn(ledger, reader)) return true;
    for (const open of sources) {
      await open()
        .then((source) => readFiles(deps, source, reader))
        .catch((failure: unknown) => failures.push(failure));
      if (await readOwn(ledger, reader)) return true;
    }
  } finally {
    ledger.logReaders.delete(hold);
  }
  // A damaged file will not get better.
  const failure = failures.find((one) => !(one instanceof Refusal && one.status === 400));
  if (failure !== undefined) throw failure;
  return false;
}

/** Passes on the WAL entries of a file without authenticating them. Refusal 400 if it is damaged, 503 if it cannot be fetched. */
export async function readIncrement(
  deps: BackupDeps,
  destination: Destination,
  file: BackupFile,
  records: StateSink['records'],
): Promise<void> {
  const sha256 = (message: Bytes) => deps.env.crypto.sha256(message);
  const sink: StateSink = {
    begin: INCREMENT_NAME,
    entries: () => Promise.reject(badRequest('an incremental backup contains a storage entry')),
    records,
    end: async () => undefined,
  };
  async function* fetched(): AsyncGenerator<Bytes> {
    try {
      yield* destination.get(file);
    } catch (error) {
      throw new Refusal(503, `could not read the backup file ${file.name}: ${messageOf(error)}`);
    }
  }
  await edgeOf(deps)
    .unpack(fetched())
    .read((state) => readMessages(state, sha256, sink));
}

async function readOwn(ledger: Reading, reader: WalReader): Promise<boolean> {
  const head = ledger.head();
  if (reader.position.index >= head.index) return reader.position.hash === head.hash;
  while (reader.position.index < head.index) {
    const { index } = reader.position;
    await advance(reader, await ledger.read(index + 1, PAGE_BYTES_MAX));
    if (reader.position.index === index) return false;
  }
  return true;
}

/** Hands on those of `records` that continue the chain. */
async function advance(reader: WalReader, records: readonly EncodedRecord[]): Promise<void> {
  for (const { index, hash, bytes } of records) {
    const record = index === reader.position.index + 1 ? decodeRecord(bytes) : undefined;
    if (record?.previousHash !== reader.position.hash) continue;
    await reader.take(record);
    reader.position = { index, hash };
  }
}

async function readFiles(deps: BackupDeps, { destination, files }: Source, reader: WalReader): Promise<void> {
  for (const file of await chainOf(deps.barrier.ledger, files, reader.position.index))
    await readIncrement(deps, destination, file, (records) => advance(reader, records));
}

/** The increments from `index` into this cluster's WAL. They are found backwards, because a failover forks the files. */
async function chainOf(
  ledger: Reading,
  files: readonly BackupFile[],
  index: number,
): Promise<readonly BackupFile[]> {
  const steps = files.filter(
    ({ from, to, isDamaged }) => from !== undefined && indexOf(from) < indexOf(to) && !isDamaged,
  );
  const endingAt = new Map(steps.map((file) => [file.to, file]));
  for (const last of steps) {
    if (indexOf(last.to) + 1 < ledger.unbrokenFrom() || !(await isInWal(ledger, last.to))) continue;
    const chain: BackupFile[] = [];
    for (let file = endingAt.get(last.to); file?.from !== undefined; file = endingAt.get(file.from)) {
      chain.push(file);
      if (indexOf(file.from) <= index) return chain.reverse();
    }
  }
  return [];
}

async function isInWal(ledger: Reading, point: Point): Promise<boolean> {
  if (pointOf(ledger.head()) === point) return true;
  const index = indexOf(point);
  const [next] = await ledger.read(index + 1, 1);
  return next !== undefined && pointOf({ index, hash: decodeRecord(next.bytes).previousHash }) === point;
}

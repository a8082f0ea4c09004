/**
 * Reads the WAL entries since a snapshot: from incremental backups where this cluster has truncated them, then from its own WAL.
 * A restore breaks the WAL's hash chain, so the cluster stores a link for each: where the old WAL `ended`, the point that was
 * `restored`, and where the WAL `resumed`. The reader follows the old entries up to the restore point, and continues where the
 * WAL resumed. If the restore went back to before the snapshot, it follows them to their end instead.
 */

import type { Bytes } from '../base/bytes.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { type RestoreLink, restoreLinksAfter, type WalPoint } from '../replication/dr/restores.ts';
import { keyringIn, ownStrandedRows, walEntriesFrom } from '../replication/skeleton/stranded/rows.ts';
import { listStranded } from '../replication/skeleton/stranded/set.ts';
import { INCREMENTAL_NAME, type StateSink } from '../storage/archive/archive.ts';
import { readMessages } from '../storage/archive/read.ts';
import type { EncodedRecord, LogRecord, Reading } from '../storage/ledger/ledger.ts';
import { decodeRecord } from '../storage/ledger/wal/record.ts';
import type { BackupDeps } from './deps.ts';
import { Fetcher } from './fetch.ts';
import { type BackupFile, indexOf, lineageOf, type Point, pointOf } from './file-name.ts';
import type { Source } from './source.ts';

/** Receives the WAL entries. `position` advances with each entry that is passed to `take`. */
export type WalReader = {
  position: WalPoint;
  readonly take: (record: LogRecord) => Promise<void>;
  /** Receives the keyring of the stranded entries that follow. */
  readonly useKeyring: (kept: Bytes) => void;
  /** Reports that a restore has undone the snapshot and the entries so far. Those that follow change older data. */
  readonly rewind: () => void;
};

/** The part of the history that ends in a restore. */
type Leg = { readonly end: WalPoint; readonly resumed: WalPoint; readonly isUndone: boolean };

const PAGE_BYTES_MAX = 256 * 1024;

/**
 * Feeds `reader`, and returns true if the hashes chain from its position to this cluster's head, which also authenticates what
 * the files held. After false, discard what the reader received. It throws instead if a backup that might close the gap could not
 * be read.
 */
export async function readWalSince(
  deps: BackupDeps,
  sources: readonly (() => Promise<Source>)[],
  reader: WalReader,
): Promise<boolean> {
  const { ledger } = deps.barrier;
  const hold = { needs: Math.max(ledger.oldest(), reader.position.index + 1) };
  const failures: unknown[] = [];
  const readUpTo = async (end: WalPoint | undefined, readLocal: () => Promise<boolean>) => {
    if (await readLocal()) return true;
    for (const open of sources) {
      await open()
        .then((source) => readFiles(deps, source, reader, end))
        .catch((failure: unknown) => failures.push(failure));
      if (await readLocal()) return true;
    }
    return false;
  };
  const crossRestores = async () => {
    const { index } = reader.position;
    const links = await deps.barrier.read((tx) => restoreLinksAfter(tx, index));
    for (const { end, resumed, isUndone } of legsFrom(index, links)) {
      if (!(await readUpTo(end, () => readStranded(deps, reader, end)))) return false;
      if (isUndone) reader.rewind();
      reader.position = resumed;
    }
    return links.length > 0;
  };
  ledger.logReaders.add(hold);
  try {
    const own = () => readOwn(ledger, reader);
    // Try the backups before crossing restores, because a failover may have undone those.
    if ((await readUpTo(undefined, own)) || ((await crossRestores()) && (await readUpTo(undefined, own))))
      return true;
  } finally {
    ledger.logReaders.delete(hold);
  }
  // A damaged file is permanent, so it is not thrown.
  const failure = failures.find((one) => !(one instanceof Refusal && one.status === 400));
  if (failure !== undefined) throw failure;
  return false;
}

/** The legs of the history after `index`, oldest first. A restore that a later one has undone is skipped. */
export function legsFrom(index: number, links: readonly RestoreLink[]): readonly Leg[] {
  const legs: Leg[] = [];
  for (const { ended, restored, resumed } of links) {
    if (resumed.index > (legs.at(-1)?.end.index ?? resumed.index)) continue;
    const isUndone = restored.index < index;
    legs.push({ end: isUndone ? ended : restored, resumed, isUndone });
  }
  return legs.reverse();
}

/**
 * Passes the WAL entries of a file to `records`, without authenticating them. Throws Refusal 400 if it is damaged, and 503 if it
 * cannot be fetched.
 */
export async function readIncrementalBackup(
  deps: BackupDeps,
  fetcher: Fetcher,
  file: BackupFile,
  records: StateSink['records'],
): Promise<void> {
  const sha256 = (message: Bytes) => deps.env.crypto.sha256(message);
  const sink: StateSink = {
    begin: INCREMENTAL_NAME,
    entries: () => Promise.reject(badRequest('an incremental backup contains a storage entry')),
    records,
    end: async () => undefined,
  };
  try {
    await fetcher.openOwn(file).read((state) => readMessages(state, sha256, sink));
  } catch (error) {
    if (!(error instanceof Refusal) || error.status !== 503) throw error;
    throw new Refusal(503, `could not read the backup file ${file.name}: ${error.message}`);
  }
}

/** Reads towards `end` in the stranded sets of restores. Returns whether the reader has reached it. */
async function readStranded({ barrier }: BackupDeps, reader: WalReader, end: WalPoint): Promise<boolean> {
  const rows = ownStrandedRows(barrier);
  for (const set of await barrier.read(listStranded)) {
    const { index } = reader.position;
    if (set.cause !== 'restore' || index >= end.index || index + 1 < set.from || index >= set.to) continue;
    const keyring = await keyringIn(rows, set);
    if (keyring !== undefined) reader.useKeyring(keyring);
    // The hash of an entry is known from its successor, and that of the last one from the stranded set.
    let previous: LogRecord | undefined;
    const pass = async (point: WalPoint) => {
      if (previous?.index !== point.index || point.index > end.index) return;
      if (previous.previousHash !== reader.position.hash) return;
      await reader.take(previous);
      reader.position = point;
    };
    for await (const record of walEntriesFrom(rows, set, index + 1)) {
      await pass({ index: record.index - 1, hash: record.previousHash });
      previous = record;
    }
    await pass(set.head);
  }
  return reader.position.hash === end.hash;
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

/** Passes the reader those of `records` that continue the hash chain. */
async function advance(reader: WalReader, records: readonly EncodedRecord[]): Promise<void> {
  for (const { index, hash, bytes } of records) {
    const record = index === reader.position.index + 1 ? decodeRecord(bytes) : undefined;
    if (record?.previousHash !== reader.position.hash) continue;
    await reader.take(record);
    reader.position = { index, hash };
  }
}

/** Reads incremental backups up to `end`, or without it until they reach this cluster's WAL. */
async function readFiles(
  deps: BackupDeps,
  { destination, files }: Source,
  reader: WalReader,
  end: WalPoint | undefined,
): Promise<void> {
  const { ledger } = deps.barrier;
  using searcher = new Fetcher(deps, destination, []);
  const isLast = async (file: BackupFile) =>
    end
      ? hasEntry(deps, searcher, file, end)
      : indexOf(file.to) + 1 >= ledger.unbrokenFrom() && isInWal(ledger, file.to);
  const isWanted = ({ index }: EncodedRecord) => end === undefined || index <= end.index;
  const chain = await chainOf(isLast, files, reader.position.index);
  using fetcher = new Fetcher(deps, destination, chain);
  for (const file of chain)
    await readIncrementalBackup(deps, fetcher, file, (records) => advance(reader, records.filter(isWanted)));
}

async function hasEntry(
  deps: BackupDeps,
  fetcher: Fetcher,
  file: BackupFile,
  entry: WalPoint,
): Promise<boolean> {
  if (file.to === pointOf(entry)) return true;
  if (file.lineage !== lineageOf(deps.barrier)) return false;
  if (indexOf(file.from ?? file.to) >= entry.index || indexOf(file.to) <= entry.index) return false;
  let isFound = false;
  await readIncrementalBackup(deps, fetcher, file, async (records) => {
    isFound ||= records.some(({ hash }) => hash === entry.hash);
  });
  return isFound;
}

/** The incremental backups from `index` to one that `isLast`. They are found backwards, because a failover forks the files. */
async function chainOf(
  isLast: (file: BackupFile) => Promise<boolean>,
  files: readonly BackupFile[],
  index: number,
): Promise<readonly BackupFile[]> {
  const steps = files.filter(
    ({ from, to, isDamaged }) => from !== undefined && indexOf(from) < indexOf(to) && !isDamaged,
  );
  const endingAt = new Map(steps.map((file) => [file.to, file]));
  for (const last of steps) {
    if (!(await isLast(last))) continue;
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

/**
 * The logical copy of an initial sync: copies all entries that the primary sends, in key order, into an empty ledger. There is
 * nothing to compare, and both disks work sequentially.
 *
 * Invariants
 *   -    The cursor is the last key that this side has received, so a copy resumes on any connection.
 *   -    The result is a mixture of the primary's states, and is unchecked. The caller finishes it, and compares Merkle roots.
 */
import type { Env, Signal } from '../../base/env.ts';
import { SYNC_REQUESTS_MAX } from '../../base/limits.ts';
import { copyInKeyOrder, type RowSource } from '../../storage/ledger/copy/by-rows.ts';
import type { Following, Staging } from '../../storage/ledger/ledger.ts';
import { type Disks, mustHaveSpace, storedBytes } from './disk-space.ts';
import { SCAN_BYTES_MAX, type SyncClass } from './frames.ts';
import { type CopySource, Throttle } from './source.ts';

type ScanSource = CopySource<'nodes-request' | 'scan-request' | 'size-request'> & {
  readonly disks: Disks;
};

/** About this many entries are measured by one request, so that heartbeats do not wait long behind it. */
const MEASURED_KEYS_MAX = 4096;

/**
 * Runs the copy. Returns false if the ledger is not empty, and the caller must then copy by comparing Merkle indexes.
 * Throws SyncTooLarge before it fetches the first entry.
 */
export async function copyByRows(
  { clock, metrics, timers }: Env,
  source: ScanSource,
  ledger: Following & Pick<Staging, 'fileCopies'>,
  classes: readonly SyncClass[],
  signal: Signal,
): Promise<boolean> {
  const { primary, progress, bytesPerSecond } = source;
  const filling = ledger.bulkLoad();
  if (filling === undefined) return false;
  const { key, entries } = await filling.last();
  // The primary reads all its data for that, which is of no use unless this cluster has disks of its own.
  const measures = entries === 0 && ledger.fileCopies() !== undefined;
  let neededBytes = 0;
  for (const keyClass of classes) {
    const { nodes } = await primary.request({ kind: 'nodes-request', class: keyClass, paths: [''] });
    const count = nodes[0]?.count ?? 0;
    progress.total += count;
    if (measures) neededBytes += storedBytes(await measure(source, keyClass, count), count);
  }
  await mustHaveSpace(source.disks, neededBytes);
  progress.phase = 'sync';
  const throttle = new Throttle(timers, source, signal);
  const bytes = Math.min(Math.ceil(bytesPerSecond) || SCAN_BYTES_MAX, SCAN_BYTES_MAX);
  const scan: RowSource = async (after, take) => {
    if (filling.isFull) return false;
    const started = clock.monotonic();
    const last = await primary.request({ kind: 'scan-request', after, bytes }, ({ entries }) =>
      take(entries),
    );
    metrics.sample('vault.replication.fetchRemoteKeys', clock.monotonic() - started);
    await throttle.wait();
    return last.entries.length > 0;
  };
  // An entry counts half when it is received, and fully when it is in the Merkle index.
  const report = (received: number, indexed: number) => {
    if (signal.aborted) throw signal.reason;
    progress.total = Math.max(progress.total, received);
    progress.done = Math.floor((received + indexed) / 2);
  };
  const { rows } = await copyInKeyOrder({
    source: scan,
    from: { key, rows: entries, bytes: 0 },
    target: (page) => filling.add(page).then(() => throttle.count(page)),
    progress: (cursor) => report(cursor.rows, 0),
  });
  await filling.finish((indexed) => report(rows, indexed));
  return true;
}

/** Asks the primary for the size of all its entries of a class, of which it has `count`. */
async function measure({ primary }: ScanSource, keyClass: SyncClass, count: number): Promise<number> {
  let paths = [''];
  while (count > paths.length * MEASURED_KEYS_MAX)
    paths = paths.flatMap((path) => [...'0123456789abcdef'].map((digit) => path + digit));
  const ask = (path: string) =>
    primary.request({ kind: 'size-request', class: keyClass, keys: [], paths: [path] });
  let bytes = 0;
  while (paths.length > 0)
    for (const answer of await Promise.all(paths.splice(0, SYNC_REQUESTS_MAX).map(ask)))
      bytes += answer.bytes;
  return bytes;
}

/**
 * Plans a load or a restore that ends with the WAL entry before the deletion of a mount or namespace. No time can express that:
 * other writes commit while the deletion is queued, a group commit shares a millisecond, and a clock may be wrong.
 *
 * A load opens a backup read-only, to recover items from it. The search here only chooses the last file. The load finds the entry
 * again while it authenticates that file.
 */

import { type Bytes, text } from '../../base/bytes.ts';
import type { Namespace } from '../../base/namespace.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import {
  type DeletedItem,
  type DeletionRow,
  deletionId,
  deletionKey,
  existedAt,
  recentlyDeleted,
} from '../../model/mounts/recently-deleted.ts';
import { eachDescendant } from '../../model/namespaces/registry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { Write } from '../../storage/engine/engine.ts';
import type { LogRecord, Position } from '../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../storage/ledger/wal/record.ts';
import type { Catalog, RestorePlan } from '../catalog.ts';
import type { BackupDeps } from '../deps.ts';
import { Fetcher } from '../fetch.ts';
import { type BackupFile, indexOf, type Point, pointOf } from '../file-name.ts';
import { parseMoment } from '../moment.ts';
import { catalogOf, type LoadRequest, ownHistory, type Source } from '../source.ts';
import { readIncrementalBackup } from '../wal-since.ts';

/** Whether these are the writes of the WAL entry that is being searched for. */
type EntryTest = (writes: readonly Write[]) => boolean;

export type LoadPlan = RestorePlan & {
  /** The load ends before the WAL entry of this deletion, which is in the last file. */
  readonly deletion?: { readonly id: string; readonly isEntry: EntryTest };
};

/** Whether a WAL entry is the first that a plan leaves out, whatever its time. */
export type EndTest = (record: Pick<LogRecord, 'index' | 'ops'>) => boolean;

export function endOf({ deletion, until }: LoadPlan): EndTest {
  return ({ index, ops }) => (until === undefined ? deletion?.isEntry(ops) === true : index > indexOf(until));
}

/** Throws Refusal 400 unless the plan has stopped where it should. `last` is the end of its last file. */
export function mustHaveEnded({ deletion, until }: LoadPlan, reached: Position, last: Position): void {
  if (deletion !== undefined && reached.index === last.index) throw badRequest(NOT_BACKED_UP);
  if (until !== undefined && pointOf(reached) !== until)
    throw badRequest(
      'the destination contains no backup file with this name, and no merged file has its WAL entries',
    );
}

type IncrementalFile = BackupFile & { readonly from: Point };
type DeletionMatch = {
  readonly deleted: DeletedItem;
  readonly file: IncrementalFile;
  readonly index: number;
};

export const NOT_BACKED_UP =
  'the backup does not contain the WAL entry of this deletion: use another backup, or an earlier time';

/**
 * The files that are searched in each direction. The entry is nearly always in the first, unless that has expired or a failover
 * has forked the files.
 */
const SEARCHED_FILES_MAX = 16;

/** Returns the deletion that `before_deletion` names, or those whose `existed_at` is `time`. */
export async function requestedDeletions(
  { barrier, env }: BackupDeps,
  request: Partial<Pick<LoadRequest, 'before_deletion' | 'file' | 'time'>>,
): Promise<readonly DeletedItem[]> {
  const { before_deletion: id, file } = request;
  if (id && (file || request.time)) throw badRequest('give only one of time, file and before_deletion');
  const time = parseMoment(request.time);
  if (file || (!id && time === undefined)) return [];
  const pace = paceOf(env);
  const namespaces = await barrier.read(async (tx) => {
    const all: (Namespace | undefined)[] = [undefined];
    for await (const below of eachDescendant(tx, undefined)) {
      all.push(below);
      await pace();
    }
    return all;
  });
  const matching = new Map<string, DeletedItem>();
  for (const namespace of namespaces) {
    await barrier.read(async (tx) => {
      for await (const one of recentlyDeleted(inNamespace(tx, namespace), pace))
        if (deletionId(one) === id || existedAt(one) === time) matching.set(deletionId(one), one);
    });
    await pace();
  }
  if (id && matching.size === 0)
    throw badRequest('before_deletion must be the id of a deletion that sys/recovery/deleted lists');
  return [...matching.values()];
}

/**
 * Plans a load that ends before the first of `deletions`, so that all their mounts exist. Returns undefined if the files have
 * none of them.
 */
export async function planBefore(
  deps: BackupDeps,
  source: Source,
  deletions: readonly DeletedItem[],
): Promise<LoadPlan | undefined> {
  if (deletions.length === 0) return undefined;
  const catalog = await catalogOf(deps, ownHistory(deps, source));
  let first: DeletionMatch | undefined;
  for (const deleted of deletions) {
    const found = await search(deps, source, candidates(catalog, deleted), deleted);
    if (found !== undefined && (first === undefined || found.index < first.index)) first = found;
  }
  if (first === undefined) return undefined;
  const { deleted, file } = first;
  // A full backup at the end of the file would be faster to load, but already contains the deletion.
  return {
    ...catalog.planThrough(file),
    restoredTo: existedAt(deleted),
    deletion: { id: deletionId(deleted), isEntry: entryTest(deps, deleted) },
  };
}

/** The files that may have the deletion, the most likely first. */
function candidates(catalog: Catalog, { afterIndex, time }: DeletedItem): readonly IncrementalFile[] {
  const files = catalog.files.filter(
    (file): file is IncrementalFile =>
      file.from !== undefined && file.from !== file.to && catalog.isRestorable(file),
  );
  if (afterIndex !== undefined) {
    return files
      .filter(({ to }) => indexOf(to) > afterIndex)
      .sort((a, b) => indexOf(a.from) - indexOf(b.from))
      .slice(0, SEARCHED_FILES_MAX);
  }
  files.sort((a, b) => Math.abs(a.time - time) - Math.abs(b.time - time));
  return [
    ...files.filter((file) => file.time >= time).slice(0, SEARCHED_FILES_MAX),
    ...files.filter((file) => file.time < time).slice(0, SEARCHED_FILES_MAX),
  ];
}

/**
 * Finds the file with the deletion. If no readable file has it, the first unreadable one is chosen: the load tries it again, and
 * reports its error.
 */
async function search(
  deps: BackupDeps,
  { destination }: Source,
  files: readonly IncrementalFile[],
  deleted: DeletedItem,
): Promise<DeletionMatch | undefined> {
  const pace = paceOf(deps.env);
  const isEntry = entryTest(deps, deleted);
  let found: DeletionMatch | undefined;
  let unreadable: DeletionMatch | undefined;
  using fetcher = new Fetcher(deps, destination, []);
  for (const file of files) {
    try {
      await readIncrementalBackup(deps, fetcher, file, async (records) => {
        for (const { index, bytes } of records)
          if (found === undefined && isEntry(decodeRecord(bytes).ops)) found = { deleted, file, index };
        await pace();
      });
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      unreadable ??= { deleted, file, index: indexOf(file.to) };
    }
    if (found !== undefined) return found;
  }
  return unreadable;
}

/**
 * Builds the test for a deletion's WAL entry. Another history may have written the same key for another deletion, so the row
 * itself is compared.
 */
function entryTest({ barrier }: BackupDeps, deleted: DeletedItem): EntryTest {
  const rowKey = deletionKey(deleted);
  const isRow = (stored: Bytes): boolean => {
    const opened = barrier.openEntry(rowKey, stored);
    const row: DeletionRow | undefined = opened && JSON.parse(text(opened));
    return row?.time === deleted.time && deleted.within + row.path === deleted.path;
  };
  return (writes) => writes.some(({ key, value }) => key === rowKey && value !== undefined && isRow(value));
}

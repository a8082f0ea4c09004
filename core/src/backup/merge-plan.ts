/**
 * Decides which incremental backups are merged, and which files a merged one has replaced. Pure. A merged file is the incremental
 * backup that a longer interval would have written (docs/decisions/0041-backups.md#merged-files). Its level says how often it was
 * merged: with the default schedule, level 0 holds a minute, level 1 an hour and level 2 a day.
 *
 * Invariants
 *   A cluster merges only the files of the branch in which it writes.
 *   No merged file spans a point at which a full backup or a file of another branch joins the chain, or at which it
 *   forks, nor the start of a branch.
 */
import type { Catalog } from './catalog.ts';
import { type BackupFile, type Branch, indexOf, type Level, type Point } from './file-name.ts';

/** The files of each level that make one of the next. */
const FAN_IN = [60, 24] as const;
/** A restore to a time within a file holds the later changes of that file in memory. */
const MERGED_BYTES_MAX = 64 * 1024 * 1024;
/** A loose file waits for this many newer ones, or this long. A DR secondary that lags can then still continue from it. */
const NEWEST_FILES = 10;
const NEWEST_MS = 10 * 60_000;

export type Merge = { readonly files: readonly BackupFile[]; readonly level: Level };

/** The level of a new incremental backup. A large one would gain nothing from being fetched and stored again. */
export function firstLevel(bytes: number): Level {
  return bytes < MERGED_BYTES_MAX / 4 ? 0 : 2;
}

/** How long the replaced files stay after the end of a merged file, because a restore may have planned with them. */
export function graceMs(incrementInterval: number): number {
  return (NEWEST_FILES + FAN_IN[0]) * incrementInterval;
}

/** The oldest merge that is due. `related` are the files of all histories of this lineage. */
export function nextMerge(
  catalog: Catalog,
  related: readonly BackupFile[],
  branch: Branch,
  now: number,
): Merge | undefined {
  const joints = jointsOf(related, branch);
  // An upload that timed out may have arrived beside the file that repeats it.
  const steps = related.filter((file) => isMergeable(file, branch) && isSound(file) && file.from !== file.to);
  for (const [from = '', forks] of Map.groupBy(steps, ({ from }) => from))
    if (forks.length > 1) joints.add(from);
  const starts = [...new Set(related.map((file) => file.branch.start))].filter(
    (start) => start !== branch.start,
  );
  const rank = ({ from, to }: BackupFile) => 2 * indexOf(to) + Number(from === to);
  const chain = catalog.files
    .filter((file) => isMergeable(file, branch) && catalog.isRestorable(file) && isSound(file))
    .sort((a, b) => rank(a) - rank(b) || a.time - b.time);
  /** Whether no later file can join a merge that ends with `file`. */
  const endsRun = (file: BackupFile, next: BackupFile | undefined) =>
    (file.from !== file.to && joints.has(file.to)) ||
    (next !== undefined &&
      (next.from !== file.to ||
        next.time < file.time ||
        (next.level ?? 0) > (file.level ?? 0) ||
        starts.some((start) => file.time <= start && start < next.time)));
  let [files, bytes]: [BackupFile[], number] = [[], 0];
  for (const [at, file] of chain.entries()) {
    const { level = 2 } = file;
    if (level === 2) continue;
    if (level !== files[0]?.level) [files, bytes] = [[], 0];
    files.push(file);
    bytes += file.bytes;
    const next = chain[at + 1];
    const isFull = files.length === FAN_IN[level] || bytes + (next?.bytes ?? 0) > MERGED_BYTES_MAX;
    if (!isFull && !endsRun(file, next)) continue;
    const isSettled = chain.length - at > NEWEST_FILES || now - file.time > NEWEST_MS;
    // Even a single loose file is merged, so that a listing can jump over all of them.
    if (level === 0 ? isSettled : files.length > 1) return { files, level: level === 0 ? 1 : 2 };
    [files, bytes] = [[], 0];
  }
  return undefined;
}

/** The files whose WAL entries a sound merged file has too: those that lead to its end, as their hashes show. */
export function mergedAway(files: readonly BackupFile[]): ReadonlySet<BackupFile> {
  const replaced = new Set<BackupFile>();
  const merged = files.filter((file) => file.level && isSound(file));
  const leveled = files.filter(({ level }) => level !== undefined);
  const endingAt = Map.groupBy(leveled, ({ to }) => to);
  const jointsByBranch = new Map<string, ReadonlySet<Point>>();
  /** A joint amid a merged file is reached from the start of that file, which is then a joint too. */
  const jointsWithStarts = (branch: Branch) => {
    const joints = jointsOf(files, branch);
    for (const file of [...joints].flatMap((point) => endingAt.get(point) ?? [])) {
      const around = merged.find((one) => one.level === 1 && one.to !== file.to && isWithin(file, one));
      if (around?.from && isMergeable(file, branch)) joints.add(around.from);
    }
    return joints;
  };
  for (const { branch, from: start = '', to: end, time, level = 0 } of merged) {
    const joints = jointsByBranch.getOrInsertComputed(branch.id, () => jointsWithStarts(branch));
    const points = new Set([end]);
    for (const point of points) {
      for (const file of endingAt.get(point) ?? []) {
        const { from = '' } = file;
        if (!isMergeable(file, branch) || (file.level ?? 0) >= level || indexOf(from) < indexOf(start))
          continue;
        if (from === file.to && file.time > time) continue;
        replaced.add(file);
        // A file that has joined the chain since the merge needs the files before it.
        if (from === start || !joints.has(from)) points.add(from);
      }
    }
  }
  return replaced;
}

/** Whether the name of `file` says that `merged` may have replaced it. Only its WAL entries can prove that. */
export function isWithin(file: BackupFile, { branch, level = 0, from = '', to }: BackupFile): boolean {
  const isLower = file.level !== undefined && file.level < level && file.branch.id === branch.id;
  return isLower && indexOf(from) <= indexOf(file.from ?? '') && indexOf(file.to) <= indexOf(to);
}

/** Whether `file` is within `merged`, and was written before it ended. Only such a file is deleted because of `merged`. */
export function isCoveredBy(file: BackupFile, merged: BackupFile): boolean {
  return file.time <= merged.time && isWithin(file, merged);
}

export function isSound({ isDamaged, isCorrupt }: BackupFile): boolean {
  return !isDamaged && !isCorrupt;
}

function isMergeable({ level, branch }: BackupFile, own: Branch): boolean {
  return level !== undefined && branch.id === own.id;
}

/** The points at which other files begin or end: full backups, and the files of other branches and earlier releases. */
function jointsOf(files: readonly BackupFile[], branch: Branch): Set<Point> {
  const joints = new Set<Point>();
  for (const file of files) if (!isMergeable(file, branch)) joints.add(file.to).add(file.from ?? file.to);
  return joints;
}

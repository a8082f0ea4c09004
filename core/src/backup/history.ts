/**
 * Decides whose the files at a destination are. The clusters of a lineage share their files until they part. A *branch*
 * begins with an epoch that another cluster may not follow, and each file names the branch that wrote it. A *history* is the
 * files that lead to one branch. A failover and a copy continue the history of their predecessor, and a departure from the
 * replication set begins a new one. So does a rehearsal, which can still restore what its original wrote before it began.
 *
 * Invariants (R63)
 *   A cluster restores, continues and counts only the files of its own history, unless an operator names another.
 *   It deletes no file that another cluster wrote after they parted, and none that such a file needs.
 */
import type { BarrierControl } from '../storage/barrier/barrier.ts';
import type { Epoch } from '../storage/ledger/ledger.ts';
import { type BackupFile, type Branch, firstBranch, indexOf, lineageOf } from './file-name.ts';
import type { Settings } from './settings.ts';

export type History = {
  /** The value of `lineage` that chooses this history. */
  readonly id: string;
  readonly lineage: string;
  /** Oldest first. */
  readonly files: readonly BackupFile[];
};

/** The facts that decide which files are a cluster's. */
export type Ancestry = { readonly lineage: string; readonly epochs: readonly Epoch[] };

export type Retention = Ancestry & {
  readonly settings: Pick<Settings, 'retain' | 'interval'>;
  readonly now: number;
  /** The IDs of this cluster and of the DR secondaries that follow it now. */
  readonly members: readonly string[];
};

export function ancestryOf(barrier: BarrierControl): Ancestry {
  return { lineage: lineageOf(barrier), epochs: barrier.ledger.epochs() };
}

/** The branch in which the cluster writes. */
export function currentBranch({ lineage, epochs }: Ancestry): Branch {
  let current = firstBranch(lineage);
  for (const epoch of epochs) {
    if (epoch.branch === undefined) continue;
    const id = branchId(epoch);
    current = {
      history: epoch.branch === 'departure' || epoch.branch === 'rehearsal' ? id : current.history,
      id,
      start: epoch.time,
    };
  }
  return current;
}

/**
 * The files of the cluster's history, among `files` of any lineage. Those of a predecessor count if this cluster has their
 * writes. They also count if they were written before this cluster took over, which keeps lost writes restorable.
 */
export function ownFiles(files: readonly BackupFile[], ancestry: Ancestry): readonly BackupFile[] {
  const related = files.filter(({ lineage }) => lineage === ancestry.lineage);
  const partings = partingsOf(ancestry);
  const known = related.filter(({ branch }) => partings.has(branch.id));
  const copy = ancestry.epochs.findLast(({ branch }) => branch === 'copy');
  const { history } = currentBranch(ancestry);
  // A copy of an earlier time lacks the epochs that followed it. They are its past too, unless they had a rival.
  const knownUntil = (copy && known.findLast(({ time }) => time <= copy.time)?.time) ?? 0;
  return related.flatMap((file) => {
    if (!partings.has(file.branch.id)) {
      const isPast = copy && file.time <= copy.time && knownUntil <= file.branch.start;
      return isPast && file.branch.history === history ? { ...file, partedAt: copy.time } : [];
    }
    const parting = partings.get(file.branch.id);
    if (parting === undefined) return file;
    const isShared = indexOf(file.to) < parting.fromIndex;
    const isPast = parting.branch !== 'departure' && file.time <= parting.time;
    return isShared || isPast ? { ...file, partedAt: parting.time } : [];
  });
}

/**
 * The histories of the files that are not `own`, as far as their names tell. Among the branches that continue one another, the
 * last to begin comes first. `ownLineage` is never an ID, because on a cluster of that lineage it chooses the cluster's history.
 */
export function otherHistories(
  files: readonly BackupFile[],
  own: readonly BackupFile[],
  ownLineage: string,
): readonly History[] {
  if (files.length === own.length) return [];
  const counted = new Set(own.map(({ name }) => name));
  const histories: History[] = [];
  for (const { name, lineage, branch } of files.toSorted((a, b) => b.branch.start - a.branch.start)) {
    if (counted.has(name)) continue;
    const isTaken = lineage === ownLineage || histories.some(({ id }) => id === branch.history);
    const leading = filesLeadingTo(
      branch,
      files.filter((file) => file.lineage === lineage),
    );
    histories.push({
      id: isTaken ? `${branch.history}.${branch.id}` : branch.history,
      lineage,
      files: leading,
    });
    for (const file of leading) counted.add(file.name);
  }
  return histories;
}

/**
 * Returns the files that this cluster may delete, given those of its history that have `expired`. `files` are all files of its
 * lineage.
 */
export function deletable(
  files: readonly BackupFile[],
  expired: readonly BackupFile[],
  retention: Retention,
): readonly BackupFile[] {
  const { settings, now, epochs, members } = retention;
  const partings = partingsOf(retention);
  const { history } = currentBranch(retention);
  const own = new Map(ownFiles(files, retention).map((file) => [file.name, file]));
  const isExpired = new Set(expired.map(({ name }) => name));
  const keptFrom = [...own.values()].find(({ name, from }) => !from && !isExpired.has(name))?.time ?? 0;
  /** Whether the cluster that went on writing in the file's branch has rejoined since. */
  const hasRejoined = ({ branch }: BackupFile) => {
    const parting = partings.get(branch.id);
    const writer = parting && epochs[epochs.indexOf(parting) - 1]?.clusterId;
    return writer !== undefined && writer !== parting?.clusterId && members.includes(writer);
  };
  const isOwn = (file: BackupFile) => file.time <= (own.get(file.name)?.partedAt ?? Number.POSITIVE_INFINITY);
  const isDue = (file: BackupFile) => {
    if (file.branch.history !== history) return false;
    if (!own.has(file.name)) return hasRejoined(file) && file.time < keptFrom;
    if (!isExpired.has(file.name)) return false;
    // The original of a copy may still run, and an idle one writes no file that shows it.
    const parting = partings.get(file.branch.id);
    const isOfOriginal = !partings.has(file.branch.id) || parting?.branch === 'copy';
    if (isOfOriginal && now - file.time < settings.retain * settings.interval) return false;
    return isOwn(file) || hasRejoined(file);
  };
  const due = new Set(files.filter(isDue));
  const foreign = files.filter((file) => !due.has(file) && !(own.has(file.name) && isOwn(file)));
  for (const written of Map.groupBy(foreign, ({ branch }) => branch.id).values()) {
    const isRunning = now - (written.at(-1)?.time ?? 0) <= (settings.retain + 1) * settings.interval;
    for (const base of basesOf(written, files, isRunning ? 'all' : 'shortest')) due.delete(base);
  }
  return [...due];
}

/** For each branch of the cluster's ancestry, the epoch in which it left that branch. Undefined for the current one. */
function partingsOf({ lineage, epochs }: Ancestry): ReadonlyMap<string, Epoch | undefined> {
  const partings = new Map<string, Epoch | undefined>();
  let next: Epoch | undefined;
  // Every epoch is listed, because 0.5.0 drops `branch` when it writes the epochs again.
  for (const epoch of epochs.toReversed()) {
    partings.set(branchId(epoch), next);
    if (epoch.branch !== undefined) next = epoch;
  }
  return partings.set(lineage, next);
}

function branchId({ id }: Epoch): string {
  return id.slice(0, 8);
}

/** The files of `last`, those of each earlier branch of its history until the next one began, and all that these build on. */
function filesLeadingTo(last: Branch, files: readonly BackupFile[]): readonly BackupFile[] {
  const isEarlier = ({ history, start }: Branch) => history === last.history && start < last.start;
  const starts = new Set(files.flatMap(({ branch }) => (isEarlier(branch) ? branch.start : [])));
  const endOf = (branch: Branch) =>
    Math.min(last.start, ...starts.values().filter((at) => at > branch.start));
  const served = new Set(
    files.filter(({ branch, time }) => branch.id === last.id || (isEarlier(branch) && time <= endOf(branch))),
  );
  const isFirst = files.every(({ branch }) => branch.start >= last.start);
  const bases = isFirst ? new Set() : basesOf([...served], files, 'all');
  return files
    .filter((file) => served.has(file) || (bases.has(file) && file.branch.start < last.start))
    .map((file) => (file.branch.id === last.id ? file : { ...file, partedAt: endOf(file.branch) }));
}

/** The files that `dependents` build on: all of them, or only those back to the nearest full backup. */
function basesOf(
  dependents: readonly BackupFile[],
  files: readonly BackupFile[],
  extent: 'all' | 'shortest',
): ReadonlySet<BackupFile> {
  const endingAt = Map.groupBy(
    files.filter(({ from, to }) => from !== to),
    ({ to }) => to,
  );
  const bases = new Set<BackupFile>();
  const points = new Set(dependents.flatMap(({ from }) => from ?? []));
  for (const point of points) {
    const here = endingAt.get(point) ?? [];
    const full = here.find(({ from, isDamaged }) => from === undefined && !isDamaged);
    for (const file of extent === 'shortest' && full ? [full] : here) {
      bases.add(file);
      if (file.from !== undefined) points.add(file.from);
    }
  }
  return bases;
}

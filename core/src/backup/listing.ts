/**
 * Lists the backup files at a destination in few requests, however many it holds (docs/decisions/0041-backups.md#listings). A loose
 * file is an incremental backup as it was first written, and a merged file replaces many of them (`merge-plan.ts`). Loose files
 * have their own prefix, and all others are *dated*: their names sort by time.
 *
 * - Where loose files stay after their merge, as in a bucket that denies deletes, the listing jumps over them.
 * - Dated files fill more than a page only with those of earlier releases. The first listing then reads several periods at once.
 *   Later ones read the newest names and one page of the older ones, in turn.
 */
import { mapPaced, type Pace, paceOf } from '../base/pace.ts';
import { isFarFuture } from '../base/steady-clock.ts';
import type { BackupDeps, Destination, StoredFile } from './deps.ts';
import { type BackupFile, fileNameParser, indexOf, looseKey, loosePrefix } from './file-name.ts';
import { isSound, isWithin, mergedAway } from './merge-plan.ts';
import { stampOf } from './moment.ts';

export type Listed = {
  /** Oldest first. */
  readonly files: readonly BackupFile[];
  /** Files that one of `files` has replaced. Where there are very many, these are the oldest. */
  readonly redundant: readonly BackupFile[];
};

export type ListOptions = {
  /** Returns the file with what else is known about it. */
  readonly annotated?: (file: BackupFile) => BackupFile;
  /** Is called for each response of the destination. */
  readonly responded?: () => void;
};

/** The size of a page of S3. */
const PAGE_FILES = 1000;
const NEWEST_FILES = PAGE_FILES / 2;
/** A month of files takes two round trips. With more, the pages that arrive together would block other requests. */
const LANES_MAX = 24;

export class Listing {
  readonly #env: BackupDeps['env'];
  readonly #prefix: string;
  readonly #parse: (stored: StoredFile) => BackupFile | undefined;
  /** The dated files as they were last seen, by name. */
  #dated: readonly BackupFile[] = [];
  /** The name after which the next page of older files begins. */
  #cursor = '';

  constructor(env: BackupDeps['env'], filePrefix: string) {
    this.#env = env;
    this.#prefix = filePrefix;
    this.#parse = fileNameParser(filePrefix);
  }

  async read(
    destination: Destination,
    { annotated = (file) => file, responded }: ListOptions = {},
  ): Promise<Listed> {
    const pace = paceOf(this.#env);
    const list: List = async (prefix, after) => {
      const { files, isTruncated } = await destination.list(prefix, after);
      responded?.();
      const parsed = (await mapPaced(files, pace, this.#parse)).filter((file) => file !== undefined);
      return { files: parsed, end: isTruncated ? files.at(-1)?.name : undefined };
    };
    const [dated, firstLoose] = await Promise.all([
      this.#readDated(list),
      list(loosePrefix(this.#prefix), ''),
    ]);
    this.#dated = dated;
    const known = await mapPaced(dated, pace, annotated);
    const { loose, skipped } = await this.#readLoose(list, firstLoose, known);
    const all = await redated([...known, ...loose.map(annotated)], this.#env.clock.now(), pace);
    const replaced = mergedAway(all);
    return { files: all.filter((file) => !replaced.has(file)), redundant: [...skipped, ...replaced] };
  }

  /** Drops files that were deleted, so that they do not wait for their page's turn. Without `files`, it drops all. */
  forget(files?: readonly BackupFile[]): void {
    const names = new Set(files?.map(({ name }) => name));
    this.#dated = files ? this.#dated.filter(({ name }) => !names.has(name)) : [];
  }

  async #readDated(list: List): Promise<readonly BackupFile[]> {
    const known = this.#dated;
    if (known.length < PAGE_FILES) return this.#readDatedAfter(list, '');
    const edge = known.at(-NEWEST_FILES)?.name ?? '';
    const from = this.#cursor < edge ? this.#cursor : '';
    const [page, newest] = await Promise.all([
      list(`${this.#prefix}-`, from),
      this.#readDatedAfter(list, edge),
    ]);
    const to = page.end !== undefined && page.end < edge ? page.end : edge;
    this.#cursor = to === edge ? '' : to;
    return [
      ...between(known, '', from),
      ...between(page.files, from, to),
      ...between(known, to, edge),
      ...newest,
    ];
  }

  async #readDatedAfter(list: List, after: string): Promise<readonly BackupFile[]> {
    const prefix = `${this.#prefix}-`;
    // The names of other backups may follow, since a file prefix can contain a hyphen. The colon sorts after every digit.
    const last = `${prefix}:`;
    const { files, end } = await list(prefix, after);
    if (end === undefined || end >= last) return files;
    const [first = 0, reached = 0] = [files[0]?.time, files.at(-1)?.time];
    const leftMs = this.#env.clock.now() - reached;
    const lanes = Math.max(1, Math.min(LANES_MAX, Math.ceil(leftMs / Math.max(1, reached - first))));
    const bounds = Array.from(
      { length: lanes - 1 },
      (_, n) => prefix + stampOf(reached + ((n + 1) * leftMs) / lanes),
    ).filter((bound) => bound > end);
    const lane = async (from: string, to: string) => {
      const found: (readonly BackupFile[])[] = [];
      for (let at: string | undefined = from; at !== undefined && at < to;) {
        const page = await list(prefix, at);
        found.push(between(page.files, at, to));
        at = page.end;
      }
      return found.flat();
    };
    const rest = await Promise.all([end, ...bounds].map((from, n) => lane(from, bounds[n] ?? last)));
    return [files, ...rest].flat();
  }

  async #readLoose(list: List, first: Page, dated: readonly BackupFile[]) {
    const [loose, skipped]: [BackupFile[], BackupFile[]] = [[], []];
    let page = first;
    while (page.end !== undefined) {
      const mergedUntil = mergedRanges(dated);
      for (const file of page.files) (mergedUntil(file) === undefined ? loose : skipped).push(file);
      const last = page.files.at(-1);
      const until = last && mergedUntil(last);
      const jump = last && until !== undefined && looseKey(this.#prefix, last, until);
      page = await list(loosePrefix(this.#prefix), jump && jump > page.end ? jump : page.end);
    }
    loose.push(...page.files);
    if (page === first) return { loose, skipped };
    const byName = new Map(loose.map((file) => [file.name, file]));
    for (const merged of forkedMerges([...dated, ...loose])) {
      const after = looseKey(this.#prefix, merged, indexOf(merged.from ?? ''));
      for (const file of (await list(loosePrefix(this.#prefix), after)).files)
        if (isWithin(file, merged)) byName.set(file.name, file);
    }
    return { loose: [...byName.values()], skipped: skipped.filter(({ name }) => !byName.has(name)) };
  }
}

/** `end` is the last name of a page that others follow. */
type Page = { readonly files: readonly BackupFile[]; readonly end: string | undefined };
type List = (prefix: string, after: string) => Promise<Page>;

function between(files: readonly BackupFile[], after: string, last: string): readonly BackupFile[] {
  return files.filter(({ name }) => after < name && name <= last);
}

/** The merged files of the first level amid which another branch begins. That branch needs their loose files. */
function forkedMerges(files: readonly BackupFile[]): readonly BackupFile[] {
  const starts = new Map<string, number>();
  for (const { branch, from } of files)
    if (from)
      starts.set(branch.id, Math.min(indexOf(from), starts.get(branch.id) ?? Number.POSITIVE_INFINITY));
  return files.filter(
    ({ level, branch, from = '', to }) =>
      level === 1 &&
      starts.entries().some(([id, at]) => id !== branch.id && indexOf(from) < at && at < indexOf(to)),
  );
}

/** Returns a function that gives, for a loose file amid merged files of its branch, the WAL index at which those end. */
function mergedRanges(dated: readonly BackupFile[]): (loose: BackupFile) => number | undefined {
  const ranges = new Map<string, { from: number; to: number }[]>();
  const merged = dated
    .filter((file) => file.level && isSound(file))
    .map(({ branch, from = '', to }) => ({ id: branch.id, from: indexOf(from), to: indexOf(to) }));
  for (const { id, from, to } of merged.sort((a, b) => a.from - b.from)) {
    const ofBranch = ranges.getOrInsert(id, []);
    const last = ofBranch.at(-1);
    if (last !== undefined && from <= last.to) last.to = Math.max(last.to, to);
    else ofBranch.push({ from, to });
  }
  return ({ branch, from = '', to }) =>
    ranges.get(branch.id)?.find((range) => range.from <= indexOf(from) && indexOf(to) < range.to)?.to;
}

/**
 * Sorts the files by time, and corrects that of files which were named while a clock was ahead. They would count as the newest in
 * restores and in retention. Such a file gets a time just before the file that follows it in the WAL, if that one has a credible
 * time.
 */
async function redated(files: BackupFile[], now: number, pace: Pace): Promise<BackupFile[]> {
  const byTime = (a: BackupFile, b: BackupFile) => a.time - b.time;
  if (!files.some(({ time }) => isFarFuture(time, now))) return files.sort(byTime);
  const rankOf = ({ to, time }: BackupFile) => 2 * indexOf(to) + Number(!isFarFuture(time, now));
  const following = new Map<string, number>();
  files.sort((a, b) => rankOf(b) - rankOf(a) || b.time - a.time);
  const corrected = await mapPaced(files, pace, (file) => {
    const next = following.get(file.lineage);
    const time = isFarFuture(file.time, now) && next !== undefined ? next - 1 : file.time;
    if (!isFarFuture(time, now)) following.set(file.lineage, time);
    return { ...file, time };
  });
  return corrected.sort(byTime);
}

/** Lists every file whose name begins with `prefix`. */
export async function listAll(destination: Destination, prefix: string): Promise<readonly StoredFile[]> {
  const files: StoredFile[] = [];
  for (let isTruncated = true; isTruncated;) {
    const page = await destination.list(prefix, files.at(-1)?.name ?? '');
    for (const file of page.files) files.push(file);
    ({ isTruncated } = page);
  }
  return files;
}

/**
 * The backup files of one history (history.ts) as a graph. Pure. A point is a WAL index
 * with its hash, and a gap is a period that cannot be restored because a file is missing or damaged. A full backup is at a point,
 * and an incremental backup is an edge from one point to another. A failover may fork the graph, and a restore begins a new
 * component. Points include the WAL hash, so no path through the graph mixes two forks.
 */
import type { BackupWindow } from '@holdfast/api/backup';
import { mapPaced, type Pace } from '../base/pace.ts';
import { badRequest } from '../base/refusal.ts';
import { rfc3339 } from '../base/time.ts';
import { type BackupFile, indexOf, type Point, type Tip } from './file-name.ts';
import { type Gap, gapRefusal } from './gap.ts';
import type { Settings } from './settings.ts';

export type RestorePlan = {
  readonly full: BackupFile;
  readonly incrementals: readonly BackupFile[];
  /** WAL entries after this time are skipped. Infinity restores to the end of the last file. */
  readonly moment: number;
  readonly restoredTo: number;
  readonly bytes: number;
  /**
   * Set if a file after a gap covers the target time too. The file names do not show whether the plan has the same history or
   * that of another cluster, so its WAL entries must pass through this point.
   */
  readonly bypasses?: { readonly point: Point; readonly gap: Gap };
  /** Set if the plan ends at this point, which is within its last file. */
  readonly until?: Point;
  /** A warning, if the history was chosen among several without the operator. */
  readonly choice?: string;
};

/** Times in ms, with both ends included. */
export type Span = { readonly from: number; readonly to: number };

const WINDOWS_REPORTED_MAX = 5;
const STORED_WITHIN_MS = 60_000;

/**
 * When the WAL entries up to the plan's time were stored. An entry that is dated far later has the time of a wrong clock. A merged
 * file may end a day after that.
 */
export function storedAt({ full, incrementals, moment }: RestorePlan): number {
  const { time, level } = incrementals.at(-1) ?? full;
  return level ? Math.min(time, moment + STORED_WITHIN_MS) : time;
}

export function formatSpan({ from, to }: Span): BackupWindow {
  return { from: rfc3339(from), to: rfc3339(to) };
}

export class Catalog {
  readonly files: BackupFile[] = [];
  bytes = 0;
  readonly #endingAt = new Map<Point, BackupFile[]>();
  /** For each restorable point, the time of the oldest full backup that leads to it. */
  readonly #since = new Map<Point, number>();
  /** For each of those times, the time of the newest file that builds on that full backup. */
  readonly #until = new Map<number, number>();

  static async of(files: readonly BackupFile[], pace: Pace): Promise<Catalog> {
    const catalog = new Catalog();
    const ranked = await mapPaced(files, pace, (file) => ({
      file,
      // An empty incremental backup sorts after the files that end at its point.
      rank: 2 * indexOf(file.to) + Number(file.from === file.to),
    }));
    ranked.sort((a, b) => a.rank - b.rank);
    await mapPaced(ranked, pace, ({ file }) => catalog.add(file));
    return catalog;
  }

  /** Adds a file. Those that it builds on must be added first. */
  add(file: BackupFile): void {
    this.files.push(file);
    this.bytes += file.bytes;
    const own = file.from === undefined ? file.time : this.#since.get(file.from);
    if (own === undefined || file.isDamaged) return;
    const since = Math.min(own, this.#since.get(file.to) ?? own);
    this.#since.set(file.to, since);
    this.#until.set(since, Math.max(file.time, this.#until.get(since) ?? since));
    this.#endingAt.getOrInsert(file.to, []).push(file);
  }

  isRestorable({ from, isDamaged }: BackupFile): boolean {
    return !isDamaged && (from === undefined || this.has(from));
  }

  /** Whether the state at `point` can be restored. */
  has(point: Point): boolean {
    return this.#since.has(point);
  }

  windows(): readonly BackupWindow[] {
    return this.spans().map(formatSpan);
  }

  /** The periods that only unrestorable files cover, oldest first. */
  gaps(): readonly Gap[] {
    const spans = this.spans();
    const gaps = new Map<number | undefined, Gap>();
    for (const file of this.#byTime((each) => !this.isRestorable(each))) {
      const end = spans.findLast(({ from }) => from < file.time)?.to;
      if (end !== undefined && file.time <= end) continue;
      gaps.set(end, { ...(gaps.get(end) ?? this.#gapAt(file)), last: file });
    }
    return [...gaps.values()];
  }

  /** The gap that makes the newest file unrestorable, if there is one. */
  openGap(): Gap | undefined {
    const gap = this.gaps().at(-1);
    return gap !== undefined && gap.last.time > (this.spans().at(-1)?.to ?? 0) ? gap : undefined;
  }

  /** The full backups, newest first. With `tip`, only those from which incremental backups lead to it. */
  fullBackups(tip?: Point): readonly BackupFile[] {
    const points = new Set(tip === undefined ? [] : [tip]);
    for (const point of points) {
      for (const { from } of this.#endingAt.get(point) ?? []) if (from !== undefined) points.add(from);
    }
    return this.files
      .filter(
        ({ from, to, isDamaged }) =>
          from === undefined && !isDamaged && (tip === undefined || points.has(to)),
      )
      .sort((a, b) => b.time - a.time);
  }

  /** Plans a restore to `moment`, or to the newest state. Throws Refusal 400 that says what can be restored instead. */
  planFor(moment: number | undefined): RestorePlan {
    const restorable = this.#byTime((file) => this.isRestorable(file));
    const newest = restorable.at(-1);
    const open = this.openGap();
    if (open !== undefined && (newest === undefined || (moment ?? Number.POSITIVE_INFINITY) > newest.time))
      throw gapRefusal(open);
    if (newest === undefined) throw badRequest('the destination holds no full backup');
    if (moment === undefined) return this.planTo(this.#chainEnd(newest));
    // Across a failover, the earlier file is that of the cluster that was serving at that time.
    const covering = restorable.filter(({ time, to }) => time >= moment && this.#reaches(to, moment));
    const last = covering.find(({ partedAt = moment }) => moment <= partedAt) ?? covering[0];
    const [cutOff] = this.#byTime((file) => file.time >= moment && !this.isRestorable(file));
    if (last !== undefined) {
      const plan = this.planTo(last, moment);
      if (cutOff === undefined || cutOff.time >= last.time) return plan;
      return { ...plan, bypasses: { point: cutOff.to, gap: this.#gapUpTo(cutOff) } };
    }
    const gap = this.gaps().find(({ before, last }) => (before?.time ?? 0) < moment && moment <= last.time);
    if (gap !== undefined) throw gapRefusal(gap);
    const spans = this.spans();
    const earlier = spans.filter(({ to }) => to < moment).length;
    const nearest = Math.max(0, Math.min(earlier - 2, spans.length - WINDOWS_REPORTED_MAX));
    const windows = spans.slice(nearest, nearest + WINDOWS_REPORTED_MAX).map(formatSpan);
    const others = spans.length > windows.length ? ', among other times' : '';
    const inside =
      earlier === 0
        ? 'before the oldest full backup'
        : 'between two backups, and no incremental backup has it';
    const cause = earlier === spans.length ? 'after the newest backup' : inside;
    const covered = windows.map(({ from, to }) => (from === to ? from : `${from} to ${to}`)).join(', ');
    throw badRequest(
      `no backup covers ${rfc3339(moment)}. The backups cover ${covered}${others}. The time is ${cause}`,
    );
  }

  /** Plans a restore to the end of `file`. Throws Refusal 400 that names the gap before it. */
  planOfFile(file: BackupFile): RestorePlan {
    if (!this.isRestorable(file) && (file.isDamaged || !this.has(file.to)))
      throw gapRefusal(this.#gapUpTo(file));
    return this.planTo(file);
  }

  /** Plans a restore that reads all of the incremental backup `file`, even if a full backup is at its end. Throws as `planOfFile`. */
  planThrough(file: BackupFile): RestorePlan {
    if (!this.isRestorable(file)) throw gapRefusal(this.#gapUpTo(file));
    const start = this.planTo({ to: file.from ?? file.to, time: file.time });
    return { ...start, incrementals: [...start.incrementals, file], bytes: start.bytes + file.bytes };
  }

  /** Plans the shortest restore to the end of `last` whose full backup is no later than `moment`. */
  planTo(last: Tip, moment: number = Number.POSITIVE_INFINITY): RestorePlan {
    const incrementals: BackupFile[] = [];
    for (let point = last.to; ;) {
      const here = this.#endingAt.get(point) ?? [];
      const fulls = here.filter(({ from, time }) => from === undefined && time <= moment);
      const full = fulls.findLast(({ time }) => time <= last.time) ?? fulls[0];
      if (full !== undefined) {
        const bytes = incrementals.reduce((sum, file) => sum + file.bytes, full.bytes);
        return {
          full,
          incrementals: incrementals.reverse(),
          moment,
          restoredTo: Math.min(moment, last.time),
          bytes,
        };
      }
      const steps = here.filter(
        ({ from, to }) => from !== undefined && indexOf(from) < indexOf(to) && this.#reaches(from, moment),
      );
      const step = steps.findLast(({ isCorrupt }) => !isCorrupt) ?? steps.at(-1);
      if (step?.from === undefined) throw badRequest('the backup lacks a file that this one depends on');
      incrementals.push(step);
      point = step.from;
    }
  }

  /**
   * Returns the files that have expired. Retention keeps the newest full backups overall, and the newest of the chain that
   * leads to `tip`. Those of another chain, such as the one before a restore, are kept as long as they would have been without
   * it.
   */
  async expired(settings: Settings, tip: Point, now: number, pace: Pace): Promise<readonly BackupFile[]> {
    const { retain, interval, increment_interval } = settings;
    const [all, own] = [this.fullBackups(), this.fullBackups(tip)];
    const ofOwnHistory = new Set(own);
    const young = all.filter((full) => !ofOwnHistory.has(full) && now - full.time < retain * interval);
    const kept = new Set([
      ...all.slice(0, retain),
      ...own.slice(0, retain),
      ...(increment_interval > 0 ? young : []),
    ]);
    const after = await Catalog.of(
      this.files.filter((file) => file.from !== undefined || kept.has(file)),
      pace,
    );
    const oldest = all.findLast((full) => kept.has(full))?.time ?? now;
    // A damaged file, and an incremental backup after a missing one, are kept for their retention time: the operator may still
    // find a copy.
    return this.files.filter((file) =>
      file.from === undefined && !file.isDamaged
        ? !kept.has(file)
        : !after.isRestorable(file) && file.time <= oldest,
    );
  }

  /** The end of the chain that continues `file`. Those incremental backups are newer, whatever the clock showed. */
  #chainEnd(file: BackupFile): Tip {
    let { to } = file;
    for (const next of this.files) if (next.from === to && !next.isDamaged) to = next.to;
    return { to, time: file.time };
  }

  /**
   * The restorable periods, oldest first. `tip` is the newest backed-up point, with a time at which the cluster had written
   * nothing after it. It extends its period to that time.
   */
  spans(tip?: Tip): readonly Span[] {
    const joined: { from: number; to: number }[] = [];
    for (const [from, until] of [...this.#until].sort(([a], [b]) => a - b)) {
      const to = tip !== undefined && this.#since.get(tip.to) === from ? Math.max(until, tip.time) : until;
      const last = joined.at(-1);
      if (last !== undefined && from <= last.to) last.to = Math.max(last.to, to);
      else joined.push({ from, to });
    }
    return joined;
  }

  #byTime(isWanted: (file: BackupFile) => boolean): readonly BackupFile[] {
    return this.files.filter(isWanted).sort((a, b) => a.time - b.time);
  }

  #gapAt(first: BackupFile): Gap {
    const before = this.#byTime((file) => file.time < first.time && this.isRestorable(file)).at(-1);
    return { before, first, last: first };
  }

  #gapUpTo(last: BackupFile): Gap {
    const { before } = this.#gapAt(last);
    const [first = last] = this.#byTime(
      (file) => file.time > (before?.time ?? 0) && !this.isRestorable(file),
    );
    return { before, first, last };
  }

  #reaches(point: Point, moment: number): boolean {
    const since = this.#since.get(point);
    return since !== undefined && since <= moment;
  }
}

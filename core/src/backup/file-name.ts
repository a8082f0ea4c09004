/** The name of a backup file says all that a restore needs to choose it (docs/formats/backup.md). */

import { toHex, utf8 } from '../base/bytes.ts';
import { mapPaced, type Pace } from '../base/pace.ts';
import { isFarFuture } from '../base/steady-clock.ts';
import type { BarrierControl } from '../storage/barrier/barrier.ts';
import type { Destination, StoredFile } from './deps.ts';
import { momentOfStamp, stampOf } from './moment.ts';

/** A position in a history: the index of a WAL entry, a dot, and the first digits of its hash. */
export type Point = string;

/** The writes since an epoch in which two clusters may have parted (history.ts). */
export type Branch = {
  /** The ID of the branch that began its history. */
  readonly history: string;
  readonly id: string;
  /** When it began, ms since 1970. */
  readonly start: number;
};

export type FileNameInfo = {
  readonly lineage: string;
  readonly branch: Branch;
  /** A time at which `to` was the cluster's newest WAL entry. */
  readonly time: number;
  /** Where an incremental backup begins; undefined for a full backup. */
  readonly from: Point | undefined;
  readonly to: Point;
};

/**
 * A backup file at a destination. `isDamaged` means that its size alone shows that it is not what was written. `partedAt` is set
 * on the file of a predecessor, which says nothing about the later times of the history that it is listed in.
 */
export type BackupFile = StoredFile &
  FileNameInfo & { readonly isDamaged?: boolean; readonly partedAt?: number };

/** The end of a backed-up history: `to` was the cluster's newest WAL entry at `time`. */
export type Tip = Pick<FileNameInfo, 'to' | 'time'>;

const POINT = String.raw`(\d{1,15}\.[0-9a-f]{12})`;
const ID = '([0-9a-f]{8})';
const BRANCH = String.raw`\.${ID}\.${ID}\.([0-9a-z]{1,10})`;
const NAME_AFTER_PREFIX = String.raw`^-(\d{8}T\d{9}Z)-${ID}(?:${BRANCH})?-(?:${POINT}\.snap|${POINT}-${POINT}\.inc)$`;

export function pointOf({ index, hash }: { readonly index: number; readonly hash: string }): Point {
  return `${index}.${hash.slice(0, 12)}`;
}

export function indexOf(point: Point): number {
  return Number.parseInt(point, 10);
}

/**
 * The lineage ID, which is the same on all clusters that share their oldest data key. It keeps unrelated clusters apart in one
 * directory.
 */
export function lineageOf(barrier: BarrierControl): string {
  return toHex(barrier.lineageMac(utf8('holdfast backup lineage v1'))).slice(0, 8);
}

/** The branch in which a lineage begins. File names omit it. */
export function firstBranch(lineage: string): Branch {
  return { history: lineage, id: lineage, start: 0 };
}

export function fileName(prefix: string, { time, lineage, branch, from, to }: FileNameInfo): string {
  const writer =
    branch.id === lineage
      ? lineage
      : [lineage, branch.history, branch.id, branch.start.toString(36)].join('.');
  return `${prefix}-${stampOf(time)}-${writer}-${from === undefined ? `${to}.snap` : `${from}-${to}.inc`}`;
}

/** Lists the backup files at a destination, oldest first. Files with other names are ignored. */
export async function listFiles(
  destination: Destination,
  prefix: string,
  pace: Pace,
  now: number,
): Promise<BackupFile[]> {
  const form = new RegExp(NAME_AFTER_PREFIX);
  const files = await mapPaced(await destination.list(`${prefix}-`), pace, (stored) => {
    const [, stamp = '', lineage = '', history = lineage, id = lineage, start = '0', at = '', from, to = at] =
      form.exec(stored.name.slice(prefix.length)) ?? [];
    const branch = { history, id, start: Number.parseInt(start, 36) };
    return {
      ...stored,
      time: momentOfStamp(stamp),
      lineage,
      branch,
      from,
      to,
      isDamaged: stored.bytes === 0,
    };
  });
  return redated(
    files.filter(({ time }) => !Number.isNaN(time)),
    now,
  ).sort((a, b) => a.time - b.time);
}

/**
 * Corrects the times of files that were named while a clock was ahead, which would count as the newest in restores and in
 * retention. Such a file gets a time just before the file that follows it in the WAL, if that one has a credible time.
 */
function redated(files: BackupFile[], now: number): BackupFile[] {
  if (!files.some(({ time }) => isFarFuture(time, now))) return files;
  const rankOf = ({ to, time }: BackupFile) => 2 * indexOf(to) + Number(!isFarFuture(time, now));
  const following = new Map<string, number>();
  return files
    .sort((a, b) => rankOf(b) - rankOf(a) || b.time - a.time)
    .map((file) => {
      const next = following.get(file.lineage);
      const time = isFarFuture(file.time, now) && next !== undefined ? next - 1 : file.time;
      if (!isFarFuture(time, now)) following.set(file.lineage, time);
      return { ...file, time };
    });
}

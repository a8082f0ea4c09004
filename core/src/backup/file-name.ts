/** The name of a backup file says all that a restore needs to choose it (docs/formats/backup.md). */

import { toHex, utf8 } from '../base/bytes.ts';
import type { BarrierControl } from '../storage/barrier/barrier.ts';
import type { StoredFile } from './deps.ts';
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

/** How often an incremental backup was merged (`merge-plan.ts`). */
export type Level = 0 | 1 | 2;

export type FileNameInfo = {
  readonly lineage: string;
  readonly branch: Branch;
  /** A time at which `to` was the cluster's newest WAL entry. */
  readonly time: number;
  /** Where an incremental backup begins; undefined for a full backup. */
  readonly from: Point | undefined;
  readonly to: Point;
  /** Undefined for a full backup, and for an incremental backup of an earlier release, which is never merged. */
  readonly level?: Level | undefined;
};

/**
 * A backup file at a destination. `isDamaged` means that its size alone shows that it is not what was written, and `isCorrupt`
 * that it failed its checks when it was read. `partedAt` is set
 * on the file of a predecessor, which says nothing about the later times of the history that it is listed in.
 */
export type BackupFile = StoredFile &
  FileNameInfo & { readonly isDamaged?: boolean; readonly isCorrupt?: boolean; readonly partedAt?: number };

/** The end of a backed-up history: `to` was the cluster's newest WAL entry at `time`. */
export type Tip = Pick<FileNameInfo, 'to' | 'time'>;

const POINT = String.raw`\d{1,15}\.[0-9a-f]{12}`;
const ID = '[0-9a-f]{8}';
const WRITER = String.raw`(?<lineage>${ID})(?:\.(?<history>${ID})\.(?<id>${ID})\.(?<start>[0-9a-z]{1,10}))?`;
const STAMP = String.raw`(?<stamp>\d{8}T\d{9}Z)`;
const RANGE = `(?<from>${POINT})-(?<to>${POINT})`;
const DATED = String.raw`-${STAMP}-${WRITER}-(?:(?<to>${POINT})\.snap|${RANGE}(?:\.m(?<level>[12]))?\.inc)`;
const LOOSE = String.raw`\.wal-${WRITER}-\d{15}-${STAMP}-${RANGE}\.inc`;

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

export function fileName(prefix: string, info: FileNameInfo): string {
  const { time, from, to, level } = info;
  if (level === 0) return `${looseKey(prefix, info, indexOf(to))}-${stampOf(time)}-${from}-${to}.inc`;
  const extent = from === undefined ? `${to}.snap` : `${from}-${to}${level ? `.m${level}` : ''}.inc`;
  return `${prefix}-${stampOf(time)}-${writerOf(info)}-${extent}`;
}

/** The names of the incremental backups of level 0 begin with this. */
export function loosePrefix(prefix: string): string {
  return `${prefix}.wal-`;
}

/** Those of one branch that end at the WAL entry `index` begin with this, so they sort by that index. */
export function looseKey(
  prefix: string,
  writer: Pick<FileNameInfo, 'lineage' | 'branch'>,
  index: number,
): string {
  return `${loosePrefix(prefix)}${writerOf(writer)}-${String(index).padStart(15, '0')}`;
}

/** Returns a function that reads the name of a stored file. It returns undefined for any other name. */
export function fileNameParser(prefix: string): (stored: StoredFile) => BackupFile | undefined {
  const form = new RegExp(`^(?:${DATED}|${LOOSE})$`);
  return (stored) => {
    const rest = stored.name.startsWith(prefix) ? stored.name.slice(prefix.length) : '';
    const parts = form.exec(rest)?.groups;
    if (parts === undefined) return undefined;
    const {
      stamp = '',
      lineage = '',
      history = lineage,
      id = lineage,
      start = '0',
      from,
      to = '',
      level,
    } = parts;
    const time = momentOfStamp(stamp);
    if (Number.isNaN(time)) return undefined;
    return {
      time,
      lineage,
      branch: { history, id, start: Number.parseInt(start, 36) },
      from,
      to,
      level: rest.startsWith('.') ? 0 : level === undefined ? undefined : level === '1' ? 1 : 2,
      isDamaged: stored.bytes === 0,
      // A spread that other fields follow makes V8 take several times as long.
      ...stored,
    };
  };
}

function writerOf({ lineage, branch }: Pick<FileNameInfo, 'lineage' | 'branch'>): string {
  return branch.id === lineage
    ? lineage
    : [lineage, branch.history, branch.id, branch.start.toString(36)].join('.');
}

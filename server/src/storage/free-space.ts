/**
 * Tracks the free space on the disk of a LevelDB folder. Writes stop while a reserve remains, because LevelDB needs space for its
 * compactions. As soon as space is low, a spare file reserves what reopening the folder needs: other programs may fill the disk
 * too, and the server must still be able to start.
 */

import { open, readdir, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { SpacePriority } from '@holdfast/core/storage/engine/engine';
import { isOverQuota, QUOTA_EXCEEDED } from '../process/quota-error.ts';

const MIB = 1024 * 1024;

/** Sizes that depend on the size of the disk. */
export type StorageSizes = {
  /** The size of LevelDB's log and of each table, bytes. A compaction briefly needs about ten times as much. */
  readonly table: number;
  /** The space that client writes must leave free, bytes. */
  readonly reserve: number;
};

const SMALL_DISK_BYTES: number = 2048 * MIB;

export function sizesFor(diskBytes: number): StorageSizes {
  if (diskBytes >= SMALL_DISK_BYTES) return { table: 16 * MIB, reserve: 128 * MIB };
  return { table: 2 * MIB, reserve: Math.min(32 * MIB, diskBytes / 4) };
}

/** Urgent writes may use the reserve down to this fraction of it. */
const URGENT_FRACTION = 1 / 4;
/**
 * The most that LevelDB writes in one compaction with small tables: those of its first level, and the 10 MiB of its second. It
 * removes the old tables only afterwards. The reserve of a disk under 128 MiB is smaller than that.
 */
const MERGE_BYTES_MAX = 24 * MIB;
/** How long a measurement of the free space stays valid, assuming that other programs write little, ms. */
const FRESH_MS = 100;
/**
 * With this much free space, commits continue for this long while a new measurement is taken. Waiting for it would show in their
 * p99.
 */
const AMPLE_BYTES: number = 4096 * MIB;
const AMPLE_FRESH_MS = 500;
export const SPARE_FILE = 'room.spare';
const PROBE_FILE = 'room.probe';

/** The space that client writes must leave free: the reserve, or the space to compact `stored` bytes of data if that is more. */
export function requiredFreeSpace(reserve: number, stored: number): number {
  return Math.max(reserve, Math.min(stored, MERGE_BYTES_MAX) + reserve * URGENT_FRACTION);
}

/** The size of the disk that holds `folder`, bytes. Infinite if the file system does not report it. */
export async function diskBytes(folder: string): Promise<number> {
  const stats = await statfs(folder).catch(() => undefined);
  return stats === undefined || stats.blocks === 0 ? Number.POSITIVE_INFINITY : stats.blocks * stats.bsize;
}

/** A file that reserves the space to start on a full disk. The databases of a store open one at a time, so they share it. */
export class SpareFile {
  readonly #folder: string;
  #isAllocated = false;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Writes the file. On a disk that is nearly full, it takes whatever space is left. */
  async allocate(): Promise<void> {
    if (this.#isAllocated) return;
    this.#isAllocated = true;
    const { table } = sizesFor(await diskBytes(this.#folder));
    await fill(join(this.#folder, SPARE_FILE), 2 * table).catch(() => undefined);
  }

  /** Deletes the file to free its space. Returns whether it existed. */
  release(): Promise<boolean> {
    this.#isAllocated = false;
    return tryRemove(join(this.#folder, SPARE_FILE));
  }
}

/** Decides whether a write fits on the disk, from a cached measurement of its free space. */
export class FreeSpace {
  readonly #folder: string;
  readonly #sizes: StorageSizes;
  #free = 0;
  /** The space that client writes must leave free: the reserve, or the space for a compaction if that is more. */
  #required: number;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #isMeasuring = false;

  constructor(folder: string, sizes: StorageSizes) {
    this.#folder = folder;
    this.#sizes = sizes;
    this.#required = sizes.reserve;
  }

  /**
   * Returns whether `bytes` more fit above the reserve, and if so counts them as written. `tableBytes` returns the size of the
   * tables in use, without those that a compaction is writing.
   */
  async tryReserve(bytes: number, need: SpacePriority, tableBytes?: () => Promise<number>): Promise<boolean> {
    const ageMs = performance.now() - this.#measuredAt;
    const isAmple = ageMs <= AMPLE_FRESH_MS && this.#free - bytes >= AMPLE_BYTES;
    if (!isAmple && (ageMs > FRESH_MS || !this.#fits(bytes, need))) await this.#measure(tableBytes);
    else if (ageMs > FRESH_MS) this.#measureInBackground(tableBytes);
    if (!this.#fits(bytes, need)) return false;
    this.#free -= bytes;
    return true;
  }

  /** Whether free space is so low that the folder should be prepared for a start on a full disk. */
  isLow(): boolean {
    return this.#free < 2 * this.#required;
  }

  /** Whether there is space to reopen the folder now. It writes a probe file, because only a write detects quotas. */
  async canReopen(): Promise<boolean> {
    const path = join(this.#folder, PROBE_FILE);
    try {
      await fill(path, (await logBytes(this.#folder)) + MIB);
      return true;
    } catch {
      return false;
    } finally {
      await tryRemove(path);
    }
  }

  #fits(bytes: number, need: SpacePriority): boolean {
    return this.#free - bytes >= (need === 'urgent' ? this.#sizes.reserve * URGENT_FRACTION : this.#required);
  }

  /** Refreshes the measurement without waiting. After a failure the old one expires, and a commit then measures synchronously. */
  #measureInBackground(tableBytes?: () => Promise<number>): void {
    if (this.#isMeasuring) return;
    this.#isMeasuring = true;
    const ended = () => {
      this.#isMeasuring = false;
    };
    this.#measure(tableBytes).then(ended, ended);
  }

  async #measure(tableBytes?: () => Promise<number>): Promise<void> {
    const stats = await statfs(this.#folder).catch(() => undefined);
    this.#measuredAt = performance.now();
    // Some file systems report no sizes. There only a failed write detects a full disk.
    const unknown = stats === undefined || stats.blocks === 0;
    this.#free = unknown ? Number.POSITIVE_INFINITY : stats.bavail * stats.bsize;
    if (unknown || requiredFreeSpace(this.#sizes.reserve, MERGE_BYTES_MAX) === this.#sizes.reserve) return;
    const stored = await bytesOf(this.#folder, '.ldb');
    const used = Math.min(stored, (await tableBytes?.()) ?? stored);
    // A compaction in progress will free as much as it takes.
    this.#free += stored - used;
    this.#required = requiredFreeSpace(this.#sizes.reserve, used + (await logBytes(this.#folder)));
  }
}

/** Bytes of LevelDB's logs, which it writes to tables when it opens the folder. */
export async function logBytes(folder: string): Promise<number> {
  return bytesOf(folder, '.log');
}

async function bytesOf(folder: string, ending: string): Promise<number> {
  let bytes = 0;
  for (const file of await readdir(folder)) {
    if (file.endsWith(ending)) bytes += (await stat(join(folder, file)).catch(() => undefined))?.size ?? 0;
  }
  return bytes;
}

async function fill(path: string, bytes: number): Promise<void> {
  await using file = await open(path, 'w', 0o600);
  // Not zeros, which some file systems do not store.
  const block = Buffer.alloc(MIB, 'room for the storage ');
  for (let written = 0; written < bytes; written += block.length) await file.writeFile(block);
  await file.sync();
}

async function tryRemove(path: string): Promise<boolean> {
  return rm(path).then(
    () => true,
    () => false,
  );
}

const NO_SPACE = 'no space left on device';
const PROBLEMS: readonly (readonly [RegExp, string])[] = [
  [/no space left on device|ENOSPC/i, NO_SPACE],
  [/quota exceeded|EDQUOT/i, QUOTA_EXCEEDED],
  [/read-only file system|EROFS/i, 'read-only file system'],
  [/too many open files|EMFILE|ENFILE/i, 'too many open files'],
];

/** Describes a disk error that may clear up, such as a full disk. Returns undefined for any other error. */
export function transientDiskProblem(error: unknown): string | undefined {
  if (isOverQuota(error)) return QUOTA_EXCEEDED;
  return PROBLEMS.find(([pattern]) => pattern.test(messageOf(error)))?.[1];
}

/** Whether `error` reports a full disk or an exceeded quota. */
export function isOutOfSpace(error: unknown): boolean {
  const problem = transientDiskProblem(error);
  return problem === NO_SPACE || problem === QUOTA_EXCEEDED;
}

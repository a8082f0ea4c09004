/**
 * How much room the disk of a LevelDB folder has left. Writing stops while there is still a reserve: LevelDB needs room
 * to merge its files. What it takes to open the folder again is laid aside in a file of its own as soon as room is short,
 * because others may fill the disk too, and a server that cannot start serves nobody.
 */

import { open, readdir, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { SpacePriority } from '@holdfast/core/storage/engine/engine';
import { isOverQuota, QUOTA_EXCEEDED } from '../process/quota-error.ts';

const MIB = 1024 * 1024;

/** Sizes that go with the disk. */
export type Sizes = {
  /** Of LevelDB's log and of its tables, bytes. Merging takes about ten times as much for a moment. */
  readonly table: number;
  /** What stays free when clients write, bytes. */
  readonly reserve: number;
};

const SMALL_DISK_BYTES: number = 2048 * MIB;

export function sizesFor(diskBytes: number): Sizes {
  if (diskBytes >= SMALL_DISK_BYTES) return { table: 16 * MIB, reserve: 128 * MIB };
  return { table: 2 * MIB, reserve: Math.min(32 * MIB, diskBytes / 4) };
}

/** What is urgent may use the reserve down to this part of it. */
const URGENT_PART = 1 / 4;
/**
 * Most that LevelDB writes in one merge with small tables: those of its first level, and the 10 MiB of its second. It
 * removes the old ones only afterwards. The reserve of a disk under 128 MiB is smaller than that.
 */
const MERGE_BYTES_MAX = 24 * MIB;
/** For how long an answer of the file system is good, while others do not write much beside us, ms. */
const FRESH_MS = 100;
/** With so much room, commits go on for this long while a new answer is fetched. Waiting for it would show in their p99. */
const AMPLE_BYTES: number = 4096 * MIB;
const AMPLE_FRESH_MS = 500;
export const SPARE_FILE = 'room.spare';
const PROBE_FILE = 'room.probe';

/** What stays free when clients write: the reserve, or the room to merge `stored` bytes of data where that is more. */
export function keptFree(reserve: number, stored: number): number {
  return Math.max(reserve, Math.min(stored, MERGE_BYTES_MAX) + reserve * URGENT_PART);
}

/** Bytes of the disk under `folder`; infinite when its file system does not tell. */
export async function diskBytes(folder: string): Promise<number> {
  const facts = await statfs(folder).catch(() => undefined);
  return facts === undefined || facts.blocks === 0 ? Number.POSITIVE_INFINITY : facts.blocks * facts.bsize;
}

/** A file that holds the room of a start on a full disk. The databases of a store open one by one, so they share it. */
export class Spare {
  readonly #folder: string;
  #isLaid = false;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** On a disk that is full already, it takes as much as there is. */
  async lay(): Promise<void> {
    if (this.#isLaid) return;
    this.#isLaid = true;
    const { table } = sizesFor(await diskBytes(this.#folder));
    await fill(join(this.#folder, SPARE_FILE), 2 * table).catch(() => undefined);
  }

  /** Frees its room. Whether there was any. */
  use(): Promise<boolean> {
    this.#isLaid = false;
    return removed(join(this.#folder, SPARE_FILE));
  }
}

export class Room {
  readonly #folder: string;
  readonly #sizes: Sizes;
  #free = 0;
  /** What has to stay free when clients write: the reserve, or the room of a merge where that is more. */
  #kept: number;
  #asked = Number.NEGATIVE_INFINITY;
  #isAsking = false;

  constructor(folder: string, sizes: Sizes) {
    this.#folder = folder;
    this.#sizes = sizes;
    this.#kept = sizes.reserve;
  }

  /**
   * Whether `bytes` more fit above the reserve. They count as written when they do. `tableBytes` tells the size of the
   * tables in use, without those that a merge is writing.
   */
  async takes(bytes: number, need: SpacePriority, tableBytes?: () => Promise<number>): Promise<boolean> {
    const ageMs = performance.now() - this.#asked;
    const isAmple = ageMs <= AMPLE_FRESH_MS && this.#free - bytes >= AMPLE_BYTES;
    if (!isAmple && (ageMs > FRESH_MS || !this.#fits(bytes, need))) await this.#ask(tableBytes);
    else if (ageMs > FRESH_MS) this.#askInBackground(tableBytes);
    if (!this.#fits(bytes, need)) return false;
    this.#free -= bytes;
    return true;
  }

  /** Whether so little is left that the folder should be ready for a start without room. */
  isShort(): boolean {
    return this.#free < 2 * this.#kept;
  }

  /** Whether the folder could be opened again now. Only a write finds out about quotas. */
  async takesStart(): Promise<boolean> {
    const path = join(this.#folder, PROBE_FILE);
    try {
      await fill(path, (await logBytes(this.#folder)) + MIB);
      return true;
    } catch {
      return false;
    } finally {
      await removed(path);
    }
  }

  #fits(bytes: number, need: SpacePriority): boolean {
    return this.#free - bytes >= (need === 'urgent' ? this.#sizes.reserve * URGENT_PART : this.#kept);
  }

  /** After a failure the answer ages, until a commit asks itself. */
  #askInBackground(tableBytes?: () => Promise<number>): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const ended = () => {
      this.#isAsking = false;
    };
    this.#ask(tableBytes).then(ended, ended);
  }

  async #ask(tableBytes?: () => Promise<number>): Promise<void> {
    const facts = await statfs(this.#folder).catch(() => undefined);
    this.#asked = performance.now();
    // Some file systems tell nothing; there the write itself has to find out.
    const unknown = facts === undefined || facts.blocks === 0;
    this.#free = unknown ? Number.POSITIVE_INFINITY : facts.bavail * facts.bsize;
    if (unknown || keptFree(this.#sizes.reserve, MERGE_BYTES_MAX) === this.#sizes.reserve) return;
    const stored = await bytesOf(this.#folder, '.ldb');
    const used = Math.min(stored, (await tableBytes?.()) ?? stored);
    // A merge under way gives back as much as it takes.
    this.#free += stored - used;
    this.#kept = keptFree(this.#sizes.reserve, used + (await logBytes(this.#folder)));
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
  const file = await open(path, 'w', 0o600);
  try {
    // Not zeros, which some file systems do not store.
    const block = Buffer.alloc(MIB, 'room for the storage ');
    for (let written = 0; written < bytes; written += block.length) await file.writeFile(block);
    await file.sync();
  } finally {
    await file.close();
  }
}

async function removed(path: string): Promise<boolean> {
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

/** Why the disk takes no writes now, when `error` says that it may take them later. */
export function passingProblem(error: unknown): string | undefined {
  if (isOverQuota(error)) return QUOTA_EXCEEDED;
  return PROBLEMS.find(([pattern]) => pattern.test(messageOf(error)))?.[1];
}

/** Whether freeing space helps. */
export function isOutOfSpace(error: unknown): boolean {
  const problem = passingProblem(error);
  return problem === NO_SPACE || problem === QUOTA_EXCEEDED;
}

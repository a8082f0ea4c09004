/**
 * Rotates an audit file by size, and deletes old entries from its rotated files, so that all of them stay within `audit_log_max_size` and
 * leave the file system a reserve.
 */
import type { Stats } from 'node:fs';
import { lstat, rename, rm, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import type { Log, Metrics } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { SizeLimit } from '../config/size-limit.ts';
import { enoughBytes } from '../raft/member/disk-space.ts';
import { STRANGERS } from './line-owner.ts';
import { type Rotated, RotatedFiles } from './rotated-files.ts';

export type RotationSettings = {
  readonly limit: SizeLimit;
  /** The storage's folder. Its file system must keep space for the storage's writes. */
  readonly dataFolder: string | undefined;
  readonly log: Log;
};

const MIB = 1024 * 1024;
/** The limit is divided among about this many files. */
const FILES = 16;
const RESERVE = { part: 0.1, bytesMax: 2048 * MIB, besideDataBytes: 32 * MIB } as const;
/**
 * An allowance is the number of bytes that may be written before free space is measured again. It expires after this long,
 * because other programs write to the file system too.
 */
const ALLOWANCE_MS = 1000;
const FILE_BYTES_MIN = MIB / FILES;
/**
 * Old entries are deleted in the background, ahead of the need. A write that finds the limit reached waits this long for that,
 * and then exceeds the limit: after a start, every rotated file has to be read first.
 */
const PRUNE_WAIT_MS_MAX = 1000;

/** `fileMax` is the size at which the open file is rotated. The others are the bytes that the limit and the disk still allow. */
type Room = {
  readonly files: readonly Rotated[];
  readonly rotatedBytes: number;
  readonly fileMax: number;
  readonly underLimit: number;
  readonly onDisk: number;
};

/** The rotation state of one path. */
export class Rotation {
  readonly path: string;
  readonly #settings: RotationSettings;
  readonly #metrics: Metrics | undefined;
  readonly #rotated: RotatedFiles;
  /** `until` is monotonic. */
  #allowance: { bytes: number; readonly until: number } | undefined;
  /** The last listing of the rotated files. Undefined when they may have changed. */
  #files: readonly Rotated[] | undefined;
  /** The size of the write that needs room next. */
  #wanted = 0;
  /** Never rejects. */
  #pruning: Promise<void> | undefined;
  #isStopped = false;

  constructor(place: string, settings: RotationSettings, metrics?: Metrics) {
    this.path = place;
    this.#settings = settings;
    this.#metrics = metrics;
    this.#rotated = new RotatedFiles(place);
  }

  /** Forgets what was measured, because the path may lead to another file now. */
  reopened(): void {
    this.#allowance = this.#files = undefined;
  }

  /** Ends the deletion that may be running. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#awaitPruning();
  }

  /** Counts `bytes` against the allowance. Returns false if `freeSpaceFor` has to be called first. */
  take(bytes: number): boolean {
    const allowance = this.#allowance;
    if (allowance === undefined || bytes > allowance.bytes || performance.now() > allowance.until)
      return false;
    allowance.bytes -= bytes;
    return true;
  }

  /**
   * Rotates and deletes files until `bytes` fit. Returns false if the file `open` is no longer at its path, which has to be
   * reopened. Throws Fault if the file system has no space.
   */
  async freeSpaceFor(open: Stats, bytes: number): Promise<boolean> {
    const found = await lstat(this.path).catch(() => undefined);
    if (found?.ino !== open.ino || found.dev !== open.dev) return false;
    let room = await this.#room(open);
    if (bytes > room.onDisk + room.rotatedBytes) throw this.#noSpace();
    if (open.size > 0 && open.size + bytes > room.fileMax) {
      await this.#rotate();
      return false;
    }
    this.#wanted = bytes;
    if (aheadOf(room) < bytes) {
      this.#pruning ??= this.#prune().finally(() => {
        this.#pruning = undefined;
      });
    }
    if (Math.min(room.underLimit, room.onDisk) < bytes) {
      await (room.onDisk < bytes ? this.#pruning : this.#awaitPruning());
      room = await this.#room(open);
      if (room.onDisk < bytes) throw this.#noSpace();
    }
    const free = this.#pruning === undefined ? aheadOf(room) : Math.min(room.underLimit, room.onDisk);
    const left = Math.min(room.fileMax - open.size, free) - bytes;
    this.#allowance = { bytes: left, until: performance.now() + ALLOWANCE_MS };
    return true;
  }

  async #awaitPruning(): Promise<void> {
    const timer = new AbortController();
    await Promise.race([this.#pruning, pause(PRUNE_WAIT_MS_MAX, undefined, timer).catch(() => undefined)]);
    timer.abort();
  }

  #noSpace(): Fault {
    return new Fault(`could not write to ${this.path}: no space left on device, above its reserve`);
  }

  async #room(open: Pick<Stats, 'dev' | 'size'>, listed = this.#files): Promise<Room> {
    const files = listed ?? (await this.#rotated.list());
    if (this.#pruning === undefined) this.#files = files;
    const { total, spare } = await this.#measure(open.dev);
    const rotatedBytes = files.reduce((sum, { size }) => sum + size, 0);
    const held = rotatedBytes + open.size;
    // Where the disk allows less than the limit, files are smaller, because only rotated ones can be trimmed.
    const fileMax = Math.max(Math.min(total, held + spare) / FILES, FILE_BYTES_MIN);
    return { files, rotatedBytes, fileMax, underLimit: total - held, onDisk: spare };
  }

  /** Measures the file system. `spare` is the free space above the reserve. */
  async #measure(device: number): Promise<{ readonly total: number; readonly spare: number }> {
    const { limit, dataFolder } = this.#settings;
    const { blocks, bavail, bsize } = await statfs(dirname(this.path));
    const size = blocks * bsize;
    if (size === 0 && 'percent' in limit)
      throw new Fault(`the file system of ${this.path} reports no size: set audit_log_max_size in bytes`);
    const data = dataFolder === undefined ? undefined : await stat(dataFolder).catch(() => undefined);
    const reserve = Math.max(
      Math.min(RESERVE.part * size, RESERVE.bytesMax),
      data?.dev === device ? enoughBytes(size) + RESERVE.besideDataBytes : 0,
    );
    return {
      total: 'bytes' in limit ? limit.bytes : (size * limit.percent) / 100,
      spare: size === 0 ? Number.POSITIVE_INFINITY : bavail * bsize - reserve,
    };
  }

  async #rotate(): Promise<void> {
    for (let time = Date.now(); ; time++) {
      const name = `${this.path}.${new Date(time).toISOString().replace(/[-:.]/g, '')}`;
      if ((await lstat(name).catch(() => undefined)) === undefined) return rename(this.path, name);
    }
  }

  /** Deletes old entries until the next write fits, with half a file to spare. */
  async #prune(): Promise<void> {
    const { log } = this.#settings;
    try {
      for (let failures = 0; !this.#isStopped;) {
        // In this order, a file that is rotated meanwhile is not counted twice.
        const files = await this.#rotated.list();
        const size = (await lstat(this.path).catch(() => undefined))?.size ?? 0;
        this.#files = undefined;
        const room = await this.#room({ dev: (await stat(dirname(this.path))).dev, size }, files);
        const [oldest] = room.files;
        const isInVain = this.#wanted > room.onDisk + room.rotatedBytes;
        if (oldest === undefined || isInVain || aheadOf(room) >= this.#wanted) return;
        if (room.onDisk < room.underLimit)
          log.write('warn', 'deleting old audit entries early, because their disk is nearly full', {
            path: this.path,
          });
        try {
          this.#report(await this.#rotated.trim(room.files, room.fileMax));
          failures = 0;
        } catch (error) {
          // The first failure may be a race with logrotate. After the second, the disk has no space for the entries to keep.
          if (++failures < 2) continue;
          log.write('warn', 'could not trim a rotated audit file, so the oldest is deleted', {
            path: oldest.path,
            error: messageOf(error),
          });
          await rm(oldest.path, { force: true });
        }
      }
    } catch (error) {
      log.write('error', 'could not delete old audit entries', { path: this.path, error: messageOf(error) });
    } finally {
      this.#files = undefined;
    }
  }

  #report(lost: ReadonlyMap<string, number>): void {
    for (const [owner, bytes] of lost) {
      const kind = owner === STRANGERS ? 'unauthorized' : 'authorized';
      this.#metrics?.increment('holdfast.audit.deleted_bytes', bytes, { kind });
    }
    const [owner = '', bytes = 0] = [...lost].sort((a, b) => b[1] - a[1])[0] ?? [];
    this.#settings.log.write('info', 'deleted old audit entries', { path: this.path, most_of: owner, bytes });
  }
}

/** The bytes that may be written before the deletion of old entries should begin. */
function aheadOf({ underLimit, onDisk, fileMax }: Room): number {
  return Math.min(underLimit, onDisk) - fileMax / 2;
}

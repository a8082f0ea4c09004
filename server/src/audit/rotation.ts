/**
 * Rotates an audit file by size, and deletes its oldest rotated files, so that all of them stay within `audit_log_max_size` and
 * leave the file system a reserve.
 */
import type { Stats } from 'node:fs';
import { lstat, readdir, rename, rm, stat, statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { SizeLimit } from '../config/size-limit.ts';
import { enoughBytes } from '../raft/member/disk-space.ts';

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
/** The suffix of a rotated file: a timestamp from this server, or a number or date from logrotate. */
const ROTATED = /^(?:\.\d{8}T\d{9}Z|\.\d+|-\d{8,10})(?:\.gz)?$/;

type Rotated = { readonly path: string; readonly size: number; readonly mtimeMs: number };

/** The rotation state of one open file. */
export class Rotation {
  readonly #path: string;
  readonly #settings: RotationSettings;
  /** `until` is monotonic. Undefined until the rotated files have been counted. */
  #allowance: { bytes: number; readonly until: number } | undefined;

  constructor(place: string, settings: RotationSettings) {
    this.#path = place;
    this.#settings = settings;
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
    const found = await lstat(this.#path).catch(() => undefined);
    if (found?.ino !== open.ino || found.dev !== open.dev) return false;
    const { total, spare } = await this.#measure(open.dev);
    const fileMax = total / FILES;
    if (open.size > 0 && open.size + bytes > fileMax) {
      await this.#rotate();
      return false;
    }
    const isCounted = this.#allowance !== undefined && spare >= bytes;
    const freed = isCounted ? 0 : await this.#prune(total - Math.max(fileMax, bytes), bytes - spare);
    const left = Math.min(fileMax - open.size, spare + freed) - bytes;
    this.#allowance = { bytes: left, until: performance.now() + ALLOWANCE_MS };
    return true;
  }

  /** Measures the file system. `spare` is the free space above the reserve. */
  async #measure(device: number): Promise<{ readonly total: number; readonly spare: number }> {
    const { limit, dataFolder } = this.#settings;
    const { blocks, bavail, bsize } = await statfs(this.#path);
    const size = blocks * bsize;
    if (size === 0 && 'percent' in limit)
      throw new Fault(`the file system of ${this.#path} reports no size: set audit_log_max_size in bytes`);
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
      const name = `${this.#path}.${new Date(time).toISOString().replace(/[-:.]/g, '')}`;
      if ((await lstat(name).catch(() => undefined)) === undefined) return rename(this.#path, name);
    }
  }

  /**
   * Deletes rotated files until at most `keptMax` bytes remain and at least `needed` are freed. Deletes nothing if that is
   * impossible.
   */
  async #prune(keptMax: number, needed: number): Promise<number> {
    const files = await this.#rotated();
    const kept = files.reduce((sum, { size }) => sum + size, 0);
    if (needed > kept)
      throw new Fault(`could not write to ${this.#path}: no space left on device, above its reserve`);
    let freed = 0;
    for (const { path, size } of files) {
      const isWithinLimit = kept - freed <= keptMax;
      if (isWithinLimit && freed >= needed) break;
      await rm(path, { force: true });
      freed += size;
      if (isWithinLimit)
        this.#settings.log.write('warn', 'deleted a rotated audit file, because its disk is nearly full', {
          path,
        });
    }
    return freed;
  }

  /** Lists the rotated files, oldest first. */
  async #rotated(): Promise<readonly Rotated[]> {
    const [folder, own] = [dirname(this.#path), basename(this.#path)];
    const files: Rotated[] = [];
    for (const name of (await readdir(folder)).sort()) {
      if (!name.startsWith(own) || !ROTATED.test(name.slice(own.length))) continue;
      const path = join(folder, name);
      const facts = await lstat(path).catch(() => undefined);
      if (facts?.isFile()) files.push({ path, size: facts.size, mtimeMs: facts.mtimeMs });
    }
    return files.sort((a, b) => a.mtimeMs - b.mtimeMs);
  }
}

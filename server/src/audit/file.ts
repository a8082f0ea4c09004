/**
 * The `file` audit device, which appends one line per entry. It refuses executable files and files with a second hard link.
 * `place` is the resolved path that a device writes to, and `takesBlocks` means that one write may contain several lines.
 */

import { writeFile } from 'node:fs';
import { constants, type FileHandle, lstat, open, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { getSystemErrorMessage } from 'node:util';
import type { Metrics } from '@holdfast/core/base/env';
import { Mutex } from '@holdfast/core/base/mutex';
import { slicesOf } from '@holdfast/core/base/pace';
import { badRequest, Fault } from '@holdfast/core/base/refusal';
import { SingleFlight } from '@holdfast/core/base/single-flight';
import { type AuditDevice, Congested } from '@holdfast/core/model/audit/device';
import { reportAuditDisk } from '../disk-metrics.ts';
import { isOverQuota, QUOTA_EXCEEDED } from '../process/quota-error.ts';
import { Backlog } from './backlog.ts';
import { DiskShares } from './disk-shares.ts';
import { isJournal, requireJournalSpace } from './journal.ts';
import { Rotation, type RotationSettings } from './rotation.ts';
import { pipeDevice, standardDevice } from './streams.ts';
import { type PathRules, resolveTarget } from './target.ts';

export type FileRules = PathRules & {
  readonly rotation?: RotationSettings | undefined;
  /** Receives the gauges of the file's disk, and what rotation deletes. */
  readonly metrics?: Metrics;
};

/** How often one write may reopen the file. More than once, because the file found at the path may itself be due for rotation. */
const REOPENS_MAX = 2;

/** Opens in progress, by path. */
const OPENS = new SingleFlight<AuditDevice>();

/**
 * Opens `path` for appending, and creates it and its folders if they are missing. A named pipe or a standard stream is used as it
 * is. `mode` sets the file's permissions; undefined keeps those of an existing file. Throws Refusal 400 for a path that is not
 * allowed, and Fault for a file system error.
 */
export function openFileDevice(
  path: string,
  mode: number | undefined,
  rules: FileRules,
): Promise<AuditDevice> {
  return OPENS.queue(path, () => openTarget(path, mode, rules));
}

/**
 * Opens a standard stream. If the server rotates its audit logs and the stream goes to journald, writes fail while the journal's
 * disk is full.
 */
export function openStream(name: 'stdout' | 'stderr', { rotation }: FileRules): AuditDevice {
  return rotation && isJournal(name) ? requireJournalSpace(standardDevice(name)) : standardDevice(name);
}

async function openTarget(path: string, mode: number | undefined, rules: FileRules): Promise<AuditDevice> {
  const target = await resolveTarget(path, rules);
  if (target.kind !== 'file') return openStream(target.kind, rules);
  if ((await lstat(target.path).catch(() => undefined))?.isFIFO() === true) return pipeDevice(target.path);
  const device = new FileDevice(path, mode, rules);
  await device.reopen();
  return device;
}

type PendingLine = {
  readonly line: string;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
};

class FileDevice implements AuditDevice {
  readonly takesBlocks = true;
  readonly #path: string;
  readonly #mode: number | undefined;
  readonly #rules: FileRules;
  #file: OpenFile | undefined;
  #waiting: PendingLine[] = [];
  readonly #backlog = new Backlog();
  /** One of these two bounds what an owner takes. Both outlast a reopening of the same path. */
  #rotation: Rotation | undefined;
  #shares: DiskShares | undefined;
  #stopGauges: (() => void) | undefined;
  /** Serializes the operations on the file. */
  readonly #work = new Mutex();

  constructor(path: string, mode: number | undefined, rules: FileRules) {
    this.#path = path;
    this.#mode = mode;
    this.#rules = rules;
  }

  get place(): string | undefined {
    return this.#file?.place;
  }

  get shares(): DiskShares | undefined {
    return this.#shares?.isScarce ? this.#shares : undefined;
  }

  write(line: string): Promise<void> {
    // Start the gauges at the first write, because a probe opens the device only briefly.
    this.#stopGauges ??= this.#rules.metrics && reportAuditDisk(this.#rules.metrics, dirname(this.#path));
    if (!this.#backlog.add(line)) return Promise.reject(new Congested('audit file is too slow'));
    return new Promise((resolveLine, reject) => {
      this.#waiting.push({ line, resolve: resolveLine, reject });
      if (this.#waiting.length === 1) void this.#work.run(() => this.#flush());
    });
  }

  /** Throws Fault if the file's disk is full. It writes nothing. */
  async checkFreeSpace(): Promise<void> {
    const { place: target = '/dev/null' } = this;
    const disk = target === '/dev/null' ? undefined : await statfs(target).catch(() => undefined);
    // Some file systems report no sizes. Root may use the reserved blocks.
    if (disk?.blocks && (process.geteuid?.() === 0 ? disk.bfree : disk.bavail) === 0)
      throw new Fault(`could not write to ${this.#path}: no space left on device`);
  }

  reopen(): Promise<void> {
    return this.#work.run(async () => {
      await this.#open();
    });
  }

  close(): Promise<void> {
    this.#stopGauges?.();
    return this.#work.run(async () => {
      await this.#drop();
      await this.#rotation?.stop();
    });
  }

  async #flush(): Promise<void> {
    // Let the requests that are ready add their lines first: a round trip to the thread pool costs more than a line.
    await new Promise((next) => process.nextTick(next));
    const lines = this.#waiting;
    this.#waiting = [];
    try {
      await this.#append(lines.reduce((text, { line }) => `${text}${line}\n`, ''));
      for (const { resolve: resolveLine } of lines) resolveLine();
    } catch (cause) {
      const error =
        cause instanceof Fault
          ? cause
          : new Fault(`could not write to ${this.#path}: ${reasonOf(cause)}`, cause);
      for (const { reject } of lines) reject(error);
    }
    for (const { line } of lines) this.#backlog.remove(line);
  }

  /** Appends a block. After a failure it reopens the file and retries once, because the file may have been moved to another disk. */
  async #append(block: string): Promise<void> {
    try {
      await this.#appendOnce(block);
    } catch {
      await this.#open();
      await this.#appendOnce(block);
    }
  }

  async #appendOnce(block: string): Promise<void> {
    if (this.#file === undefined) throw new Fault('audit file is closed');
    try {
      const file = this.#rotation
        ? await this.#withFreeSpace(this.#file, Buffer.byteLength(block))
        : this.#file;
      this.#shares?.count(block.length);
      await writeWhole(file.handle.fd, file.torn ? `\n${block}` : block);
      file.torn = false;
    } catch (error) {
      // The block may be partly written. Reopening the file detects that.
      await this.#drop();
      throw error;
    }
  }

  /** Frees space for `bytes` if needed. Returns `file`, or its successor after a rotation. */
  async #withFreeSpace(file: OpenFile, bytes: number, reopens = REOPENS_MAX): Promise<OpenFile> {
    const [rotation, { handle }] = [this.#rotation, file];
    if (!rotation || rotation.take(bytes) || (await rotation.freeSpaceFor(await handle.stat(), bytes)))
      return file;
    if (reopens === 0) throw new Fault(`${this.#path} is replaced whenever it is opened`);
    return this.#withFreeSpace(await this.#open(), bytes, reopens - 1);
  }

  async #open(): Promise<OpenFile> {
    await this.#drop();
    const file = await openAppending(this.#path, this.#mode, this.#rules);
    this.#file = file;
    const { place: path } = file;
    const { rotation, metrics } = this.#rules;
    if ((this.#rotation ?? this.#shares)?.path !== path) {
      const isFile = path !== '/dev/null';
      this.#rotation = isFile && rotation ? new Rotation(path, rotation, metrics) : undefined;
      this.#shares = isFile && !rotation ? new DiskShares(path) : undefined;
    }
    this.#rotation?.reopened();
    await this.#shares?.measure();
    return file;
  }

  async #drop(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.handle.close();
  }
}

/** Characters that are encoded in one step. The line for a LIST of 100,000 names has eight million. */
const STEP_CHARACTERS: number = 256 * 1024;

/** Writes in the thread pool, so that a hung disk blocks only the requests that wait for their lines. */
async function writeWhole(fd: number, text: string): Promise<void> {
  for (const part of slicesOf(text, STEP_CHARACTERS)) {
    await new Promise<void>((resolve, reject) =>
      writeFile(fd, part, (error) => (error ? reject(error) : resolve())),
    );
  }
}

type OpenFile = {
  readonly handle: FileHandle;
  /** The file's path, with symbolic links resolved. */
  readonly place: string;
  /** The file ends with a partial line, left by a full disk or a crash, and needs a line break first. */
  torn: boolean;
};

async function openAppending(path: string, mode: number | undefined, rules: FileRules): Promise<OpenFile> {
  const found = await resolveTarget(path, rules);
  if (found.kind !== 'file')
    throw badRequest('audit file has become a stream; disable and enable the device');
  const target = found.path;
  const { O_APPEND, O_WRONLY, O_CREAT, O_NOFOLLOW, O_NONBLOCK } = constants;
  // O_NONBLOCK: opening a named pipe without a reader must fail, not wait.
  const flags = O_APPEND | O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK;
  const handle = await open(target, flags, mode ?? 0o600).catch((cause: NodeJS.ErrnoException) => {
    throw new Fault(`could not open ${target}: ${reasonOf(cause)}`, cause);
  });
  try {
    const stats = await handle.stat();
    const isNull = target === '/dev/null';
    if (!stats.isFile() && !isNull) {
      throw badRequest('audit file is not a regular file, a named pipe, /dev/stdout or /dev/stderr');
    }
    if ((stats.mode & 0o111) !== 0 && !isNull) throw badRequest('audit file has executable permissions');
    if (stats.nlink > 1) throw badRequest('audit file has a second name (hard link)');
    if (mode !== undefined && stats.isFile()) await handle.chmod(mode);
    return {
      handle,
      place: target,
      torn: stats.size > 0 && (await lastByte(target, stats.size)) !== LINE_BREAK,
    };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** The operating system's description of an error, such as "no space left on device". */
function reasonOf(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  if (isOverQuota(cause)) return QUOTA_EXCEEDED;
  return 'errno' in cause && typeof cause.errno === 'number'
    ? getSystemErrorMessage(cause.errno)
    : cause.message;
}

const LINE_BREAK = 10;

async function lastByte(path: string, size: number): Promise<number | undefined> {
  await using file = await open(path, 'r').catch(() => undefined);
  if (file === undefined) return undefined;
  const { bytesRead, buffer } = await file.read(Buffer.alloc(1), 0, 1, size - 1);
  return bytesRead === 1 ? buffer[0] : undefined;
}

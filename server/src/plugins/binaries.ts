/**
 * Verifies the plugin binaries in `plugin_directory`: path, owner, mode and SHA-256. The checks are made on an open descriptor,
 * which is then executed, so the file cannot be swapped in between.
 */
import { createHash } from 'node:crypto';
import { type BigIntStats, constants, fstatSync, statSync } from 'node:fs';
import { access, type FileHandle, open, readlink, realpath, stat } from 'node:fs/promises';
import { isAbsolute, join, sep } from 'node:path';
import type { BinaryProblem, PluginBinary } from '@holdfast/core/base/plugins';
import { SingleFlight } from '@holdfast/core/base/single-flight';
import type { PluginConfig } from '../config/plugin-settings.ts';

/** Hashed in one turn of the event loop: about a millisecond. */
const STEP_BYTES = 512 * 1024;
/**
 * A hash is cached only for a file that is older than this. File times are coarse, so a younger file could change again and keep
 * its time.
 */
const SETTLED_MS = 2000;
const HASHES_MAX = 1024;

/** Whether a binary can be executed through its descriptor, in /proc/self/fd. */
export const RUNS_DESCRIPTORS: boolean = process.platform === 'linux';

export type VerifiedBinary = {
  /** The caller closes it. */
  readonly file: FileHandle;
  readonly path: string;
  readonly isScript: boolean;
  /** Throws Error if the file has changed since it was opened. */
  requireUnchanged(): void;
};

class Unusable extends Error {
  readonly kind: BinaryProblem['kind'];
  constructor(kind: BinaryProblem['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

export class Binaries {
  readonly #config: PluginConfig;
  /** Cached hashes, by `stampOf` the file. */
  readonly #hashes = new Map<string, string>();
  readonly #flights = new SingleFlight<BinaryProblem | undefined>();
  readonly #opening = new SingleFlight<VerifiedBinary>();

  constructor(config: PluginConfig) {
    this.#config = config;
  }

  /** Returns why a binary cannot be run, or undefined if it can. It may use a cached hash. */
  check(binary: PluginBinary): Promise<BinaryProblem | undefined> {
    return this.#flights.share(`${binary.sha256} ${binary.command}`, () =>
      this.#openSerially(binary, true).then(
        ({ file }) => file.close().then(() => undefined),
        ({ kind, message }: Unusable) => ({ kind, message }),
      ),
    );
  }

  /** Opens and verifies a binary, and always hashes it. Rejects with a message that may be shown to clients. */
  open(binary: PluginBinary): Promise<VerifiedBinary> {
    return this.#openSerially(binary, false);
  }

  /** Opens one file at a time, so that a hung volume blocks only one thread of the pool. */
  async #openSerially(binary: PluginBinary, usesCachedHash: boolean): Promise<VerifiedBinary> {
    try {
      return await this.#opening.queue('', () => this.#verify(binary, usesCachedHash));
    } catch (error) {
      if (error instanceof Unusable) throw error;
      const { code } = error as NodeJS.ErrnoException;
      throw code === 'ENOENT' || code === 'ENOTDIR'
        ? new Unusable('missing', `"${binary.command}" is not in plugin_directory`)
        : new Unusable('refused', `"${binary.command}" cannot be read (${code})`);
    }
  }

  async #verify({ command, sha256 }: PluginBinary, usesCachedHash: boolean): Promise<VerifiedBinary> {
    const refuse = (why: string, kind: BinaryProblem['kind'] = 'refused'): never => {
      throw new Unusable(kind, `"${command}" ${why}`);
    };
    if (isAbsolute(command))
      refuse('is an absolute path: give only the name of the file in plugin_directory');
    if (command.split(sep).includes('..')) refuse('is outside plugin_directory');
    const directory = await realpath(this.#config.directory);
    const path = await realpath(join(directory, command));
    if (!path.startsWith(join(directory, sep))) refuse('is outside plugin_directory');
    this.#requireOwnerAndMode('plugin_directory', await stat(directory, { bigint: true }));
    // Opening a named pipe would wait for a writer.
    const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const stats = await file.stat({ bigint: true });
      if (!stats.isFile()) refuse('is not a regular file');
      const opened = RUNS_DESCRIPTORS
        ? await readlink(`/proc/self/fd/${file.fd}`).catch(() => refuse('cannot run without /proc'))
        : path;
      if (opened !== path) refuse('changed while it was verified');
      this.#requireOwnerAndMode(`"${command}"`, stats);
      await access(path, constants.X_OK).catch(() => refuse('is not executable', 'not-executable'));
      const stamp = stampOf(stats);
      const found = (usesCachedHash && this.#hashes.get(stamp)) || (await this.#hash(file, stats));
      if (found !== sha256.toLowerCase())
        throw new Unusable('checksum', `checksums did not match: "${command}" has SHA-256 ${found}`);
      const { buffer } = await file.read(Buffer.alloc(2), 0, 2, 0);
      const requireUnchanged = () => {
        const now = RUNS_DESCRIPTORS
          ? fstatSync(file.fd, { bigint: true })
          : statSync(path, { bigint: true });
        if (stampOf(now) !== stamp) refuse('changed while it was verified');
      };
      return { file, path, isScript: buffer.toString() === '#!', requireUnchanged };
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  async #hash(file: FileHandle, stats: BigIntStats): Promise<string> {
    const isSettled = Math.abs(Date.now() - Number(stats.ctimeMs)) > SETTLED_MS;
    const hash = await sha256Of(file);
    if (this.#hashes.size >= HASHES_MAX) this.#hashes.clear();
    if (isSettled) this.#hashes.set(stampOf(stats), hash);
    return hash;
  }

  #requireOwnerAndMode(what: string, stats: BigIntStats): void {
    const { uid, mode } = this.#config;
    if (uid !== undefined && Number(stats.uid) !== uid)
      throw new Unusable('refused', `${what} is owned by user ${stats.uid}, but plugin_file_uid is ${uid}`);
    const found = Number(stats.mode) & 0o777;
    if (mode !== undefined && found !== mode)
      throw new Unusable(
        'refused',
        `${what} has mode ${found.toString(8)}, but plugin_file_permissions is ${mode.toString(8)}`,
      );
  }
}

export async function sha256Of(file: FileHandle): Promise<string> {
  const hash = createHash('sha256');
  const buffer = Buffer.allocUnsafe(STEP_BYTES);
  for (let at = 0; ;) {
    const { bytesRead } = await file.read(buffer, 0, STEP_BYTES, at);
    if (bytesRead === 0) return hash.digest('hex');
    hash.update(buffer.subarray(0, bytesRead));
    at += bytesRead;
  }
}

/** Identifies a version of a file. Unlike the modification time, the change time cannot be set. */
function stampOf({ dev, ino, size, ctimeNs }: BigIntStats): string {
  return `${dev} ${ino} ${size} ${ctimeNs}`;
}

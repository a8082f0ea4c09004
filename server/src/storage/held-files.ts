/**
 * LevelDB deletes merged files while it holds the lock that every read needs, and the kernel takes up to 100 ms to free them.
 * A file that is still open is freed only when it is closed. So the engine keeps the files of its folder open, and closes
 * the deleted ones on the thread pool.
 */
import { type FileHandle, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { backoffMs } from '@holdfast/api/retry';
import { Mutex } from '@holdfast/core/base/mutex';

const POLL_INTERVAL_MS = 500;
/** The polling interval doubles up to this while nothing changes. Polling never stops, because reads alone also start compactions. */
const IDLE_INTERVAL_MS_MAX = 32_000;
/** The most files that are kept open. The newest are chosen, because LevelDB merges them first. */
const FILES_MAX = 1000;

export class HeldFiles {
  readonly #folder: string;
  readonly #list: typeof newestFiles;
  readonly #held = new Map<string, FileHandle>();
  #timer: NodeJS.Timeout | undefined;
  #pauseMs = 0;
  readonly #changes = new Mutex();

  constructor(folder: string, list = newestFiles) {
    this.#list = list;
    this.#folder = folder;
  }

  /** Starts holding the files, and polls at the shortest interval because they are expected to change. */
  hold(): void {
    if (this.#pauseMs !== POLL_INTERVAL_MS) this.#schedulePoll(POLL_INTERVAL_MS);
  }

  /** Closes all files, which frees the disk space of the deleted ones. */
  release(): Promise<void> {
    clearTimeout(this.#timer);
    this.#pauseMs = 0;
    return this.#changes.run(() => this.#holdOnly([]));
  }

  #schedulePoll(ms: number): void {
    clearTimeout(this.#timer);
    this.#pauseMs = ms;
    this.#timer = setTimeout(() => this.#poll(), ms).unref();
  }

  #poll(): void {
    this.#schedulePoll(backoffMs(1, this.#pauseMs, IDLE_INTERVAL_MS_MAX));
    void this.#changes.run(async () => {
      const files = await this.#list(this.#folder);
      const changed = files.length !== this.#held.size || files.some((file) => !this.#held.has(file));
      if (changed && this.#pauseMs > 0) this.hold();
      await this.#holdOnly(files);
    });
  }

  async #holdOnly(files: readonly string[]): Promise<void> {
    for (const file of files.filter((one) => !this.#held.has(one))) {
      const handle = await open(join(this.#folder, file)).catch(() => undefined);
      if (handle !== undefined) this.#held.set(file, handle);
    }
    const wanted = new Set(files);
    for (const [file, handle] of this.#held) {
      if (wanted.has(file)) continue;
      this.#held.delete(file);
      await handle.close().catch(() => undefined);
    }
  }
}

async function newestFiles(folder: string): Promise<readonly string[]> {
  return (await readdir(folder).catch(() => []))
    .filter((file) => /^\d+\.(?:ldb|log)$/.test(file))
    .sort((a, b) => Number.parseInt(b, 10) - Number.parseInt(a, 10))
    .slice(0, FILES_MAX);
}

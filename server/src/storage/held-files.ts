/**
 * LevelDB deletes merged files while it holds the lock that every read needs, and the kernel takes up to 100 ms to free them.
 * A file that is still open is freed only when it is closed. So the engine keeps the files of its folder open, and closes
 * the deleted ones on the thread pool.
 */
import { type FileHandle, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';

const LOOK_INTERVAL_MS = 500;
/** The newest files are merged first. */
const FILES_MAX = 1000;

export class HeldFiles {
  readonly #folder: string;
  readonly #held = new Map<string, FileHandle>();
  #timer: NodeJS.Timeout | undefined;
  #turn: Promise<void> = Promise.resolve();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Holds the files from now on. Reads alone start merges too. */
  hold(): void {
    this.#timer ??= setInterval(() => this.#look(), LOOK_INTERVAL_MS).unref();
  }

  /** Gives the room of all deleted files back. */
  release(): Promise<void> {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#turn = this.#turn.then(() => this.#holdOnly([]));
    return this.#turn;
  }

  #look(): void {
    this.#turn = this.#turn.then(async () => this.#holdOnly(await newestFiles(this.#folder)));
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

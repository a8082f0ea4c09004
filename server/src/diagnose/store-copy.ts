/** A temporary copy of the embedded store. `operator diagnose` runs the startup code on it, which may repair or convert it. */
import { constants, copyFile, mkdir, mkdtempDisposable, readdir, stat, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codeOf } from '@holdfast/api/values';
import { STORE_FOLDERS } from '../storage/embedded.ts';
import { SPARE_FILE } from '../storage/free-space.ts';

export type StoreCopy = AsyncDisposable & { readonly path: string };

type Item = {
  readonly name: string;
  readonly isFolder: boolean;
  readonly bytes: number;
  readonly changedMs: number;
};

/** The temporary directory may be in memory, and belongs to the running server too. */
const BYTES_MAX = 128 * 1024 * 1024;
const FREE_BYTES_MIN = 4 * BYTES_MAX;
const ATTEMPTS_MAX = 3;

/**
 * Copies the store, or returns the reason why it cannot. It retries if a file changes meanwhile, so the copy is a state that a
 * crash could have left.
 */
export async function copyOfStore(path: string): Promise<StoreCopy | string> {
  const { bavail, bsize } = await statfs(tmpdir());
  if (bavail * bsize < FREE_BYTES_MIN) return `${tmpdir()} has no room for a copy`;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const items = await itemsIn(path, '');
    if (items.reduce((sum, { bytes }) => sum + bytes, 0) > BYTES_MAX) return 'it is too large to copy';
    await using unused = new AsyncDisposableStack();
    const copy = unused.use(await mkdtempDisposable(join(tmpdir(), 'holdfast-diagnose-')));
    for (const { name, isFolder } of items) {
      if (isFolder) await mkdir(join(copy.path, name));
      else
        await copyFile(join(path, name), join(copy.path, name), constants.COPYFILE_FICLONE).catch(
          ignoreNotFound,
        );
    }
    if (!isDeepStrictEqual(await itemsIn(path, ''), items)) continue;
    unused.move();
    return copy;
  }
  return 'the server is writing to it';
}

async function itemsIn(path: string, folder: string): Promise<readonly Item[]> {
  const items: Item[] = [];
  for (const entry of (await readdir(join(path, folder)).catch(ignoreNotFound)) ?? []) {
    const name = join(folder, entry);
    const stats = isNeeded(folder, entry) && (await stat(join(path, name)).catch(ignoreNotFound));
    if (!stats) continue;
    if (stats.isDirectory())
      items.push({ name, isFolder: true, bytes: 0, changedMs: 0 }, ...(await itemsIn(path, name)));
    else if (stats.isFile())
      items.push({ name, isFolder: false, bytes: stats.size, changedMs: stats.ctimeMs });
  }
  return items;
}

/** Whether a directory entry belongs in the copy. That includes folders such as `db.next`, which a conversion or repair leaves. */
function isNeeded(folder: string, entry: string): boolean {
  return folder === ''
    ? STORE_FOLDERS.includes(entry.replace(/\.(next|old|damaged)$/, ''))
    : entry !== SPARE_FILE;
}

function ignoreNotFound(error: unknown): undefined {
  if (codeOf(error) !== 'ENOENT') throw error;
}

/**
 * Creates folders with their parents. Node's own `recursive` never returns if a file system reports ENOENT although the parent
 * exists, as /proc does. One such path in a request or a setting would keep a thread busy forever.
 */
import { mkdirSync, statSync } from 'node:fs';
import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { codeOf } from '@holdfast/api/values';

/** Creates `path` and its missing parents with `mode`. Throws the file system's error. */
export async function makeFolder(path: string, mode: number): Promise<void> {
  try {
    await mkdir(path, { mode });
  } catch (error) {
    if (codeOf(error) === 'ENOENT' && dirname(path) !== path) {
      await makeFolder(dirname(path), mode);
      // The parent exists now, so a second ENOENT is final.
      await mkdir(path, { mode }).catch((again: unknown) => orFolder(path, again));
    } else await orFolder(path, error);
  }
}

/** Ignores `error` if the folder exists. Another process may have created it, and a read-only file system may report that first. */
async function orFolder(path: string, error: unknown): Promise<void> {
  const facts = await stat(path).catch(() => undefined);
  if (facts?.isDirectory() !== true) throw error;
}

/** The synchronous `makeFolder`, for use before the server serves. */
export function makeFolderSync(path: string, mode: number): void {
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    if (codeOf(error) === 'ENOENT' && dirname(path) !== path) {
      makeFolderSync(dirname(path), mode);
      try {
        mkdirSync(path, { mode });
      } catch (again) {
        orFolderSync(path, again);
      }
    } else orFolderSync(path, error);
  }
}

function orFolderSync(path: string, error: unknown): void {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw error;
}

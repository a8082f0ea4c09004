/**
 * A checkpoint of an open LevelDB database, as hard links. Tables never change, and the manifest and the logs only grow, so a
 * link and a length are an exact copy. Nothing may be written to the database meanwhile, but its compactions continue.
 */
import { link, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '@holdfast/api/values';
import { type FileSize, LostFile } from '@holdfast/core/storage/engine/volume';
import { readManifest, tableName } from './level-manifest.ts';

/** An attempt fails when a compaction ends during it, and deletes a file. */
const ATTEMPTS_MAX = 10;
const CURRENT = 'CURRENT';
const MANIFEST_LINE = /^(MANIFEST-\d+)\n$/;
const LOG_NAME = /^(\d+)\.log$/;

type Link = (from: string, to: string) => Promise<void>;

/** Links the files of the database in `from` into the new folder `to`. */
export async function linkDatabase(
  from: string,
  to: string,
  linkFile: Link = link,
): Promise<readonly FileSize[]> {
  for (let attempt = 1; ; attempt++) {
    await mkdir(to, { mode: 0o700 });
    try {
      return await linkFiles(from, to, linkFile);
    } catch (error) {
      await rm(to, { recursive: true, force: true });
      const isGone = codeOf(error) === 'ENOENT';
      if (!isGone || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

/**
 * Returns the manifest's name from CURRENT, and validates it: LevelDB follows whatever path CURRENT holds, and the files of a
 * copy come from another server.
 */
export async function manifestName(folder: string): Promise<string> {
  const name = MANIFEST_LINE.exec(await readFile(join(folder, CURRENT), 'latin1'))?.[1];
  if (name === undefined) throw new LostFile(`the storage file ${join(folder, CURRENT)} is damaged`);
  return name;
}

async function linkFiles(from: string, to: string, linkFile: Link): Promise<readonly FileSize[]> {
  const linked = async (name: string, bytes?: number): Promise<FileSize> => {
    await linkFile(join(from, name), join(to, name));
    return { name, bytes: bytes ?? (await stat(join(to, name))).size };
  };
  // Listed before the manifest is read, so that a log that is deleted in between is in a table of that manifest.
  const names = await readdir(from);
  const current = await linked(CURRENT);
  const name = await manifestName(to);
  const { bytes, tables, firstLog } = readManifest(await readFile(join(from, name)));
  const logs = names.filter((log) => Number(LOG_NAME.exec(log)?.[1]) >= firstLog);
  const links = [
    linked(name, bytes),
    ...logs.map((log) => linked(log)),
    ...[...tables].map(([number, table]) => linked(tableName(number), table.bytes)),
  ];
  // After a failure the folder is deleted, so no link may still be in progress.
  await Promise.allSettled(links);
  return [current, ...(await Promise.all(links))];
}

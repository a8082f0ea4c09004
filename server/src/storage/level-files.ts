/** Manages the folder of a LevelDB database: creates it crash-safely, checks it, opens it, and restricts it to the server's user. */

import { chmod, mkdir, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { codeOf, messageOf } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';
import { LostFile } from '@holdfast/core/storage/engine/volume';
import { ClassicLevel } from 'classic-level';
import { syncPath } from '../process/durable-file.ts';
import { makeFolder } from '../process/make-folder.ts';
import {
  type FreeSpace,
  isOutOfSpace,
  logBytes,
  type SpareFile,
  type StorageSizes,
  sizesFor,
  transientDiskProblem,
} from './free-space.ts';
import { checkLevelLogs } from './level-log.ts';
import { decideMapping } from './level-mapping.ts';

const MIB = 1024 * 1024;
/** Small, because the kernel caches the files and the barrier caches the entries in use. */
const BLOCK_CACHE_BYTES = 4 * MIB;
/** A read copies a whole block. Each block of an open table has a key in memory: 10 MB for a GB of data. */
const BLOCK_BYTES = 8 * 1024;

/** Sorts after every key. */
export const LAST_KEY = '\u{10ffff}';

export type Database = ClassicLevel<string, Uint8Array>;
export type DatabaseFolder = {
  readonly path: string;
  readonly sizes: StorageSizes;
  /** Whether commits are synced. If not, the log may have holes after a power cut, and a WAL has the missing writes. */
  readonly isSynced: boolean;
  readonly spare: SpareFile;
};

/** Creates the folder with an empty database if it is missing, and restricts it to the server's user. */
export async function prepareFolder(path: string): Promise<void> {
  await decideMapping();
  // LevelDB creates files while it runs and leaves their mode to the umask.
  process.umask(process.umask() | 0o077);
  try {
    await makeFolder(path, 0o700);
    if ((await readdir(path)).length === 0) await createDatabase(path);
    await chmod(path, 0o700);
  } catch (error) {
    throw await unusableFolder(path, error);
  }
}

/** Opens the database. On a full disk it releases the spare file and tries again. */
export async function openDatabase(folder: DatabaseFolder, freeSpace: FreeSpace): Promise<Database> {
  const { path, sizes, spare } = folder;
  await (folder.isSynced ? checkLevelLogs(path) : readdir(path)).catch(async (error: unknown) => {
    throw error instanceof Fault ? error : await unusableFolder(path, error);
  });
  let database = databaseIn(path, sizes);
  try {
    await database.open();
  } catch (error) {
    if (transientDiskProblem(causeOf(error)) === undefined || !(await spare.release())) {
      throw await openingFault(path, error);
    }
    database = databaseIn(path, sizes);
    await database.open().catch(async (again: unknown) => {
      throw await openingFault(path, again);
    });
  }
  await restrictFileModes(path);
  await freeSpace.tryReserve(0, 'ordinary');
  if (freeSpace.isLow()) await spare.allocate();
  return database;
}

export function databaseIn(path: string, sizes: StorageSizes): Database {
  return new ClassicLevel(path, {
    keyEncoding: 'utf8',
    valueEncoding: 'view',
    compression: false,
    cacheSize: BLOCK_CACHE_BYTES,
    blockSize: BLOCK_BYTES,
    writeBufferSize: sizes.table,
    maxFileSize: sizes.table,
  });
}

/**
 * Creates an empty database in the empty folder `path`. LevelDB does not sync its first file before it refers to it, so a power
 * cut at that moment leaves a folder that never opens again. The files are therefore created in a sibling folder, synced, and
 * moved into place in one step.
 */
async function createDatabase(path: string): Promise<void> {
  const draft = `${path}.creating`;
  await rm(draft, { recursive: true, force: true });
  await mkdir(draft, { mode: 0o700 });
  const database = databaseIn(draft, sizesFor(0));
  await database.open();
  await database.close();
  for (const file of await readdir(draft)) await syncPath(join(draft, file));
  await syncPath(draft);
  await rename(draft, path);
  await syncPath(dirname(path));
}

async function restrictFileModes(path: string): Promise<void> {
  for (const file of await readdir(path)) {
    await chmod(join(path, file), 0o600).catch((error: unknown) => {
      // LevelDB is already running and may have removed the file.
      if (codeOf(error) !== 'ENOENT') throw error;
    });
  }
}

async function unusableFolder(path: string, error: unknown): Promise<Fault> {
  const hint = await ownerHint(path, error);
  return new Fault(`cannot use the storage folder ${path}: ${messageOf(error)}${hint}`, error);
}

async function openingFault(path: string, error: unknown): Promise<Fault> {
  const cause = causeOf(error);
  if (codeOf(cause) === 'LEVEL_LOCKED')
    return new Fault(`the storage folder ${path} is in use by another process; stop that one first`, error);
  const problem = `cannot open the storage folder ${path}: ${messageOf(cause)}`;
  if (/Corruption|No such file/.test(problem)) return new LostFile(problem, error);
  if (!isOutOfSpace(problem)) return new Fault(`${problem}${await ownerHint(path, cause)}`, error);
  const needed = Math.ceil((await logBytes(path)) / MIB) + 1;
  return new Fault(`${problem}; free ${needed} MiB there and start again`, error);
}

/** Returns a hint for the operator if the folder or its parent belongs to another user, for example after one start as root. */
async function ownerHint(path: string, error: unknown): Promise<string> {
  if (!/permission denied|EACCES|EPERM/i.test(messageOf(error))) return '';
  const user = process.getuid?.();
  const refused = error instanceof Error && 'path' in error ? String(error.path) : path;
  for (let folder = refused; ; folder = dirname(folder)) {
    const owner = (await stat(folder).catch(() => undefined))?.uid;
    if (owner !== undefined && owner !== user) {
      return `; ${folder} belongs to user ${owner}, and this server runs as user ${user}: chown -R ${user} ${folder.startsWith(path) ? path : folder}`;
    }
    if (owner !== undefined || folder === dirname(folder)) return '';
  }
}

export function causeOf(error: unknown): unknown {
  return error instanceof Error ? (error.cause ?? error) : error;
}

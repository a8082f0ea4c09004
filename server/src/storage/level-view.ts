/**
 * Reads a LevelDB database that another process may have open, and leaves its folder untouched. LevelDB has no read-only mode,
 * so it opens a temporary folder with copies of the manifest and the logs, and symbolic links to the tables, which it only reads.
 */
import { copyFile, mkdtemp, rm, symlink, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { sizesFor } from './free-space.ts';
import { linkDatabase } from './level-checkpoint.ts';
import { causeOf, type Database, databaseIn } from './level-files.ts';

export type LevelView = AsyncDisposable & { get(key: string): Promise<Bytes | undefined> };

/** A read fails when the other process has deleted a table in a compaction. The next attempt takes a new checkpoint. */
const ATTEMPTS_MAX = 4;

/** Opens a read-only view of the database in `path`. Reads must not overlap. */
export async function openLevelView(path: string): Promise<LevelView> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-view-'));
  let database: Database | undefined;
  let checkpoints = 0;
  const get = async (key: string, attempt = 1): Promise<Bytes | undefined> => {
    try {
      database ??= await openCheckpoint(resolve(path), join(folder, String(checkpoints++)));
      return await database.get(key);
    } catch (error) {
      await database?.close();
      database = undefined;
      if (attempt < ATTEMPTS_MAX) return get(key, attempt + 1);
      throw new Fault(`cannot read ${path}: ${messageOf(causeOf(error))}`);
    }
  };
  return {
    get,
    async [Symbol.asyncDispose]() {
      await database?.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

async function openCheckpoint(path: string, folder: string): Promise<Database> {
  const isTable = (name: string) => name.endsWith('.ldb');
  const files = await linkDatabase(path, folder, (from, to) =>
    isTable(from) ? symlink(from, to) : copyFile(from, to),
  );
  // The manifest may have grown since its tables were listed.
  for (const { name, bytes } of files) if (!isTable(name)) await truncate(join(folder, name), bytes);
  const database = databaseIn(folder, sizesFor(Number.POSITIVE_INFINITY));
  await database.open();
  return database;
}

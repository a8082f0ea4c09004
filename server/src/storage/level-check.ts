/**
 * Decides when the tables of a database are checked (`level-table.ts`) before LevelDB opens it. A small database is checked every
 * time. A large one is checked when two runs in a row have not closed it: a restart after one crash stays fast, and a crash loop
 * ends with its cause.
 */
import { open, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf, messageOf } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';
import { LostFile } from '@holdfast/core/storage/engine/volume';
import { manifestName } from './level-checkpoint.ts';
import { type Manifest, readManifest, type TableFile, tableName } from './level-manifest.ts';
import { findFatalBlock } from './level-table.ts';

export const ALWAYS_CHECKED_BYTES_MAX: number = 32 * 1024 * 1024;
const UNCLOSED_RUNS_MAX = 2;
/** The file's length counts the runs since the last close or check. It is sparse, so it needs no space on a full disk. */
const RUNS_FILE = 'RUNS';

/** Throws LostFile for a table in the folder `path` on which LevelDB would abort. */
export async function checkLevelTables(path: string): Promise<void> {
  // LevelDB reports a manifest that cannot be read.
  const tables = [...(await tablesOf(path).catch(() => []))];
  const isLarge = tables.reduce((sum, [, { bytes }]) => sum + bytes, 0) > ALWAYS_CHECKED_BYTES_MAX;
  if (isLarge && (await countRuns(path, (runs) => runs + 1)) <= UNCLOSED_RUNS_MAX) return;
  for (const [number, table] of tables) await checkTable(join(path, tableName(number)), table);
  if (isLarge) await countRuns(path, () => 1);
}

/** Records a clean shutdown. A failure costs at most one needless check. */
export function recordClose(path: string): Promise<void> {
  return rm(join(path, RUNS_FILE), { force: true }).catch(() => undefined);
}

export async function tablesOf(path: string): Promise<Manifest['tables']> {
  return readManifest(await readFile(join(path, await manifestName(path)))).tables;
}

/** Updates the run count and returns it. Returns infinity if it cannot be stored, so that the tables are checked. */
async function countRuns(path: string, next: (runs: number) => number): Promise<number> {
  try {
    await using file = await open(join(path, RUNS_FILE), 'a');
    const runs = next((await file.stat()).size);
    await file.truncate(runs);
    return runs;
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

async function checkTable(path: string, table: TableFile): Promise<void> {
  let offset: number | undefined;
  try {
    await using file = await open(path, 'r');
    offset = await findFatalBlock(file, table);
  } catch (error) {
    // LevelDB cannot read this table either, and reports that when it needs it.
    if (['ENOENT', 'EACCES', 'EIO'].includes(String(codeOf(error)))) return;
    throw new Fault(`cannot read ${path}: ${messageOf(error)}`, error);
  }
  if (offset !== undefined)
    throw new LostFile(`the storage file ${path} is damaged at byte ${offset}, in the keys of a table`);
}

/**
 * Removes deleted rows from every file of a LevelDB database. One manual compaction does not:
 *
 *   - It keeps the rows and the tables that an open iterator can see.
 *   - It rewrites a table of the lowest level only where a newer one overlaps it, and that table may have deleted rows.
 *   - It writes keys into LOG, and into the manifest, which keeps one for each level even when it is rewritten.
 *   - It reports no failure.
 */
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault } from '@holdfast/core/base/refusal';
import type { Key } from '@holdfast/core/storage/engine/engine';
import { compareKeys } from '@holdfast/core/storage/engine/key-order';
import { syncPath } from '../process/durable-file.ts';
import { tablesOf } from './level-check.ts';
import { manifestName } from './level-checkpoint.ts';
import { LAST_KEY } from './level-files.ts';
import { withoutCompactionKeys } from './level-manifest.ts';

export type Erasable = {
  readonly path: string;
  compactRange(from: Key, to: Key): Promise<void>;
  /**
   * Closes and reopens the database while reads and writes wait. Before they resume, it rewrites `keys` with their current
   * values.
   */
  reopen(keys: readonly Key[], whileClosed?: () => Promise<void>): Promise<void>;
};

/** LevelDB's own compactions may replace a table before it is overlapped. */
const PASSES_MAX = 5;
/** A compaction needs space for a copy of its tables. */
const TABLES_PER_SLICE = 8;
/** LevelDB deletes a file of this name when it opens. */
const DRAFT = '000000.dbtmp';

/**
 * Compacts the database until every table that may hold a deleted row has been rewritten, and then removes the keys from LOG and
 * the manifest. Throws Fault if such tables remain.
 */
export async function eraseDeleted(database: Erasable): Promise<void> {
  const { path } = database;
  const flush = () => database.compactRange('', '');
  await flush();
  let suspects = [...(await tablesOf(path))];
  for (let pass = 1; suspects.length > 0; pass++) {
    if (pass > PASSES_MAX) throw new Fault(`the compaction of ${path} has left tables with deleted data`);
    await database.reopen(suspects.map(([, { first }]) => first));
    await flush();
    const before = await tablesOf(path);
    const cuts = [...before.values()].map(({ first }) => first).sort(compareKeys);
    for (let at = 0; at < cuts.length; at += TABLES_PER_SLICE)
      await compactDown(database, cuts[at] ?? '', cuts[at + TABLES_PER_SLICE] ?? LAST_KEY);
    const after = await tablesOf(path);
    suspects = (pass === 1 ? [...before] : suspects).filter(([number]) => after.has(number));
  }
  await flush();
  await database.reopen([], () => eraseKeysFromMetadata(path));
}

/**
 * Compacts a range down to its lowest level. Repeats because LevelDB may move a table below the level at which the compaction
 * ends. It has seven levels.
 */
async function compactDown(database: Erasable, from: Key, to: Key): Promise<void> {
  for (let reached = -1; ;) {
    const levels = [...(await tablesOf(database.path)).values()]
      .filter(({ first, last }) => compareKeys(first, to) <= 0 && compareKeys(last, from) >= 0)
      .map(({ level }) => level);
    const lowest = Math.max(1, ...levels);
    if (lowest <= reached) return;
    reached = lowest;
    await database.compactRange(from, to);
  }
}

/** Removes keys from LevelDB's LOG files and manifest. The next open writes a manifest without the history of this one. */
async function eraseKeysFromMetadata(path: string): Promise<void> {
  for (const name of ['LOG', 'LOG.old']) await rm(join(path, name), { force: true });
  const [manifest, draft] = [join(path, await manifestName(path)), join(path, DRAFT)];
  await writeFile(draft, withoutCompactionKeys(await readFile(manifest)), { mode: 0o600, flush: true });
  await rename(draft, manifest);
  await syncPath(path);
}

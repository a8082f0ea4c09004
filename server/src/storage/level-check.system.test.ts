import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { LostFile } from '@holdfast/core/storage/engine/volume';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { sizesFor } from './free-space.ts';
import { openLevelEngine } from './level.ts';
import { ALWAYS_CHECKED_BYTES_MAX, checkLevelTables } from './level-check.ts';
import { databaseIn } from './level-files.ts';
import { decideMapping } from './level-mapping.ts';

await decideMapping();

const opened = (path: string) => openLevelEngine(path, { type: 'file' });

/** A closed database with one table, to which `damage` is applied. */
async function folderWith(t: TestContext, damage: (table: Buffer) => unknown, lastBytes = 1) {
  const path = scratchFolder(t, 'holdfast-table-');
  const database = databaseIn(path, sizesFor(0));
  for (const key of ['apple', 'berry', 'cherry', 'date']) await database.put(key, Buffer.alloc(9000, '.'));
  await database.put('fig', Buffer.alloc(lastBytes));
  await database.compactRange('', '');
  await database.close();
  const [file = ''] = globSync(join(path, '*.ldb'));
  const table = readFileSync(file);
  damage(table);
  writeFileSync(file, table);
  return path;
}

const UNCHECKED = `
  const database = new (require('classic-level').ClassicLevel)(process.argv[1]);
  database.get('apple').then(() => database.put('b', '')).then(() => database.compactRange('', '~'));`;

const zeroSector = (table: Buffer) => table.fill(0, 0, 512);
const FATAL: Readonly<Record<string, (table: Buffer) => unknown>> = {
  'a zeroed sector': zeroSector,
  'a key that is out of order in its block': (table) => table.write('c', table.indexOf('apple')),
  'a key that belongs to a later block': (table) => table.write('f', table.indexOf('berry')),
  'a key that belongs to an earlier block': (table) => table.write('a', table.indexOf('cherry')),
  'a short key in the index': (table) => table.writeUInt8(5, table.lastIndexOf('berry') - 2),
};

for (const [name, damage] of Object.entries(FATAL)) {
  test(`a table with ${name} aborts LevelDB, and is refused with the remedy`, async (t) => {
    const path = await folderWith(t, damage);
    await assert.rejects(opened(path), /\d\.ldb is damaged at byte \d+, .*restore a backup/);
    const withoutCore = ['-c', 'ulimit -c 0; exec "$@"', 'sh', process.execPath, '-e', UNCHECKED, path];
    assert.equal(spawnSync('sh', withoutCore, { cwd: import.meta.dirname }).signal, 'SIGABRT');
  });
}

test('a damaged value, and a damaged key that is still in order, are left to the repair of entries', async (t) => {
  const path = await folderWith(t, (table) =>
    table.fill(0, 512, 1024).write('cherrx', table.indexOf('cherry')),
  );
  const engine = await opened(path);
  await engine.compact();
  const keys = (await engine.range({ from: '', limit: 9 })).map(({ key }) => key);
  await engine.close();
  assert.deepEqual(keys, ['apple', 'berry', 'cherrx', 'date', 'fig']);
});

test('a large database is checked once two runs in a row have not closed it', async (t) => {
  const path = await folderWith(t, zeroSector, ALWAYS_CHECKED_BYTES_MAX);
  for (let run = 0; run < 3; run++) await (await opened(path)).close();
  for (let run = 0; run < 2; run++) await checkLevelTables(path);
  for (let run = 0; run < 2; run++) await assert.rejects(opened(path), LostFile);
});

import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { ClassicLevel } from 'classic-level';
import { SpareFile } from './free-space.ts';
import { openLevelTable } from './level.ts';
import { decideMapping } from './level-mapping.ts';

await decideMapping();

const GONE = 'name-or-value-that-goes';

const holding = (path: string) =>
  readdirSync(path).filter((name) => readFileSync(join(path, name)).includes(GONE));
const opened = (path: string) => openLevelTable(path, { isSmall: true, spare: new SpareFile(path) });

test('no file has a deleted key or value after a compaction beside reads and writes, and no other row is lost', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-level-'));
  const table = await opened(folder.path);
  const keys = Array.from({ length: 200 }, (_, n) => `z/${n}/${GONE}`);
  await table.write(keys.map((key) => ({ key, value: utf8(GONE.repeat(1000)) })));
  await table.compact();
  await table.write(keys.map((key) => ({ key, value: undefined })));
  let [written, isDone] = [0, false];
  const load = async (work: () => Promise<unknown>) => {
    while (!isDone) await work();
  };
  const clients = Promise.all([
    load(() => table.range({ from: '', limit: 1000 })),
    load(() => table.range({ from: 'z', limit: 1000 })),
    load(() => table.write([{ key: `a/${written++}`, value: utf8('stays') }])),
  ]);
  await table.compact().finally(() => {
    isDone = true;
  });
  await clients;
  await table.close();
  assert.deepEqual(holding(folder.path), []);
  await using database = new ClassicLevel(folder.path);
  assert.equal((await database.keys().all()).length, written);
});

test('deleted rows that an iterator has kept in the lowest level are removed, or the compaction fails', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-level-'));
  const database = new ClassicLevel(folder.path, { compression: false });
  for (const key of ['a', 'b']) await database.put(key, 'stays');
  await database.compactRange('', '');
  await database.put(`z/${GONE}`, GONE);
  await database.compactRange('', '');
  database.iterator();
  await database.del(`z/${GONE}`);
  await database.compactRange('', '~');
  await database.close();
  assert.deepEqual(
    [...new Set(holding(folder.path).map((name) => name.replace(/\d+/, '')))],
    ['.ldb', 'LOG', 'MANIFEST-'],
  );

  const table = await opened(folder.path);
  const failing = t.mock.method(ClassicLevel.prototype, 'compactRange', async () => undefined);
  await assert.rejects(table.compact(), /has left tables/);
  failing.mock.restore();
  await table.compact();
  assert.deepEqual(await table.get('a'), utf8('stays'));
  await table.close();
  assert.deepEqual(holding(folder.path), []);
});

/** What the engine uses of LevelDB and classic-level beyond their documentation. An upgrade that changes it fails here. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { DamagedData } from '@holdfast/core/storage/engine/engine';
import { ClassicLevel } from 'classic-level';
import { openLevelEngine } from './level.ts';
import { manifestName } from './level-checkpoint.ts';
import { BLOCK_BYTES, encodeRecord, HEADER_BYTES } from './level-log.ts';
import { readManifest, withoutCompactionKeys } from './level-manifest.ts';
import { decideMapping } from './level-mapping.ts';
import type { NativeBatch } from './level-write.ts';

await decideMapping();

/** A database with one table, which has the keys `a` and `b`. */
async function withTable(t: TestContext) {
  const { path, remove } = mkdtempDisposableSync(join(tmpdir(), 'holdfast-level-'));
  const database = new ClassicLevel(path);
  t.after(() => database.close().then(remove));
  for (const key of ['a', 'b']) await database.put(key, 'value');
  await database.compactRange('', '');
  const files = (ending: string) =>
    readdirSync(path).flatMap((name) => (name.endsWith(ending) ? join(path, name) : []));
  return { path, database, files, manifest: async () => join(path, await manifestName(path)) };
}

test("LevelDB's test hook exists, and stops it from mapping tables", async (t) => {
  const { path, database } = await withTable(t);
  await database.close();
  const program = `
    const { ClassicLevel } = await import('classic-level');
    if (process.argv[2]) await (await import('./level-mapping.ts')).disableMapping();
    const value = await new ClassicLevel(process.argv[1]).get('a');
    process.stdout.write(value + ' ' + fs.readFileSync('/proc/self/maps', 'utf8').includes(process.argv[1]));`;
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const;
  const run = (...flags: string[]) =>
    execFileSync(process.execPath, ['--input-type=module', '-e', program, path, ...flags], options);
  assert.deepEqual([run(), run('unmapped')], ['value true', 'value false']);
});

test('the private methods of a batch copy their rows, take the option sync, and leave it usable', async (t) => {
  const { database } = await withTable(t);
  const batch = database.batch() as unknown as NativeBatch;
  const value = Buffer.from('first');
  batch._put('ü', value);
  batch._del('a');
  value.fill(0);
  const sync = t.mock.fn(() => true);
  await batch._write(Object.defineProperty({ sync: true }, 'sync', { get: sync }));
  assert.ok(sync.mock.callCount() > 0);
  assert.deepEqual(await database.getMany(['a', 'ü']), [undefined, 'first']);
  await database.put('a', 'again');
  batch._clear();
  await batch._write({ sync: true });
  batch._del('b');
  await batch._write({ sync: false });
  assert.deepEqual(await database.keys().all(), ['a', 'ü']);
});

test('an event alone aborts an iterator in the binding', async (t) => {
  const { database } = await withTable(t);
  const signal = new EventTarget();
  const iterator = database.iterator({ signal: signal as AbortSignal });
  await iterator.nextv(1);
  signal.dispatchEvent(new Event('abort'));
  await assert.rejects(iterator.nextv(1), { code: 'LEVEL_ABORTED' });
});

test('the compaction of an empty range writes the log to a table, and the manifest describes both', async (t) => {
  const { database, files, manifest } = await withTable(t);
  await database.put('a', 'newer');
  await database.compactRange('', '');
  const [older, newer] = files('.ldb').map((file) => statSync(file).size);
  const { tables, firstLog } = readManifest(readFileSync(await manifest()));
  assert.deepEqual(
    [...tables.values()],
    [
      { level: 2, bytes: older, first: 'a', last: 'b' },
      { level: 1, bytes: newer, first: 'a', last: 'a' },
    ],
  );
  assert.deepEqual(
    files(`0${firstLog}.log`).map((file) => statSync(file).size),
    [0],
  );
});

test('LevelDB reads a record that is added to its manifest, wherever in a block it begins', async (t) => {
  const { database, manifest } = await withTable(t);
  for (const left of [0, 3, HEADER_BYTES, 30, 500]) {
    await database.close();
    const content = readFileSync(await manifest());
    // The key at which the next compaction of level 6 starts, with a length of three bytes.
    const length = BLOCK_BYTES - left - content.length - HEADER_BYTES - 5;
    const field = Buffer.of(5, 6, length | 0x80, (length >> 7) | 0x80, length >> 14);
    const record = encodeRecord(Buffer.concat([field, Buffer.alloc(length, 'key')]), content.length);
    writeFileSync(await manifest(), withoutCompactionKeys(Buffer.concat([content, record])));
    await database.open();
    assert.deepEqual(
      [await database.get('a'), readFileSync(await manifest()).includes('keykey')],
      ['value', false],
    );
  }
});

test('the text of an error tells damage from other failures', async (t) => {
  const { path, database, files } = await withTable(t);
  await database.close();
  for (const file of files('.ldb')) writeFileSync(file, Buffer.alloc(statSync(file).size));
  const engine = await openLevelEngine(path, { type: 'file' });
  await assert.rejects(engine.get('a'), DamagedData);
  await assert.rejects(engine.range({ from: '', limit: 1 }), DamagedData);
  await engine.close();
});

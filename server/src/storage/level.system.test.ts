import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import {
  type FileHandle,
  mkdir,
  open,
  readdir,
  readFile,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import { engineConformance } from '@holdfast/core/storage/engine/testing/conformance';
import { ClassicLevel } from 'classic-level';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { openLevelEngine } from './level.ts';
import type { NativeBatch } from './level-write.ts';

const BATCH: NativeBatch = createRequire(import.meta.url)('classic-level/chained-batch').ChainedBatch
  .prototype;

const scratch = scratchFolder({ after }, 'holdfast-level-');

/** A path for a database, alone in its folder. */
const folder = () => join(mkdtempSync(join(scratch, 'test-')), 'data');

/** An engine that is the writer until the test ends. */
async function opened(t: TestContext, path = folder()) {
  const engine = await openLevelEngine(path, { type: 'file' });
  t.after(() => engine.close());
  const fence = await engine.acquire();
  /** Commits `rows`; undefined deletes. */
  const write = (rows: Readonly<Record<string, string | undefined>>) =>
    engine.commit(
      Object.entries(rows).map(([key, value]) => ({
        key,
        value: value === undefined ? undefined : utf8(value),
      })),
      fence,
    );
  return { path, engine, fence, write };
}

engineConformance('level', async () => {
  const path = folder();
  return { open: () => openLevelEngine(path, { type: 'file' }) };
});

it('a compaction removes deleted rows from the files, also from the first table', async (t) => {
  const { path, engine, write } = await opened(t);
  const [kept, deleted] = ['a-row-that-stays', 'the-deleted-row'];
  await write({ [kept]: 'value', [deleted]: 'value', z: 'value' });
  await write({ [deleted]: undefined });
  await engine.compact();
  await engine.close();
  const files = Buffer.concat(
    await Promise.all((await readdir(path)).map((name) => readFile(join(path, name)))),
  );
  assert.deepEqual([files.includes(kept), files.includes(deleted)], [true, false]);
});

it('keeps no rows of a range that it has read', async (t) => {
  // The mock remembers each iterator, as V8 does until a full collection.
  t.mock.method(ClassicLevel.prototype, 'iterator');
  const { engine, fence } = await opened(t);
  const key = (n: number): string => `${1000 + n}/${'k'.repeat(2000)}`;
  const writes = Array.from({ length: 300 }, (_, n) => ({ key: key(n), value: utf8('v') }));
  await engine.commit(writes, fence);
  const readOften = async (): Promise<number> => {
    for (let n = 0; n < 400; n++)
      assert.equal((await engine.range({ from: '', limit: 192, keysOnly: true })).length, 192);
    return process.memoryUsage.rss() - process.memoryUsage().heapTotal;
  };
  const before = await readOften();
  // The last steps of these ranges have 100 MB together.
  const grownMb = ((await readOften()) - before) / 1e6;
  assert.ok(grownMb < 50, `${grownMb} MB`);
});

it('restricts its files to the user: folder 0700, files 0600, also those created later', async (t) => {
  const { path, engine, fence } = await opened(t);
  // More than a write buffer, so that LevelDB makes table files.
  for (let i = 0; i < 20; i++) {
    await engine.commit([{ key: `k${i}`, value: new Uint8Array(1024 * 1024).fill(i) }], fence);
  }
  // Close first, because a running LevelDB may delete a table. Reopening writes its log to tables if that has not happened yet.
  await engine.close();
  await (await openLevelEngine(path, { type: 'file' })).close();
  assert.equal((await stat(path)).mode & 0o777, 0o700);
  const files = await readdir(path);
  assert.ok(
    files.some((file) => file.endsWith('.ldb')),
    'there is a table file',
  );
  for (const file of files) assert.equal((await stat(join(path, file))).mode & 0o777, 0o600, file);
});

it('opens although a file that it listed is gone a moment later', async () => {
  const path = folder();
  await (await openLevelEngine(path, { type: 'file' })).close();
  // Listed, but missing when its mode is set, like a file that LevelDB has just deleted.
  await symlink(join(path, 'gone'), join(path, '000099.ldb'));
  const engine = await openLevelEngine(path, { type: 'file' });
  assert.equal(await engine.get('a'), undefined);
  await engine.close();
});

it('reports that another process has the folder open', async (t) => {
  const { path, engine } = await opened(t);
  await assert.rejects(openLevelEngine(path, { type: 'file' }), (error: unknown) => {
    assert.ok(error instanceof Fault);
    assert.match(error.message, /in use by another process/);
    return true;
  });
  await engine.close();
  await opened(t, path);
});

it('reports why a folder cannot be opened', async () => {
  const path = folder();
  await writeFile(path, 'a file stands here');
  await assert.rejects(openLevelEngine(path, { type: 'file' }), (error: unknown) => {
    assert.ok(error instanceof Fault);
    assert.match(error.message, /cannot use the storage folder .*: /);
    return true;
  });
});

it('reports the type it was opened as', async () => {
  const path = folder();
  const engine = await openLevelEngine(path, { type: 'raft' });
  assert.equal(engine.type, 'raft');
  await engine.commit([{ key: 'k', value: utf8('v') }], await engine.acquire());
  await engine.close();
});

it('starts over if a power cut interrupted the creation of its first files', async () => {
  const path = folder();
  const first = await openLevelEngine(path, { type: 'file' });
  await first.close();
  // Simulates a power cut while the first files are created beside the folder, which is still empty.
  await rm(path, { recursive: true });
  await mkdir(`${path}.creating`);
  await writeFile(join(`${path}.creating`, 'CURRENT'), 'MANIFEST-000001\n');
  await writeFile(join(`${path}.creating`, 'MANIFEST-000001'), '');
  const engine = await openLevelEngine(path, { type: 'file' });
  await engine.commit([{ key: 'a', value: utf8('b') }], await engine.acquire());
  await engine.close();
  assert.deepEqual(await readdir(join(path, '..')), ['data']);
});

it('syncs its first files, then their folder, and the parent folder after the rename', async (t) => {
  const path = folder();
  const around = join(path, '..');
  const handle = await open(around, 'r');
  const synced: number[] = [];
  let draft: readonly number[] = [];
  const inode = async (name: string) => (await stat(name)).ino;
  t.mock.method(Object.getPrototypeOf(handle) as FileHandle, 'sync', async function (this: FileHandle) {
    const { ino } = await this.stat();
    const beside = `${path}.creating`;
    if ((await readdir(around)).includes('data.creating') && ino === (await inode(beside)))
      draft = await Promise.all((await readdir(beside)).map((file) => inode(join(beside, file))));
    synced.push(ino);
  });
  const engine = await openLevelEngine(path, { type: 'file' });
  assert.ok(draft.length > 0);
  assert.deepEqual(synced, [...draft, await inode(path), await inode(around)]);
  await engine.close();
  await handle.close();
});

it('writes each commit as one synced batch', async (t) => {
  const { write } = await opened(t);
  const batch = t.mock.method(BATCH, '_write');
  await write({ a: '1' });
  await write({ a: undefined, b: '2', c: '3' });
  assert.deepEqual(
    batch.mock.calls.map((call) => call.arguments),
    [[{ sync: true }], [{ sync: true }]],
  );
});

it('commits nothing after a disk failure, even if the disk works again', async (t) => {
  const { engine, write } = await opened(t);
  t.mock.method(BATCH, '_write').mock.mockImplementationOnce(async () => {
    throw new Error('IO error: 000003.log: Input/output error');
  });
  const restart = /restart is needed: .*Input\/output error/;
  await assert.rejects(write({ a: '1' }), restart);
  await assert.rejects(write({ b: '2' }), restart);
  await assert.rejects(engine.commit([{ key: 'c', value: utf8('3') }], await engine.acquire()), restart);
  assert.deepEqual(await engine.range({ from: '', limit: 10 }), []);
});

for (const problem of ['No space left on device', 'Disk quota exceeded', 'Read-only file system']) {
  it(`resumes by itself after "${problem}", and serves reads meanwhile`, async (t) => {
    const { path, engine, write } = await opened(t);
    await write({ a: '1' });
    const batch = t.mock.method(BATCH, '_write');
    batch.mock.mockImplementationOnce(async () => {
      throw new Error(`IO error: 000003.log: ${problem}`);
    });
    await assert.rejects(write({ a: '2', b: '2' }), (error: unknown) => {
      assert.ok(error instanceof NoFreeSpace);
      assert.equal(error.status, 500);
      return error.message.startsWith(problem.toLowerCase());
    });
    assert.deepEqual(await engine.get('a'), utf8('1'));
    const puts = t.mock.method(BATCH, '_put').mock;
    const deletions = t.mock.method(BATCH, '_del').mock;
    // Reads that are in progress while the folder is reopened still succeed.
    const [, ...reads] = await Promise.all([
      write({ c: '3' }),
      ...Array.from({ length: 50 }, () => engine.range({ from: 'a', limit: 2 })),
    ]);
    for (const read of reads) assert.deepEqual(read[0], { key: 'a', value: utf8('1') });
    // What LevelDB may have kept of the refused commit is written over before anything else.
    assert.deepEqual(puts.calls[0]?.arguments, ['a', Buffer.from('1')]);
    assert.deepEqual(deletions.calls[0]?.arguments, ['b']);
    await engine.close();
    const { engine: again } = await opened(t, path);
    assert.deepEqual(
      (await again.range({ from: '', limit: 10 })).map(({ key }) => key),
      ['a', 'c'],
    );
  });
}

it('keeps no iterator open after a range read, which would hold old data on the disk', async (t) => {
  const { engine, write } = await opened(t);
  await write({ a: 'a', b: 'b', c: 'c' });
  const iterator = t.mock.method(ClassicLevel.prototype, 'iterator');
  await engine.range({ from: '', limit: 2 });
  await engine.range({ from: '', limit: 10 });
  assert.equal(iterator.mock.callCount(), 2);
  for (const { result } of iterator.mock.calls) {
    // Only a closed one refuses.
    await assert.rejects(async () => result?.next(), { code: 'LEVEL_ITERATOR_NOT_OPEN' });
  }
});

it('finds keys of any length with multi-byte characters', async (t) => {
  const { engine, write } = await opened(t);
  const keys = Array.from({ length: 100 }, (_, i) => `k${'語'.repeat(i)}`);
  await write(Object.fromEntries(keys.map((key) => [key, key])));
  for (const key of keys) assert.deepEqual(await engine.get(key), utf8(key));
});

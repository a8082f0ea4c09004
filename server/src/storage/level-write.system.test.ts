import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import type { Database } from './level-files.ts';
import { type NativeBatch, writeBatch } from './level-write.ts';

test('a large batch yields to the event loop, is atomic, and is synced once', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-level-'));
  await using database: Database = new ClassicLevel(folder.path, { valueEncoding: 'view' });
  const value = Uint8Array.of(7);
  await database.put('old', value);
  const batch = database.batch() as unknown as NativeBatch;
  t.mock.method(database, 'batch', () => batch);
  const written = t.mock.method(batch, '_write');
  const put = t.mock.method(batch, '_put');
  const puts = Array.from({ length: 5000 }, (_, n) => ({ key: `k${n}`, value }));
  const writing = writeBatch(database, [{ key: 'old', value: undefined }, ...puts], true);
  await new Promise(setImmediate);
  assert.ok(put.mock.callCount() > 0 && put.mock.callCount() < puts.length);
  assert.equal(database.getSync('k0'), undefined);
  await writing;
  assert.deepEqual(await database.keys().all(), puts.map(({ key }) => key).sort());
  assert.deepEqual(
    written.mock.calls.map((call) => call.arguments),
    [[{ sync: true }]],
  );
});

test('a batch holds nothing of the one before it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-level-'));
  await using database: Database = new ClassicLevel(folder.path, { valueEncoding: 'view' });
  await database.open();
  await writeBatch(database, [{ key: 'first', value: Uint8Array.of(1) }], true);
  await database.del('first');
  await writeBatch(database, [{ key: 'second', value: Uint8Array.of(2) }], true);
  assert.deepEqual(await database.keys().all(), ['second']);
});

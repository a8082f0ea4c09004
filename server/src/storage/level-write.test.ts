import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import type { Database } from './level-files.ts';
import { write } from './level-write.ts';

test('a large batch gives others turns, shows whole or not at all, and is synced once', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-level-'));
  await using database: Database = new ClassicLevel(folder.path, { valueEncoding: 'view' });
  const value = Uint8Array.of(7);
  await write(database, [{ key: 'old', value }]);
  const batch = database.batch();
  t.mock.method(database, 'batch', () => batch);
  const written = t.mock.method(batch, 'write');
  const puts = Array.from({ length: 5000 }, (_, n) => ({ key: `k${n}`, value }));
  const writing = write(database, [{ key: 'old', value: undefined }, ...puts]);
  await new Promise(setImmediate);
  assert.ok(batch.length > 0 && batch.length < puts.length);
  assert.deepEqual(await database.keys().all(), ['old']);
  await writing;
  assert.deepEqual(await database.keys().all(), puts.map(({ key }) => key).sort());
  assert.deepEqual(
    written.mock.calls.map((call) => call.arguments),
    [[{ sync: true }]],
  );
});

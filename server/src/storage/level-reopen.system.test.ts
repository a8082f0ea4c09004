import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import { ClassicLevel } from 'classic-level';
import { openLevelEngine } from './level.ts';

test('a folder that cannot be opened again over a quota is opened once the quota allows it', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-level-'));
  const engine = await openLevelEngine(join(folder.path, 'db'), { type: 'file' });
  const fence = await engine.acquire();
  const put = (value: string) => engine.commit([{ key: 'a', value: utf8(value) }], fence);
  const batches = t.mock.method(ClassicLevel.prototype, 'batch');
  await put('before');
  const refuse = () => assert.fail('IO error: Disk quota exceeded');
  // The engine reuses its batch for as long as the database stays open.
  Object.assign(batches.mock.calls[0]?.result ?? {}, { _write: refuse });
  t.mock.method(ClassicLevel.prototype, 'open', async () => refuse());
  for (let attempt = 0; attempt < 3; attempt++) await assert.rejects(put('refused'), NoFreeSpace);
  t.mock.restoreAll();
  assert.deepEqual(await engine.get('a'), utf8('before'));
  await put('after');
  assert.deepEqual(await engine.get('a'), utf8('after'));
  await engine.close();
});

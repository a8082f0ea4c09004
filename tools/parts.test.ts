import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from './layers.ts';
import { asked, PARTS, partOf } from './parts.ts';

const filesOf = (kind: 'test' | 'proof', words: readonly string[], cwd = ROOT): readonly string[] => {
  const work = asked(kind, words, cwd);
  assert.ok('files' in work, JSON.stringify(work));
  return work.files;
};

test('the two commands together run every test file, and none twice', () => {
  const all = globSync('**/*.test.ts', { cwd: ROOT, exclude: ['**/node_modules/**'] }).sort();
  const run = [...filesOf('test', []), ...filesOf('proof', [])].sort();
  assert.deepEqual(run, all);
  for (const name of Object.keys(PARTS)) assert.ok(filesOf('test', [name]).length > 0, name);
});

test('a test, the source beside it and its folder are found by their paths', () => {
  const file = 'core/src/replication/dr/role.test.ts';
  assert.deepEqual(filesOf('test', [file]), [file]);
  assert.deepEqual(filesOf('test', ['core/src/replication/dr/role.ts']), [file]);
  assert.deepEqual(filesOf('test', ['role.test.ts'], join(ROOT, 'core/src/replication/dr')), [file]);
  assert.ok(filesOf('test', ['core/src/replication']).includes(file));
  assert.equal(partOf(file), 'core');
  assert.equal(partOf('sim/src/worlds.test.ts'), 'worlds');
  assert.equal(partOf('core/src/requests/system/recovery/every-write.test.ts'), 'exhaustive');
});

test('a word that names no test is refused with the parts', () => {
  for (const word of ['corr', 'core/src/absent.test.ts', 'LICENSE']) {
    const work = asked('test', [word], ROOT);
    assert.ok(
      'mistake' in work && work.mistake.startsWith(`${word} `) && work.mistake.includes('acceptance'),
    );
  }
});

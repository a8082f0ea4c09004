import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { CAMPAIGNS } from '../tests/campaigns.ts';
import { ROOT } from './layers.ts';

test('every named campaign has its file', () => {
  for (const { file } of Object.values(CAMPAIGNS)) assert.ok(existsSync(join(ROOT, file)), file);
});

test('an argument that would be ignored exits with status 2, and runs nothing', () => {
  const runner = join(import.meta.dirname, 'runner.ts');
  for (const line of [
    'mutants/absent',
    'histories --count 0',
    'histories --cover',
    'histories 7',
    '--count 1',
  ]) {
    const args = [runner, 'search', ...line.split(' ')];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    assert.deepEqual({ status, stdout }, { status: 2, stdout: '' }, line);
    assert.match(stderr, /^search: /m, line);
  }
});

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

test('this build keeps the statuses, exit codes, fields, labels, values and defaults of the last release', (t) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts')], {
    encoding: 'utf8',
  });
  assert.equal(status, 0, stdout + stderr);
  assert.ok(Number(/Compared (\d+) steps/.exec(stdout)?.[1]) > 3000, stdout);
  t.diagnostic(stdout.trim());
});

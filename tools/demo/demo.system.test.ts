/** The variants of the demo that the README names. Each checks its own result. `.ci/run` begins with the plain one. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

for (const flag of ['--regions', '--witness']) {
  test(`the demo runs to its end with ${flag}`, async () => {
    const { stdout } = await promisify(execFile)(process.execPath, [
      join(import.meta.dirname, 'main.ts'),
      flag,
    ]);
    assert.match(stdout, /The demo ran in/);
  });
}

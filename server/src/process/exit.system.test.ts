import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

/** A descriptor that is opened with it fails every sync. */
const O_PATH = 0o10000000;

test('a process that cannot sync its output exits with its code', () => {
  const code = `
    await import('${import.meta.resolve('koffi')}');
    (await import('${import.meta.resolve('./exit.ts')}')).exitDespiteFailedDisk();
    fs.closeSync(1);
    fs.openSync('/', ${O_PATH});
    process.exitCode = 3;`;
  const { status } = spawnSync(process.execPath, ['-e', code], { timeout: 60_000, killSignal: 'SIGKILL' });
  assert.equal(status, 3);
});

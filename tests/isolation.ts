/** Tests whose servers may call out, such as plugins with the SDKs of clouds, run in a network namespace that has only loopback. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { must, needPrograms, needRoot } from '../tools/need.ts';

const MARK = 'HOLDFAST_TEST_ISOLATED';

/** Calls `install` while the network is there, then starts this test file again without it. Call it before the first test. */
export function isolate(install: () => void): void {
  if (process.env[MARK] === undefined) {
    needRoot('the test runs in a network namespace');
    needPrograms('ip', 'unshare');
    install();
    const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    // Descriptor 3 leads to the test runner, and `process.execve` would close it.
    const { status } = spawnSync('unshare', ['--net', ...again], {
      env: { ...process.env, [MARK]: '1' },
      stdio: [0, 1, 2, 3],
    });
    process.exit(status ?? 1);
  }
  must('ip', ['link', 'set', 'lo', 'up']);
  assert.deepEqual(Object.keys(networkInterfaces()), ['lo']);
}

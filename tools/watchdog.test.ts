/** However a test file hangs, the run ends and names it. Needs Linux. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { after, suite, test } from 'node:test';
import { until } from './cluster/node.ts';
import { ROOT } from './layers.ts';
import { procFile } from './processes.ts';
import { runTests } from './run-tests.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-hangs-'));
after(() => rmSync(folder, { recursive: true }));

const LIMITED = { atOnce: 1, limit: { ms: 10_000, hasBegun: () => true }, stdio: 'ignore' } as const;

/** Each follows the start of `server`, which has the file's output open. */
const HANGS = {
  'waits forever': 'return new Promise(() => {});',
  'blocks its thread': 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);',
  'passes but does not exit': '',
  'exits but leaves a server running': 'server.unref(); return new Promise((done) => setTimeout(done, 500));',
  'hangs beside an orphan': `spawn('sh', ['-c', 'sleep 300 &'], { stdio: 'inherit' }); return new Promise(() => {});`,
};

/** Hangs on its first try only. Its path is relative to the root, as those of the parts are. */
function hanging(name: string, hang: string): { readonly file: string; serverPid(): number } {
  const [path, pidFile] = [join(folder, `${name}.test.ts`), join(folder, `${name}.pid`)];
  writeFileSync(
    path,
    `import { spawn } from 'node:child_process';
    import { existsSync, writeFileSync } from 'node:fs';
    import { test } from 'node:test';
    function hang() {
      if (existsSync(${JSON.stringify(pidFile)})) return;
      const server = spawn('sleep', ['300'], { stdio: 'inherit', detached: true });
      writeFileSync(${JSON.stringify(pidFile)}, String(server.pid));
      ${hang}
    }
    await test(hang);`,
  );
  return { file: relative(ROOT, path), serverPid: () => Number(readFileSync(pidFile, 'utf8')) };
}

suite('the time limit of a file', { concurrency: true, timeout: 180_000 }, () => {
  for (const [name, hang] of Object.entries(HANGS)) {
    test(`a file that ${name} fails, and its server is killed`, async () => {
      const { file, serverPid } = hanging(name, hang);
      const { passed, failures } = await runTests([file], { ...LIMITED, mayRetry: () => false });
      assert.equal(passed, false);
      assert.equal(failures.length, 1);
      assert.match(
        failures[0] ?? '',
        new RegExp(`${name}.test.ts: still running after 10 s; killed .*sleep`),
      );
      await until('the server has ended', async () => procFile(serverPid(), 'cmdline') === '');
    });
  }

  test('time before the limit has begun does not count', async () => {
    const slow = join(folder, 'slow.test.ts');
    writeFileSync(slow, 'setTimeout(() => {}, 1500);');
    const limit = { ms: 1, hasBegun: () => false };
    assert.equal((await runTests([slow], { ...LIMITED, limit, mayRetry: () => false })).passed, true);
  });

  test('a file that hangs is not retried, and the next file has its own time limit', async () => {
    const { file } = hanging('first', HANGS['waits forever']);
    const next = join(folder, 'next.test.ts');
    writeFileSync(next, 'setTimeout(() => {}, 1500);');
    const { passed, failures } = await runTests([file, next], { ...LIMITED, mayRetry: () => true });
    assert.equal(passed, false);
    assert.deepEqual(
      failures.map((line) => line.split(':')[0]),
      [file],
    );
  });
});

/** However a test file hangs, the run ends and names it. Needs Linux. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { until } from './cluster/node.ts';
import { procFile } from './processes.ts';
import { scratchFolder } from './scratch-folder.ts';
import { runProcess } from './test-process.ts';

const folder = scratchFolder({ after }, 'holdfast-hangs-');

/** Each follows the start of `server`, which has the file's output open. */
const HANGS = {
  'waits forever': 'return new Promise(() => {});',
  'blocks its thread': 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);',
  'passes but does not exit': '',
  'exits but leaves a server running': 'server.unref(); return new Promise((done) => setTimeout(done, 500));',
  'hangs beside an orphan': `spawn('sh', ['-c', 'sleep 300 &'], { stdio: 'inherit' }); return new Promise(() => {});`,
};

function hanging(name: string, hang: string): { readonly file: string; serverPid(): number } {
  const [path, pidFile] = [join(folder, `${name}.test.ts`), join(folder, `${name}.pid`)];
  writeFileSync(
    path,
    `import { spawn } from 'node:child_process';
    import { writeFileSync } from 'node:fs';
    import { test } from 'node:test';
    function hang() {
      const server = spawn('sleep', ['300'], { stdio: 'inherit', detached: true });
      writeFileSync(${JSON.stringify(pidFile)}, String(server.pid));
      ${hang}
    }
    await test(hang);`,
  );
  return { file: path, serverPid: () => Number(readFileSync(pidFile, 'utf8')) };
}

suite('the time limit of a file', { concurrency: true, timeout: 180_000 }, () => {
  for (const [name, hang] of Object.entries(HANGS)) {
    test(`a file that ${name} fails, and its server is killed`, async () => {
      const { file, serverPid } = hanging(name, hang);
      const { failures } = await runProcess({ module: file, tier: 'system', limitMs: 10_000 });
      assert.equal(failures.length, 1);
      assert.match(failures[0]?.report ?? '', /still running after 10 s; killed .*sleep/);
      await until('the server has ended', async () => procFile(serverPid(), 'cmdline') === '');
    });
  }
});

/** Who gets a second try, and who does not: a fault that is there every time is never passed over. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { after, test } from 'node:test';
import { SHORT } from './campaign.ts';
import { ROOT } from './layers.ts';
import { flakyNotice, runTests } from './run-tests.ts';
import { processesOf } from './shared-processes.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-tries-'));
after(() => rmSync(folder, { recursive: true }));

const BEGINNING = `import { test } from 'node:test'; import { existsSync, writeFileSync } from 'node:fs';
import { TimeoutError } from ${JSON.stringify(import.meta.resolve('./retryable.ts'))};`;

const QUIET = { atOnce: 2, mayRetry: () => false, stdio: 'ignore' } as const;

function file(name: string, body: string): string {
  const path = join(folder, `${name}.test.ts`);
  writeFileSync(path, `${BEGINNING}\ntest('${name}', () => { ${body} });\n`);
  return path;
}

/** Times out when it runs for the first time. */
function flaky(name: string): string {
  const mark = JSON.stringify(join(folder, `${name}.mark`));
  return file(name, `if (!existsSync(${mark})) { writeFileSync(${mark}, ''); throw new TimeoutError(); }`);
}

async function run(files: readonly string[], mayRetry = true) {
  const { passed, flaky } = await runTests(files, { ...QUIET, mayRetry: () => mayRetry });
  return { passed, flaky };
}

test('a run gives the time of each file, and what ran short', async () => {
  const slow = file('slow', 'return new Promise((done) => setTimeout(done, 300));');
  const brief = file('brief', `console.log('other'); console.log('${SHORT}1 of 2 cases');`);
  const { times, short } = await runTests([slow, brief], QUIET);
  assert.deepEqual(times.map(({ file }) => file).sort(), [relative(ROOT, brief), relative(ROOT, slow)]);
  assert.ok(times.some(({ file, ms }) => file === relative(ROOT, slow) && ms >= 300));
  assert.deepEqual(short, [`${SHORT}1 of 2 cases`]);
});

test('a file that times out once passes, and is named', async () => {
  const shaky = flaky('shaky');
  const done = await run([file('steady', ''), shaky]);
  assert.deepEqual(done, { passed: true, flaky: [relative(ROOT, shaky)] });
});

test('a file that times out twice fails the run', async () => {
  assert.deepEqual(await run([file('wrong', 'throw new TimeoutError()')]), { passed: false, flaky: [] });
});

test('a rejection that nobody handles fails the run', async () => {
  const stray = file('stray', 'Promise.reject(new Error()); return new Promise(setImmediate);');
  assert.equal((await run([stray], false)).passed, false);
});

test('a file that shares its process is run, and its failure counts', async () => {
  const files = [file('first', ''), file('last', 'throw new Error()')];
  const processes = processesOf(files, () => true, folder);
  assert.equal(processes.length, 1);
  assert.equal((await run(processes, false)).passed, false);
  assert.equal((await run(processesOf(files.slice(0, 1), () => true, folder))).passed, true);
});

test('a file that may not be run again fails the run at once', async () => {
  assert.equal((await run([flaky('pure')], false)).passed, false);
});

test('three files that fail do not fail by chance', async () => {
  assert.equal((await run([flaky('one'), flaky('two'), flaky('three')])).passed, false);
});

test('a file that cannot be loaded fails the run', async () => {
  const path = join(folder, 'broken.test.ts');
  writeFileSync(path, 'import "./absent.ts";');
  assert.deepEqual(await run([path]), { passed: false, flaky: [] });
});

test('a flaky file that is not in the list is to be added to it', () => {
  assert.match(flakyNotice('tests/new.test.ts'), /^FLAKY: tests\/new\.test\.ts .*Add it to tests\/flaky\.md/);
});

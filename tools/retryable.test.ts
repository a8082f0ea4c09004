/** Each planted test file fails only in its first run. The runner may pass it only after a timeout or a failed set-up. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runTests } from './run-tests.ts';

const from = (path: string): string => JSON.stringify(import.meta.resolve(path));

const PRELUDE = `import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { before, suite, test } from 'node:test';
import { ClusterNode, until } from ${from('./cluster/node.ts')};
import { until as untilPackaged } from ${from('../packaging/testing/until.ts')};
import { must, Needs } from ${from('./need.ts')};
const timeOut = () => until('nothing', async () => false, 0);
const lose = () => assert.fail('an acknowledged write is lost');
async function server() {
  const node = await ClusterNode.create({ name: 'a', folder: import.meta.dirname, storage: 'inmem', ui: false });
  await node.start();
  return node;
}
async function crash(node) {
  process.kill(node.pid, 'SIGKILL');
  await node.ended();
}`;

const RETRIED = {
  'a timeout in a subtest': `test('a', (t) => t.test(timeOut));`,
  'a missing prerequisite': `suite('a', () => { before(() => { throw new Needs('etcd'); }); test('b', () => {}); });`,
  'a timeout after exits that the test asked for': `test('a', async () => {
    const node = await server();
    await node.stop();
    await node.start();
    node.mayExit = true;
    await crash(node);
    await timeOut();
  });`,
};

const FINAL: Readonly<Record<string, readonly [code: string, report: RegExp]>> = {
  'an assertion': ['test(lose);', /write is lost/],
  'an assertion in a hook': [`suite('a', () => { before(lose); test('b', () => {}); });`, /hook/],
  'an error that quotes a timeout': [
    `test('a', () => timeOut().catch((cause) => { throw new Error('lost: ' + cause, { cause }); }));`,
    /lost: TimeoutError/,
  ],
  'an assertion after a timeout': ['test(timeOut); test(lose);', /write is lost/],
  'an uncaught assertion beside a timeout': ['await test(timeOut); setImmediate(lose);', /gave up/],
  'a program that rejects a result': [`test('a', () => must('false', []));`, /false/],
  'a crash that no assertion notices': [`test('a', () => server().then(crash));`, /UNEXPECTED EXIT: a /],
  'a timeout after a crash': [`test('a', () => server().then(crash).then(timeOut));`, /UNEXPECTED EXIT: a /],
  'a timeout of a packaged server': [
    `test('a', () => untilPackaged('it', async () => false, 0));`,
    /may have exited/,
  ],
};

function runPlanted(t: TestContext, code: string) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-planted-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [file, mark] = [join(folder, 'planted.test.mjs'), JSON.stringify(join(folder, 'ran'))];
  writeFileSync(file, `${PRELUDE}\nif (!existsSync(${mark})) { writeFileSync(${mark}, ''); ${code} }`);
  return runTests([file], { atOnce: 1, mayRetry: () => true, stdio: 'ignore' });
}

for (const [name, code] of Object.entries(RETRIED)) {
  test(`${name} is retried`, async (t) => {
    const { passed, flaky, failures } = await runPlanted(t, code);
    assert.ok(passed, failures.join());
    assert.equal(flaky.length, 1);
  });
}

for (const [name, [code, report]] of Object.entries(FINAL)) {
  test(`${name} is final`, async (t) => {
    const { passed, failures } = await runPlanted(t, code);
    assert.equal(passed, false);
    assert.match(failures.join(), report);
  });
}

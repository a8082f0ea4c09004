/** However a planted test file fails, its process is judged as failed, and runs once. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { scratchFolder } from './scratch-folder.ts';
import { moduleFor } from './shared-processes.ts';
import { type Outcome, runProcess, type TestProcess } from './test-process.ts';

const folder = scratchFolder({ after }, 'holdfast-planted-');

const from = (path: string): string => JSON.stringify(import.meta.resolve(path));

const PRELUDE = `import assert from 'node:assert/strict';
import { before, suite, test } from 'node:test';
const lose = () => assert.fail('an acknowledged write is lost');`;

const HARNESS = `import { eventually } from ${from('./cluster/eventually.ts')};
import { ClusterNode, until } from ${from('./cluster/node.ts')};
async function crash() {
  const node = await ClusterNode.create({ name: 'a', folder: import.meta.dirname, storage: 'inmem', ui: false });
  await node.start();
  process.kill(node.pid, 'SIGKILL');
  await node.ended();
}`;

function planted(code: string): string {
  const file = join(mkdtempSync(join(folder, 'file-')), 'planted.test.mjs');
  writeFileSync(file, `${PRELUDE}\n${code}`);
  return file;
}

function run(module: string, options: Partial<TestProcess> = {}): Promise<Outcome> {
  return runProcess({ module, tier: 'system', limitMs: 180_000, ...options });
}

function reportOf({ failures, output }: Outcome): string {
  assert.ok(failures.length > 0, 'it passed');
  return [...failures.map(({ name, report }) => `${name}: ${report}`), output].join('\n');
}

const FAILING: Readonly<Record<string, readonly [code: string, report: RegExp]>> = {
  'an assertion': [`suite('a', () => test('b', lose));`, /^a › b: AssertionError.*write is lost/],
  'an assertion in a hook': [`suite('a', () => { before(lose); test('b', () => {}); });`, /write is lost/],
  'an uncaught assertion': [`await test('a', () => {}); setImmediate(lose);`, /write is lost/],
  'a rejection that nobody handles': [
    `test('a', () => { Promise.reject(new Error('stray')); return new Promise(setImmediate); });`,
    /stray/,
  ],
  'an assertion inside a wait': [
    `${HARNESS} test('a', () => eventually(async () => lose()));`,
    /write is lost/,
  ],
  'a wait that runs out': [
    `${HARNESS} test('a', () => until('it', async () => false, 0));`,
    /gave up waiting: it/,
  ],
  'a crash that no assertion notices': [`${HARNESS} test('a', crash);`, /UNEXPECTED EXIT: a /],
  'a file that cannot be loaded': [`import './absent.ts';`, /absent\.ts/],
  'a file without tests': ['', /no tests/],
  'an early exit': [`test('a', () => {}); test('b', () => process.exit(0));`, /exited before/],
  'a skipped test': [
    `test('a', () => {}); test('b', { ['skip']: true }, () => {});`,
    /^b: No test may be skipped/,
  ],
  'a test that is left for later': [`test('a', { ['todo']: true }, lose);`, /^a: No test may be skipped/],
};

for (const [name, [code, report]] of Object.entries(FAILING)) {
  test(`${name} fails`, async () => assert.match(reportOf(await run(planted(code))), report));
}

test('a crash is reported before the process ends, so that an interrupted proof records it', async () => {
  const kill = `test('b', () => process.kill(process.pid, 'SIGKILL'));`;
  const { failures } = await run(planted(`${HARNESS} test('a', crash); ${kill}`));
  assert.match(failures[0]?.report ?? '', /UNEXPECTED EXIT: a /);
});

const REAL_IO = {
  'a real timer': 'setTimeout(() => {}, 1)',
  'a listener': `(await import('node:http')).createServer().listen(0, '127.0.0.1')`,
  'a child process': `(await import('node:child_process')).execFile('true')`,
  'a temporary folder': `await (await import('node:fs/promises')).mkdtemp(import.meta.filename)`,
};

for (const [what, code] of Object.entries(REAL_IO)) {
  test(`${what} fails a unit test, even if the error is caught`, async () => {
    const file = planted(`test('a', async () => { try { ${code}; } catch {} });`);
    assert.match(reportOf(await run(file, { tier: 'unit' })), new RegExp(`uses ${what}`));
  });
}

test('a forbidden call that ends its test is one failure', async () => {
  const { failures } = await run(planted(`test('a', () => setTimeout(() => {}, 1));`), { tier: 'unit' });
  assert.deepEqual(
    failures.map(({ name }) => name),
    ['a'],
  );
});

test('a test that fails only the first time is not run again', async () => {
  const runs = join(folder, 'runs');
  const file = planted(`import { appendFileSync, readFileSync } from 'node:fs';
    test('a', () => { appendFileSync('${runs}', 'x'); if (readFileSync('${runs}', 'utf8') === 'x') lose(); });`);
  assert.match(reportOf(await run(file)), /write is lost/);
  assert.equal(readFileSync(runs, 'utf8'), 'x');
});

test('files that share a process keep their hooks, and their failures to load, to themselves', async () => {
  const files = [
    planted(`before(lose); test('a', () => {});`),
    planted(`import './absent.ts';`),
    planted(`test('b', () => {});`),
    planted(`await 0; test('c', () => {}); test('d', lose);`),
  ];
  const { passed, failures } = await run(moduleFor(files, folder), { tier: 'unit' });
  assert.equal(passed, 2);
  assert.deepEqual(
    failures.map(({ name }) => name),
    [files[0], files[1], 'd'],
  );
});

test('a file without tests fails the process that it shares', async () => {
  const files = [`test('a', () => {});`, `await 0; test('b', () => {});`, '', 'await 0;'].map(planted);
  const outcome = await run(moduleFor(files, folder), { tier: 'unit', files });
  assert.equal(outcome.failures[0]?.report, `These files have no tests: ${files[2]}, ${files[3]}.`);
});

test('the CPU time of a file includes that of the processes that it has started', async () => {
  const { cpuMs } = await run(
    planted(`import { execFileSync } from 'node:child_process';
    test('a', () => void execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 6e5);']));`),
  );
  assert.ok(cpuMs >= 600, `${cpuMs}`);
});

test('tests that have passed before are left out by their exact names', async () => {
  const file = planted(`test('a (1)', lose); test('a (1) b', () => {});`);
  const { passed, failures } = await run(file, { passedBefore: ['a (1)'] });
  assert.deepEqual({ passed, failures }, { passed: 1, failures: [] });
});

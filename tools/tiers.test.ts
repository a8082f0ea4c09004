import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from './layers.ts';
import { runSchedule, scheduleOf } from './schedule.ts';
import { isCampaign, type Purpose, selectTests, TIERS, testsBelow, tierOf } from './tiers.ts';

const ALL = testsBelow();
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

function filesOf(purpose: Purpose, words: readonly string[], cwd = ROOT): readonly string[] {
  const work = selectTests(purpose, words, cwd);
  assert.ok('files' in work, JSON.stringify(work));
  return work.files;
}

test("a file's name or folder gives its tier", () => {
  const files = [
    'a/slow.test.ts',
    'a/b.campaign.slow.test.ts',
    'a/b.system.test.ts',
    'tests/a.test.ts',
    'web/e2e/a.test.ts',
  ];
  assert.deepEqual(files.map(tierOf), ['unit', 'slow', 'system', 'system', 'system']);
});

test('the gate, the proof and the search together run every test file, and only campaigns twice', () => {
  const gate = TIERS.flatMap((tier) => filesOf('gate', [tier]));
  const rest = [...filesOf('proof', []), ...filesOf('search', [])];
  assert.deepEqual([...gate, ...rest.filter((file) => !gate.includes(file))].sort(), ALL);
  assert.deepEqual(
    rest.filter((file) => gate.includes(file) && !isCampaign(file)),
    [],
  );
});

test('.ci/run runs every tier, and the hosted workflow runs .ci/run, the proof and the search', () => {
  const tiers = [...read('.ci/run').matchAll(/^npm test(?: -- (.*))?$/gm)].map(([, words = 'unit']) => words);
  assert.deepEqual(tiers.join(' ').split(' '), TIERS);
  assert.match(read('.github/workflows/ci.yml'), /"proof", "search".* \.ci\/run$.* npm run "\$RUN"/ms);
});

test('a schedule has every file once', () => {
  for (const purpose of ['gate', 'proof'] as const) {
    const { stages, background } = scheduleOf(ALL, purpose);
    assert.deepEqual([...stages.flatMap(({ batches }) => batches), ...background].flat().sort(), ALL);
  }
});

test('campaigns begin first, and run one at a time while other files wait', async () => {
  const names = ['a', 'b', 'c', 'x.campaign', 'y.campaign', 'z.campaign'];
  const stage = { batches: names.map((name) => [`${name}.test.ts`]), atOnce: 2 };
  const begun: string[] = [];
  await runSchedule({ stages: [stage], background: [] }, async ([file = '']) => {
    begun.push(file.charAt(0));
    for (let turn = isCampaign(file) ? 20 : 0; turn > 0; turn--) await undefined;
  });
  assert.equal(begun.join(''), 'xabcyz');
});

test('a file that takes its seed or size from the run is named as a campaign', () => {
  const importing = ALL.filter((file) => /tools\/campaign\.ts';/.test(read(file)));
  assert.ok(importing.length > 0);
  assert.deepEqual(
    importing.filter((file) => !isCampaign(file)),
    [],
  );
});

test('a test, the source beside it and its folder are found by their paths', () => {
  const file = 'core/src/replication/dr/role.test.ts';
  assert.deepEqual(filesOf('gate', [file]), [file]);
  assert.deepEqual(filesOf('gate', ['core/src/replication/dr/role.ts']), [file]);
  assert.deepEqual(filesOf('gate', ['role.test.ts'], join(ROOT, 'core/src/replication/dr')), [file]);
  assert.ok(filesOf('gate', ['core/src/replication']).includes(file));
  assert.ok(!filesOf('gate', ['slow', 'core/src/replication']).includes(file));
  assert.deepEqual(filesOf('gate', ['tools/watchdog.ts']), ['tools/watchdog.system.test.ts']);
});

test('a folder leaves out the proof below it, unless that is what is named', () => {
  const file = 'sim/src/proof/mutants.campaign.slow.test.ts';
  assert.ok(!filesOf('gate', ['sim']).includes(file));
  assert.ok(filesOf('gate', ['sim/src/proof']).includes(file));
});

test('a word that names no test is refused', () => {
  for (const words of [['corr'], ['core/src/absent.test.ts'], ['LICENSE'], ['api', 'system']]) {
    const work = selectTests('gate', words, ROOT);
    assert.ok('mistake' in work && work.mistake.startsWith(`${words[0]} `));
  }
});

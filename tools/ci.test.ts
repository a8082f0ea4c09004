/** What a CI run concludes from its log: a run in which a test did not run is red, however long the log is. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from './layers.ts';
import { PARTS } from './parts.ts';

const summary = (skipped: number, forLater: number): string =>
  `ℹ tests 3\nℹ pass 3\nℹ fail 0\nℹ skipped ${skipped}\nℹ todo ${forLater}\n`;
/** More than a pipe holds, so that a reader who leaves early is noticed by the writer. */
const LONG = 'a line of a test\n'.repeat(200_000);

function judge(log: string): { status: number | null; stderr: string } {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-ci-'));
  try {
    const path = join(folder, 'log');
    writeFileSync(path, log);
    return spawnSync(join(ROOT, '.ci/nothing-skipped'), [path], { encoding: 'utf8' });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

test('a long log of several runs without a skip is green, with and without colours', () => {
  const green = judge(summary(0, 0) + LONG + summary(0, 0));
  assert.equal(green.stderr, '');
  assert.equal(green.status, 0);
  const coloured = judge(
    `\x1b[34mℹ tests 3\x1b[39m\n\x1b[34mℹ skipped 0\x1b[39m\n\x1b[34mℹ todo 0\x1b[39m\n`,
  );
  assert.equal(coloured.status, 0);
});

test('a skip or a todo in any of the runs is red, and so is a log without a run', () => {
  for (const log of [
    summary(1, 0) + LONG + summary(0, 0),
    summary(0, 0) + LONG + summary(0, 2),
    summary(10, 0),
    `${summary(0, 0)}ℹ tests 3\n`,
    LONG,
  ]) {
    const red = judge(log);
    assert.equal(red.status, 1);
    assert.match(red.stderr, /^CI: /);
  }
});

test('the hosted workflow has one job for each part, and runs the demos of .ci/run', () => {
  const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
  const workflow = read('.github/workflows/ci.yml');
  for (const kind of ['test', 'proof']) {
    const [, matrix = ''] = new RegExp(`^  ${kind}:$.*? part:\\s+\\[(.*?)\\]`, 'ms').exec(workflow) ?? [];
    assert.deepEqual(
      matrix.match(/[\w-]+/g),
      Object.keys(PARTS).filter((name) => PARTS[name]?.kind === kind),
    );
  }
  const demos = (text: string) => text.match(/npm run demo.*/g);
  assert.deepEqual(demos(workflow), demos(read('.ci/run')));
});

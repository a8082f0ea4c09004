import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from './layers.ts';
import { needActionlint } from './need.ts';

const WORKFLOW = readFileSync(join(ROOT, '.github/workflows/ci.yml'), 'utf8');

function lint(input: string) {
  return spawnSync(needActionlint(), ['-no-color', '-'], { input, encoding: 'utf8' });
}

test('actionlint accepts the hosted workflow', () => {
  const { status, stdout, stderr } = lint(WORKFLOW);
  assert.equal(status, 0, stdout + stderr);
});

test('actionlint finds a misspelled property', () => {
  assert.match(lint(WORKFLOW.replace('github.sha', 'github.prat')).stdout, /"prat" is not defined/);
});

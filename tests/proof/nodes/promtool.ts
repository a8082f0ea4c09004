/** Runs unit tests of alert rules in promtool. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { ROOT } from '../../../tools/layers.ts';
import { needPrometheus } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';

export const SHIPPED: string = join(ROOT, 'docs/alerts.yml');

export function evaluate(t: TestContext, rules: string, tests: readonly object[], interval = '1m'): void {
  const folder = scratchFolder(t, 'holdfast-rules-');
  const file = join(folder, 'tests.yml');
  writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: interval, tests }));
  const promtool = join(dirname(needPrometheus()), 'promtool');
  const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', file], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}

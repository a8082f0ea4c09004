/** The alert rules, the runbook and the manual agree. `tests/acceptance/nodes/alerts.test.ts` runs the rules. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from './layers.ts';

const read = (name: string): string => readFileSync(join(ROOT, 'docs', name), 'utf8');
const metricsIn = (text: string): readonly string[] => text.match(/\b(?:vault|holdfast)_\w+/g) ?? [];

test('each rule has one row in the runbook, and each row names rules', () => {
  const rules = read('alerts.yml').match(/(?<=- alert: )\w+/g);
  const rows = read('runbook.md').match(/^\| `Holdfast[^|]+(?=\| \S)/gm);
  assert.ok(rules !== null);
  assert.deepEqual(
    rows
      ?.join()
      .match(/Holdfast\w+/g)
      ?.sort(),
    rules.sort(),
  );
});

test('each metric that the manual says to alert on has a rule', () => {
  const advised = globSync('*.md', { cwd: join(ROOT, 'docs') })
    .flatMap((page) => read(page).split(/\n(?=[\n|-])/))
    .filter((passage) => /\balert (?:on|at|above|below|before|when|if)\b/i.test(passage))
    .flatMap(metricsIn);
  assert.ok(advised.includes('vault_storage_lost_records'));
  const used = read('alerts.yml')
    .match(/expr: .*/g)
    ?.flatMap(metricsIn);
  assert.deepEqual(
    advised.filter((name) => !used?.includes(name)),
    [],
  );
});

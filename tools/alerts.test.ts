/** The alert rules and the manual agree. `tests/proof/nodes/alerts.test.ts` runs the rules. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { alertsOf } from '@holdfast/api/conditions/condition';
import { CONDITIONS } from '@holdfast/api/conditions/table';
import { manualPath } from '@holdfast/api/manual';
import { anchorOf } from './documents.ts';
import { ROOT } from './layers.ts';
import { alertRules } from './reference/alert-rules.ts';

const read = (name: string): string => readFileSync(join(ROOT, 'docs', name), 'utf8');
const metricsIn = (text: string): readonly string[] => text.match(/\b(?:vault|holdfast)_\w+/g) ?? [];

test('each alert links to a section of its own, which has its severity and delay', () => {
  const rules = read('alerts.yml').split('- alert: ').slice(1);
  const sections = read('alerts.md').split(/^### /m).slice(1);
  const nameOf = (text: string) => text.slice(0, text.indexOf('\n'));
  assert.ok(rules.length > 0);
  assert.deepEqual(sections.map(nameOf).sort(), rules.map(nameOf).sort());
  const node = '{{ with query `holdfast:manual` }}{{ first . | label `url` }}{{ end }}';
  for (const rule of rules) {
    const name = nameOf(rule);
    assert.equal(/runbook_url: "(.*)"/.exec(rule)?.[1], node + manualPath('alerts', anchorOf(name)));
    const delay = /^ +for: (\w+)/m.exec(rule)?.[1];
    const start = `${name}\n\n*${rule.includes('severity: page') ? 'Pages' : 'Warns'} ${delay ? `after ${delay}` : 'at once'}.* `;
    assert.ok(
      sections.some((section) => section.startsWith(start)),
      start,
    );
  }
});

test('each metric that the manual says to alert on has a rule', () => {
  const advised = globSync('*.md', { cwd: join(ROOT, 'docs') })
    .flatMap((page) => read(page).split(/\n(?=[\n|-])/))
    .filter((passage) => /\balert (?:on|at|above|below|before|when|if)\b/i.test(passage))
    .flatMap(metricsIn);
  assert.ok(advised.includes('vault_storage_lost_records'));
  const used = alertRules().flatMap(({ expr }) => metricsIn(expr));
  assert.deepEqual(
    advised.filter((name) => !used.includes(name)),
    [],
  );
});

test('every critical condition pages, and has a runbook section of its own', () => {
  const critical = Object.entries(CONDITIONS).filter(([, { severity }]) => severity === 'stop');
  for (const [code, condition] of critical) {
    const { section } = condition;
    assert.equal(alertsOf(condition)[0]?.severity, 'stop', code);
    assert.equal(critical.filter(([, other]) => section && other.section === section).length, 1, code);
  }
});

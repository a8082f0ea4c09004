import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Summary } from '@holdfast/api/summary/summarize';
import { healthOf, isIncident } from './summary-store.ts';

const FRANKFURT = { cluster_name: 'frankfurt', cluster_id: 'f', api_address: 'https://a:8200' };

function summary(health: Summary['health'], kind?: string, serving: Summary['serving'] = FRANKFURT): Summary {
  // Only these fields of a problem are read.
  const problems = (kind ? [{ kind, severity: health }] : []) as unknown as Summary['problems'];
  return { health, serving, problems, sites: [], unchecked: [], notes: [] };
}

test('the health has the words of the CLI, and what no browser can check is no problem', () => {
  const table: readonly (readonly [Summary, string])[] = [
    [summary('ok'), 'OK'],
    [summary('unknown'), 'OK'],
    [summary('unknown', undefined, null), 'Unknown'],
    [summary('unknown', 'unchecked'), 'Unknown'],
    [summary('warning', 'fenced'), 'Warning'],
    [summary('critical', 'two-primaries'), 'Critical'],
  ];
  for (const [given, text] of table) assert.equal(healthOf(given).text, text);
});

test('an incident folds the first page, and a lasting warning does not', () => {
  assert.equal(isIncident(summary('critical', 'audit')), true);
  assert.equal(isIncident(summary('warning', 'fenced')), true);
  for (const calm of [
    undefined,
    summary('ok'),
    summary('warning', 'no-backup'),
    summary('warning', 'secondary-behind'),
  ])
    assert.equal(isIncident(calm), false);
});

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tutorialOf } from '../../tests/acceptance/docs-guide.ts';
import { ROOT } from '../layers.ts';
import { ELSEWHERE, TUTORIALS } from './exceptions.ts';

test('the tests that the exceptions name run those commands', () => {
  for (const file of Object.values(TUTORIALS)) assert.ok(existsSync(join(ROOT, file)), file);
  for (const [file, text] of ELSEWHERE.flatMap(({ runBy }) => (runBy ? [runBy] : [])))
    assert.ok(readFileSync(join(ROOT, file), 'utf8').includes(text), `${file} lacks ${text}`);
});

test('only the tutorial of a page is exempt, and not its other sections', () => {
  const file = 'docs/performance-replication.md';
  const lines = readFileSync(join(ROOT, file), 'utf8').split('\n');
  const headings = tutorialOf(file).map(({ place }) =>
    lines.slice(0, Number(place.split(':')[1])).findLast((line) => line.startsWith('## ')),
  );
  assert.deepEqual([...new Set(headings)], ['## Tutorial: keep a mount in its region']);
});

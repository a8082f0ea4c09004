import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseDocument, visit } from 'yaml';
import { ROOT } from './layers.ts';

/** The owner of an action can move a tag or a branch, but not a commit. */
function unpinned(workflow: string): readonly string[] {
  const used: string[] = [];
  visit(parseDocument(workflow), {
    Pair: (_, { key, value }) => void (String(key) === 'uses' && used.push(String(value))),
  });
  return used.filter((action) => !/^[\w./-]+@[0-9a-f]{40}$/.test(action));
}

test('the hosted workflows pin each action to a commit', () => {
  const files = globSync(join(ROOT, '.github/workflows/*.{yml,yaml}'));
  assert.ok(files.length > 0);
  for (const file of files) assert.deepEqual(unpinned(readFileSync(file, 'utf8')), [], file);
});

test('a tag, a branch and a short hash are not pins', () => {
  const loose = ['a/b@v5', 'a/b@main', 'a/b@fbc6f39', 'docker://alpine:3'];
  const steps = [...loose, `a/b/c@${'f'.repeat(40)}`].map((action) => `{ uses: "${action}" }`);
  assert.deepEqual(unpinned(`jobs: { test: { steps: [${steps}] } }`), loose);
});

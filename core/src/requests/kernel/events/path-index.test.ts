import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesPath, parsePattern } from '@holdfast/api/policy-pattern';
import { PathIndex } from './path-index.ts';

function found(index: PathIndex<string>, path: string): string[] {
  const members = new Set<string>();
  index.collect(path, members);
  return [...members].sort();
}

test('the index finds the patterns that a policy would match, also after deletions', () => {
  const patterns = [
    '',
    '*',
    '+',
    '+/b',
    '+/b/*',
    'a',
    'a*',
    'a/',
    'a/*',
    'a/*/c',
    'a/+/c',
    'a/b',
    'a/b*',
    'a/bc*',
  ];
  const index = new PathIndex<string>();
  for (const pattern of patterns) index.add(pattern, pattern);
  while (patterns.length > 0) {
    for (const path of ['', 'a', 'ab', 'a/', 'a/b', 'a/bcd/e', 'a/b/c', 'a/*/c', 'x/b', 'x/+'])
      assert.deepEqual(
        found(index, path),
        patterns.filter((one) => matchesPath(parsePattern(one), path)).sort(),
        path,
      );
    index.delete(patterns.shift() ?? '');
  }
});

test('a pattern that is cut short still matches', () => {
  const [deep, long] = [`${'a/'.repeat(50)}b`, 'x'.repeat(200)];
  const index = new PathIndex<string>();
  index.add('deep', deep);
  index.add('long', `${long}*`);
  assert.deepEqual([found(index, deep), found(index, `${long}y`)], [['deep'], ['long']]);
});

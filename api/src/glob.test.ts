import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matcherOf, matchesAny } from './glob.ts';

test('a pattern matches like the regular expression in which each star is ".*"', () => {
  const words = (letters: string, length: number): string[] =>
    length === 0
      ? ['']
      : ['', ...[...letters].flatMap((one) => words(letters, length - 1).map((rest) => one + rest))];
  for (const pattern of words('ab*', 4))
    for (const value of words('ab', 4))
      assert.equal(
        matchesAny([pattern], value),
        new RegExp(`^${pattern.replaceAll('*', '.*')}$`).test(value),
        `${pattern} ${value}`,
      );
});

test('a search is paid for before it is made, and a listed name costs nothing', () => {
  const refuse = (steps: number) => assert.ok(steps < 1_000_000, 'too many steps');
  assert.throws(
    () => matchesAny([`*ab${'a'.repeat(500_000)}*`], 'a'.repeat(1_000_000), refuse),
    /too many steps/,
  );
  const names = Array.from({ length: 1000 }, (_, n) => `name-${n}`);
  let spent = 0;
  const matches = matcherOf([...names, 'x*z'], (steps) => {
    spent += steps;
  });
  assert.deepEqual([names.every(matches), spent], [true, 0]);
  assert.deepEqual(['xyz', 'name-'].map(matches), [true, false]);
});

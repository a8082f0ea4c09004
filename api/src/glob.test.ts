import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesAny } from './glob.ts';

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

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findDivergedMembers } from './log-comparison.ts';

test('a member is given up only when the voters show that it is the wrong one', () => {
  // Each word is a group of equal members: "-" has skipped transactions, and "!" lacks commits that a store has.
  for (const [words, voters, suspect, expected] of [
    ['ab c', 'abc', undefined, 'replace c'],
    ['ab- c', 'abc', 'a', 'replace c'],
    ['ab-! c', 'abc', undefined, 'replace ab'],
    ['ab! c!', 'abc', undefined, 'replace c'],
    ['a b- c-', 'abc', undefined, 'replace bc'],
    ['a b-', 'ab', undefined, 'replace b'],
    ['a b-', 'abc', undefined, 'avoid b'],
    ['a b', 'ab', 'a', 'avoid a'],
    ['a b', 'ab', undefined, 'disputed ab'],
    ['a- xy', 'a', undefined, 'replace xy'],
  ] as const) {
    const groups = words.split(' ').map((word) => ({
      names: word.match(/\w/g) ?? [],
      lag: Number(word.includes('-')),
      isShort: word.includes('!'),
    }));
    const { odd, isFinal, disputed } = findDivergedMembers(groups, [...voters], suspect);
    const action = odd.length === 0 ? 'disputed' : isFinal ? 'replace' : 'avoid';
    assert.equal(`${action} ${[...odd, ...disputed].join('')}`, expected, words);
  }
});

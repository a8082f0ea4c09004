import assert from 'node:assert/strict';
import { test } from 'node:test';
import { votersKey } from './registry.ts';
import { StoredVoters } from './stored-voters.ts';
import { votersOf } from './testing/registries.ts';

const [two, three] = [votersOf('ab'), votersOf('abc')];
const [before, key] = [votersKey(two), votersKey(three)];
const report = (appliedIndex: number, savedVoters: string) => ({
  raft: { term: 2, appliedIndex },
  savedVoters,
});

test('a node has new voters once it has saved them and applied their record, also under writes', () => {
  const stored = new StoredVoters(two);
  stored.observe(before, new Map([['b', report(5, before)]]));
  stored.follow(three);
  const has = (asked: string, b: ReturnType<typeof report>, a = 20) => {
    stored.observe(asked, new Map(Object.entries({ a: report(a, key), b })));
    return stored.areOn('b');
  };
  assert.equal(has(before, report(10, key), 10), false);
  assert.equal(has(key, report(20, before)), false);
  assert.equal(has(key, report(19, key)), false);
  assert.equal(has(key, report(20, key), 500), true);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { votersKey } from './registry.ts';
import { StoredVoters } from './stored-voters.ts';
import { votersOf } from './testing/registries.ts';

const [two, three] = [votersOf('ab'), votersOf('abc')];
const [before, key] = [votersKey(two), votersKey(three)];
const report = (appliedIndex: number, savedVoters?: string) => ({
  raft: { term: 2, appliedIndex },
  savedVoters,
});

function promoted() {
  const stored = new StoredVoters(two, 1);
  stored.observe(before, new Map([['b', report(5, before)]]), 0);
  stored.follow(three, 1000);
  return (asked: string, now: number, b: ReturnType<typeof report>, a = 20) => {
    stored.observe(asked, new Map(Object.entries({ a: report(a, key), b })), now);
    return stored.areOn('b');
  };
}

test('a node has new voters once it has saved them and applied their record, also under writes', () => {
  const has = promoted();
  assert.equal(has(before, 1000, report(10, key), 10), false);
  assert.equal(has(key, 9000, report(20, before)), false);
  assert.equal(has(key, 9000, report(19, key)), false);
  assert.equal(has(key, 9000, report(20, key), 500), true);
});

test('a node of an earlier version gets time to save them, and has to apply their record too', () => {
  const has = promoted();
  assert.equal(has(key, 3999, report(20)), false);
  assert.equal(has(key, 4000, report(19)), false);
  assert.equal(has(key, 4000, report(20)), true);
});

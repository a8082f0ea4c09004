import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ranked } from './ranking.ts';

const ALL = [
  { label: 'Tasks', words: 'Pay a bill' },
  { label: 'read-payments' },
  { label: 'payments' },
  { label: 'pay/' },
  { label: 'Seal' },
];
const found = (typed: string) => ranked(ALL, typed).map(({ label }) => label);

test('the exact name comes first, then its beginning, a part of it, and other words', () => {
  assert.deepEqual(found(' PAY '), ['pay/', 'payments', 'read-payments', 'Tasks']);
});

test('every word must occur, as text; nothing typed keeps everything in order', () => {
  assert.deepEqual(found('pay read'), ['read-payments']);
  assert.deepEqual(found('.*'), []);
  assert.deepEqual(ranked(ALL, ''), ALL);
});

test('a name is found with and without its spaces', () => {
  const pages = [{ label: 'Automatic failover' }, { label: 'Failover' }, { label: 'Failover reports' }];
  for (const typed of ['failover', 'fail over', 'failo'])
    assert.equal(ranked(pages, typed)[0]?.label, 'Failover', typed);
});

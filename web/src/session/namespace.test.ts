import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressOf, inNamespace, isWithin, namespaceOfQuery, parseNamespace } from './namespace.ts';

test('a namespace has one spelling', () => {
  assert.deepEqual(['', '/', 'root', 'root/a/', ' /a// b/', 'a/root'].map(parseNamespace), [
    '',
    '',
    '',
    'a',
    'a/b',
    'a/root',
  ]);
});

test('a link stays in the current namespace unless it names one', () => {
  assert.equal(addressOf('/secrets', ''), '/secrets');
  assert.equal(addressOf('/secrets?filter=a+b#main', 'a/b'), '/secrets?filter=a+b&namespace=a/b#main');
  assert.equal(addressOf(inNamespace('/secrets', 'c'), 'a'), '/secrets?namespace=c');
  assert.equal(addressOf(inNamespace('/secrets?namespace=a', ''), 'a'), '/secrets');
  assert.equal(namespaceOfQuery(addressOf('', 'r&d/a=b')), 'r&d/a=b');
});

test('a namespace whose name begins like another is not its descendant', () => {
  assert.deepEqual(
    ['team', 'team/a', 'teams', ''].map((inner) => isWithin(inner, 'team')),
    [true, true, false, false],
  );
});

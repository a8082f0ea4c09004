import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchingNamespaces } from './namespace-matches.ts';

test('a full path comes first, then a full name, then every other match', () => {
  const names = ['', 'a/shop', 'a/shopping', 'b', 'shop'];
  assert.deepEqual(matchingNamespaces(names, 'Shop/'), ['shop', 'a/shop', 'a/shopping']);
  assert.deepEqual(matchingNamespaces(names, 'root'), ['']);
  assert.deepEqual(matchingNamespaces(names, ''), names);
});

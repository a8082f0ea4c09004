import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FindingList } from './finding-list.ts';

test('a path that an item reports several times counts once, also beyond those that are named', () => {
  const list = new FindingList(2);
  for (const path of ['a', 'a', 'b', 'b', 'c', 'c', 'c', 'd', 'a'])
    list.add({ path: 'kv/' }, path, 'rounded');
  assert.deepEqual(list.all(), [{ text: 'rounded', count: 4, paths: ['a', 'b'] }]);
});

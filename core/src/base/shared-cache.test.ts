import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SharedCache } from './shared-cache.ts';

function flood(cache: SharedCache<number>, count: number): number {
  const keys = Array.from({ length: count }, (_, n) => `a${n}`);
  for (const [n, key] of keys.entries()) cache.set(['a/', `mount ${n}`], key, n);
  return keys.filter((key) => cache.get(key) !== undefined).length;
}

test('a tenant that floods the cache from many mounts loses its own entries', () => {
  const cache = new SharedCache<number>(10);
  for (const n of [1, 2]) cache.set(['b/', 'mount'], `b${n}`, n);
  assert.equal(flood(cache, 100), 8);
  cache.set(['b/', 'mount'], 'b3', 3);
  assert.deepEqual([cache.get('b1'), cache.get('b2'), cache.get('b3')], [1, 2, 3]);
});

test('a busy tenant eventually gets the share of idle ones', () => {
  const cache = new SharedCache<number>(10);
  for (let n = 0; n < 10; n++) cache.set([`idle ${n}`], `idle ${n}`, n);
  assert.equal(flood(cache, 200), 10);
});

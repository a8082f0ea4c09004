import assert from 'node:assert/strict';
import { it } from 'node:test';
import { RecentlyUsed } from './recently-used.ts';

it('matches a reference LRU list after any sequence of calls', () => {
  const map = new RecentlyUsed<number>(12);
  let list: { key: string; value: number; weight: number }[] = [];
  let state = 1;
  const below = (bound: number) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
  for (let value = 0; value < 5000; value++) {
    const key = `k${below(9)}`;
    const known = list.find((one) => one.key === key);
    list = list.filter((one) => one !== known);
    const call = below(100);
    if (call < 50) {
      assert.equal(map.get(key), known?.value);
      if (known !== undefined) list.push(known);
    } else if (call < 90) {
      const weight = 1 + below(4);
      map.set(key, value, weight);
      list.push({ key, value, weight });
      while (list.reduce((sum, one) => sum + one.weight, 0) > 12) list.shift();
    } else if (call < 99) {
      map.delete(key);
    } else {
      map.clear();
      list = [];
    }
  }
});

it('an entry above the limit evicts only its own earlier value', () => {
  const map = new RecentlyUsed<string>(3);
  map.set('a', 'small');
  map.set('b', 'small');
  map.set('b', 'huge', 4);
  assert.deepEqual([map.get('a'), map.get('b')], ['small', undefined]);
});

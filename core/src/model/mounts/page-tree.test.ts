import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNPACED } from '../../base/pace.ts';
import { seededEntropy } from '../../base/testing/env.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import { type Item, PageTree } from './page-tree.ts';

async function itemsOf(tree: PageTree<string, ReadTx>): Promise<readonly Item<string>[]> {
  const items: Item<string>[] = [];
  for (;;) {
    const more = await tree.after(items.at(-1)?.[0] ?? '');
    if (more.length === 0) return items;
    items.push(...more);
  }
}

for (const [keyLetters, steps] of [
  [500, 400],
  [4200, 60],
] as const) {
  test(`a tree with keys of ${keyLetters} characters behaves like a sorted map while it grows and shrinks`, async () => {
    const store = mapStore();
    const entropy = seededEntropy('tree');
    const draw = () => entropy.bytes(1)[0] ?? 0;
    const keyOf = (number: number) => String(number).padEnd(keyLetters, '-');
    const model = new Map<string, string>();
    const sorted = () => [...model].sort(([a], [b]) => (a < b ? -1 : 1));
    let last = 0;
    await store.transact(async (tx) => {
      const tree = new PageTree<string>(tx, 'shared/t/');
      const set = async (key: string, value: string | undefined) => {
        await tree.set(key, value, () => ++last);
        if (value === undefined) model.delete(key);
        else model.set(key, value);
        const items = sorted();
        for (const probe of [key, keyOf(draw())]) {
          assert.deepEqual(
            await tree.floorIn(await tree.leafOf(probe), probe),
            items.findLast(([one]) => one <= probe),
          );
        }
      };
      await tree.fill([], () => ++last, UNPACED);
      for (let step = 0; step < steps; step++) {
        await set(keyOf(draw()), draw() < 60 ? undefined : 'v'.repeat(draw() < 10 ? 20_000 : draw()));
      }
      assert.deepEqual(await itemsOf(tree), sorted());
      assert.ok(((await getJson<{ height: number }>(tx, 'shared/t/0'))?.height ?? 0) >= 2);
      for (const key of [...model.keys()]) await set(key, undefined);
      assert.deepEqual(await itemsOf(tree), []);
    });
    assert.deepEqual(store.dump(), ['shared/t/0']);
  });
}

test('a tree that loses most items loses most pages, and a missing page is a fault', async () => {
  const store = mapStore();
  const items = Array.from({ length: 600 }, (_, n): Item<string> => [`k${1000 + n}`, 'v'.repeat(244)]);
  let last = 0;
  await store.transact(async (tx) => {
    const tree = new PageTree<string>(tx, 'shared/t/');
    await tree.fill(items, () => ++last, UNPACED);
    for (const [key] of items) if (!key.endsWith('0')) await tree.set(key, undefined, () => ++last);
  });
  assert.ok(store.dump().length <= 12, `${store.dump().length} pages for 60 items`);
  await store.transact(async (tx) => tx.delete(store.dump().at(-1) ?? ''));
  await assert.rejects(
    store.read((tx) => itemsOf(new PageTree(tx, 'shared/t/'))),
    /is missing/,
  );
});

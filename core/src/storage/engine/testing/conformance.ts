/**
 * What every storage engine must do, as tests that each engine's own test file runs:
 *
 *   engineConformance('memory', async () => ({ open: async () => memoryEngine('inmem', disk), ... }));
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { text, utf8 } from '../../../base/bytes.ts';
import { FencedError, keyAfter, prefixEnd, type StorageEngine, type Write } from '../engine.ts';
import { compareKeys } from '../key-order.ts';

/** A storage location for one engine's data. */
export type EngineSite = {
  /** Opens an engine over the data of this site; called again after `close`, it finds them. */
  open(): Promise<StorageEngine>;
  /** Removes the data. */
  remove?(): Promise<void>;
};

/** In the order of their UTF-8 bytes; sorting UTF-16 units would put the last two before U+FFFD. */
const ORDERED = [
  'a',
  'a/',
  'a/b',
  'a0',
  'aa',
  'b',
  'z',
  'é',
  '€',
  '\uE000',
  '\uFFFD',
  '\u{10000}',
  '\u{1F511}',
];

export function engineConformance(name: string, makeSite: () => Promise<EngineSite>): void {
  const conforms = (title: string, work: (engine: StorageEngine, site: EngineSite) => Promise<void>) =>
    it(title, async (t) => {
      const site = await makeSite();
      t.after(() => site.remove?.());
      const engine = await site.open();
      await work(engine, site);
      await engine.close();
    });

  describe(`storage engine ${name}`, () => {
    conforms('returns what was committed, and undefined for what was not', async (engine) => {
      const fence = await engine.acquire();
      await engine.commit([put('k', 'v'), { key: 'binary', value: Uint8Array.of(0, 255, 0, 13) }], fence);
      assert.equal(await textAt(engine, 'k'), 'v');
      assert.deepEqual(await engine.get('binary'), Uint8Array.of(0, 255, 0, 13));
      assert.equal(await engine.get('absent'), undefined);
      if (engine.latest) assert.deepEqual(await engine.latest(['absent', 'k']), [undefined, utf8('v')]);
    });

    conforms('stores an empty value, which is not the same as none', async (engine) => {
      await engine.commit([put('empty', '')], await engine.acquire());
      assert.deepEqual(await engine.get('empty'), new Uint8Array(0));
      assert.deepEqual(await keysOf(engine, { from: '' }), ['empty']);
    });

    conforms('overwrites and deletes; deleting what is not there is no error', async (engine) => {
      const fence = await engine.acquire();
      await engine.commit([put('a', '1'), put('b', '1')], fence);
      await engine.commit([put('a', '2'), remove('b'), remove('never')], fence);
      assert.equal(await textAt(engine, 'a'), '2');
      assert.equal(await engine.get('b'), undefined);
    });

    conforms('returns copies: changing them changes nothing stored', async (engine) => {
      const value = utf8('value');
      await engine.commit([{ key: 'k', value }], await engine.acquire());
      value.fill(0);
      const got = await engine.get('k');
      got?.fill(0);
      const [entry] = await engine.range({ from: 'k', limit: 1 });
      entry?.value.slice().fill(0);
      assert.equal(await textAt(engine, 'k'), 'value');
      assert.equal(got?.constructor, Uint8Array, 'a plain Uint8Array, whose slice copies');
      assert.equal(entry?.value.constructor, Uint8Array);
    });

    conforms('orders keys by their UTF-8 bytes, forwards and backwards', async (engine) => {
      const shuffled = [...ORDERED].sort((a, b) => (a < b ? 1 : -1));
      await putAll(engine, shuffled);
      assert.deepEqual(await keysOf(engine, { from: '' }), ORDERED);
      assert.deepEqual(await keysOf(engine, { from: '', reverse: true }), [...ORDERED].reverse());
      assert.deepEqual([...ORDERED].sort(compareKeys), ORDERED);
    });

    conforms(
      'takes keys as long as a path may be, and control characters, each in its place',
      async (engine) => {
        const folder = 'folder/'.repeat(100);
        const keys = [
          ...['a', 'a\0', 'a\0\u0004', 'a\u0001', 'a\u0001\0', 'a\u0002', folder],
          ...[`${folder}\0`, `${folder}${'a'.repeat(4000)}`, `${folder}b`, `${folder}${'b'.repeat(4000)}`],
          ...[`${folder}é`, `${folder}\u{1F511}${'c'.repeat(500)}`, 'g'],
        ];
        await putAll(engine, [...keys].reverse(), (key) => `value of ${key}`);
        for (const key of keys) assert.equal(await textAt(engine, key), `value of ${key}`);
        assert.deepEqual(await keysOf(engine, { from: '' }), keys);
        assert.deepEqual(await keysOf(engine, { from: '', reverse: true }), [...keys].reverse());
        for (const [start, from] of keys.entries()) {
          assert.deepEqual(await keysOf(engine, { from, limit: 3 }), keys.slice(start, start + 3));
          assert.deepEqual(await keysOf(engine, { from: 'a', to: from }), keys.slice(0, start));
          assert.deepEqual(await keysOf(engine, { from: keyAfter(from) }), keys.slice(start + 1));
        }
        const names = await engine.range({ from: folder, limit: 100, keysOnly: true });
        assert.deepEqual(
          names,
          keys.slice(6).map((key) => ({ key, value: new Uint8Array(0) })),
        );
        await engine.commit(keys.slice(1).map(remove), await engine.acquire());
        assert.deepEqual(await keysOf(engine, { from: '' }), ['a']);
      },
    );

    conforms('reads a range from its start, inclusive, to its end, exclusive', async (engine) => {
      await putAll(engine, ['a', 'b', 'c', 'd']);
      assert.deepEqual(await keysOf(engine, { from: 'b', to: 'd' }), ['b', 'c']);
      assert.deepEqual(await keysOf(engine, { from: 'b', to: 'd', reverse: true }), ['c', 'b']);
      assert.deepEqual(await keysOf(engine, { from: 'bb' }), ['c', 'd']);
      assert.deepEqual(await keysOf(engine, { from: 'a', to: 'a' }), []);
      assert.deepEqual(await keysOf(engine, { from: 'd', to: 'a' }), []);
      assert.deepEqual(await keysOf(engine, { from: 'x' }), []);
      assert.deepEqual(await keysOf(engine, { from: keyAfter('b') }), ['c', 'd']);
    });

    conforms('stops a range at its limit, at either end', async (engine) => {
      await putAll(engine, ['a', 'b', 'c', 'd']);
      assert.deepEqual(await keysOf(engine, { from: '', limit: 2 }), ['a', 'b']);
      assert.deepEqual(await keysOf(engine, { from: '', limit: 2, reverse: true }), ['d', 'c']);
      assert.deepEqual(await keysOf(engine, { from: '', to: 'c', limit: 1, reverse: true }), ['b']);
    });

    conforms('leaves values out and stops at a number of bytes when asked to', async (engine) => {
      await putAll(engine, ['a', 'b', 'c', 'd'], () => 'x'.repeat(100));
      const keys = await engine.range({ from: '', limit: 10, keysOnly: true });
      assert.deepEqual(
        keys.map(({ key, value }) => [key, value.length]),
        [
          ['a', 0],
          ['b', 0],
          ['c', 0],
          ['d', 0],
        ],
      );
      assert.equal((await engine.range({ from: '', limit: 10, bytesMax: 1 })).length, 1);
      assert.equal((await engine.range({ from: '', limit: 10, bytesMax: 200 })).length, 2);
      assert.equal((await engine.range({ from: '', limit: 10, bytesMax: 201 })).length, 3);
      assert.equal((await engine.range({ from: '', limit: 10, bytesMax: 9999 })).length, 4);
      const unseen = await engine.range({ from: '', limit: 10, keysOnly: true, bytesMax: 1 });
      assert.equal(unseen.length, 4, 'values that are left out count nothing');
    });

    conforms('stops at the entry that reaches the bytes exactly, however large they are', async (engine) => {
      const fence = await engine.acquire();
      const half = 512 * 1024;
      for (const key of ['a', 'b', 'c', 'd', 'e']) {
        await engine.commit([{ key, value: new Uint8Array(half) }], fence);
      }
      for (const count of [1, 2, 3, 4]) {
        const found = await engine.range({ from: '', limit: 10, bytesMax: count * half });
        assert.equal(found.length, count);
      }
    });

    conforms('reads long ranges whole', async (engine) => {
      const count = Math.min(3000, engine.limits.rangeEntriesMax);
      const keys = Array.from({ length: count }, (_, i) => `k/${String(i).padStart(6, '0')}`);
      await putAll(engine, keys, (key) => `${key}${'.'.repeat(200)}`);
      assert.deepEqual(await keysOf(engine, { from: 'k/', to: prefixEnd('k/'), limit: count }), keys);
      const backwards = await keysOf(engine, { from: '', limit: count, reverse: true });
      assert.deepEqual(backwards, [...keys].reverse());
    });

    conforms('refuses a range and a commit over its limits, and commits nothing of it', async (engine) => {
      const fence = await engine.acquire();
      const { rangeEntriesMax, batchWritesMax } = engine.limits;
      await assert.rejects(engine.range({ from: '', limit: rangeEntriesMax + 1 }));
      await assert.rejects(engine.range({ from: '', limit: 0 }));
      const tooMany = Array.from({ length: batchWritesMax + 1 }, (_, i) => put(`k${i}`, ''));
      await assert.rejects(engine.commit(tooMany, fence));
      await assert.rejects(engine.commit([put('good', ''), put('lone \ud800 surrogate', '')], fence));
      await assert.rejects(engine.commit([put('', '')], fence));
      assert.deepEqual(await keysOf(engine, { from: '' }), []);
    });

    conforms('lets only the newest fence commit, and an old one change nothing', async (engine) => {
      const old = await engine.acquire();
      await engine.commit([put('k', 'old')], old);
      const fresh = await engine.acquire();
      await assert.rejects(engine.commit([put('k', 'stale'), put('new', 'stale')], old), FencedError);
      assert.equal(await textAt(engine, 'k'), 'old');
      assert.equal(await engine.get('new'), undefined);
      await engine.commit([put('k', 'fresh')], fresh);
      assert.equal(await textAt(engine, 'k'), 'fresh');
    });

    conforms('shows a commit atomically to concurrent reads', async (engine) => {
      const fence = await engine.acquire();
      const keys = Array.from({ length: 50 }, (_, i) => `k${String(i).padStart(2, '0')}`);
      for (let round = 0; round < 20; round++) {
        const commit = engine.commit(
          keys.map((key) => put(key, String(round))),
          fence,
        );
        const seen = await engine.range({ from: '', limit: 100 });
        const values = new Set(seen.map(({ value }) => text(value)));
        assert.ok(values.size <= 1, `a range shows ${values.size} states`);
        assert.ok(seen.length === 0 || seen.length === keys.length);
        await commit;
      }
    });

    conforms('accepts concurrent commits', async (engine) => {
      const fence = await engine.acquire();
      await Promise.all(
        Array.from({ length: 20 }, (_, i) =>
          engine.commit([put(`k${i}`, String(i)), put('last', '')], fence),
        ),
      );
      assert.equal((await keysOf(engine, { from: '' })).length, 21);
    });

    conforms('keeps committed data across a close and reopen', async (first, site) => {
      const fence = await first.acquire();
      await first.commit([put('kept', '1'), put('gone', '1')], fence);
      await first.commit([remove('gone'), put('\u{1F511}', '2')], fence);
      await first.close();
      const second = await site.open();
      assert.deepEqual(await keysOf(second, { from: '' }), ['kept', '\u{1F511}']);
      await putAll(second, ['after'], () => '3');
      assert.equal(await textAt(second, 'after'), '3');
      await second.close();
    });

    conforms('refuses everything once it is closed', async (engine) => {
      const fence = await engine.acquire();
      await engine.close();
      await assert.rejects(engine.get('k'));
      await assert.rejects(engine.range({ from: '', limit: 1 }));
      await assert.rejects(engine.commit([put('k', 'v')], fence));
    });
  });
}

/** Stores `keys` in one commit, under a new fence. */
async function putAll(
  engine: StorageEngine,
  keys: readonly string[],
  valueFor = (key: string) => key,
): Promise<void> {
  await engine.commit(
    keys.map((key) => put(key, valueFor(key))),
    await engine.acquire(),
  );
}

function put(key: string, value: string): Write {
  return { key, value: utf8(value) };
}

function remove(key: string): Write {
  return { key, value: undefined };
}

async function textAt(engine: StorageEngine, key: string): Promise<string | undefined> {
  const value = await engine.get(key);
  return value && text(value);
}

async function keysOf(
  engine: StorageEngine,
  range: { readonly from: string; readonly to?: string; readonly limit?: number; readonly reverse?: boolean },
): Promise<readonly string[]> {
  const entries = await engine.range({ limit: 100, ...range });
  return entries.map(({ key }) => key);
}

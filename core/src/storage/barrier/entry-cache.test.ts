import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Bytes, text, utf8 } from '../../base/bytes.ts';
import type { Namespace } from '../../base/namespace.ts';
import { EntryCache } from './entry-cache.ts';

function enabledCache(bytesMax?: number): EntryCache {
  const cache = new EntryCache(bytesMax);
  cache.enable(true);
  return cache;
}

it('keeps nothing while it is not enabled', () => {
  const cache = new EntryCache();
  cache.set('a', utf8('1'));
  assert.equal(cache.get('a'), undefined);
});

it('distinguishes an entry known to be missing from an uncached one', () => {
  const cache = enabledCache();
  cache.set('gone', undefined);
  assert.ok(cache.get('gone'));
  assert.equal(cache.get('gone')?.value, undefined);
  assert.equal(cache.get('unknown'), undefined);
});

it('evicts the least recently used entry first', () => {
  const cache = enabledCache(1300);
  for (const key of ['a', 'b', 'c']) cache.set(key, utf8(key));
  cache.get('a');
  cache.set('d', utf8('d'));
  assert.equal(cache.get('b'), undefined);
  for (const key of ['a', 'c', 'd']) assert.ok(cache.get(key), key);
});

it('stays within its bytes, counting each entry once however often it is set', () => {
  const cache = enabledCache(9000);
  for (let i = 0; i < 100; i++) cache.set('same', new Uint8Array(3000));
  assert.ok(cache.get('same'));
  cache.set('b', new Uint8Array(3000));
  cache.set('c', new Uint8Array(3000));
  assert.equal(cache.get('same'), undefined);
  cache.set('huge', new Uint8Array(20_000));
  assert.equal(cache.get('huge'), undefined);
  cache.set('d', utf8('x'));
  assert.ok(cache.get('d'));
});

it('keeps its entries through a scan, and takes in a key that is missed again', () => {
  const cache = enabledCache(100_000);
  cache.offer('in use', utf8('1'));
  for (let n = 0; n < 2000; n++) cache.offer(`scanned/${n}`, utf8('1'));
  assert.ok(cache.get('in use'));
  cache.offer('new', utf8('1'));
  assert.equal(cache.get('new'), undefined);
  cache.offer('new', utf8('1'));
  assert.ok(cache.get('new'));
});

it('takes in all of a new working set that is read in a cycle', () => {
  const cache = enabledCache(1_000_000);
  for (let n = 0; n < 3000; n++) cache.set(`old/${n}`, undefined);
  let missed = Array.from({ length: 1000 }, (_, n) => `new/${n}`);
  for (let cycle = 0; cycle < 1000; cycle++) {
    for (const key of missed) cache.offer(key, undefined);
    missed = missed.filter((key) => cache.get(key) === undefined);
  }
  assert.deepEqual(missed, []);
});

function cacheWithA(): EntryCache {
  const cache = enabledCache();
  cache.set('a', utf8('old'));
  return cache;
}

/** Simulates a ledger commit, which announces the key before it resolves. */
function write(cache: EntryCache, key: string, meanwhile?: () => unknown): Promise<void> {
  return cache.through(new Map([[key, utf8('new')]]), async () => {
    cache.forget(key);
    await meanwhile?.();
  });
}

it('parses an entry once for each function and value', async () => {
  const cache = cacheWithA();
  const read = <T>(parse: (bytes: Bytes) => T) => cache.parsed('a', cache.get('a') ?? assert.fail(), parse);
  const boxed = (bytes: Bytes) => [text(bytes)];
  assert.equal(read(text), 'old');
  assert.deepEqual(read(boxed), ['old']);
  assert.equal(read(boxed), read(boxed));
  await write(cache, 'a');
  assert.deepEqual(read(boxed), ['new']);
});

it('knows which WAL entry wrote a value, until the next change', async () => {
  const cache = cacheWithA();
  const writeAt = (index: number) =>
    cache.through(
      new Map([['a', utf8(`of ${index}`)]]),
      async () => cache.forget('a'),
      undefined,
      () => index,
    );
  assert.equal(cache.writtenAt('a', 7), undefined);
  await writeAt(7);
  assert.deepEqual(cache.writtenAt('a', 7)?.value, utf8('of 7'));
  const next = writeAt(8);
  assert.equal(cache.writtenAt('a', 7), undefined);
  await next;
  assert.deepEqual([cache.writtenAt('a', 7), cache.writtenAt('a', 8)?.value], [undefined, utf8('of 8')]);
});

it('takes no written entry that nobody has read', async () => {
  const cache = cacheWithA();
  await write(cache, 'b');
  assert.equal(cache.get('b'), undefined);
});

it('takes no written value after a second writer, another change or a seal', async () => {
  const others: ((cache: EntryCache) => unknown)[] = [
    (cache) => cache.through(new Map([['a', undefined]]), async () => undefined),
    (cache) => cache.forget('a'),
    (cache) => cache.clear(),
  ];
  for (const other of others) {
    const cache = cacheWithA();
    await write(cache, 'a', () => other(cache));
    assert.equal(cache.get('a'), undefined, String(other));
  }
});

it('keeps the old value when a commit fails, and takes that of the next one', async () => {
  const cache = cacheWithA();
  await assert.rejects(
    cache.through(new Map([['a', utf8('lost')]]), () => Promise.reject(new Error('full'))),
  );
  assert.deepEqual(cache.get('a')?.value, utf8('old'));
  await write(cache, 'a');
  assert.deepEqual(cache.get('a')?.value, utf8('new'));
});

it('keeps the parsed form that a writer gave, unless another commit touched the key meanwhile', async () => {
  for (const [changes, expected] of [
    [1, 'built'],
    [2, undefined],
  ] as const) {
    const cache = cacheWithA();
    const value = utf8('new');
    const commit = async () => {
      for (let change = 0; change < changes; change++) cache.forget('a');
    };
    await cache.through(
      new Map([['a', value]]),
      commit,
      new Map([[value, { parse: text, build: () => 'built' }]]),
    );
    const cached = cache.get('a');
    assert.equal(cached && cache.parsed('a', cached, text), expected);
  }
});

const RED = { id: 'aaaaa', path: 'red/' };

/** A cache with capacity for 1,000 entries. `fill` returns a function that counts how many of its entries are left. */
function tenantCache() {
  const cache = enabledCache(1000 * 500);
  return (count: number, folderOf: (n: number) => string, reader?: Namespace) => {
    const keys = Array.from({ length: count }, (_, n) => `shared/${folderOf(n)}/${n}`.padEnd(50));
    for (const key of keys) cache.set(key, undefined, reader);
    return () => keys.filter((key) => cache.get(key)).length;
  };
}

it('makes a flood replace its own entries, from however many mounts and child namespaces', () => {
  const fill = tenantCache();
  const [mount, sibling] = [fill(200, () => 'logical/calm'), fill(100, () => 'logical/sibling', RED)];
  const flood = fill(3000, (n) => `logical/${n}`, { id: 'bbbbb', path: 'red/child/' });
  assert.deepEqual([mount(), sibling(), flood()], [200, 100, 700]);
  for (let n = 0; n < 100; n++) fill(30, () => `logical/of-${n}`, { id: `${n}`, path: `red/${n}/` });
  assert.equal(mount(), 200);
});

it('gives a lone mount all of it, a second one half, and in the end the part of an idle one', () => {
  const fill = tenantCache();
  const first = fill(2000, () => 'logical/first');
  assert.equal(first(), 1000);
  fill(2000, () => 'logical/second');
  assert.equal(first(), 499);
  assert.equal(fill(20_000, () => 'logical/second')(), 1000);
});

it("keeps a quarter for the system's entries against any number of tenants", () => {
  const fill = tenantCache();
  const system = fill(400, () => 'core/mounts');
  fill(5000, (n) => `logical/${n}`);
  assert.equal(system(), 250);
});

it('counts the memory of parsed keys', () => {
  for (const keys of [0, 1]) {
    const cache = enabledCache(3600);
    for (const key of ['a', 'b']) cache.set(key, utf8(key));
    const parse = Object.assign((bytes: Bytes) => text(bytes), { keysIn: () => keys });
    cache.parsed('b', cache.get('b') ?? assert.fail(), parse);
    assert.equal(cache.get('a') === undefined, keys > 0);
  }
});

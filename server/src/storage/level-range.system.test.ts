import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { DamagedData, prefixEnd } from '@holdfast/core/storage/engine/engine';
import { compareKeys } from '@holdfast/core/storage/engine/key-order';
import { ClassicLevel } from 'classic-level';
import { KnownSpans } from './known-spans.ts';
import { openLevelEngine } from './level.ts';

const VALUE = new Uint8Array(1);

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => prefix + String(at).padStart(4, '0'));
}

function dice(): (sides: number) => number {
  let state = 1;
  return (sides) => {
    state = (state * 48_271) % 0x7fffffff;
    return state % sides;
  };
}

async function opened(t: TestContext, prepare?: (path: string) => Promise<void>) {
  const { path, remove } = mkdtempDisposableSync(join(tmpdir(), 'holdfast-range-'));
  await prepare?.(path);
  const engine = await openLevelEngine(path, { type: 'file' });
  t.after(() => engine.close().then(remove));
  const fence = await engine.acquire();
  const { mock } = t.mock.method(ClassicLevel.prototype, 'iterator');
  return {
    engine,
    iterators: () => mock.callCount(),
    write: (keys: readonly string[], value?: Uint8Array) =>
      engine.commit(
        keys.map((key) => ({ key, value })),
        fence,
      ),
    keys: async (from: string, limit = 1000, to = prefixEnd(from)) =>
      (await engine.range({ from, to, limit, keysOnly: true, mayRecall: true })).map(({ key }) => key),
  };
}

test('empty ranges beside deleted keys, and the head of a queue, walk over them once', async (t) => {
  const { write, keys, iterators } = await opened(t);
  const queue = numbered('queue/', 300);
  await write(queue, VALUE);
  await write(queue.splice(0, 200));
  for (const folder of numbered('empty/', 50)) assert.deepEqual(await keys(`${folder}/`), []);
  assert.equal(iterators(), 1);
  assert.deepEqual(await keys('queue/'), queue);
  const before = iterators();
  while (queue.length > 0) {
    await write(queue.splice(0, 25));
    assert.deepEqual(await keys('queue/', 10), queue.slice(0, 10));
  }
  await write(['empty/0007/new'], VALUE);
  assert.deepEqual(await keys('empty/0007/'), ['empty/0007/new']);
  assert.equal(iterators(), before);
});

test('a check reads the files, and so does the next listing', async (t) => {
  const { engine, write, keys, iterators } = await opened(t);
  await write(['a/1'], VALUE);
  await keys('a/');
  await engine.range({ from: 'a/', to: 'b', limit: 10, keysOnly: true });
  await keys('a/');
  assert.equal(iterators(), 3);
});

test('ranges that race with commits leave the cached keys exact', async (t) => {
  const { engine, write, keys } = await opened(t);
  const roll = dice();
  const all = [...numbered('k', 300), 'k\ue000', 'k\ufffd', 'k😀', '\u{10ffff}z'];
  const any = () => all[roll(all.length)] as string;
  const model = new Set<string>();
  for (let round = 0; round < 60; round++) {
    const batch = Array.from({ length: 40 }, any);
    const isPut = roll(3) > 0;
    if (round % 3 === 0) await engine.range({ from: '', limit: 1000 });
    const reads = [keys(any(), 1 + roll(90), any()), keys('k\ud800', 5, 'l')];
    await Promise.all([...reads, write(batch, isPut ? VALUE : undefined)]);
    for (const key of batch) model[isPut ? 'add' : 'delete'](key);
    const [from, limit] = [any(), 1 + roll(200)];
    const expected = all.filter((key) => model.has(key) && compareKeys(key, from) >= 0);
    assert.deepEqual(await keys(from, limit, '\u{10ffff}zz'), expected.slice(0, limit));
  }
});

test('spans stay exact and within their bound, whatever is written during a read', async () => {
  const known = new KnownSpans(5000);
  const roll = dice();
  const all = numbered('k', 400);
  const model = new Set<string>();
  const within = (from: string, to: string) => all.filter((key) => model.has(key) && key >= from && key < to);
  const write = () => {
    const writes = Array.from({ length: 8 }, () => ({
      key: all[roll(400)] as string,
      value: roll(2) ? VALUE : undefined,
    }));
    for (const { key, value } of writes) model[value ? 'add' : 'delete'](key);
    known.applyWrites(writes);
  };
  let hits = 0;
  for (let round = 0; round < 2000; round++) {
    const first = roll(300);
    const [from, to] = [all[first] as string, all[first + 1 + roll(99)] as string];
    const span = known.lookup(from, to, 1 + roll(30));
    if (span !== undefined) {
      hits += 1;
      assert.ok(span.to > from);
      assert.deepEqual(span.keys, within(from, span.to));
    }
    await known.load(async () => {
      write();
      const keys = within(from, to);
      write();
      return { from, to, keys };
    });
    assert.ok(known.bytes <= 5000);
  }
  assert.ok(hits > 100);
  await known.load(async () => {
    known.clear();
    return { from: 'a', to: 'b', keys: [] };
  });
  assert.equal(await known.load(async () => ({ from: 'a', to: 'b', keys: ['a2', 'a1'] })), undefined);
  assert.equal(known.bytes, 0);
});

test('a damaged table is never cached as a gap, and does not fail a range that ends before it', async (t) => {
  const { keys } = await opened(t, async (path) => {
    await (await openLevelEngine(path, { type: 'file' })).close();
    const database = new ClassicLevel(path, { compression: false });
    for (const folder of ['a/', 'b/', 'c/']) {
      await database.batch(numbered(folder, 30).map((key) => ({ type: 'put', key, value: 'value' })));
      await database.compactRange('', '');
    }
    await database.close();
    for (const name of readdirSync(path).filter((each) => each.endsWith('.ldb'))) {
      const content = readFileSync(join(path, name));
      if (content.includes('b/0000')) writeFileSync(join(path, name), content.fill(0));
    }
  });
  assert.deepEqual(await keys('a/0027'), ['a/0027']);
  await assert.rejects(keys('a/', 40, 'd'), DamagedData);
  for (let attempt = 0; attempt < 2; attempt++) await assert.rejects(keys('b/'), DamagedData);
});

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { NoFreeSpace, type StorageEngine } from '../../engine/engine.ts';
import { type BulkLoad, Divergence, type Ledger } from '../ledger.ts';
import { open, rowsOf, wrapped, write } from '../testing/world.ts';

async function sourceOf(count: number) {
  const source = await open();
  const keys = Array.from(
    { length: count },
    (_, i) => `${i % 3 ? 'shared' : 'local'}/${['a', 'é', '😀', '\uff5e'][i % 4]}/${i}`,
  );
  await write(source.ledger, Object.fromEntries([...keys, 'own/role'].map((key) => [key, `of ${key}`])));
  return source;
}

async function emptyTarget(wrap?: (engine: StorageEngine) => StorageEngine) {
  const { ledger, disk } = await open(undefined, wrap);
  const staged = await ledger.stage();
  await staged.beginRepair();
  const filling = staged.bulkLoad();
  assert.ok(filling !== undefined);
  return { ledger, staged, filling, disk };
}

async function fill(source: Ledger, filling: BulkLoad): Promise<void> {
  for (let { key } = await filling.last(); !filling.isFull;) {
    const page = await source.scan(key, 1500);
    if (page.length === 0) break;
    await filling.add(page);
    key = page.at(-1)?.key ?? key;
  }
  await filling.finish(() => undefined);
}

it('a bulk load leaves exactly the rows that commits leave, and no own entry', async () => {
  const source = await sourceOf(3000);
  const { staged, filling, disk } = await emptyTarget();
  await fill(source.ledger, filling);
  await staged.settle(source.ledger.head());
  const rows = (all: Record<string, string>, kinds: RegExp) =>
    Object.entries(all).flatMap(([key, value]) => (kinds.test(key) ? [`${key.slice(4)} ${value}`] : []));
  assert.deepEqual(
    rows(rowsOf(disk), /^g.2.(data|index)/),
    rows(rowsOf(source.disk), /^g.1.(data.(?!own)|index)/),
  );
  assert.deepEqual(staged.epochs(), source.ledger.epochs());
  assert.equal(staged.bulkLoad(), undefined);
});

it('a bulk load resumes after a full disk, whichever commit hit it', async () => {
  const source = await sourceOf(300);
  let refused = 0;
  for (let full = 1; refused === full - 1; full++) {
    let left = Number.POSITIVE_INFINITY;
    const { staged, filling } = await emptyTarget((engine) =>
      wrapped(engine, {
        limits: { ...engine.limits, batchWritesMax: 64 },
        commit: (writes, fence) =>
          --left === 0 ? Promise.reject(new NoFreeSpace('full')) : engine.commit(writes, fence),
      }),
    );
    left = full;
    await fill(source.ledger, filling).catch((error: unknown) => {
      assert.ok(error instanceof NoFreeSpace);
      refused += 1;
      return fill(source.ledger, filling);
    });
    left = Number.POSITIVE_INFINITY;
    await staged.settle(source.ledger.head());
    assert.deepEqual((await staged.verify()).corrupted, []);
  }
  assert.ok(refused > 10);
});

it('a bulk load refuses own entries, repeated keys and keys out of order', async () => {
  for (const key of ['own/role', 'local/b', 'local/a', 'nothing']) {
    const { filling } = await emptyTarget();
    await filling.add([{ key: 'local/b', value: utf8('b') }]);
    await assert.rejects(filling.add([{ key, value: utf8('x') }]), Divergence, key);
  }
});

it('only an empty staged ledger can be bulk loaded', async () => {
  const { ledger, staged } = await emptyTarget();
  assert.equal(ledger.bulkLoad(), undefined);
  await staged.patch([{ key: 'shared/a', value: utf8('a') }]);
  assert.equal(staged.bulkLoad(), undefined);
});

it('a scan gives no own entry, wherever it is told to begin', async () => {
  const { ledger } = await sourceOf(10);
  for (const after of ['local0', 'own', 'own/', 'own/r']) {
    assert.equal((await ledger.scan(after, 1))[0]?.key, 'shared/a/4');
  }
  assert.deepEqual(await ledger.scan('shared0', 1), []);
});

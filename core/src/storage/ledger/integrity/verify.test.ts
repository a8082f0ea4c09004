import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Fault } from '../../../base/refusal.ts';
import { testEnv, untilIdle } from '../../../base/testing/env.ts';
import type { MemoryDisk } from '../../engine/memory.ts';
import { contents, flipped, type Opened, open, rowsOf, tamper, valueAt, write } from '../testing/world.ts';

async function filled(count = 200): Promise<Opened> {
  const opened = await open();
  for (let i = 0; i < count; i++) {
    await write(opened.ledger, { [`shared/k${i}`]: `value ${i}`, [`local/k${i}`]: `value ${i}` });
  }
  return opened;
}

const rowsLike = (disk: MemoryDisk, part: string) =>
  Object.keys(rowsOf(disk)).filter((key) => key.includes(part));

function flip(disk: MemoryDisk, row: string): void {
  disk.rows.set(row, flipped(disk.rows.get(row)));
}

/** Closes a ledger without its WAL, and deletes `key` together with its index row: what is left is consistent in itself. */
async function lose({ ledger, disk }: Pick<Opened, 'ledger' | 'disk'>, key: string): Promise<void> {
  await ledger.truncateBefore(ledger.head().index);
  await ledger.close();
  disk.rows.delete(
    rowsLike(disk, '/index/shared/').find((row) =>
      new TextDecoder().decode(disk.rows.get(row)).endsWith(key),
    ) ?? '',
  );
  disk.rows.delete(`g/1/data/${key}`);
}

describe('verify', () => {
  it('finds nothing in intact data, while it is written to', async () => {
    const { ledger } = await filled();
    let stop = false;
    const writer = (async () => {
      for (let i = 0; !stop; i++) {
        await write(ledger, {
          [`shared/k${i % 250}`]: `new ${i}`,
          [`local/k${(i * 7) % 250}`]: i % 3 ? 'x' : undefined,
        });
        if (i % 10 === 0) await untilIdle();
      }
    })();
    for (let i = 0; i < 5; i++) assert.deepEqual((await ledger.verify()).corrupted, []);
    stop = true;
    await writer;
    const verdict = await ledger.verify();
    const { root, sharedRoot, localRoot } = ledger.head();
    assert.deepEqual(verdict, { root, sharedRoot, localRoot, corrupted: [] });
  });

  it('finds one flipped bit in a value, and names its location', async () => {
    const { ledger, disk } = await filled();
    flip(disk, 'g/1/data/shared/k77');
    const { corrupted, root } = await ledger.verify();
    assert.equal(corrupted.length, 1);
    assert.match(corrupted[0] ?? '', /^shared\/[0-9a-f]+$/);
    assert.notEqual(root, ledger.head().root);
  });

  it('finds a value or an index row that is missing, foreign or swapped', async () => {
    const cases: Readonly<Record<string, (disk: MemoryDisk) => unknown>> = {
      'missing value': (disk) => disk.rows.delete('g/1/data/local/k5'),
      'foreign value': (disk) => disk.rows.set('g/1/data/local/foreign', new Uint8Array(3)),
      'swapped values': (disk) =>
        tamper(disk, [
          { key: 'g/1/data/shared/k1', value: disk.rows.get('g/1/data/shared/k2') },
          { key: 'g/1/data/shared/k2', value: disk.rows.get('g/1/data/shared/k1') },
        ]),
      'damaged index row': (disk) => {
        const [key = ''] = rowsLike(disk, '/index/shared/');
        const value = disk.rows.get(key) ?? assert.fail();
        disk.rows.set(key, value.with(3, (value[3] ?? 0) ^ 1));
      },
      'missing index row': (disk) => disk.rows.delete(rowsLike(disk, '/index/local/')[9] ?? ''),
    };
    for (const [name, damage] of Object.entries(cases)) {
      const { ledger, disk } = await filled(60);
      await damage(disk);
      assert.ok((await ledger.verify()).corrupted.length > 0, name);
    }
  });

  it('a damaged value is never read or passed on', async () => {
    const { ledger, disk } = await filled(50);
    flip(disk, 'g/1/data/shared/k7');
    await assert.rejects(valueAt(ledger, 'shared/k7'), /damaged: it differs from the Merkle tree/);
    const leaves = (ledger.node('shared', '')?.children ?? []).flatMap(
      ({ path }) => ledger.node('shared', path)?.leaf ?? [],
    );
    await assert.rejects(
      ledger.fetch(
        'shared',
        leaves.map(({ key }) => key),
      ),
      /damaged/,
    );
    await tamper(disk, [{ key: 'g/1/data/shared/k8', value: undefined }]);
    await assert.rejects(valueAt(ledger, 'shared/k8'), /damaged/);
    assert.equal(await valueAt(ledger, 'shared/k9'), 'value 9');
  });

  it('an entry whose index row is lost is not passed on as one that is not there', async () => {
    const { ledger, disk } = await filled(10);
    const row = rowsLike(disk, '/index/shared/')[0] ?? '';
    const keyHash = row.slice(row.lastIndexOf('/') + 1);
    assert.equal((await ledger.fetch('shared', [keyHash])).length, 1);
    await tamper(disk, [{ key: row, value: undefined }]);
    await assert.rejects(ledger.fetch('shared', [keyHash]), /damaged/);
  });
});

describe('reindex', () => {
  it('makes the index follow the data again, while it is written to, and reports its progress', async () => {
    const { ledger, disk } = await filled();
    const value = flipped(disk.rows.get('g/1/data/shared/k77'));
    const indexRows = rowsLike(disk, '/index/local/');
    await tamper(disk, [
      { key: 'g/1/data/shared/k77', value },
      { key: indexRows[3] ?? '', value: new Uint8Array(5) },
      { key: indexRows[4] ?? '', value: undefined },
      { key: `g/1/index/local/${'ab'.repeat(32)}`, value: new Uint8Array(50) },
    ]);
    let stop = false;
    const writer = (async () => {
      for (let i = 0; !stop; i++) await write(ledger, { [`shared/n${i % 50}`]: `${i}` });
    })();
    const progress: (readonly [number, number])[] = [];
    await ledger.reindex((done, total) => progress.push([done, total]));
    stop = true;
    await writer;
    const verdict = await ledger.verify();
    assert.deepEqual(verdict.corrupted, []);
    assert.equal(verdict.root, ledger.head().root);
    assert.ok(progress.every(([done, total]) => done <= total));
    assert.deepEqual(progress.at(-1)?.[0], progress.at(-1)?.[1]);
    assert.deepEqual(await ledger.begin().get('shared/k77'), value);
    const again = await open(disk);
    assert.deepEqual((await again.ledger.verify()).corrupted, []);
    assert.equal(again.ledger.head().root, ledger.head().root);
  });
});

describe('opening a damaged ledger', () => {
  it('rebuilds a damaged index when the data matches the head', async () => {
    for (const keyClass of ['shared', 'local']) {
      const { ledger, disk } = await filled(40);
      await ledger.close();
      const rows = rowsLike(disk, `/index/${keyClass}/`);
      await tamper(disk, [
        { key: rows[0] ?? '', value: flipped(disk.rows.get(rows[0] ?? '')) },
        { key: rows[1] ?? '', value: undefined },
        { key: rows[2] ?? '', value: new Uint8Array(1) },
      ]);
      const again = await open(disk);
      assert.equal(again.ledger.head().root, ledger.head().root);
      assert.deepEqual((await again.ledger.verify()).corrupted, [], keyClass);
      assert.ok(
        again.env.log.lines.some(({ message }) => message.includes('the Merkle tree is being rebuilt')),
      );
    }
  });

  it('takes the hashes from the WAL when index rows are missing and a value is damaged too', async () => {
    const { ledger, disk } = await filled(40);
    await ledger.close();
    for (const row of rowsLike(disk, '/index/')) disk.rows.delete(row);
    flip(disk, 'g/1/data/shared/k7');
    const again = await open(disk);
    assert.equal(again.ledger.head().root, ledger.head().root);
    assert.equal(await valueAt(again.ledger, 'shared/k8'), 'value 8');
    await assert.rejects(valueAt(again.ledger, 'shared/k7'), /damaged/);
  });

  it('opens when data was lost, and keeps reporting that until it is repaired', async () => {
    const { ledger, disk } = await filled(40);
    const before = await contents(ledger);
    await lose({ ledger, disk }, 'shared/k5');
    const second = await open(disk);
    assert.ok(second.env.log.lines.some(({ level }) => level === 'error'));
    assert.ok((await second.ledger.verify()).corrupted.length > 0);
    assert.notEqual(second.ledger.head().root, ledger.head().root, 'peers see that the roots differ');
    await write(second.ledger, { 'shared/more': '1' });
    await second.ledger.close();
    const third = await open(disk);
    assert.ok((await third.ledger.verify()).corrupted.length > 0, 'a later commit does not hide it');
    await third.ledger.reindex(() => undefined);
    assert.deepEqual((await third.ledger.verify()).corrupted, []);
    assert.equal(Object.keys(await contents(third.ledger)).length, Object.keys(before).length);
  });

  it('is intact again when a repair has restored what was lost', async () => {
    const { ledger, disk } = await filled(40);
    const value = await ledger.begin().get('shared/k5');
    await lose({ ledger, disk }, 'shared/k5');
    const second = await open(disk);
    assert.ok((await second.ledger.verify()).corrupted.length > 0);
    await second.ledger.beginRepair();
    await second.ledger.patch([{ key: 'shared/k5', value }]);
    await second.ledger.settle(ledger.head());
    assert.deepEqual((await second.ledger.verify()).corrupted, []);
    await second.ledger.close();
    assert.deepEqual((await (await open(disk)).ledger.verify()).corrupted, []);
  });

  it('refuses to open when a row that names the rest is damaged', async () => {
    for (const row of ['current', 'g/1/head']) {
      const { ledger, disk } = await filled(5);
      await ledger.close();
      const good = disk.rows.get(row);
      for (let at = 0; at < (good?.length ?? 0); at++) {
        const value = (good ?? new Uint8Array()).slice();
        value[at] = (value[at] ?? 0) ^ 0x20;
        await tamper(disk, [{ key: row, value }]);
        await assert.rejects(open(disk), Fault);
      }
      await tamper(disk, [{ key: row, value: undefined }]);
      await assert.rejects(open(disk), /is missing/);
    }
  });
});

it('others write while a check builds its trie, and the check counts their writes', async () => {
  const env = testEnv();
  let turn = async (): Promise<unknown> => undefined;
  const sleep = async () => void (await turn());
  const { ledger } = await open(undefined, undefined, { ...env, timers: { sleep } });
  await write(ledger, Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`shared/k${i}`, 'x'])));
  let now = 0;
  env.clock.monotonic = () => now++;
  let turns = 0;
  turn = () => write(ledger, { [`shared/k${turns++}`]: 'changed' });
  const { root, corrupted } = await ledger.verify();
  assert.ok(turns > 10, `${turns} turns`);
  assert.deepEqual({ root, corrupted }, { root: ledger.head().root, corrupted: [] });
});

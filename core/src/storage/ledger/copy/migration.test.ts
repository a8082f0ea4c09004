import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toHex, utf8 } from '../../../base/bytes.ts';
import { testEnv } from '../../../base/testing/env.ts';
import type { StorageEngine } from '../../engine/engine.ts';
import { MemoryDisk, memoryEngine } from '../../engine/memory.ts';
import { encodeDocument, LOST_LOG_ROW, RowKeys } from '../layout/rows.ts';
import { contents, failingAt, open, rowsOf, valueAt, wrapped, write } from '../testing/world.ts';
import { type CopyOptions, type CopyResult, type CopyStep, copyStorage } from './migration.ts';

const { crypto } = testEnv();

async function filled(): Promise<MemoryDisk> {
  const { ledger, disk } = await open();
  for (let i = 0; i < 40; i++) {
    await write(ledger, { [`shared/${i}`]: `${i}`, [`local/${i}`]: 'x', 'own/role': `${i}` });
  }
  await write(ledger, { 'shared/3': undefined });
  await ledger.close();
  return disk;
}

/** Pages of a few rows, so that a copy takes many commits. */
function small(disk: MemoryDisk): StorageEngine {
  const engine = memoryEngine('inmem', disk);
  return wrapped(engine, { limits: { ...engine.limits, rangeEntriesMax: 16 } });
}

async function copy(
  from: MemoryDisk,
  to: StorageEngine,
  options: Partial<CopyOptions> = {},
): Promise<CopyResult & { readonly steps: readonly CopyStep['kind'][] }> {
  const steps: CopyStep['kind'][] = [];
  const done = await copyStorage(small(from), to, {
    ...{ crypto, aheadMax: 3, progress: ({ kind }) => steps.push(kind) },
    ...options,
  });
  return { ...done, steps };
}

it('copies everything, and the destination ledger is identical', async () => {
  const from = await filled();
  const to = new MemoryDisk();
  const { ledger } = await open(from);
  const { root, index } = await copy(from, small(to));
  assert.deepEqual({ root, index }, { root: ledger.head().root, index: 41 });
  assert.deepEqual(rowsOf(to), rowsOf(from));
  const there = await open(to);
  assert.deepEqual(there.ledger.head(), ledger.head());
  assert.deepEqual(await contents(there.ledger), await contents(ledger));
  assert.equal(await valueAt(there.ledger, 'own/role'), '39');
});

it('resumes after an interruption at any commit', async () => {
  const from = await filled();
  let at = 1;
  for (let cut = true; cut; at++) {
    for (const when of ['before', 'after'] as const) {
      const to = new MemoryDisk();
      cut = await copy(from, failingAt(small(to), at, when)).then(
        () => false,
        () => true,
      );
      if (!cut) continue;
      if (to.rows.get('current') !== undefined) continue;
      // With nothing there yet, a server would begin an empty ledger.
      if (to.rows.size > 0) await assert.rejects(open(to), /a copy into this storage has not finished/);
      const { steps } = await copy(from, small(to));
      assert.equal(steps.includes('resumed'), at > 1 || when === 'after');
      assert.deepEqual(rowsOf(to), rowsOf(from));
    }
  }
  assert.ok(at > 5, `${at} commits`);
});

it('resumes the copy of an earlier release, which took all rows in key order', async () => {
  const from = await filled();
  const { sha256 } = crypto;
  const source = toHex(sha256(from.rows.get('g/1/head') ?? assert.fail()));
  for (const next of ['g/1/head', 'g/1/index/shared/8', `${new RowKeys(1).logRow(7)}\0`, 'g/1/trie/']) {
    const to = from.clone();
    for (const { key } of await memoryEngine('inmem', from).range({ from: next, limit: 1000 }))
      if (!key.startsWith('g/1/index/')) to.rows.delete(key);
    to.rows.delete('current');
    to.rows.set('copy', encodeDocument({ format: 1, source, next }, sha256));
    assert.equal((await copy(from, small(to))).steps[0], 'resumed');
    assert.deepEqual(rowsOf(to), rowsOf(from));
  }
});

it('marks missing WAL entries as lost, also at either end', async () => {
  const [from, to] = [await filled(), new MemoryDisk()];
  const missing = [1, 18, 19, 41].map((index) => new RowKeys(1).logRow(index));
  for (const row of missing) from.rows.delete(row);
  await copy(from, small(to));
  for (const row of missing) from.rows.set(row, LOST_LOG_ROW);
  assert.deepEqual(rowsOf(to), rowsOf(from));
});

it('restarts when the source was written since, and when it is told to', async () => {
  const from = await filled();
  const to = new MemoryDisk();
  await assert.rejects(copy(from, failingAt(small(to), 4, 'before')));
  const { ledger } = await open(from);
  await write(ledger, { 'shared/0': 'new', 'shared/1': undefined });
  await ledger.close();
  assert.deepEqual((await copy(from, small(to))).steps.slice(0, 2), ['cleared', 'copied']);
  assert.deepEqual(rowsOf(to), rowsOf(from));
  const other = new MemoryDisk();
  await assert.rejects(copy(from, failingAt(small(other), 4, 'before')));
  assert.equal((await copy(from, small(other), { reset: true })).steps[0], 'cleared');
  assert.deepEqual(rowsOf(other), rowsOf(from));
});

it('refuses an empty source, and a destination with data', async () => {
  const from = await filled();
  await assert.rejects(copy(new MemoryDisk(), small(new MemoryDisk())), /the source contains no data/);
  await assert.rejects(copy(from, small(await filled())), /the destination already contains data/);
});

it('detects differences, and prevents a server from starting on the copy', async () => {
  const from = await filled();
  const rows = ['data/shared/7', 'data/local/7', 'data/own/role', 'log/0000000000000009'];
  for (const row of rows) {
    const to = new MemoryDisk();
    const engine = small(to);
    const bad = wrapped(engine, {
      commit: (writes, fence) =>
        engine.commit(
          writes.map((each) => (each.key === `g/1/${row}` ? { ...each, value: utf8('damaged') } : each)),
          fence,
        ),
    });
    await assert.rejects(copy(from, bad), /differs|damaged/, row);
    assert.equal(to.rows.get('current'), undefined);
  }
  const to = new MemoryDisk();
  await assert.rejects(copy(from, small(to), { start: 'g/1/data/shared/2' }), /differs/);
});

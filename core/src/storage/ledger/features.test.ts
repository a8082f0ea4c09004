import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../base/bytes.ts';
import { testEnv } from '../../base/testing/env.ts';
import { readState } from '../archive/read.ts';
import { writeState } from '../archive/write.ts';
import { memoryEngine } from '../engine/memory.ts';
import { featureKey } from './features.ts';
import { readCurrent } from './layout/generations.ts';
import { RowKeys } from './layout/rows.ts';
import { followLedger } from './open.ts';
import { type Opened, open, write } from './testing/world.ts';

const KNOWN = featureKey('performance-replication');
const FORMAT = '1+performance-replication';
const FACTS = { env: testEnv(), software: 'test', own: async () => [], ended: () => undefined };

async function storedFormat({ engine, env }: Opened): Promise<unknown> {
  const generation = await readCurrent(engine, env.crypto.sha256);
  const row = await engine.get(new RowKeys(generation ?? 0).head);
  return row && JSON.parse(text(row.subarray(32))).format;
}

async function restored(from: Opened): Promise<Opened> {
  const to = await open();
  const staged = await to.ledger.stage();
  await readState(staged, to.env.crypto.sha256, writeState(from.ledger, FACTS));
  await to.ledger.adopt(staged);
  return to;
}

test('the format names a feature wherever its entry is stored, and only there', async () => {
  const first = await open();
  await write(first.ledger, { 'shared/a': '1' });
  const standby = await followLedger(memoryEngine('inmem', first.disk), first.env);
  assert.equal(await storedFormat(first), 1);
  await write(first.ledger, { [KNOWN]: '' });

  const secondary = await open();
  await secondary.ledger.apply(await first.ledger.read(1, 1e6));
  const copy = await restored(first);
  const takenOver = { ...first, ledger: standby };
  await standby.write(await memoryEngine('inmem', first.disk).acquire());
  for (const each of [takenOver, await open(secondary.disk), copy]) {
    await write(each.ledger, { 'own/b': '1' });
    assert.equal(await storedFormat(each), FORMAT);
    await write(each.ledger, { [KNOWN]: undefined });
    assert.equal(await storedFormat(each), 1);
  }
});

test('a feature of a newer version is refused in a storage, by a standby node and in a snapshot', async () => {
  const newer = await open();
  await write(newer.ledger, { [KNOWN]: '' });
  const standby = await followLedger(memoryEngine('inmem', newer.disk), newer.env);
  await write(newer.ledger, { [featureKey('of-tomorrow')]: '' });
  const lacks = /uses features that this version lacks \(of-tomorrow\)/;
  await assert.rejects(restored(newer), lacks);
  await assert.rejects(standby.follow(), lacks);
  await assert.rejects(open(newer.disk), lacks);
});

test('a snapshot that began before the first use of a feature fails', async () => {
  const { ledger } = await open();
  await write(ledger, { 'shared/a': '1' });
  const paged = async () => void (await write(ledger, { [KNOWN]: '' }));
  await assert.rejects(async () => {
    for await (const _ of writeState(ledger, { ...FACTS, paged }));
  }, /new feature during the snapshot/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text, utf8 } from '../../base/bytes.ts';
import { testEnv } from '../../base/testing/env.ts';
import { memoryFileOf, VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import { openFolderEngine } from '../../storage/ledger/folder/testing/store.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { write } from '../../storage/ledger/testing/world.ts';
import type { ToWriter } from './calls.ts';
import { PageReads } from './page-reads.ts';

async function checkpointed() {
  const [env, disk] = [testEnv(), new VolumeDisk()];
  const engine = await openFolderEngine(disk, env);
  const ledger = await openLedger(engine, await engine.acquire(), env);
  await write(ledger, Object.fromEntries(Array.from({ length: 100 }, (_, n) => [`shared/${n}`, `old ${n}`])));
  await ledger.compact();
  const access = ledger.writerAccess();
  const calls: string[] = [];
  const hooks = { afterFetch: async () => undefined as unknown };
  const call = async (name: string, key: string) => {
    calls.push(name);
    if (name === 'sharedIndex') return structuredClone(access.sharedIndex());
    const value = await (name === 'get' ? ledger.begin().get(key) : access.getUnchecked(key));
    await hooks.afterFetch();
    return value;
  };
  const reads = new PageReads({ env, writer: { call } as ToWriter, fileOf: memoryFileOf });
  /** The value, and the calls that it took. */
  const read = async (key: string) => {
    calls.length = 0;
    const value = await reads.read(key);
    return [value && text(value), ...calls];
  };
  assert.deepEqual(await read('shared/0'), ['old 0', 'sharedIndex', 'get']);
  return { env, disk, ledger, hooks, read };
}

test('a worker checks unchanged entries against the pages, and knows a missing one without a call', async () => {
  const { read } = await checkpointed();
  assert.deepEqual(await read('shared/1'), ['old 1', 'getUnchecked']);
  assert.deepEqual(await read('shared/absent'), [undefined]);
});

test('the writer reads what has changed since the checkpoint, until the next one is shared', async () => {
  const { env, ledger, read } = await checkpointed();
  await write(ledger, { 'shared/1': 'new', 'shared/2': undefined, 'shared/absent': 'there' });
  assert.deepEqual(await read('shared/1'), ['new', 'get']);
  assert.deepEqual(await read('shared/2'), [undefined, 'get']);
  assert.deepEqual(await read('shared/absent'), ['there', 'get']);
  await ledger.compact();
  await write(ledger, { 'shared/later': 'too' });
  assert.deepEqual(await read('shared/later'), ['too', 'get']);
  await env.clock.advance(1000);
  assert.deepEqual(await read('shared/later'), ['too', 'sharedIndex', 'get']);
  assert.deepEqual(await read('shared/later'), ['too', 'get']);
  assert.deepEqual(await read('shared/absent'), ['there', 'getUnchecked']);
});

test('a row that is written while it is fetched is read again', async () => {
  const { ledger, hooks, read } = await checkpointed();
  hooks.afterFetch = () => write(ledger, { 'shared/1': 'new' });
  assert.deepEqual(await read('shared/1'), ['new', 'getUnchecked', 'get']);
});

test('a damaged or missing row is never passed on', async () => {
  const { disk, read } = await checkpointed();
  const rows = disk.tables.get('generations/1/data')?.disk.rows;
  rows?.set('shared/1', utf8('other'));
  rows?.delete('shared/2');
  for (const key of ['shared/1', 'shared/2']) await assert.rejects(read(key), /is damaged/);
});

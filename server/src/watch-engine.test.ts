import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { withWriterFallback } from '@holdfast/core/requests/workers/worker-core';
import {
  DamagedData,
  FencedError,
  NoFreeSpace,
  type StorageEngine,
} from '@holdfast/core/storage/engine/engine';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import type { GenerationFolders } from '@holdfast/core/storage/engine/volume';
import { watchEngine } from './watch-engine.ts';

/** A memory engine whose commits fail with `errors`, one after the other. */
function failing(errors: Error[]): StorageEngine {
  const engine = memoryEngine();
  return {
    type: engine.type,
    limits: engine.limits,
    get: (key) => engine.get(key),
    range: (range) => engine.range(range),
    acquire: () => engine.acquire(),
    close: () => engine.close(),
    commit(writes, fence) {
      const error = errors.shift();
      return error === undefined ? engine.commit(writes, fence) : Promise.reject(error);
    },
  };
}

test('a failed disk is reported once, a stale fencing token never, and both still fail the commit', async () => {
  const told: string[] = [];
  const engine = watchEngine(
    failing([new FencedError('old'), new Fault('EIO'), new Fault('closed')]),
    (reason) => told.push(reason),
  );
  const fence = await engine.acquire();
  const commit = () => engine.commit([{ key: 'a', value: utf8('1') }], fence);
  await assert.rejects(commit(), FencedError);
  assert.deepEqual(told, []);
  await assert.rejects(commit(), { message: 'EIO' });
  await assert.rejects(commit(), { message: 'closed' });
  assert.deepEqual(told, ['EIO']);
});

test('what is committed through it is read through it', async () => {
  const engine = watchEngine(memoryEngine(), () => assert.fail('nothing failed'));
  const fence = await engine.acquire();
  await engine.commit([{ key: 'a', value: utf8('1') }], fence);
  assert.deepEqual(await engine.get('a'), utf8('1'));
  assert.equal((await engine.range({ from: '', limit: 10 })).length, 1);
  assert.equal(engine.type, 'inmem');
  await engine.close();
});

test('a compaction reaches the engine, which removes filtered entries from its files', async () => {
  let compactions = 0;
  const compact = async () => {
    compactions += 1;
    return true;
  };
  await watchEngine(Object.assign(memoryEngine(), { compact }), assert.fail).compact?.();
  assert.equal(compactions, 1);
});

test('a failed sync of a Raft member is reported without a commit, but no full disk, damage or dropped generation', async () => {
  for (const call of ['sync', 'checkFreeSpace'] as const) {
    const errors = [
      new Fault('closed'),
      new NoFreeSpace('full'),
      new DamagedData('checksum'),
      new Fault('EIO'),
    ];
    const folders = withWriterFallback<GenerationFolders>({
      isOpen: (generation) => generation > 0,
      [call]: (generation: number) => Promise.reject(errors[generation]),
    });
    const told: string[] = [];
    const engine = watchEngine({ ...failing([]), folders }, (reason) => told.push(reason));
    for (const [generation, error] of errors.entries())
      await assert.rejects(async () => engine.folders?.[call](generation, 0, 'urgent'), error);
    assert.deepEqual(told, ['EIO']);
  }
});

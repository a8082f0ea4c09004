import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYNC_ROUNDS_MAX } from '../../base/limits.ts';
import { createScope } from '../../base/scope.ts';
import { alone } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';
import type { SyncClient } from './client.ts';
import type { SyncRequest, SyncResponse } from './frames.ts';
import { NotConverging, runSync } from './merkle-sync.ts';
import { newProgress } from './progress.ts';
import { serveSyncRequest } from './server.ts';

/** A client that calls `primary` without a network. `change` may replace each response. */
function askOf(primary: Cluster, change: (answer: SyncResponse) => Promise<SyncResponse>): SyncClient {
  const ask = async (request: Omit<SyncRequest, 'id'>, part?: (answer: SyncResponse) => Promise<void>) => {
    const frames: SyncResponse[] = [];
    await serveSyncRequest(primary.ledger, { ...request, id: 1 } as SyncRequest, async (frame) => {
      frames.push(frame);
    });
    for (const frame of frames) await part?.(frame);
    const last = frames.at(-1);
    assert.ok(last);
    return change(last);
  };
  return {
    request: ask as unknown as SyncClient['request'],
  };
}

async function twoHistories() {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  for (let i = 0; i < 20; i++) await a.write(`k/${i}`, `of a ${i}`);
  for (let i = 10; i < 30; i++) await b.write(`k/${i}`, `of b ${i}`);
  const sync = async (change: (answer: SyncResponse) => Promise<SyncResponse>) => {
    const progress = newProgress(0);
    const head = await runSync(
      b.env,
      { ledger: b.ledger, disks: b, primary: askOf(a, change), progress, bytesPerSecond: 0 },
      createScope().signal,
    );
    return { head, rounds: progress.round, progress };
  };
  return { world, a, b, sync };
}

test('a round whose WAL entries the primary no longer retains is followed by another one', async () => {
  const { a, b, sync } = await twoHistories();
  let logs = 0;
  let heads = 0;
  const { head, rounds } = await sync(async (given) => {
    // Write during every comparison, so that there are WAL entries to request.
    if (given.kind === 'head-answer' && heads++ % 2 === 0) await a.write('meanwhile', `x${heads}`);
    if (given.kind !== 'log-answer') return given;
    logs += 1;
    return logs === 1 ? { ...given, retained: false, records: [] } : given;
  });
  assert.equal(rounds, 2);
  assert.deepEqual(head, a.ledger.head());
  assert.equal(b.ledger.repairing(), false);
  assert.equal(b.ledger.head().root, a.ledger.head().root);
});

test('progress counts every key once as found and once as applied, also in subtries that are fetched whole', async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  for (let i = 0; i < 20; i++)
    await a.barrier.transact(async (tx) => tx.put(`local/k/${i}`, new Uint8Array(9)));
  await b.write('only-here', 'x');
  const progress = newProgress(0);
  const client = askOf(a, async (given) => given);
  const options = { ledger: b.ledger, disks: b, primary: client, progress, bytesPerSecond: 0 };
  await runSync(b.env, options, createScope().signal);
  // What differs is the 20 keys, the keyring and the history of epochs; one key is dropped.
  assert.deepEqual([progress.total, progress.done], [23, 23]);
});

test("a sync that never reaches the primary's Merkle root is abandoned after a bounded number of rounds", async () => {
  const { b, sync } = await twoHistories();
  let rounds = 0;
  await assert.rejects(
    sync(async (given) => {
      if (given.kind !== 'head-answer') return given;
      rounds += 1;
      return { ...given, head: { ...given.head, sharedRoot: '1'.repeat(64) } };
    }),
    NotConverging,
  );
  assert.equal(rounds, 2 * SYNC_ROUNDS_MAX);
  assert.equal(b.ledger.repairing(), true);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ENTRY_BYTES_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { createBarrier } from '../../../storage/barrier/aes-gcm-barrier.ts';
import { MemoryDisk } from '../../../storage/engine/memory.ts';
import { openLedger } from '../../../storage/ledger/open.ts';
import { Fuse } from '../../testing/faulty-engine.ts';
import { applyUpdate, settleJournal } from './journal.ts';

const env = testEnv();
const ROOT_KEY = env.entropy.bytes(32);
const { signal } = createScope();

async function frozenBarrier(disk: MemoryDisk, fuse = new Fuse()) {
  const engine = fuse.engine(disk);
  const barrier = createBarrier(await openLedger(engine, await engine.acquire(), env), env);
  if (await barrier.initialized()) await barrier.unseal(ROOT_KEY);
  else await barrier.initialize(ROOT_KEY, async (tx) => tx.put('local/old', Uint8Array.of(1)));
  await barrier.ledger.freeze(badRequest('frozen'));
  return barrier;
}

test('a small update is one WAL entry, and the ledger stays frozen for others', async () => {
  const barrier = await frozenBarrier(new MemoryDisk());
  const { index } = barrier.ledger.head();
  const write = (key: string) => [{ key, value: Uint8Array.of(2) }];
  await applyUpdate(
    barrier,
    { differences: [write('local/a'), write('local/b')], last: write('local/c') },
    signal,
  );
  assert.equal(barrier.ledger.head().index, index + 1);
  await assert.rejects(
    barrier.transact(async (tx) => tx.delete('local/a')),
    /frozen/,
  );
});

test('a crash at any commit of a large update leaves the old data or the new, and no journal', async () => {
  const large = new Uint8Array(ENTRY_BYTES_MAX).fill(7);
  const update = {
    differences: [
      [
        { key: 'local/old', value: undefined },
        { key: 'local/a', value: large },
        { key: 'local/b', value: large },
      ],
    ],
    last: [{ key: 'local/empty', value: new Uint8Array() }],
  };
  const outcomes = new Set<string>();
  for (let at = 1, hasCrashed = true; hasCrashed; at++) {
    const [disk, fuse] = [new MemoryDisk(), new Fuse()];
    const crashing = await frozenBarrier(disk, fuse);
    fuse.arm(at, true);
    await applyUpdate(crashing, update, signal).catch((error) => assert.ok(fuse.blown, error));
    hasCrashed = fuse.blown;
    const barrier = await frozenBarrier(disk);
    await settleJournal(barrier, signal);
    const keys = await barrier.read((tx) => tx.scan('local/', 100));
    if (keys.includes('local/b'))
      assert.equal((await barrier.read((tx) => tx.get('local/b')))?.lastIndexOf(7), large.length - 1);
    outcomes.add(keys.join(' '));
  }
  assert.deepEqual([...outcomes], ['local/old', 'local/a local/b local/empty']);
});

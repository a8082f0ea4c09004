/** Tests the data age that a secondary reports after it starts without its primary (R29). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putJson } from '../../storage/barrier/json-entry.ts';
import type { MemoryDisk } from '../../storage/engine/memory.ts';
import { CONTACT_KEY, type Contact } from '../dr/rows.ts';
import { isSaveDue, newSecondaryView, type SecondaryState } from '../dr/secondary/view.ts';
import { engineWithCommit } from '../testing/engine-with-commit.ts';
import { inPlaceOf } from '../testing/false-primary.ts';
import { pairInSync } from '../testing/pair.ts';

const MINUTE_MS = 60_000;

test('a start without the primary does not make the data look newer', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await b.halt();
  await a.write('since', 'x');
  await world.env.clock.advance(MINUTE_MS);
  await b.restart(a.rootKey);
  assert.ok(Number((await b.status())['lag_seconds']) >= MINUTE_MS / 1000);
  assert.ok(Number(b.replication.health()['replication_primary_canary_age_ms']) >= MINUTE_MS);
  await world.env.clock.advance(MINUTE_MS);
  assert.ok(Number((await b.status())['lag_seconds']) >= (2 * MINUTE_MS) / 1000);
});

test('after a start, the age counts from when it was last complete, not from the last contact with the primary', async () => {
  const { world, a, b } = await pairInSync();
  const stored = async (complete: number | undefined) => {
    const now = world.env.clock.now();
    const head = { ...a.ledger.head(), index: a.ledger.head().index + 5 };
    const contact: Contact = { time: now, head, sealed: false, complete };
    await b.barrier.transact(async (tx) => putJson(tx, CONTACT_KEY, contact));
    await b.crash();
    world.network.cut(a.address, b.address);
    await b.restart(a.rootKey);
    return b.status();
  };
  const behind = await stored(world.env.clock.now() - MINUTE_MS);
  assert.ok(Number(behind['lag_seconds']) >= MINUTE_MS / 1000);
  assert.deepEqual([behind['lag_records'], behind['lag_records_at_last_contact']], [null, 5]);
  assert.equal((await stored(undefined))['lag_seconds'], null, 'never complete, as far as is known');
});

test('a clean shutdown stores the last time at which the data was complete', async () => {
  const { world, a, b } = await pairInSync();
  for (let second = 0; second < 20; second++) await world.env.clock.advance(1000);
  world.network.cut(a.address, b.address);
  await b.halt();
  await b.restart(a.rootKey);
  assert.ok(Number((await b.status())['lag_seconds']) < 5);
});

test('after a crash the data looks no older than the last stored recovery point', async () => {
  const { world, a, b } = await pairInSync();
  for (let second = 0; second < 300; second++) await world.env.clock.advance(1000);
  world.network.cut(a.address, b.address);
  await b.crash();
  await b.restart(a.rootKey);
  assert.ok(Number((await b.status())['lag_seconds']) < MINUTE_MS / 1000);
});

test('a secondary that lacks one WAL entry does not count as complete', async () => {
  const { world, a, b } = await pairInSync();
  await inPlaceOf(a, async (guest, welcome) => {
    await guest.send({ ...welcome, head: { ...welcome.head, index: welcome.head.index + 1 } });
  });
  world.network.cut(a.address, b.address);
  for (let second = 0; second < 20; second++) await world.env.clock.advance(1000);
  world.network.heal(a.address, b.address);
  await world.until('b is let in', async () => (await b.status())['connection_state'] === 'ready');
  assert.ok(Number((await b.status())['lag_seconds']) >= 20);
});

test('a delayed response does not make the data look newer', async () => {
  const { world, a, b } = await pairInSync();
  await inPlaceOf(a, async (guest, welcome) => {
    await world.env.timers.sleep(3000);
    await guest.send(welcome);
  });
  await world.until('b has lost a', async () => (await b.status())['connection_state'] !== 'ready');
  await world.until('b is let in', async () => (await b.status())['connection_state'] === 'ready');
  assert.ok(Number((await b.status())['lag_seconds']) >= 3);
});

test('under constant writes the lag is the age of the entries in flight, not of the last idle moment', async () => {
  let commitTime = (): Promise<void> => Promise.resolve();
  const engine = (disk: MemoryDisk) =>
    engineWithCommit(disk, async (commit, writes, fence) => {
      await commitTime();
      return commit(writes, fence);
    });
  const { world, a, b } = await pairInSync({ b: { engine } });
  commitTime = () => world.env.timers.sleep(300);
  for (let step = 0; step < 600; step++) {
    await a.write('busy', String(step));
    await world.env.clock.advance(50);
    const { lag_seconds: lag } = await b.status();
    assert.ok(Number(lag) < 4, `${lag} s after ${step * 50} ms`);
  }
  commitTime = () => Promise.resolve();
});

test('storing the last contact is deferred only for an idle primary that still responds', async () => {
  const { a } = await pairInSync({ keys: 1 });
  const saved: Contact = { time: 1000, complete: 1000, head: a.ledger.head(), sealed: false };
  const isDue = (contact: Contact, state: SecondaryState = 'stream-wals') =>
    isSaveDue({ ...newSecondaryView(), contact, state }, saved, MINUTE_MS);
  await a.write('since', 'x');
  assert.equal(isDue({ ...saved, time: 2000 }), false);
  assert.equal(isDue(saved, 'idle'), false);
  assert.ok(isDue({ ...saved, time: 2000 }, 'idle'));
  assert.ok(isDue({ ...saved, time: 2000, head: a.ledger.head() }));
  assert.ok(isDue({ ...saved, time: 1000 + MINUTE_MS }));
  assert.ok(isDue({ ...saved, time: 0 }), 'the clock was set back');
});

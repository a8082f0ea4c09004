import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IDLE_SAVE_MS } from '../../../base/limits.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { alone, pairInSync, promote } from '../../testing/pair.ts';
import type { Cluster } from '../../testing/world.ts';
import { EVENTS_MAX } from './events.ts';
import { HOUR_MS, LAG_HOURS_MAX, MINUTE_MS, readHour, saveLag } from './lag.ts';

const kindsOf = async (cluster: Cluster) =>
  (await cluster.replication.history.events()).map(({ kind }) => kind);

function lastHour({ replication, env }: Cluster) {
  return replication.history.lag(env.clock.now() - HOUR_MS, env.clock.now(), MINUTE_MS);
}

test('a secondary records a failover in order, with the lag of the outage, also after a crash', async () => {
  const { world, a, b } = await pairInSync({ keys: 1 });
  assert.deepEqual((await kindsOf(a)).slice(0, 2), ['enabled', 'secondary-connected']);
  assert.deepEqual(await kindsOf(b), ['copying', 'following', 'primary-heard']);
  await a.crash();
  await world.env.clock.advance(2 * MINUTE_MS);
  await promote(b);
  await world.env.clock.advance(70_000);
  await b.crash();
  await b.restart();
  const story = ['primary-heard', 'primary-silent', 'promoted', 'started'];
  assert.deepEqual(
    (await kindsOf(b)).filter((kind) => story.includes(kind)),
    story,
  );
  const worst = (await lastHour(b)).at(-1);
  assert.deepEqual([worst?.standby, worst?.connected, worst?.records], ['b', false, null]);
  assert.equal(Math.round((worst?.seconds ?? 0) / 60), 2);
});

test('a secondary that starts without its primary says so', async () => {
  const { world, a, b } = await pairInSync({ keys: 1 });
  await world.settle(b.halt());
  await a.crash();
  await b.restart();
  await world.until('it notices', async () => (await kindsOf(b)).includes('primary-silent'));
  const kinds = await kindsOf(b);
  assert.ok(kinds.indexOf('started') < kinds.indexOf('primary-silent'));
});

test('a primary counts the WAL entries that an unreachable secondary lacks', async () => {
  const { world, a, b } = await pairInSync({ keys: 1 });
  await world.env.clock.advance(2000);
  await b.crash();
  for (const key of ['x', 'y', 'z']) await a.write(key, 'late');
  await world.until('the primary notices', async () => (await kindsOf(a)).includes('secondary-silent'));
  assert.equal((await lastHour(a)).at(-1)?.records, 3);
});

test('the history is bounded: the newest events stay, and an hour takes the row of an old one', async () => {
  const { a } = await alone();
  for (let n = 0; n <= EVENTS_MAX; n++) a.replication.history.record('note', 'info', `${n}`);
  await a.halt();
  await a.restart();
  const events = await a.replication.history.events();
  assert.deepEqual([events.length, events[0]?.text], [EVENTS_MAX, '1']);

  const point = (time: number) => ({ time, standby: 'b', seconds: 1, records: 1, connected: true });
  const later = (LAG_HOURS_MAX + 1) * HOUR_MS;
  for (const time of [0, later])
    await a.barrier.transact((tx) => saveLag(viewOf(tx, 'own/ring/'), [point(time)]));
  assert.deepEqual(await a.barrier.read((tx) => readHour(viewOf(tx, 'own/ring/'), 0, [])), []);
  assert.deepEqual(await a.barrier.read((tx) => readHour(viewOf(tx, 'own/ring/'), later, [point(later)])), [
    point(later),
  ]);
});

test('an idle primary shows the minutes that it has not stored, and stores them later or when it stops', async () => {
  const { world, a } = await pairInSync({ keys: 1 });
  await world.env.clock.advance(70_000);
  let commits = 0;
  a.ledger.onChange((keys) => {
    if (keys.some((key) => key.includes('/lag/'))) commits += 1;
  });
  const { clock } = world.env;
  await clock.advance(MINUTE_MS);
  assert.equal(commits, 0);
  clock.setNow(clock.now() + IDLE_SAVE_MS);
  await clock.advance(3 * MINUTE_MS);
  assert.equal(commits, 1);
  const shown = await lastHour(a);
  assert.ok(shown.length >= 7);
  await world.settle(a.halt());
  await a.restart();
  assert.deepEqual((await lastHour(a)).slice(0, shown.length - 1), shown.slice(0, -1));
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addSecondary, alone, enableAndCut, pairInSync, promote, unpaired } from '../../testing/pair.ts';

test('a cluster without replication says disabled and nothing else', async () => {
  const { a } = await alone();
  assert.deepEqual(await a.status(), { mode: 'disabled' });
});

test('both clusters of a pair in sync report the same data, and a heartbeat', async () => {
  const { world, a, b } = await pairInSync();
  await world.until('a heartbeat came', async () => {
    const [row] = (await a.status())['secondaries'] as readonly Record<string, unknown>[];
    return row?.['last_heartbeat'] != null;
  });
  const primary = await a.status();
  const secondary = await b.status();
  for (const links of [primary['secondaries'], secondary['primaries']])
    assert.equal(typeof Object(links)[0].last_heartbeat, 'string');
  assert.equal(primary['merkle_root'], secondary['merkle_root']);
  assert.equal(primary['last_dr_wal'], secondary['last_remote_wal']);
  assert.equal(primary['last_corruption_check_epoch'], '-62135596800');
  assert.deepEqual(secondary['known_primary_cluster_addrs'], ['https://a.test:8201']);
});

test('a known secondary that never connected is listed by id alone', async () => {
  const { a } = await pairInSync();
  await a.token('never');
  const status = await a.status();
  assert.deepEqual(status['known_secondaries'], ['b', 'never']);
  assert.equal((status['secondaries'] as readonly unknown[]).length, 1);
});

test('lag in seconds is right on an idle primary, and grows when the link is cut', async () => {
  const { world, a, b } = await pairInSync();
  await world.env.clock.advance(60_000);
  const idle = (await b.status())['lag_seconds'];
  assert.ok(typeof idle === 'number' && idle <= 2, `${idle} s behind an idle primary`);
  world.network.cut(a.address, b.address);
  await world.env.clock.advance(30_000);
  const away = (await b.status())['lag_seconds'];
  assert.ok(typeof away === 'number' && away >= 29, `${away} s`);
});

test('lag in seconds is no less after a restart with a clock that was set back', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await b.halt();
  const { clock } = world.env;
  clock.setNow(clock.now() - 3_600_000);
  await b.restart(a.rootKey);
  const since = clock.monotonic();
  await world.until('ten seconds are over', () => clock.monotonic() - since >= 10_000);
  assert.ok(Number((await b.status())['lag_seconds']) >= 10);
});

test('a secondary that restarts without its primary reports its last remote WAL index', async () => {
  const { world, a, b } = await pairInSync();
  await a.write('one', 'more');
  await world.until('b has it', () => b.inSync(a));
  const { index } = b.ledger.head();
  await a.halt();
  await b.halt();
  await b.restart(a.rootKey);
  const status = await b.status();
  assert.deepEqual([status['last_wal'], status['last_remote_wal']], [index, index]);
});

test('status shows what may be done now, and why the rest may not', async () => {
  const { a, b } = await pairInSync();
  const find = async (cluster: typeof a, command: string) => {
    const commands = (await cluster.status())['commands'] as readonly Record<string, unknown>[];
    return commands.find((entry) => entry['command'] === command);
  };
  assert.deepEqual(await find(a, 'demote'), { command: 'demote', allowed: true });
  assert.deepEqual(await find(b, 'promote'), { command: 'promote', allowed: true });
  assert.deepEqual(await find(a, 'promote'), {
    command: 'promote',
    allowed: false,
    reason: 'Not a DR secondary.',
  });
});

test('during the initial sync the mode is bootstrapping', async () => {
  const { a, b } = await unpaired();
  await enableAndCut(a, b);
  assert.equal((await b.status())['mode'], 'bootstrapping');
  await b.command((replication) => replication.disable());
  assert.deepEqual(await b.status(), { mode: 'disabled' });
  await b.write('still', 'mine');
});

test('health reports round trip, skew and age of the data', async () => {
  const { a, b } = await pairInSync();
  assert.equal(a.replication.health()['last_wal'], a.ledger.head().index);
  assert.equal('last_wal' in b.replication.health(), false);
  for (const name of ['echo_duration_ms', 'clock_skew_ms', 'replication_primary_canary_age_ms']) {
    assert.equal(typeof b.replication.health()[name], 'number', name);
  }
});

test('the status of a promotion says null, and nothing is left out, when the primary was never reached', async () => {
  const { a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await promote(a);
  const promotion = (await a.status())['last_promotion'] as Record<string, unknown>;
  assert.deepEqual([promotion['primary_announced_index'], promotion['seconds_since_contact']], [null, null]);
  await b.halt();
});

test('a promotion raises the generation that tokens of later versions carry', async () => {
  const { a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  assert.equal((await c.status())['ssct_generation_counter'], 0);
  await promote(b);
  assert.equal((await b.status())['ssct_generation_counter'], 1);
});

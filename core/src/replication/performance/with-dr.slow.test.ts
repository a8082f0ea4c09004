/** Clusters of a performance replication set that have DR secondaries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addDrSecondary, get, put, reopen, statusOf, untilValue } from '../../testing/performance/steps.ts';
import { Regions } from '../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../testing/sites.ts';
import type { SafetySettings } from '../dr/safety/settings.ts';

/** A primary `a` with `safety`, its DR secondary `c`, and its performance secondary `b`. */
async function guarded(safety: Partial<SafetySettings>) {
  const regions = new Regions();
  const [a, b] = [await regions.add('a', safety), await regions.add('b')];
  await a.write('sys/mounts/kv', { type: 'kv-v2' });
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('transit/keys/k');
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const c = await addDrSecondary(regions, a, 'c');
  await regions.inStep(a, b);
  return { regions, a, b, c, clock: regions.env.clock };
}

async function lostPaths(site: Site): Promise<readonly string[]> {
  const [id] = (await site.read(`${DR}/put-back`)).rows('data.sets', 'id');
  return id === undefined ? [] : (await site.read(`${DR}/put-back/${id}`)).rows('data.writes', 'path');
}

test('a secondary leaves a replaced primary that does not know of its successor', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const unreachable = await addDrSecondary(regions, a, 'unreachable');
  const c = await addDrSecondary(regions, a, 'c');
  await regions.settle(unreachable.vault.close());
  regions.network.balance(unreachable.address, undefined);
  // The primary restarts while its DR secondaries are away, so only its storage has their addresses.
  await regions.part(a, c);
  await reopen(regions, a, a.keys.unseal);
  await regions.inStep(a, b);
  await put(a, 'app', 'from a');
  await regions.settle(a.write('sys/rotate'));
  await put(a, 'rotated', 'from a');
  await regions.inStep(a, b);

  await regions.settle(c.operate('promote'));
  const promoted = clock.now();
  await put(c, 'later', 'from c');
  await untilValue(regions, b, 'later', 'from c');
  assert.ok(clock.now() - promoted < 8000, `${clock.now() - promoted} ms`);
  assert.deepEqual([a.vault.core.nodeState(), await get(b, 'app')], ['active', undefined]);

  await regions.rejoin(c, a);
  assert.equal((await a.read('sys/health')).at('replication_performance_mode'), 'disabled');
  assert.deepEqual(
    (await lostPaths(c)).filter((path) => path.startsWith('kv/')),
    ['kv/data/app', 'kv/data/rotated'],
  );
  const [id] = (await c.read(`${DR}/put-back`)).rows('data.sets', 'id');
  await c.write(`${DR}/put-back/${id}`, { all: true });
  await untilValue(regions, b, 'rotated', 'from a');
});

test('a replaced secondary does not displace its successor, and strands only its own writes', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  await b.write('sys/mounts/mine', { type: 'kv', local: true });
  const d = await addDrSecondary(regions, b, 'd');
  await regions.part(b, d);
  await put(a, 'app', 'replicated');
  await regions.inStep(a, b);
  await b.write('mine/app', { value: 'local' });
  await regions.settle(d.operate('promote'));
  await untilValue(regions, d, 'app', 'replicated');
  for (let second = 0; second < 7; second++) {
    await clock.advance(1000);
    assert.equal(await statusOf(a, 'secondaries.0.api_address'), 'https://d.test:8200');
  }
  assert.match(String(await statusOf(b, 'problem')), /a DR secondary of this cluster was promoted/);

  await regions.rejoin(d, b);
  assert.deepEqual(await lostPaths(d), ['mine/app']);
  // The roles are exchanged once more, and this time nothing is lost.
  await regions.settle(d.write(`${DR}/primary/demote`));
  await regions.settle(b.operate('promote'));
  await put(a, 'app', 'again');
  await untilValue(regions, b, 'app', 'again');
});

test('a DR failover of a secondary that has only followed its primary strands nothing', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const d = await addDrSecondary(regions, b, 'd');
  await regions.part(b, d);
  await put(a, 'app', 'replicated');
  await regions.join(a, await regions.add('e'));
  // By now `b` has stored the new member.
  await clock.advance(10_000);
  await regions.settle(d.operate('promote'));
  await regions.rejoin(d, b);
  assert.deepEqual(await b.vault.core.replication.strandedSets(), []);
});

test('by default a forwarded write waits for DR, and no secondary gets it before its writer stops waiting', async () => {
  const { regions, a, b, c, clock } = await guarded({});
  const forward = (value: string) => b.write('kv/data/app', { data: { value } });
  assert.match(String((await regions.settle(forward('first'))).durability), /^remote:1; mode=semi-sync/);
  regions.network.hold(a.address, c.address);
  const written = forward('unconfirmed');
  await clock.advance(500);
  assert.deepEqual([await get(a, 'app'), await get(b, 'app')], ['unconfirmed', 'first']);
  assert.match(String((await regions.settle(written)).durability), /^local; mode=async/);
  assert.equal(await get(b, 'app'), 'unconfirmed');
});

test('in synchronous mode a secondary gets a write after its outcome, and a key only after DR has it', async () => {
  const { regions, a, b, c, clock } = await guarded({ durability: 1, durabilityTimeoutMs: 3000 });
  const version = async () => (await b.read('transit/keys/k')).at('data.latest_version');
  regions.network.hold(a.address, c.address);
  const written = a.send('update', 'kv/data/app', { data: { value: 'unconfirmed' } });
  await clock.advance(2500);
  assert.equal(await get(b, 'app'), undefined);
  assert.equal((await regions.settle(written)).status, 504);
  await untilValue(regions, b, 'app', 'unconfirmed');

  assert.equal((await regions.settle(a.send('update', 'transit/keys/k/rotate'))).status, 504);
  regions.network.reset(a.address, b.address);
  await clock.advance(12_000);
  assert.equal(await version(), 1);
  assert.ok(Number(await statusOf(b, 'lag_seconds')) >= 10);
  regions.network.release(a.address, c.address);
  await regions.until('the key arrives', async () => (await version()) === 2);
});

test('a primary that has stopped its reads serves no secondary either', async () => {
  const { regions, a, b, c, clock } = await guarded({
    writeLease: { secondaries: 1, ttlMs: 2000, stopsReads: true },
  });
  await regions.part(a, c);
  await clock.advance(5000);
  assert.match(String(await statusOf(b, 'problem')), /its DR write lease has lapsed/);
  regions.network.heal(a.address, c.address);
  await regions.inStep(a, b);
});

test('a DR secondary that leaves is no second primary, and a member that becomes one is told of its role', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const c = await addDrSecondary(regions, a, 'c');
  assert.match((await regions.settle(c.operate('disable'))).text('warnings'), /is a copy of a member/);
  await clock.advance(5000);
  assert.deepEqual([await statusOf(c, 'mode'), await statusOf(c, 'state')], ['secondary', 'idle']);
  assert.equal(await statusOf(b, 'primaries.0.api_address'), 'https://a.test:8200');

  const token = (await a.write(`${DR}/primary/secondary-token`, { id: 'b' })).text('wrap_info.token');
  const enabled = await regions.settle(b.write(`${DR}/secondary/enable`, { token }));
  assert.match(enabled.text('warnings'), /This cluster was a performance secondary/);
  await regions.inSync(a, b);
  assert.equal(await statusOf(a, 'secondaries.0.connection_status'), 'disconnected');
});

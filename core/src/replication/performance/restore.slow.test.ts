import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  accepts,
  batchToken,
  get,
  put,
  rekey,
  reopen,
  restore,
  statusOf,
  untilValue,
} from '../../testing/performance/steps.ts';
import { Regions } from '../../testing/regions.ts';
import { PERFORMANCE, type Site } from '../../testing/sites.ts';
import { snapshotOf } from '../testing/snapshot.ts';

const term = async (site: Site) => Number((await site.read('sys/key-status')).at('term'));

test('secondaries follow a restore on the primary by differences, and no revoked one comes back', async () => {
  const { regions, a, b } = await Regions.joined(async (primary) => {
    for (let n = 0; n < 50; n++) await put(primary, `bulk/${n}`, 'x'.repeat(8000));
    await put(primary, 'app', 'old');
  });
  await regions.addRegion(a, 'gone');
  const snapshot = await snapshotOf(a.vault.core);
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'gone' });
  await regions.settle(a.write('sys/rotate/root'));
  await put(a, 'app', 'new');
  await regions.inStep(a, b);
  const [token, termBefore] = [await batchToken(b), await term(a)];
  const bytes = regions.network.bytesBetween(a.address, b.address);

  await restore(regions, a, snapshot);
  await untilValue(regions, b, 'app', 'old');
  await regions.inStep(a, b);
  assert.ok(regions.network.bytesBetween(a.address, b.address) - bytes < 50_000);
  assert.equal(await statusOf(b, 'merkle_root'), await statusOf(a, 'merkle_root'));
  assert.deepEqual(await statusOf(a, 'known_secondaries'), ['b']);
  assert.deepEqual(await b.vault.core.replication.strandedSets(), []);
  assert.ok((await term(a)) > termBefore);
  assert.deepEqual([await accepts(a, token), await accepts(b, token)], [true, true]);
});

test('a restore brings back neither an earlier role nor an earlier epoch', async () => {
  const { regions, a, b } = await Regions.joined((primary) => put(primary, 'app', 'old'));
  const [ofA, ofB] = [await snapshotOf(a.vault.core), await snapshotOf(b.vault.core)];
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  await regions.follow(b, a);
  await restore(regions, b, ofB);
  await restore(regions, a, ofA);
  await put(b, 'app', 'new');
  await untilValue(regions, a, 'app', 'new');
  for (const [site, mode] of [
    [a, 'secondary'],
    [b, 'primary'],
  ] as const)
    assert.deepEqual([await statusOf(site, 'mode'), await statusOf(site, 'epoch')], [mode, 2]);
  const stranded = await a.vault.core.replication.strandedSets();
  assert.deepEqual(
    stranded.map(({ cause }) => cause),
    ['restore'],
  );
});

test('a snapshot from before the set keeps the cluster its primary, and the filters withhold what they did', async () => {
  const regions = new Regions();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  for (const path of ['kv', 'eu']) await a.write(`sys/mounts/${path}`, { type: 'kv-v2' });
  await put(a, 'app', 'old');
  await a.write('eu/data/person', { data: { name: 'stays' } });
  const snapshot = await snapshotOf(a.vault.core);
  await regions.settle(a.write('sys/remount', { from: 'eu', to: 'gdpr' }));
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['gdpr/'] });
  await put(a, 'app', 'new');
  await regions.join(a, b);

  await restore(regions, a, snapshot);
  await untilValue(regions, b, 'app', 'old');
  await regions.inStep(a, b);
  assert.deepEqual((await a.read(`${PERFORMANCE}/primary/paths-filter/b`)).at('data.paths'), [
    'gdpr/',
    'eu/',
  ]);
  assert.deepEqual(
    [(await a.read('eu/data/person')).status, (await b.read('eu/data/person')).status],
    [200, 404],
  );

  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  await assert.rejects(restore(regions, a, snapshot, true), /older than this performance replication set/);
});

test('a restore on a secondary brings back its local data, keeps the key shares, and converges again', async () => {
  const { regions, a, b } = await Regions.joined((primary) => put(primary, 'app', 'old'));
  await b.write('cubbyhole/mine', { value: 'old' });
  const snapshot = await snapshotOf(b.vault.core);
  await b.write('cubbyhole/mine', { value: 'new' });
  await put(a, 'app', 'new');
  await rekey(regions, a);
  await assert.rejects(
    restore(regions, b, await snapshotOf(a.vault.core)),
    /of another cluster of this performance/,
  );

  regions.network.cut(a.address, b.address);
  await restore(regions, b, snapshot);
  await reopen(regions, b, a.keys.unseal);
  assert.equal((await b.read('cubbyhole/mine')).at('data.value'), 'old');
  regions.network.heal(a.address, b.address);
  await untilValue(regions, b, 'app', 'new');
  await regions.inStep(a, b);
  assert.equal(await statusOf(b, 'merkle_root'), await statusOf(a, 'merkle_root'));
});

test('a copy of either cluster serves, and takes no part in the set until an operator decides', async () => {
  const { regions, a, b, clock } = await Regions.joined((primary) => put(primary, 'app', 'kept'));
  const copyOf = async (original: Site) => {
    const copy = await regions.add(`copy-of-${original.name}`);
    await restore(regions, copy, await snapshotOf(original.vault.core), true);
    copy.keys = original.keys;
    await reopen(regions, copy, a.keys.unseal);
    await clock.advance(3000);
    assert.deepEqual([await statusOf(copy, 'mode'), await statusOf(copy, 'state')], ['secondary', 'idle']);
    assert.match(String(await statusOf(copy, 'problem')), /is a copy of a member/);
    assert.equal(await get(copy, 'app'), 'kept');
    assert.ok((await copy.send('update', 'kv/data/app', { data: {} })).status >= 400);
    for (const member of [a, b]) assert.equal(regions.network.bytesBetween(copy.address, member.address), 0);
    return copy;
  };
  const [primary, secondary] = [await copyOf(a), await copyOf(b)];
  await regions.settle(a.vault.close());
  await regions.settle(primary.write(`${PERFORMANCE}/secondary/promote`));
  await put(primary, 'app', 'later');
  for (const site of [b, secondary]) {
    await primary.send('delete', `${PERFORMANCE}/primary/paths-filter/${site.name}`);
    await regions.follow(primary, site);
    assert.deepEqual([await get(site, 'app'), await statusOf(site, 'problem')], ['later', null]);
  }
});

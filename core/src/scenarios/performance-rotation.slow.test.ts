/** Root key rotations in a performance replication set, with complete servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Bytes } from '../base/bytes.ts';
import { CODEC } from '../replication/performance/protocol/frames.ts';
import { snapshotOf } from '../replication/testing/snapshot.ts';
import { openKeyring } from '../storage/barrier/keyring.ts';
import type { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { TestKeyService } from '../storage/seal/testing/key-service.ts';
import {
  accepts,
  addDrSecondary,
  autoSeal,
  batchToken,
  get,
  put,
  rekey,
  reopen,
  restore,
  statusOf,
} from '../testing/performance/steps.ts';
import { Regions } from '../testing/regions.ts';
import { dropWal, rootKeyCheck, rootKeyOf, rotate } from '../testing/rotations.ts';
import { PERFORMANCE } from '../testing/sites.ts';

const LOST = /A root key rotation is missing/;

test('forwarded writes continue during a rotation, and the local data of a secondary gets a new key', async () => {
  const { regions, a, b } = await Regions.joined();
  await b.write('sys/mounts/mine', { type: 'kv', local: true });
  await b.write('mine/app', { value: 'local' });
  const { term } = b.vault.core.barrier.keyStatus();
  const writing = async () => {
    for (let n = 0; n < 10; n++) await put(b, 'app', `${n}`);
  };
  await assert.rejects(regions.settle(b.write('sys/rotate/root')), /primary/);
  const [rotated] = await regions.settle(Promise.all([a.write('sys/rotate/root'), writing()]));
  assert.deepEqual([rotated.at('warnings'), rootKeyOf(b)], [undefined, rootKeyOf(a)]);
  await reopen(regions, b, a.keys.unseal);
  assert.equal(b.vault.core.barrier.keyStatus().term, term + 1);
  assert.deepEqual([await get(b, 'app'), (await b.read('mine/app')).at('data.value')], ['9', 'local']);
});

for (const way of ['the WAL', 'a Merkle sync'] as const) {
  test(`a secondary and its DR secondary catch up by ${way}, and a crash at any commit leaves shares that unseal`, async () => {
    const { regions, a, b } = await Regions.joined();
    const d = await addDrSecondary(regions, b, 'd', { seal: autoSeal(new TestKeyService(regions.env)) });
    await regions.part(b, d);
    regions.network.cut(a.address, b.address);
    assert.match((await rotate(regions, a)).text('warnings'), /has not reached "b"/);
    await a.write('sys/mounts/between', { type: 'kv' });
    await rekey(regions, a);
    await put(a, 'app', 'later');
    if (way !== 'the WAL') await dropWal(a);
    const images: VolumeDisk[] = [];
    b.vault.core.barrier.ledger.onChange(() => void images.push(b.volume.crashed()));
    regions.network.heal(a.address, b.address);
    await regions.inStep(a, b);
    const crashes = [...images];
    regions.network.heal(b.address, d.address);
    await regions.part(b, d);

    regions.network.cut(a.address, b.address);
    for (const image of crashes) {
      await regions.settle(b.restart(image));
      for (const { keys } of [b, a])
        await regions.settle(b.send('update', 'sys/unseal', { key: keys.unseal }));
      assert.equal(b.vault.core.barrier.sealed(), false);
    }
    await reopen(regions, d);
    await regions.settle(d.operate('promote'));
    await regions.inStep(a, d);
    assert.deepEqual([rootKeyOf(d), await get(d, 'app')], [rootKeyOf(a), 'later']);
  });
}

test('without its key service a secondary serves what it has, and says what it waits for', async () => {
  const { regions, a, clock } = await Regions.joined((primary) => put(primary, 'app', 'earlier'));
  const service = new TestKeyService(regions.env);
  const c = await regions.add('c', {}, autoSeal(service));
  await rotate(regions, a);
  await regions.join(a, c);
  service.state = 'denied';
  assert.match((await rotate(regions, a)).text('warnings'), /has not reached "c"\./);
  await put(a, 'app', 'later');
  await clock.advance(12_000);
  const waits = new RegExp(`can wrap the primary's root key ${rootKeyOf(a)}`);
  assert.match(String(await statusOf(c, 'problem')), waits);
  assert.match(await rootKeyCheck(c, PERFORMANCE), waits);
  assert.deepEqual([await statusOf(c, 'state'), await get(c, 'app')], ['idle', 'earlier']);
  service.state = 'working';
  await regions.inStep(a, c);
  await reopen(regions, c);
  assert.deepEqual([await get(c, 'app'), await rootKeyCheck(c, PERFORMANCE)], ['later', '']);
});

test('an initial sync outlasts a series of rotations', async () => {
  const { regions, a } = await Regions.joined((primary) => put(primary, 'app', 'kept'));
  const c = await regions.add('c');
  const token = await regions.activationToken(a, 'c');
  const enabling = async () => {
    await c.write(`${PERFORMANCE}/secondary/enable`, { token });
    for (let n = 0; n < 6; n++) await a.vault.core.seal.rotateRootKey({});
  };
  await regions.settle(enabling());
  await regions.inStep(a, c);
  await reopen(regions, c, a.keys.unseal);
  assert.equal(rootKeyOf(c), rootKeyOf(a));
});

test('a promotion that loses a rotation is reported, and stranded writes and filtered mounts stay readable', async () => {
  const { regions, a, b } = await Regions.joined(async (primary) => {
    await primary.write('sys/mounts/eu', { type: 'kv' });
    await primary.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['eu/'] });
  });
  const d = await addDrSecondary(regions, a, 'd');
  regions.network.cut(a.address, b.address);
  await rotate(regions, a);
  await put(a, 'lost', 'stranded');
  await a.write('eu/app', { value: 'kept' });
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  regions.network.heal(a.address, b.address);
  await regions.follow(b, a);
  await regions.inSync(a, d);
  for (const site of [a, d]) await reopen(regions, site, a.keys.unseal);
  await regions.inStep(b, a);
  await regions.inSync(a, d);
  assert.deepEqual([rootKeyOf(a), rootKeyOf(d)], [rootKeyOf(b), rootKeyOf(b)]);
  for (const site of [a, b]) assert.match(await rootKeyCheck(site, PERFORMANCE), LOST);
  assert.equal((await a.read('eu/app')).at('data.value'), 'kept');

  const id = (await regions.settle(b.read(`${PERFORMANCE}/put-back`))).text('data.sets.0.id');
  await regions.settle(b.write(`${PERFORMANCE}/put-back/${id}`, { all: true }));
  assert.equal(await get(b, 'lost'), 'stranded');
  await rotate(regions, b);
  for (const site of [a, b]) assert.equal(await rootKeyCheck(site, PERFORMANCE), '');
});

for (const ahead of ['performance', 'DR'] as const) {
  test(`a secondary follows a DR failover of its primary after a rotation that only the ${ahead} secondary got`, async () => {
    const { regions, a, b, clock } = await Regions.joined();
    const c = await addDrSecondary(regions, a, 'c');
    await clock.advance(2000);
    regions.network.cut(a.address, (ahead === 'DR' ? b : c).address);
    await rotate(regions, a);
    await clock.advance(5000);
    await regions.settle(a.vault.close());
    await regions.settle(c.operate('promote'));
    await regions.settle(put(c, 'app', 'from c'));
    await clock.advance(5000);
    // The link of a secondary that was away at a failover is paused until its filter is decided.
    await regions.settle(c.send('delete', `${PERFORMANCE}/primary/paths-filter/b`));
    await regions.inStep(c, b);
    await reopen(regions, b, a.keys.unseal);
    assert.deepEqual([rootKeyOf(b), await get(b, 'app')], [rootKeyOf(c), 'from c']);
    assert.equal(LOST.test(await rootKeyCheck(c)), ahead === 'performance');
  });
}

test('the data keys of a lost rotation reach a primary that has rotated again only under its new root key', async () => {
  const { regions, a, b } = await Regions.joined(async (primary) => {
    await primary.write('sys/mounts/eu', { type: 'kv' });
    await primary.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['eu/'] });
  });
  const { crypto } = regions.env;
  const retired = a.vault.core.barrier.rootKey();
  regions.network.cut(a.address, b.address);
  await rotate(regions, a);
  await a.write('eu/app', { value: 'kept' });
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  await rotate(regions, b);
  const sent: Bytes[] = [];
  regions.network.onFrame = (bytes) => {
    const frame = CODEC.decode(bytes, crypto.crc32);
    if (frame.kind === 'follow') sent.push(frame.keyring.slice());
  };
  regions.network.heal(a.address, b.address);
  await regions.follow(b, a);
  const opens = (rootKey: Bytes) => sent.some((keyring) => openKeyring(keyring, rootKey, crypto));
  assert.deepEqual([opens(retired), opens(b.vault.core.barrier.rootKey())], [false, true]);
  assert.equal((await a.read('eu/app')).at('data.value'), 'kept');
});

test('revoked batch tokens stay revoked on secondaries, and after a restore of an earlier snapshot', async () => {
  const { regions, a, b } = await Regions.joined();
  const d = await addDrSecondary(regions, a, 'd');
  const [snapshot, token] = [await snapshotOf(a.vault.core), await batchToken(b)];
  const accepted = async () => [await accepts(a, token), await accepts(b, token)];
  assert.deepEqual(await accepted(), [true, true]);
  await regions.settle(a.write('sys/rotate/root', { revoke_batch_tokens: true }));
  assert.deepEqual(await accepted(), [false, false]);
  await restore(regions, a, snapshot);
  await regions.inStep(a, b);
  assert.deepEqual(await accepted(), [false, false]);
  const later = await batchToken(b);
  await regions.inSync(a, d);
  await regions.settle(a.vault.close());
  await regions.settle(d.operate('promote'));
  assert.deepEqual(await regions.settle(Promise.all([accepts(d, token), accepts(d, later)])), [false, true]);
});

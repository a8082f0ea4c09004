/** Root key rotations in a DR replication set, with complete servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex, utf8 } from '../base/bytes.ts';
import { ROOT_KEY_ENTRIES } from '../storage/barrier/barrier.ts';
import type { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { dropWal, rootKeyCheck, rootKeyOf, rotate } from '../testing/rotations.ts';
import { type SealedSite, SealedSites } from '../testing/sealed-sites.ts';
import { DR, OPERATION_TOKEN, type Site, Sites } from '../testing/sites.ts';
import { isPrimary, viewOf, witnessedPair } from '../testing/witnessed-pair.ts';

const LOST = /A root key rotation is missing/;

const valueAt = async (site: Site, name: string) => (await site.read(`kv/${name}`)).at('data.value');

async function workflow(sites: Sites, site: Site, name: string, body = {}) {
  await site.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  return sites.settle(site.send('update', `${DR}/${name}`, body, OPERATION_TOKEN));
}

async function putBack(sites: Sites, primary: Site): Promise<string> {
  const set = `${DR}/put-back/${(await sites.settle(primary.read(`${DR}/put-back`))).text('data.sets.0.id')}`;
  const listed = await sites.settle(primary.read(set));
  await sites.settle(primary.write(set, { all: true }));
  return JSON.stringify(listed.json);
}

/** The disk after each commit that `work` causes, as a crash there would leave it. */
async function imagesDuring(site: SealedSite, work: () => Promise<void>): Promise<readonly VolumeDisk[]> {
  const images: VolumeDisk[] = [];
  const unwatch = site.vault.core.barrier.ledger.onChange(() => void images.push(site.volume.crashed()));
  await work().finally(unwatch);
  return images;
}

for (const [ofA, ofB] of [
  ['shamir', 'auto'],
  ['auto', 'shamir'],
  ['strict', 'auto'],
] as const) {
  test(`a secondary (${ofB}) follows its primary (${ofA}) through rotations, restarts and a switchover`, async () => {
    const { sites, a, b } = await SealedSites.mixedPair(ofA, ofB);
    const first = rootKeyOf(a);
    assert.equal((await rotate(sites, a)).at('warnings'), undefined);
    assert.notEqual(rootKeyOf(a), first);
    assert.equal(rootKeyOf(b), rootKeyOf(a));
    await a.write('kv/later', { value: 'new' });
    await sites.reopen(b);
    await sites.inSync(a, b);
    assert.equal(
      (await workflow(sites, b, 'switchover', { primary_token: a.keys.root })).at('errors'),
      undefined,
    );
    await sites.inSync(b, a);
    assert.equal((await rotate(sites, b)).at('warnings'), undefined);
    for (const site of [a, b]) await sites.reopen(site);
    await sites.inSync(b, a);
    assert.deepEqual([await valueAt(b, 'app'), await valueAt(b, 'later')], ['kept', 'new']);
    assert.deepEqual([await rootKeyCheck(a), await rootKeyCheck(b)], ['', '']);
  });
}

for (const way of ['the WAL', 'a Merkle sync'] as const) {
  for (const [seal, layout] of [
    ['auto', 'embedded'],
    ['shamir', 'rows'],
  ] as const) {
    test(`a secondary (${seal}) that missed two rotations catches up by ${way}, and unseals after a crash at any commit`, async () => {
      const sites = new SealedSites();
      sites.layouts = [layout];
      const [a, b] = [await sites.primary('a', 'shamir'), await sites.site('b', seal)];
      await sites.enable(a, b);
      await sites.part(a, b);
      for (const name of ['first', 'second']) {
        await a.write(`kv/before-${name}`, { value: name });
        assert.match((await rotate(sites, a)).text('warnings'), /new root key has not reached b\./);
        await a.write(`kv/${name}`, { value: name });
      }
      await sites.reopen(a);
      await sites.env.clock.advance(2500);
      assert.match(await rootKeyCheck(a), /rotation is not confirmed by b/);
      if (way !== 'the WAL') await dropWal(a);
      const images = await imagesDuring(b, async () => {
        sites.network.heal(a.address, b.address);
        await sites.inSync(a, b);
      });
      assert.deepEqual([rootKeyOf(b), await rootKeyCheck(a), await rootKeyCheck(b)], [rootKeyOf(a), '', '']);

      await sites.part(a, b);
      const keys = new Set<string>();
      for (const image of images) {
        await sites.settle(b.restart(image));
        if (seal === 'shamir') await sites.unseal(b);
        await sites.untilServing(b);
        keys.add(rootKeyOf(b));
      }
      assert.equal(keys.size, way === 'the WAL' ? 3 : 2);
      await sites.settle(b.operate('promote'));
      assert.deepEqual([await valueAt(b, 'first'), await valueAt(b, 'second')], ['first', 'second']);
    });
  }

  test(`without its key service a secondary waits before the rotation in ${way}, and says so`, async () => {
    const { sites, a, b } = await SealedSites.mixedPair('strict', 'auto');
    await sites.part(a, b);
    const old = rootKeyOf(b);
    const { ledger } = b.vault.core.barrier;
    const { root } = ledger.head();
    b.service.state = 'unreachable';
    await rotate(sites, a);
    if (way !== 'the WAL') await dropWal(a);
    sites.network.heal(a.address, b.address);
    await sites.env.clock.advance(15_000);
    const waits = new RegExp(`can wrap the primary's root key ${rootKeyOf(a)}`);
    assert.match(String(await b.status('last_error')), waits);
    assert.match(await rootKeyCheck(b), waits);
    assert.deepEqual(
      [rootKeyOf(b), ledger.repairing(), await b.status('state'), await b.status('connection_state')],
      [old, way !== 'the WAL', 'idle', 'ready'],
    );
    if (ledger.repairing()) assert.equal(ledger.head().root, root, 'the differences are only staged');

    // This one arrives during the wait.
    await rotate(sites, a);
    const commits: number[] = [];
    ledger.onChange((keys) => void commits.push(keys.filter((key) => ROOT_KEY_ENTRIES.includes(key)).length));
    b.service.state = 'working';
    await sites.inSync(a, b);
    assert.deepEqual(commits.filter(Boolean), [2, 2], 'the keyring changes only with the list of root keys');
    assert.deepEqual([await b.status('last_error'), await rootKeyCheck(b)], [undefined, '']);
    await sites.reopen(b);
    assert.equal(rootKeyOf(b), rootKeyOf(a));
  });
}

test('a secondary that is promoted while its key service hangs has the earlier writes, and reports the lost rotation', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('shamir', 'auto');
  await sites.part(a, b);
  await a.write('kv/earlier', { value: 'here' });
  await rotate(sites, a);
  b.service.state = 'hanging';
  sites.network.heal(a.address, b.address);
  await sites.env.clock.advance(3000);
  assert.match((await sites.settle(b.operate('promote', { force: true }))).text('warnings'), LOST);
  b.service.state = 'working';
  await sites.reopen(b);
  assert.equal(await valueAt(b, 'earlier'), 'here');
  assert.match(await rootKeyCheck(b), LOST);
});

test('an initial sync ends under a root key that was rotated after its copy', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.primary('a', 'shamir'), await sites.site('b', 'auto')];
  await rotate(sites, a);
  const token = (await a.write(`${DR}/primary/secondary-token`, { id: 'b' })).text('wrap_info.token');
  await b.write(`${DR}/secondary/enable`, { token });
  b.service.state = 'unreachable';
  await sites.env.clock.advance(2000);
  assert.equal(b.vault.core.replication.drMode(), 'bootstrapping');
  await rotate(sites, a);
  b.service.state = 'working';
  await sites.inSync(a, b);
  await sites.reopen(b);
  assert.equal(rootKeyOf(b), rootKeyOf(a));
});

for (const [seal, way] of [
  ['shamir', 'follow'],
  ['auto', 'update-primary'],
  ['auto', 'enable'],
] as const) {
  test(`after a lost rotation ${way} warns on both clusters until the next one, and the stranded writes are put back`, async () => {
    const { sites, a, b } = await SealedSites.mixedPair(seal, 'auto');
    await sites.part(a, b);
    await rotate(sites, a);
    await a.write('kv/lost', { value: 'stranded' });
    await sites.settle(b.operate('promote'));
    sites.network.heal(a.address, b.address);
    await sites.until('fenced', () => a.vault.core.replication.fenced());
    if (way === 'follow') {
      assert.match((await workflow(sites, a, way, { primary_token: b.keys.root })).text('data.next'), LOST);
    } else if (way === 'update-primary') {
      await sites.settle(a.write(`${DR}/primary/demote`));
      const token = (await b.write(`${DR}/primary/secondary-token`, { id: 'a' })).text('wrap_info.token');
      assert.match((await sites.settle(a.operate(way, { token }))).text('warnings'), LOST);
    } else {
      await sites.settle(a.write(`${DR}/primary/disable`, { force: true }));
      const token = (await b.write(`${DR}/primary/secondary-token`, { id: 'a' })).text('wrap_info.token');
      assert.match((await sites.settle(a.write(`${DR}/secondary/enable`, { token }))).text('warnings'), LOST);
    }
    await sites.inSync(b, a);
    await sites.reopen(a);
    await sites.inSync(b, a);
    assert.equal(rootKeyOf(a), rootKeyOf(b));
    for (const site of [a, b]) assert.match(await rootKeyCheck(site), LOST, site.name);
    assert.match((await b.read(`${DR}/events`)).rows('data.events', 'kind').join(), /rotation-lost/);

    await rotate(sites, b);
    await sites.reopen(a);
    await sites.inSync(b, a);
    assert.deepEqual([await rootKeyCheck(a), await rootKeyCheck(b)], ['', '']);
    assert.match(await putBack(sites, b), /A root key is never put back/);
    assert.equal(await valueAt(b, 'lost'), 'stranded');
  });
}

test('a cluster that has lost two rotations in turn finds the first root key again', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('shamir', 'shamir');
  const first = rootKeyOf(a);
  for (let round = 0; round < 2; round++) {
    await sites.part(a, b);
    await rotate(sites, a);
    await sites.settle(b.operate('promote'));
    await sites.rejoin(b, a);
    assert.equal(rootKeyOf(a), first);
    await sites.settle(b.write(`${DR}/primary/demote`));
    await sites.settle(a.operate('promote'));
    await sites.rejoin(a, b);
  }
});

test('after a rotation on both sides nothing is retired in use, and the stranded writes are put back', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('auto', 'shamir');
  await rotate(sites, a);
  await sites.part(a, b);
  await rotate(sites, a);
  await a.write('kv/lost', { value: 'stranded' });
  await sites.settle(b.operate('promote'));
  await rotate(sites, b);
  await sites.rejoin(b, a);
  await sites.reopen(a);
  await sites.inSync(b, a);
  assert.deepEqual([rootKeyOf(a), await rootKeyCheck(a), await rootKeyCheck(b)], [rootKeyOf(b), '', '']);
  await putBack(sites, b);
  assert.equal(await valueAt(b, 'lost'), 'stranded');
});

test('a lost rekey is carried over under a fresh root key, also to a primary that has rotated its own', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('shamir', 'shamir');
  await sites.part(a, b);
  const nonce = (
    await sites.settle(a.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }))
  ).text('nonce');
  const unseal = (await sites.settle(a.write('sys/rekey/update', { key: a.keys.unseal, nonce }))).text(
    'keys.0',
  );
  await sites.settle(b.operate('promote'));
  await rotate(sites, b);
  const before = [rootKeyOf(a), rootKeyOf(b)];
  sites.network.heal(a.address, b.address);
  await sites.until('fenced', () => a.vault.core.replication.fenced());
  const body = { primary_token: b.keys.root };
  assert.match((await workflow(sites, a, 'follow', body)).text('errors'), /never reached/);

  const proof = toHex(a.vault.core.barrier.lineageMac(utf8('holdfast carried rekey v1\n{}')));
  const underRetired = await b.send('update', `${DR}/primary/carried-rekey`, { rekey: '{}', proof });
  assert.match(underRetired.text('errors'), /not made by a cluster of this replication set/);
  await sites.settle(a.write(`${DR}/lost-rekey/carry-over`, body));
  assert.equal((await workflow(sites, a, 'follow', body)).at('errors'), undefined);
  await sites.inSync(b, a);
  for (const site of [a, b]) {
    site.keys = { ...site.keys, unseal };
    await sites.reopen(site);
    assert.ok(!before.includes(rootKeyOf(site)));
  }
});

test('a revoked secondary gets no new root key', async () => {
  const { sites, a, b } = await Sites.pair();
  await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }));
  assert.equal((await rotate(sites, a)).at('warnings'), undefined);
  await sites.env.clock.advance(5000);
  assert.equal(b.vault.core.barrier.heldRootKey(rootKeyOf(a)), undefined);
});

test('synchronous mode confirms the writes around a rotation, and refuses one without its secondary', async () => {
  const { sites, a, b } = await Sites.pair({
    durability: 1,
    writeLease: { secondaries: 1, ttlMs: 2000, stopsReads: false },
  });
  const writing = async () => {
    for (let n = 0; n < 10; n++) await a.write(`kv/data/${n}`, { data: { n } });
  };
  await sites.settle(Promise.all([writing(), a.write('sys/rotate/root')]));
  assert.equal(rootKeyOf(b), rootKeyOf(a));
  await sites.part(a, b);
  assert.equal((await sites.settle(a.send('update', 'sys/rotate/root'))).status, 503);
  assert.equal(rootKeyOf(a), rootKeyOf(b));
});

test('synchronous mode refuses a rotation that the seal of a secondary would hold up', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.add('a', { durability: 1 }), await sites.site('b', 'auto')];
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  b.service.state = 'denied';
  await sites.settle(b.vault.core.seal.checkNow());
  await sites.inSync(a, b);
  assert.match(
    (await sites.settle(a.send('update', 'sys/rotate/root'))).text('errors'),
    /the seal of a secondary fails: b\./,
  );
  await sites.settle(a.write('sys/mounts/kv', { type: 'kv' }));
});

test('a secondary that waits for its key service keeps granting the write lease', async () => {
  const sites = new SealedSites();
  const a = await sites.add('a', { writeLease: { secondaries: 1, ttlMs: 2000, stopsReads: false } });
  const b = await sites.site('b', 'auto');
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  b.service.state = 'hanging';
  assert.match((await rotate(sites, a)).text('warnings'), /has not reached b/);
  await sites.env.clock.advance(12_000);
  await sites.settle(a.write('sys/mounts/kv', { type: 'kv' }));
});

test('an automatic failover after a rotation keeps the new root key, and the former primary rejoins', async () => {
  const { sites, a, b, witness, isolate, armed, pass } = await witnessedPair();
  await rotate(sites, a);
  const rotated = rootKeyOf(a);
  await pass(5000);
  await armed();
  isolate();
  await sites.until('b takes over', () => isPrimary(b));
  witness.a.link = 'up';
  sites.network.heal(a.address, b.address);
  await sites.inSync(b, a);
  assert.deepEqual([rootKeyOf(a), rootKeyOf(b), viewOf(b).settings.mode], [rotated, rotated, 'on']);
});

/** Damage to stored entries never spreads, and an intact copy repairs it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeState } from '../../storage/archive/write.ts';
import { storedEntry } from '../../testing/damage.ts';
import { performanceStatus, Regions } from '../../testing/regions.ts';
import { DR, type Site, Sites } from '../../testing/sites.ts';
import { LAYOUTS, type Layout } from '../../testing/stores.ts';
import { listQuarantined } from '../skeleton/stranded/set.ts';

const REINDEX = 'sys/replication/reindex';

const ledgerOf = (site: Site) => site.vault.core.barrier.ledger;
const entryOf = (site: Site, name: string, wal?: 'kept') =>
  storedEntry({ ledger: ledgerOf(site), volume: site.volume }, `/${name}`, wal);
const isDamaged = async (site: Site) => (await site.read('sys/health')).json['storage_damaged'] === true;
const secret = async (site: Site, name: string) => (await site.read(`s/${name}`)).at('data.name');
const quarantined = (site: Site) => site.vault.core.store.read(listQuarantined);
const stranded = (site: Site) => site.vault.core.replication.strandedSets();
const isIntact = (site: Site) => ledgerOf(site).isIntact(async () => undefined);
const trim = (site: Site) => ledgerOf(site).truncateBefore(ledgerOf(site).head().index + 1);

async function failedChecks(site: Site): Promise<readonly string[]> {
  const { checks } = await site.vault.core.replication.readiness();
  return checks.filter(({ state }) => state === 'stop').map(({ reason }) => reason);
}

async function fill(site: Site): Promise<void> {
  await site.write('sys/mounts/s', { type: 'kv' });
  for (const name of ['victim', 'second', 'third']) await site.write(`s/${name}`, { name });
}

async function pair(layout: Layout) {
  const made = await Sites.pair({}, Object.assign(new Sites(), { layouts: [layout] }));
  await made.sites.settle(made.a.send('delete', 'sys/mounts/accounts'));
  await fill(made.a);
  await made.sites.inSync(made.a, made.b);
  return made;
}

/** Restarts the site, which empties its cache. */
async function restart(sites: Sites, site: Site): Promise<void> {
  await sites.reboot(site);
  await sites.settle(site.read('sys/mounts'));
}

async function repaired(sites: Sites, site: Site): Promise<void> {
  await sites.env.clock.advance(25_000);
  assert.deepEqual([await isDamaged(site), await isIntact(site)], [false, true]);
}

async function putBack(sites: Sites, primary: Site, id: string | undefined, path: string): Promise<void> {
  const [row] = (await sites.settle(primary.send('read', `${DR}/put-back/${id}`)))
    .rows('data.writes', 'path', 'cas')
    .filter((one) => one.startsWith(`${path} `));
  await sites.settle(
    primary.write(`${DR}/put-back/${id}`, { paths: [path], cas: { [path]: row?.split(' ')[1] } }),
  );
}

for (const layout of LAYOUTS) {
  test(`${layout}: the scrub finds damage on both sides of a pair, and each repairs the other`, async () => {
    const { sites, a, b } = await pair(layout);
    (await entryOf(a, 'victim')).flip();
    (await entryOf(a, 'second')).remove();
    (await entryOf(b, 'third')).flip();
    const syncs = await b.status('synchronizations');
    for (const site of [a, b]) await repaired(sites, site);
    assert.equal(await b.status('synchronizations'), syncs, 'the secondary could take over all the time');
    await restart(sites, a);
    assert.deepEqual([await secret(a, 'victim'), await secret(a, 'second')], ['victim', 'second']);
    assert.equal(await a.status('corrupted_merkle_tree'), false);
  });

  test(`${layout}: without an intact copy, health and readiness report damage, and a reindex refuses it`, async () => {
    const { sites, a, b } = await pair(layout);
    await sites.part(a, b);
    await a.write('s/later', { name: 'later' });
    (await entryOf(a, 'victim')).flip();
    const refused = await sites.settle(a.send('update', REINDEX));
    assert.match(`${refused.status} ${refused.text('errors')}`, /^400 .*force=true/);
    await restart(sites, a);
    assert.equal(await isDamaged(a), true);
    assert.match((await a.read('s/victim')).text('errors'), /the stored data is damaged/);
    assert.equal(await secret(a, 'second'), 'second');
    assert.ok(
      (await a.read(`${DR}/status`)).rows('data.verdict.checks', 'name', 'state').includes('storage stop'),
    );
    assert.match((await a.write('sys/replication/merkle-check')).text('data.damaged_entries'), /\/victim$/);
    // The secondary is behind the retained WAL, so it must supply its copy before it can sync.
    await sites.reconnect(a, b);
    assert.equal(await secret(a, 'victim'), 'victim');
  });

  test(`${layout}: a damaged primary refuses a sync, and its secondary can still take over`, async () => {
    const { sites, a, b } = await pair(layout);
    await sites.part(a, b);
    await a.write('s/later', { name: 'later' });
    (await entryOf(a, 'later')).flip();
    await sites.until('the scrub finds it', () => isDamaged(a));
    const before = ledgerOf(b).head();
    sites.network.heal(a.address, b.address);
    await sites.until('it is refused', async () => /damaged/.test(String(await b.status('last_error'))));
    assert.deepEqual([ledgerOf(b).head(), await failedChecks(b)], [before, []]);
  });

  test(`${layout}: a primary that has lost its index and an entry changes no secondary, and takes no snapshot`, async () => {
    const { sites, a, b } = await pair(layout);
    (await entryOf(a, 'victim')).remove();
    const { files, root } = a.volume;
    for (const path of [...files.keys()]) if (path.endsWith('/index')) files.delete(path);
    for (const [key] of [...root.rows.entries('g/1/index/', 'g/1/index0')]) root.rows.delete(key);
    const before = ledgerOf(b).head();
    await restart(sites, a);
    await a.write('s/later', { name: 'later' });
    await sites.env.clock.advance(20_000);
    assert.deepEqual([await isDamaged(a), await secret(a, 'second')], [true, 'second']);
    assert.deepEqual([ledgerOf(b).head(), await failedChecks(b)], [before, []]);
    const facts = { env: sites.env, software: '', own: async () => [], ended: () => undefined };
    await assert.rejects(writeState(ledgerOf(a), facts).next(), /damaged/);
    await sites.settle(b.operate('promote'));
    await sites.rejoin(b, a);
    await repaired(sites, a);
    assert.equal(await secret(b, 'victim'), 'victim');
  });

  for (const wal of ['kept', 'trimmed']) {
    test(`${layout}: what a forced reindex takes from a secondary can be put back, with the WAL ${wal}`, async () => {
      const { sites, a, b } = await pair(layout);
      const victim = await entryOf(a, 'victim');
      await sites.part(a, b);
      if (wal === 'kept') victim.flip();
      else victim.remove();
      assert.match((await sites.settle(a.write(REINDEX, { force: true }))).text('warnings'), /adopts/);
      await sites.until('it has ended', async () => (await a.status('reindex_in_progress')) === undefined);
      if (wal === 'trimmed') await trim(a);
      await restart(sites, a);
      await sites.reconnect(a, b);
      await sites.env.clock.advance(15_000);
      assert.equal(await b.status('stranded_sets'), 1);
      await putBack(sites, a, (await stranded(b))[0]?.id, 's/victim');
      assert.equal(await secret(a, 'victim'), 'victim');
    });
  }

  test(`${layout}: a damaged key fails its listing, and is repaired without another copy`, async () => {
    const sites = Object.assign(new Sites(), { layouts: [layout] });
    const a = await sites.add('a');
    await fill(a);
    const victim = await entryOf(a, 'victim');
    victim.remove();
    victim.copyTo('/victil');
    assert.equal((await a.send('list', 's/')).status, 500);
    await repaired(sites, a);
    assert.deepEqual((await a.send('list', 's/')).at('data.keys'), ['second', 'third', 'victim']);
    assert.deepEqual(await stranded(a), []);
  });

  test(`${layout}: the WAL repairs an entry, and a deleted one that came back moves to a stranded set`, async () => {
    const sites = Object.assign(new Sites(), { layouts: [layout] });
    const a = await sites.add('a');
    await fill(a);
    const second = await entryOf(a, 'second', 'kept');
    await a.send('delete', 's/second');
    (await entryOf(a, 'victim', 'kept')).flip();
    second.copyTo('/second');
    await sites.settle(a.write(REINDEX));
    await restart(sites, a);
    assert.deepEqual([await secret(a, 'victim'), (await a.read('s/second')).status], ['victim', 404]);
    await putBack(sites, a, (await stranded(a))[0]?.id, 's/second');
    assert.equal(await secret(a, 'second'), 'second');
  });
}

test('a copy with another hash repairs nothing', async () => {
  const { sites, a, b } = await pair('rows');
  await sites.part(a, b);
  const outdated = await entryOf(a, 'victim');
  await a.write('s/victim', { name: 'new' });
  (await entryOf(a, 'victim')).flip();
  await sites.until('the scrub finds it', () => isDamaged(a));
  const key = ledgerOf(a).integrity.findings()[0]?.key ?? assert.fail();
  assert.equal(await ledgerOf(a).repairEntries([{ key, value: outdated.value }]), 0);
});

async function resynced() {
  const made = await pair('rows');
  const { sites, a, b } = made;
  await sites.part(a, b);
  await a.send('delete', 's/victim');
  await trim(a);
  sites.network.heal(a.address, b.address);
  await sites.until('it has synced', () => ledgerOf(b).head().hash === ledgerOf(a).head().hash);
  assert.deepEqual([(await quarantined(b)).length, await stranded(b)], [1, []]);
  return made;
}

test('what a resync deletes stays in quarantine until the primary has verified its data', async () => {
  const { sites, b } = await resynced();
  await sites.until('it is dropped', async () => (await quarantined(b)).length === 0);
  assert.deepEqual(await b.vault.core.store.read((tx) => tx.list('own/replication/dr/stranded/')), []);
});

test('a quarantined set outlasts a promotion, and is put back by its ID', async () => {
  const { sites, a, b } = await resynced();
  sites.network.cut(a.address, b.address);
  await sites.settle(b.operate('promote'));
  await sites.env.clock.advance(15_000);
  await putBack(sites, b, (await b.read(`${DR}/stranded`)).text('data.quarantined.0.id'), 's/victim');
  assert.equal(await secret(b, 'victim'), 'victim');
});

test('a performance secondary repairs a shared entry from its primary', async () => {
  const { regions, b } = await Regions.joined(fill);
  (await entryOf(b, 'victim')).flip();
  await repaired(regions, b);
  assert.equal(await secret(b, 'victim'), 'victim');
});

test('what a forced reindex takes from a performance secondary can be put back', async () => {
  const { regions, a, b } = await Regions.joined(fill);
  (await entryOf(a, 'victim')).remove();
  await restart(regions, a);
  await regions.settle(a.write(REINDEX, { force: true }));
  await regions.until('it is stranded', async () => (await stranded(b)).length === 1);
  await putBack(regions, a, (await stranded(b))[0]?.id, 's/victim');
  assert.equal(await secret(a, 'victim'), 'victim');
});

test('a damaged primary leaves a performance secondary that is behind its WAL in service', async () => {
  const { regions, a, b } = await Regions.joined(fill);
  regions.network.cut(a.address, b.address);
  await a.write('s/later', { name: 'later' });
  (await entryOf(a, 'later')).flip();
  await regions.until('the scrub finds it', () => isDamaged(a));
  regions.network.heal(a.address, b.address);
  await regions.until('it is refused', async () => {
    await a.write('s/victim', { name: 'changed' });
    return /damaged/.test(String((await performanceStatus(b))('problem')));
  });
  assert.equal(await secret(b, 'victim'), 'victim');
});

test('damage that a secondary adopted before its promotion does not cost the former primary its copy', async () => {
  const { sites, a, b } = await pair('rows');
  await sites.part(a, b);
  await a.write('s/later', { name: 'later' });
  (await entryOf(b, 'victim')).remove();
  await sites.settle(b.operate('reindex', { force: true }));
  await repaired(sites, b);
  await sites.settle(b.operate('promote'));
  await sites.rejoin(b, a);
  await sites.env.clock.advance(5000);
  await putBack(sites, b, (await stranded(a)).find(({ cause }) => cause === 'damage')?.id, 's/victim');
  assert.equal(await secret(b, 'victim'), 'victim');
});

for (const part of ['versions/app/1', 'metadata/app']) {
  test(`a versioned secret whose ${part} a forced reindex gave up can be put back`, async () => {
    const { sites, a, b } = await pair('rows');
    await a.write('kv/data/app', { data: { word: 'kept' } });
    await sites.part(a, b);
    (await entryOf(a, part)).flip();
    await restart(sites, a);
    await sites.settle(a.write(REINDEX, { force: true }));
    await repaired(sites, a);
    assert.notEqual((await a.read('kv/data/app')).status, 200);
    await sites.reconnect(a, b);
    await sites.until('it is stranded', async () => (await stranded(b)).length === 1);
    await putBack(sites, a, (await stranded(b))[0]?.id, 'kv/data/app');
    assert.equal((await a.read('kv/data/app')).at('data.data.word'), 'kept');
  });
}

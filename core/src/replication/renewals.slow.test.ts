/** Renewed credentials lock no member out, and leave no former primary unfenced. `scenarios/leaked-key.slow.test.ts` has whom they exclude. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../backends/directory/testing/memory-directory.ts';
import { loadPasswordSalts } from '../model/logical/password-salts.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import {
  addDrSecondary,
  put,
  reopen,
  restore,
  statusOf,
  untilRenewed,
  untilValue,
} from '../testing/performance/steps.ts';
import { Regions } from '../testing/regions.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';
import { isPrimary, witnessedPair } from '../testing/witnessed-pair.ts';
import { DR_CODEC } from './dr/protocol/frames.ts';
import { readRole } from './dr/role-store.ts';
import { RETIRED_MAX } from './link/primary-link.ts';
import { loadRole } from './performance/rows.ts';
import { snapshotOf } from './testing/snapshot.ts';

const AWAY = ['dr-secondary:b', 'password-seeds'];

async function pair() {
  const sites = new Regions();
  return { ...(await Sites.pair({}, sites)), sites };
}

async function rotate(sites: Sites, site: Site, ...pending: string[]): Promise<void> {
  await sites.settle(site.write('sys/rotate/root'));
  await untilRenewed(sites, site, ...pending);
}

const fenced = (sites: Sites, site: Site) =>
  sites.until(`${site.name} is fenced`, () => site.vault.core.replication.fenced());

async function follow(sites: Sites, primary: Site, site: Site): Promise<void> {
  await site.vault.core.replication.storeOperationToken('hvs.follow');
  await sites.settle(site.write(`${DR}/follow`, { primary_token: primary.keys.root }, 'hvs.follow'));
  await sites.inSync(primary, site);
}

test('each rotation replaces all credentials of both kinds, and ends no session', async () => {
  const { regions, a, b: p } = await Regions.joined();
  const b = await addDrSecondary(regions, a, 'b');
  const credentials = async () => {
    const rows = [await b.vault.core.barrier.read(readRole), await p.vault.core.barrier.read(loadRole)];
    return rows.flatMap((row) => {
      assert.ok(row.mode === 'secondary' && row.link);
      const { authority, primaryPin, identity, packageKey } = row.link;
      return [authority, primaryPin, identity.privateKey, packageKey.privateKey];
    });
  };
  const connects = () =>
    regions.env.log.lines.filter(({ message }) => /secondary connected/.test(message)).length;
  const [all, before] = [await credentials(), connects()];
  for (let round = 0; round < 2; round++) {
    await rotate(regions, a);
    all.push(...(await credentials()));
  }
  assert.ok(before > 0);
  assert.deepEqual([new Set(all).size, connects()], [24, before]);
  for (const site of [a, b, p]) await reopen(regions, site, a.keys.unseal);
  await put(a, 'app', 'later');
  await regions.inSync(a, b);
  await untilValue(regions, p, 'app', 'later');
});

test('a secondary that was away for many rotations reconnects by itself', async () => {
  const { sites, a, b } = await pair();
  await sites.part(a, b);
  for (let round = 0; round < RETIRED_MAX + 2; round++) await rotate(sites, a, ...AWAY);
  await reopen(sites, a, a.keys.unseal);
  sites.network.heal(a.address, b.address);
  await untilRenewed(sites, a);
  await sites.inSync(a, b);
  assert.equal(b.vault.core.barrier.rootKeyInfo().generation, RETIRED_MAX + 3);
});

test('a power failure of both sites at any frame of a renewal locks nobody out', async () => {
  const { sites, a, b } = await pair();
  const moments: (readonly Site['volume'][])[] = [];
  sites.network.onFrame = (frame) => {
    if (DR_CODEC.decode(frame, sites.env.crypto.crc32).kind === 'renewal')
      moments.push([a.volume.crashed(), b.volume.crashed()]);
  };
  await rotate(sites, a);
  sites.network.onFrame = undefined;
  assert.ok(moments.length >= 4);
  for (const [ofA, ofB] of moments) {
    await sites.settle(Promise.all([a.restart(ofA), b.restart(ofB)]));
    for (const site of [b, a]) await sites.settle(site.write('sys/unseal', { key: a.keys.unseal }));
    await untilRenewed(sites, a);
    await sites.inSync(a, b);
  }
});

test('a secondary that missed the rotation fences the primary when it is promoted, and the others find it', async () => {
  const { sites, a, b } = await pair();
  const c = await addDrSecondary(sites, a, 'c');
  await sites.part(a, b);
  await rotate(sites, a, ...AWAY);
  await sites.settle(b.operate('promote'));
  sites.network.cut(a.address, c.address);
  await sites.until(
    'c learns of it',
    async () => 'succession' in (await c.vault.core.barrier.read(readRole)),
  );
  sites.network.heal(a.address, b.address);
  await fenced(sites, a);
  for (const site of [a, c]) await follow(sites, b, site);
  await rotate(sites, b);
});

test('a former primary that missed the rotations of its successor is fenced, and rejoins', async () => {
  const { sites, a, b } = await pair();
  await rotate(sites, a);
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  await rotate(sites, b);
  sites.network.heal(a.address, b.address);
  await fenced(sites, a);
  await follow(sites, b, a);
  await untilRenewed(sites, b);
});

for (const by of ['secondary', 'successor']) {
  test(`a primary on a disk from before the rotations is fenced by its ${by}`, async () => {
    const { sites, a, b } = await pair();
    const old = a.volume.crashed();
    for (let round = 0; round < 2; round++) await rotate(sites, a);
    await sites.settle(a.restart(old));
    if (by === 'successor') await sites.settle(b.operate('promote'));
    await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
    assert.equal((await sites.settle(a.send('update', 'kv/data/x', { data: {} }))).status, 503);
    await fenced(sites, a);
  });
}

test('a copy from before the rotation yields to its running original', async () => {
  const { sites, a } = await pair();
  const snapshot = await snapshotOf(a.vault.core);
  await rotate(sites, a);
  const copy = await sites.add('copy');
  await restore(sites, copy, snapshot, true);
  await sites.settle(copy.write('sys/unseal', { key: a.keys.unseal }));
  await fenced(sites, copy);
});

test('a secondary follows a copy that has the new root key, but not its renewal', async () => {
  const { sites, a, b } = await pair();
  await sites.part(a, b);
  await rotate(sites, a, ...AWAY);
  const snapshot = await snapshotOf(a.vault.core);
  sites.network.heal(a.address, b.address);
  await untilRenewed(sites, a);
  await sites.settle(a.vault.close());
  const copy = await sites.add('copy');
  await restore(sites, copy, snapshot, true);
  copy.keys = a.keys;
  await reopen(sites, copy, a.keys.unseal);
  sites.network.balance(a.address, copy.address);
  await untilRenewed(sites, copy);
  await sites.inSync(copy, b);
  assert.equal(b.vault.core.barrier.ledger.epochs().length, 2);
});

test('a switchover, a failback and an automatic failover work after a rotation', async () => {
  const { sites, a, b, armed, isolate, witness, pass } = await witnessedPair();
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    await rotate(sites, from);
    await to.vault.core.replication.storeOperationToken('hvs.switch');
    await sites.settle(to.write(`${DR}/switchover`, {}, 'hvs.switch'));
    await untilRenewed(sites, to);
  }
  await rotate(sites, a);
  await pass(2000);
  await armed();
  isolate();
  await sites.until('b is promoted', () => isPrimary(b));
  witness.a.link = 'up';
  await fenced(sites, a);
  sites.network.heal(a.address, b.address);
  await sites.inSync(b, a);
  await untilRenewed(sites, b);
});

for (const side of ['primary', 'secondary']) {
  for (const isAway of [true, false]) {
    test(`the link outlasts a failover of a performance ${side} to a DR secondary that ${isAway ? 'missed' : 'has'} the rotation`, async () => {
      const { regions, a, b, clock } = await Regions.joined();
      const lost = side === 'primary' ? a : b;
      const heir = await addDrSecondary(regions, lost, 'heir');
      await clock.advance(2000);
      if (isAway) await regions.part(lost, heir);
      await regions.settle(a.write('sys/rotate/root'));
      await clock.advance(8000);
      assert.equal(
        (await a.read('sys/key-status')).text('data.credentials_pending').includes('performance-secondary:b'),
        isAway,
      );
      await regions.settle(lost.vault.close());
      await regions.settle(heir.operate('promote'));
      const [primary, secondary] = side === 'primary' ? [heir, b] : [a, heir];
      await put(primary, 'app', 'later');
      await untilValue(regions, secondary, 'app', 'later');
    });
  }
}

test('a performance primary on a disk from before the rotation is fenced by its successor', async () => {
  const { regions, a, b } = await Regions.joined();
  const old = a.volume.crashed();
  await rotate(regions, a);
  await regions.settle(a.restart(old));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  await regions.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await regions.until('a is fenced', async () => (await statusOf(a, 'mode')) === 'secondary');
});

for (const loss of ['a failover without the rotation', 'a failover with the rotation', 'a restore']) {
  test(`rotated database and LDAP passwords are found after ${loss}`, async () => {
    const sites = new Regions();
    sites.outside = { ...sites.accounts, databases: new AclServer(), directories: new MemoryDirectory() };
    const { a, b } = await Sites.pair({}, sites);
    const rotatePasswords = async (site: Site) => {
      for (const path of ['database/rotate-root/cache', 'ldap/rotate-root'])
        await sites.settle(site.write(path));
    };
    for (const type of ['database', 'ldap']) await a.write(`sys/mounts/${type}`, { type });
    await sites.settle(a.write('database/config/cache', CONNECTION));
    await sites.settle(a.write('ldap/config', CONFIG));
    const snapshot = await snapshotOf(a.vault.core);
    await rotatePasswords(a);
    if (loss.includes('without')) await sites.part(a, b);
    await rotate(sites, a, ...(loss.includes('without') ? AWAY : []));
    sites.network.cut(a.address, b.address);
    for (let round = 0; round < 2; round++) await rotatePasswords(a);
    if (loss === 'a restore') await restore(sites, a, snapshot);
    else await sites.settle(a.vault.close().then(() => b.operate('promote')));
    await rotatePasswords(loss === 'a restore' ? a : b);
  });
}

test('the active password salt outlasts many rotations while a secondary is away, and every secondary has it', async () => {
  const { sites, a, b } = await pair();
  const c = await addDrSecondary(sites, a, 'c');
  const saltsOf = (site: Site) => site.vault.core.barrier.read(loadPasswordSalts);
  await rotate(sites, a);
  const { active = assert.fail('a salt is active') } = await saltsOf(a);
  await sites.part(a, b);
  for (let round = 0; round < 5; round++) await rotate(sites, a, ...AWAY);
  await sites.inSync(a, c);
  assert.equal((await saltsOf(a)).active, active);
  for (const site of [a, b, c]) assert.ok((await saltsOf(site)).known.includes(active), site.name);
  sites.network.heal(a.address, b.address);
  await untilRenewed(sites, a);
  assert.ok(!(await saltsOf(a)).known.includes(active));
});

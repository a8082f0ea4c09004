/** Key shares, seals and the two keyrings in a performance replication set. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPERATIONS_MIN, ROTATION_CHECK_MS } from '../../storage/seal/rotation.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import {
  accepts,
  addDrSecondary,
  autoSeal,
  batchToken,
  get,
  put,
  rekey,
  reopen,
  statusOf,
} from '../../testing/performance/steps.ts';
import { Regions } from '../../testing/regions.ts';
import { PERFORMANCE, type Site } from '../../testing/sites.ts';

async function terms(site: Site): Promise<{ readonly set: number; readonly own: number }> {
  const status = await site.read('sys/key-status');
  return { set: Number(status.at('term')), own: Number(status.at('local_term')) };
}

test('a rekey reaches a secondary and its DR secondary, whatever their seals, and names one that lacks it', async () => {
  const { regions, a, b } = await Regions.joined((primary) => put(primary, 'app', 'kept'));
  const auto = await regions.add('auto', {}, autoSeal(new TestKeyService(regions.env)));
  await regions.join(a, auto);
  const d = await addDrSecondary(regions, auto, 'd');
  const refused = await b.send('update', 'sys/rekey/init', { secret_shares: 1, secret_threshold: 1 });
  assert.match(
    `${refused.status} ${refused.text('errors')}`,
    /^400 rekey operations can only be performed on the primary/,
  );

  regions.network.cut(a.address, b.address);
  assert.match((await rekey(regions, a)).text('warnings'), /do not have the new key shares yet: "b"\. Keep/);
  await reopen(regions, b, b.keys.unseal);
  await regions.reunite(a, b);
  await regions.inSync(auto, d);
  await reopen(regions, b, a.keys.unseal);
  await reopen(regions, d, a.keys.unseal);
  await reopen(regions, auto);
  assert.deepEqual([await get(b, 'app'), await get(auto, 'app')], ['kept', 'kept']);
  assert.equal((await rekey(regions, a)).at('warnings'), undefined);
});

test('strict recovery keys never reach a cluster with a Shamir seal', async () => {
  const regions = new Regions();
  const [ofA, ofB] = [new TestKeyService(regions.env), new TestKeyService(regions.env, 'awskms')];
  const [sealOfA, sealOfB] = [autoSeal(ofA, true), autoSeal(ofB)];
  const a = await regions.add('a', {}, sealOfA);
  const b = await regions.add('b', {}, sealOfB);
  const shamir = await regions.add('shamir');
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  const token = await regions.activationToken(a, 'early');
  const early = await regions.settle(shamir.send('update', `${PERFORMANCE}/secondary/enable`, { token }));
  assert.match(early.text('errors'), /strict and cannot unseal a cluster with a Shamir seal/);
  await regions.join(a, b);
  const migrateToShamir = async (site: Site, seal: typeof sealOfA, service: TestKeyService) => {
    seal.settings = sealsOf(service.wrapper({ disabled: true }));
    await regions.settle(site.restart());
    await regions.settle(site.write('sys/unseal', { key: a.keys.unseal, migrate: true }));
    return (await site.read('sys/seal-status')).at('migration') === false;
  };
  assert.equal(await migrateToShamir(b, sealOfB, ofB), false);
  sealOfB.settings = autoSeal(ofB).settings;
  await reopen(regions, b);

  // The primary ends the strict mode, and is then replaced by a secondary that has missed this.
  regions.network.cut(a.address, b.address);
  assert.equal(await migrateToShamir(a, sealOfA, ofA), true);
  await regions.join(a, shamir);
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  const update = { token: await regions.activationToken(b, 'shamir') };
  const refused = await regions.settle(
    shamir.send('update', `${PERFORMANCE}/secondary/update-primary`, update),
  );
  assert.match(refused.text('errors'), /recovery keys of the performance primary are strict/);
  await reopen(regions, shamir, a.keys.unseal);
});

test('a secondary migrates its own seal, and the primary keeps its', async () => {
  const regions = new Regions();
  const seal = { settings: sealsOf() };
  const a = await regions.add('a');
  const b = await regions.add('b', {}, seal);
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  seal.settings = sealsOf(new TestKeyService(regions.env).wrapper());
  await regions.settle(b.restart());
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal, migrate: true }));
  await reopen(regions, b);
  await reopen(regions, a, a.keys.unseal);
  await regions.inStep(a, b);
  assert.equal(await statusOf(b, 'merkle_root'), await statusOf(a, 'merkle_root'));
});

test('each keyring is rotated by its writer, and batch tokens outlast rotations on every cluster', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  await a.write('sys/rotate/config', { max_operations: OPERATIONS_MIN });
  await regions.inStep(a, b);
  const tokens = [await batchToken(a), await batchToken(b)];
  const [ofA, ofB] = [await terms(a), await terms(b)];
  assert.equal(ofB.set, ofA.set);

  await clock.advance(1100);
  const counted = () => a.vault.core.barrier.keyStatus().encryptions;
  const before = counted();
  for (let n = 0; n < 5; n++) await batchToken(b);
  await clock.advance(1100);
  assert.equal(counted() - before, 5, "the primary counts a secondary's batch tokens");

  for (const { vault } of [a, b]) vault.core.barrier.addEncryptions(OPERATIONS_MIN);
  await clock.advance(ROTATION_CHECK_MS);
  await regions.inStep(a, b);
  assert.deepEqual(await terms(a), { set: ofA.set + 1, own: ofA.own + 1 });
  assert.deepEqual(await terms(b), { set: ofA.set + 1, own: ofB.own + 1 });
  tokens.push(await batchToken(a), await batchToken(b));
  for (const token of tokens)
    assert.deepEqual([await accepts(a, token), await accepts(b, token)], [true, true]);
});

test('no term of the set keyring comes back after a DR failover or a promotion', async () => {
  const { regions, a, b } = await Regions.joined();
  const c = await addDrSecondary(regions, a, 'c');
  await regions.part(a, c);
  await regions.settle(a.write('sys/rotate'));
  await put(a, 'lost', 'under a lost key');
  await regions.inStep(a, b);
  const lost = (await terms(b)).set;
  await regions.settle(a.vault.close());
  await regions.settle(c.operate('promote'));
  const promoted = (await terms(c)).set;
  assert.ok(promoted > lost);
  await put(c, 'later', 'readable');
  await regions.inStep(c, b);
  assert.deepEqual(
    [await get(b, 'lost'), await get(b, 'later'), (await terms(b)).set],
    [undefined, 'readable', promoted],
  );

  regions.network.cut(b.address, c.address);
  await regions.settle(c.write('sys/rotate'));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  assert.ok((await terms(b)).set > (await terms(c)).set);
});

for (const missed of ['a rotation', 'a promotion'] as const) {
  test(`the mounts that a promoted secondary lacks stay readable, although it has missed ${missed}`, async () => {
    const { regions, a, b } = await Regions.joined(async (primary) => {
      await primary.write('sys/mounts/eu', { type: 'kv' });
      await primary.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['eu/'] });
    });
    const promote = (site: Site) =>
      regions.settle(site.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
    const demote = (site: Site) => regions.settle(site.write(`${PERFORMANCE}/primary/demote`));
    const secret = async (site: Site) => (await site.read('eu/app')).at('data.value');
    regions.network.cut(a.address, b.address);
    if (missed === 'a rotation') await regions.settle(a.write('sys/rotate'));
    else for (const step of [demote, promote]) await step(a);
    await a.write('eu/app', { value: 'kept' });
    await demote(a);
    // The second epoch is newer than any of `a`.
    for (const step of [promote, demote, promote]) await step(b);
    regions.network.heal(a.address, b.address);
    await regions.follow(b, a);
    await reopen(regions, a, a.keys.unseal);
    assert.equal(await secret(a), 'kept');

    await regions.inStep(b, a);
    await demote(b);
    await promote(a);
    await a.send('delete', `${PERFORMANCE}/primary/paths-filter/b`);
    await regions.follow(a, b, 'unfiltered');
    assert.deepEqual([await secret(a), await secret(b)], ['kept', 'kept']);
  });
}

/** Tests rekeys in a replication set, with complete servers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from '../../../base/bytes.ts';
import { adoptShares } from '../../../storage/seal/adopted-shares.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import { putShareEntries } from '../../../storage/seal/sealed-shares.ts';
import { type Answer, DR, type Site, Sites } from '../../../testing/sites.ts';
import { fileOf, type Snapshot, snapshotOf } from '../../testing/snapshot.ts';

const LOST = `${DR}/lost-rekey`;
const ONE = { secret_shares: 1, secret_threshold: 1 };
const OPERATION_TOKEN = 'hvs.the-operation-token-of-a-test';

async function rekey(sites: Sites, site: Site, keys: readonly string[], options: object = ONE) {
  const start = await sites.settle(site.write('sys/rekey/init', { ...options }));
  let result = start;
  for (const key of keys) {
    result = await sites.settle(site.write('sys/rekey/update', { key, nonce: start.text('nonce') }));
  }
  return { start, result, keys: result.at('keys') as string[] };
}

async function opens(sites: Sites, site: Site, keys: readonly string[]): Promise<boolean> {
  await sites.settle(site.vault.core.seal.seal());
  for (const key of keys) await sites.settle(site.send('update', 'sys/unseal', { key }));
  return !site.vault.core.barrier.sealed();
}

async function rekeyCheck(site: Site): Promise<string> {
  const rows = (await site.read(`${DR}/verdict`)).rows('data.checks', 'subject', 'state', 'reason', 'remedy');
  return rows.filter((row) => row.startsWith('sys/rekey warn')).join();
}

async function workflow(sites: Sites, site: Site, name: string): Promise<Answer> {
  await site.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  const body = {
    ...(name !== 'follow' && { force: true }),
    ...(name !== 'failover' && { primary_token: site.keys.root }),
  };
  return sites.settle(site.send('update', `${DR}/${name}`, body, OPERATION_TOKEN));
}

/** `b` has taken over. `before` runs on the side of `a`, behind the cut link. */
async function failedOver<T>(before: (sites: Sites, a: Site) => Promise<T>) {
  const { sites, a, b, clock } = await Sites.pair();
  await sites.part(a, b);
  const made = await before(sites, a);
  await clock.advance(11_000);
  assert.equal((await workflow(sites, b, 'failover')).at('errors'), undefined);
  const heal = async () => {
    sites.network.heal(a.address, b.address);
    await sites.until('fenced', async () => a.vault.core.replication.fenced());
  };
  return { sites, a, b, made, heal, old: [a.keys.unseal] };
}

const withLostRekey = () => failedOver(async (sites, a) => (await rekey(sites, a, [a.keys.unseal])).keys);

test('synchronous mode refuses a rekey while a secondary is unreachable, and keeps the progress', async () => {
  const { sites, a, b } = await Sites.pair({ durability: 1 });
  const c = await sites.addSecondary(a, 'c');
  const nonce = (await sites.settle(a.write('sys/rekey/init', ONE))).text('nonce');
  const share = () => sites.settle(a.send('update', 'sys/rekey/update', { key: a.keys.unseal, nonce }));
  sites.network.hold(a.address, c.address);
  assert.match((await share()).text('errors'), /no rekey while a secondary is unreachable: c\./);
  sites.network.release(a.address, c.address);
  await sites.inSync(a, c);
  const done = await share();
  assert.deepEqual([done.at('complete'), done.at('warnings')], [true, undefined]);
  const nonces = await Promise.all([a, b, c].map(({ vault }) => readSealConfig(vault.core.barrier.ledger)));
  assert.equal(new Set(nonces.map((config) => config?.nonce)).size, 1);
  await sites.part(a, b);
  assert.equal((await sites.settle(a.send('update', 'sys/rekey/init', ONE))).status, 503);
});

test('otherwise start, result, verification and readiness say which cluster needs the old shares', async () => {
  const { sites, a, b } = await Sites.pair();
  await sites.enable(a, await sites.add('c'));
  sites.network.hold(a.address, b.address);
  const { start, result, keys } = await rekey(sites, a, [a.keys.unseal], {
    ...ONE,
    require_verification: true,
  });
  sites.network.cut(a.address, b.address);
  sites.network.release(a.address, b.address);
  const nonce = result.text('verification_nonce');
  const verified = await sites.settle(a.write('sys/rekey/verify', { key: keys[0], nonce }));
  const KEEP = /keep the old shares until b has this/;
  for (const answer of [start, result, verified]) assert.match(answer.text('warnings'), KEEP);
  assert.ok(await opens(sites, a, keys));
  await sites.env.clock.advance(11_000);
  assert.match(await rekeyCheck(a), KEEP);
  await sites.reconnect(a, b);
  assert.equal(await rekeyCheck(a), '');
});

test('follow and failback stop at a lost rekey until it is carried over', async () => {
  const { sites, a, b, made, heal, old } = await withLostRekey();
  await heal();
  assert.match(await rekeyCheck(a), /not confirmed by b/);
  for (const name of ['failback', 'follow']) {
    const stopped = await workflow(sites, a, name);
    assert.equal(stopped.status, 400);
    assert.match(stopped.text('errors'), /never reached \S+.*lost-rekey -carry-over.*lost-rekey -confirm/);
  }
  assert.match((await a.vault.core.replication.workflows.plan('follow', '')).loss, /stopped at a lost rekey/);
  assert.ok(await opens(sites, a, made));
  assert.ok(a.vault.core.replication.fenced());
  for (const site of [a, b]) {
    assert.match(await rekeyCheck(site), /rekey of .* UTC.*lost-rekey/);
    assert.match((await site.read(`${DR}/reports/latest`)).text('data.next'), /rekey of .* UTC/);
  }

  const carry = (token: string) =>
    sites.settle(a.send('update', `${LOST}/carry-over`, { primary_token: token }));
  const weak = (await b.write('auth/token/create', { policies: ['default'] })).text('auth.client_token');
  assert.match((await carry(weak)).text('errors'), /permission denied/);
  const forged = await b.send('update', `${DR}/primary/carried-rekey`, { rekey: '{}', proof: '00' });
  assert.match(forged.text('errors'), /not made by a cluster of this replication set/);
  assert.equal((await carry(b.keys.root)).at('data.state'), 'carried-over');
  assert.match((await workflow(sites, a, 'follow')).text('data.next'), /was carried over to/);
  await sites.inSync(b, a);
  for (const site of [a, b]) {
    assert.equal(await rekeyCheck(site), '');
    assert.deepEqual([await opens(sites, site, old), await opens(sites, site, made)], [false, true]);
  }
});

test('a rekey that release 0.1.0 has stranded is put back', async () => {
  const { sites, a, b, made, heal, old } = await failedOver(async (sites, a) => {
    // That release keeps the root key, and no order of rekeys.
    const { env, barrier, store } = a.vault.core;
    const key = env.entropy.bytes(32);
    const entries = adoptShares(env, { shares: 1, threshold: 1, key }, barrier.rootKey());
    await sites.settle(store.transact(async (tx) => putShareEntries(tx, entries)));
    return [toHex(key)];
  });
  await heal();
  // That release rejoined without stopping.
  await workflow(sites, a, 'follow');
  await sites.settle(a.write(`${LOST}/confirm`, { key: old[0] }));
  await workflow(sites, a, 'follow');
  await sites.inSync(b, a);
  assert.equal(await rekeyCheck(b), '');
  assert.ok(await opens(sites, a, old));

  const set = `${DR}/put-back/${(await sites.settle(b.read(`${DR}/put-back`))).text('data.sets.0.id')}`;
  const listed = await sites.settle(b.read(set));
  assert.deepEqual(listed.rows('data.writes', 'path', 'state'), ['sys/rekey/update conflict']);
  await sites.settle(
    b.write(set, {
      paths: ['sys/rekey/update'],
      cas: { 'sys/rekey/update': listed.text('data.writes.0.cas') },
    }),
  );
  await sites.inSync(b, a);
  assert.equal(await rekeyCheck(b), '');
  for (const site of [a, b])
    assert.deepEqual([await opens(sites, site, old), await opens(sites, site, made)], [false, true]);
});

test('update-primary and enable stop too, and take the same token after the shares are confirmed', async () => {
  for (const way of ['update-primary', 'enable']) {
    const { sites, a, b, made, heal, old } = await withLostRekey();
    await heal();
    await sites.settle(a.write(`${DR}/primary/${way === 'enable' ? 'disable' : 'demote'}`, { force: true }));
    const token = (await b.write(`${DR}/primary/secondary-token`, { id: 'a' })).text('wrap_info.token');
    await a.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
    const caller = way === 'enable' ? a.keys.root : OPERATION_TOKEN;
    const join = () => sites.settle(a.send('update', `${DR}/secondary/${way}`, { token }, caller));
    assert.match((await join()).text('errors'), /never reached \S+/, way);
    const confirm = (key?: string) => sites.settle(a.send('update', `${LOST}/confirm`, { key }, caller));
    assert.match((await confirm(made[0])).text('errors'), /not one of the key shares that open/);
    assert.equal((await join()).status, 400);
    assert.equal((await confirm(old[0])).at('data.state'), 'confirmed');
    assert.equal(await rekeyCheck(b), '');
    assert.equal((await join()).status, 200, way);
    await sites.inSync(b, a);
    for (const site of [a, b]) assert.ok(await opens(sites, site, old), way);
  }
});

test('a rekey of the new primary blocks nothing, and both sides say which shares are valid', async () => {
  const { sites, a, b, heal, old } = await failedOver((_, site) => site.write('kv/data/x', { data: {} }));
  const { start, result, keys } = await rekey(sites, b, old);
  for (const answer of [start, result])
    assert.match(answer.text('warnings'), /keep the old shares until \S+ has/);
  await heal();
  assert.match((await workflow(sites, a, 'follow')).text('data.next'), /has a newer rekey/);
  await sites.inSync(b, a);
  for (const site of [a, b]) assert.ok(await opens(sites, site, keys));
});

test("after a rekey on both sides, only a quorum of the primary's shares can proceed", async () => {
  const { sites, a, b, heal, old } = await withLostRekey();
  const { keys } = await rekey(sites, b, old, { secret_shares: 3, secret_threshold: 2 });
  await heal();
  assert.match((await workflow(sites, a, 'follow')).text('errors'), /has a rekey of its own/);
  assert.equal((await a.send('update', `${LOST}/carry-over`, { primary_token: b.keys.root })).status, 400);
  const states = [];
  for (const key of [keys[0], keys[0], keys[2]]) {
    states.push((await sites.settle(a.write(`${LOST}/confirm`, { key }))).at('data.state'));
  }
  assert.deepEqual(states, ['open', 'open', 'confirmed']);
  assert.equal((await workflow(sites, a, 'follow')).status, 200);
  await sites.inSync(b, a);
  assert.ok(await opens(sites, a, keys.slice(1)));
});

test('another secondary that got the lost rekey stops as well, and can carry it over', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const c = await sites.addSecondary(a, 'c');
  await sites.part(a, b);
  const { keys } = await rekey(sites, a, [a.keys.unseal]);
  await sites.part(a, c);
  await clock.advance(11_000);
  await workflow(sites, b, 'failover');
  assert.match((await workflow(sites, c, 'follow')).text('errors'), /never reached \S+/);
  await sites.settle(c.write(`${LOST}/carry-over`, { primary_token: b.keys.root }, OPERATION_TOKEN));
  assert.equal((await workflow(sites, c, 'follow')).status, 200);
  assert.ok(await opens(sites, b, keys));
});

function restore(sites: Sites, { vault }: Site, snapshot: Snapshot, force = true) {
  const { replication, seal } = vault.core;
  return sites.settle(replication.restore({ file: fileOf(snapshot), force, seal: seal.seal }));
}

test('a restore to before a rekey is a rekey: it warns, and a failover that loses it stops the rejoin', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const old = [a.keys.unseal];
  const snapshot = await snapshotOf(a.vault.core);
  await rekey(sites, a, old);
  await a.write('sys/rotate');
  await a.write('sys/rotate');
  await sites.part(a, b);
  await assert.rejects(
    restore(sites, a, snapshot, false),
    /other unseal keys.*stays unsealed.*current shares stop working/,
  );
  assert.match(String((await restore(sites, a, snapshot)).warnings), /Keep the other ones too, until b /);
  assert.equal(a.vault.core.barrier.keyStatus().term, 6);
  assert.deepEqual(a.vault.core.replication.keys.unprotected(), ['sys/storage/raft/snapshot']);
  await clock.advance(11_000);
  await workflow(sites, b, 'failover');
  sites.network.heal(a.address, b.address);
  await sites.until('fenced', async () => a.vault.core.replication.fenced());
  assert.match((await workflow(sites, a, 'follow')).text('errors'), /never reached/);
  await sites.settle(a.write(`${LOST}/carry-over`, { primary_token: b.keys.root }));
  assert.ok(await opens(sites, b, old));
});

test('a secondary takes the shares of a restore, and synchronous mode uses no restored key before that', async () => {
  const { sites, a, b } = await Sites.pair({ durability: 1 });
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('transit/keys/k');
  const snapshot = await snapshotOf(a.vault.core);
  await rekey(sites, a, [a.keys.unseal]);
  await sites.part(a, b);
  await restore(sites, a, snapshot);
  const encrypt = () => sites.settle(a.send('update', 'transit/encrypt/k', { plaintext: '' }));
  assert.equal((await encrypt()).status, 503);
  await sites.reconnect(a, b);
  assert.equal((await encrypt()).status, 200);
  assert.equal(await rekeyCheck(a), '');
  assert.ok(await opens(sites, b, [a.keys.unseal]));
});

test('a cluster that was once restored can be enabled as a secondary', async () => {
  const { sites, a } = await Sites.pair();
  const c = await sites.add('c');
  await restore(sites, c, await snapshotOf(c.vault.core));
  await sites.enable(a, c);
  assert.ok(await opens(sites, c, [a.keys.unseal]));
});

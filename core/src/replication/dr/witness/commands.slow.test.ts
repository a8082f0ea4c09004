/** What an operator's commands do to an armed pair. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AclServer, CONNECTION } from '../../../testing/backends/database.ts';
import { DR, Sites } from '../../../testing/sites.ts';
import { DELAY_MS, isPrimary, TTL_MS, viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';
import { fileOf, snapshotOf } from '../../testing/snapshot.ts';
import { MemoryWitness } from './testing/memory-witness.ts';
import { REASON } from './texts.ts';

test('unsafe settings are refused with the cause', async () => {
  const { sites, a, b, witness, configure, cut, restart } = await witnessedPair({ mode: 'off' });
  await assert.rejects(configure({ mode: 'on', delayMs: TTL_MS }), /"delay" must be at least 4.08s/);
  await assert.rejects(configure({ mode: 'on', secondary: 'z' }), /unknown secondary/);
  await assert.rejects(configure({ mode: 'on' }, b), /primary/);
  witness.a.link = 'down';
  await assert.rejects(configure({ mode: 'on' }), /unreachable/);
  witness.a.link = 'up';
  for (const [other, cause] of [
    [undefined, /no "witness" block/],
    [Object.assign(witness.a.client(), { swap: () => Promise.reject(new Error('denied')) }), /denied/],
    [Object.assign(witness.a.client(), { swap: async () => 'always' }), /compare-and-swap/],
    [new MemoryWitness(), /the same witness/],
  ] as const) {
    sites.witness = () => other;
    await restart(b);
    await assert.rejects(configure({ mode: 'on' }), cause);
  }
  cut();
  await assert.rejects(configure({ mode: 'on' }), /"b" is not connected/);
  assert.equal(viewOf(a).settings.mode, 'off');
});

for (const change of [{ mode: 'off' }, { paused: true }, { ttlMs: 20_000, delayMs: 30_000 }] as const) {
  test(`${JSON.stringify(change)} disarms a secondary that is away`, async () => {
    const { b, configure, cut, isolate, pass } = await witnessedPair();
    cut();
    await configure(change);
    isolate();
    await pass(DELAY_MS + 1000);
    assert.equal(viewOf(b).reason, REASON.byHand(REASON.voided));
  });
}

test("without the witness the secondary's response lets an operator pause", async () => {
  const { b, witness, configure } = await witnessedPair();
  witness.a.link = 'silent';
  await configure({ paused: true });
  assert.equal(viewOf(b).reason, REASON.paused);
});

test('a primary without witness and secondary leaves automatic failover only after a suspension', async () => {
  const { sites, a, witness, configure, isolate, write } = await witnessedPair();
  witness.b.link = 'down';
  isolate();
  await assert.rejects(configure({ mode: 'off' }), /safety -suspend/);
  assert.equal((await sites.settle(a.send('update', `${DR}/primary/disable`))).status, 503);
  await a.write(`${DR}/safety/suspend`);
  assert.equal(await write(a), 200);
  await configure({ mode: 'off' });
  await a.write(`${DR}/safety/resume`);
  assert.equal(await write(a), 200);
});

for (const path of [
  'sys/seal',
  `${DR}/primary/demote`,
  `${DR}/primary/disable`,
  `${DR}/primary/revoke-secondary`,
]) {
  test(`${path} causes no failover, although the secondary never learns of it`, async () => {
    const { sites, a, b, cut, isolate, pass } = await witnessedPair();
    cut();
    await sites.settle(a.write(path, { id: 'b' }));
    isolate();
    await pass(DELAY_MS + 1000);
    assert.equal(viewOf(b).reason, REASON.byHand(REASON.voided));
  });
}

test('a primary that reports itself sealed while it waits for a call has disarmed', async () => {
  const [sites, server] = [new Sites(), new AclServer()];
  sites.outside = { ...sites.outside, databases: server };
  const { a, b, cut, isolate, pass } = await witnessedPair({}, sites);
  await sites.settle(a.write('sys/mounts/database', { type: 'database' }));
  await sites.settle(a.write('database/config/cache', CONNECTION));
  await sites.settle(a.write('database/roles/reader', { db_name: 'cache' }));
  server.afterChange = () => sites.env.timers.sleep(3 * DELAY_MS);
  const call = a.send('read', 'database/creds/reader');
  await pass(100);
  cut();
  const sealing = a.write('sys/seal');
  await pass(1000);
  assert.equal((await a.read('sys/seal-status')).at('sealed'), true);
  isolate();
  await pass(DELAY_MS + 1000);
  assert.equal(viewOf(b).reason, REASON.byHand(REASON.voided));
  await sites.settle(Promise.all([call, sealing]));
});

test('an isolated primary can still be sealed', async () => {
  const { sites, a, isolate } = await witnessedPair();
  isolate();
  await sites.settle(a.write('sys/seal'));
  assert.equal(a.vault.core.barrier.sealed(), true);
});

test('only an operator replaces a record that is missing or forged', async () => {
  const { a, witness, configure, armed, pass, write } = await witnessedPair();
  const { records } = witness.a;
  const [name, { value, version }] = [...records][0] ?? assert.fail('no record');
  records.set(name, { value: value.replace(/"counter":\d+,"id":"./, '"counter":9,"id":"x'), version });
  await pass(TTL_MS);
  assert.deepEqual([viewOf(a).reason, await write(a)], [REASON.invalid, 200]);
  records.clear();
  await pass(TTL_MS);
  assert.deepEqual([viewOf(a).reason, records.size], [REASON.missing, 0]);
  await configure({ mode: 'on' });
  await armed();
});

test('a manual promotion of another secondary outlasts the renewals, and a second one is refused', async () => {
  const { sites, a, b, cut, pass, write } = await witnessedPair();
  const c = await sites.addSecondary(a, 'c');
  for (const other of [a, b]) sites.network.cut(other.address, c.address);
  await pass(TTL_MS + 1000);
  assert.deepEqual([viewOf(a).reason, await write(a)], ['', 200]);
  cut();
  const promoted = c.operate('promote');
  await sites.until('promoted', () => isPrimary(c));
  assert.equal(a.vault.core.replication.guard.mayWrite(), false);
  await sites.settle(promoted);
  assert.equal(await write(c), 200);
  await assert.rejects(sites.settle(b.operate('promote')), /the witness names cluster/);
});

test('a manual promotion without the witness needs the override, whose suspension ends with the first renewal', async () => {
  const { sites, a, b, witness, write } = await witnessedPair();
  witness.b.link = 'down';
  await sites.settle(a.vault.close());
  await assert.rejects(sites.settle(b.operate('promote')), /without.witness/);
  assert.equal(viewOf(b).armed, true);
  await sites.settle(b.operate('promote', { without_witness: true }));
  assert.deepEqual([await write(b), await b.status('write_lease.state')], [200, 'suspended']);
  witness.b.link = 'up';
  await sites.until('held', async () => (await b.status('write_lease.state')) === 'held');
});

test('a switchover needs no witness, and swaps the pair', async () => {
  const { sites, a, b, witness, armed, write } = await witnessedPair();
  witness.a.link = witness.b.link = 'silent';
  await b.vault.core.replication.storeOperationToken('operation');
  await sites.settle(b.write(`${DR}/switchover`, {}, 'operation'));
  assert.equal(await write(b), 200);
  witness.a.link = witness.b.link = 'up';
  await armed(b);
  assert.deepEqual([viewOf(b).settings.secondary, viewOf(a).armed], [await a.status('secondary_id'), true]);
});

test('a snapshot restore keeps the settings and the feature, and the pair arms again', async () => {
  const { sites, a, configure, armed, write } = await witnessedPair({ mode: 'off' });
  const { core } = a.vault;
  const file = fileOf(await snapshotOf(core));
  await configure({ mode: 'on' });
  await armed();
  await sites.settle(core.replication.restore({ file, force: false, seal: () => assert.fail('sealed') }));
  assert.deepEqual(
    [await write(a), core.barrier.ledger.features().includes('local-assumed-renewals')],
    [200, true],
  );
  await armed();
});

test('a rekey waits until the primary is free, and the record stays valid under new keys', async () => {
  const { sites, a, b, cut, armed, witness, pass } = await witnessedPair();
  await sites.settle(a.write('sys/rotate'));
  const begun = await sites.settle(a.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }));
  cut();
  await sites.settle(a.write('sys/rekey/update', { nonce: begun.text('nonce'), key: a.keys.unseal }));
  witness.a.link = 'down';
  await pass(DELAY_MS + 1000);
  assert.equal(viewOf(b).reason, REASON.byHand(REASON.voided));
  witness.a.link = 'up';
  sites.network.heal(a.address, b.address);
  await armed();
});

test('the designation moves to another secondary, and a cooldown ends with a resume', async () => {
  const { sites, a, b, configure, armed, isolate, witness } = await witnessedPair();
  const c = await sites.addSecondary(a, 'c');
  await configure({ secondary: 'c' });
  await armed();
  isolate();
  sites.network.cut(a.address, c.address);
  await sites.until('promoted', () => isPrimary(c));
  assert.equal(viewOf(b).reason, REASON.notDesignated);
  witness.a.link = 'up';
  sites.network.heal(a.address, c.address);
  await sites.inSync(c, a);
  assert.match(viewOf(c).reason, /cooldown/);
  await configure({ paused: false }, c);
  await armed(c);
  assert.equal(viewOf(a).armed, true);
});

test('an isolated primary refuses a rekey that its secondary would lose', async () => {
  const { sites, a, isolate } = await witnessedPair();
  const begun = await sites.settle(a.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }));
  isolate();
  const last = a.send('update', 'sys/rekey/update', { nonce: begun.text('nonce'), key: a.keys.unseal });
  assert.equal((await sites.settle(last)).status, 503);
});

test('a suspension ahead of maintenance lasts until the secondary has gone and come back', async () => {
  const { sites, a, b, cut, pass } = await witnessedPair();
  await a.write(`${DR}/safety/suspend`);
  await pass(TTL_MS);
  cut();
  await pass(3 * TTL_MS);
  assert.equal(await a.status('write_lease.state'), 'suspended');
  sites.network.heal(a.address, b.address);
  await pass(TTL_MS);
  assert.equal(await a.status('write_lease.state'), 'held');
});

for (const [path, body] of [
  ['auto-failover', { mode: 'off' }],
  ['primary/disable', {}],
] as const) {
  test(`${path} does not end the write lease while a promotion waits for it`, async () => {
    const { sites, a, b, cut, pass, write } = await witnessedPair();
    cut();
    await pass(TTL_MS);
    const promoted = b.operate('promote');
    await sites.until('claimed', () => viewOf(b).witness?.claim !== undefined);
    assert.equal((await sites.settle(a.send('update', `${DR}/${path}`, body))).status, 503);
    await sites.settle(promoted);
    assert.deepEqual([await write(a), await write(b)], [503, 200]);
  });
}

test('a new primary needs the grant of a third cluster until the witness has its epoch', async () => {
  const { sites, a, b, witness, pass, write } = await witnessedPair();
  const c = await sites.addSecondary(a, 'c');
  for (const other of [a, b]) sites.network.cut(other.address, c.address);
  witness.b.link = 'down';
  await pass(TTL_MS);
  await b.vault.core.replication.storeOperationToken('operation');
  const switchover = () => sites.settle(b.send('update', `${DR}/switchover`, { force: true }, 'operation'));
  assert.match(JSON.stringify((await switchover()).json), /cannot use the witness/);
  assert.equal(await write(a), 200);

  witness.b.link = 'up';
  await pass(TTL_MS);
  witness.b.link = 'silent';
  await switchover();
  await sites.settle(c.operate('promote'));
  assert.deepEqual([isPrimary(b), await write(b), await write(c)], [true, 503, 200]);
});

test('a revoked secondary stays a grantor only while it may take over, and a rebuilt one takes its place', async () => {
  const { sites, a, b, witness, configure, armed, isolate, pass, write, restart } = await witnessedPair({
    maxLossMs: 0,
  });
  await sites.enable(a, await sites.add('c'));
  await armed();
  witness.b.link = 'down';
  isolate();
  await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }));
  assert.equal(await write(a), 503);
  witness.a.link = witness.b.link = 'up';
  await sites.settle(b.vault.close());
  await pass(2 * TTL_MS);
  assert.match(viewOf(a).reason, /revoked/);
  witness.a.link = 'down';
  await restart(a);
  assert.equal(await write(a), 200);

  witness.a.link = 'up';
  sites.network.heal(a.address, b.address);
  await sites.enable(a, await sites.add('b'));
  await configure({ mode: 'on' });
  await armed();
});

for (const link of ['up', 'down'] as const) {
  test(`a secondary that was revoked with the witness ${link} never writes beside its primary`, async () => {
    const { sites, a, witness, armed, pass, write } = await witnessedPair();
    const c = await sites.addSecondary(a, 'c');
    await pass(TTL_MS);
    await armed();
    witness.a.link = link;
    await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'c' }));
    await pass(TTL_MS);
    witness.a.link = 'down';
    await pass(TTL_MS);
    const promoted = sites.settle(c.operate('promote'));
    await (link === 'up' ? assert.rejects(promoted, /it was revoked/) : promoted);
    assert.deepEqual([await write(a), await write(c)], link === 'up' ? [200, 400] : [503, 200]);
  });
}

test('a secondary that learned of a demotion is not promoted after that primary has returned without it', async () => {
  const { sites, a, b, cut, pass, write } = await witnessedPair();
  await sites.settle(a.write(`${DR}/primary/demote`));
  await pass(TTL_MS);
  cut();
  await sites.settle(a.operate('promote'));
  await pass(TTL_MS);
  await assert.rejects(sites.settle(b.operate('promote')), /does not list this cluster/);
  assert.equal(await write(a), 200);
});

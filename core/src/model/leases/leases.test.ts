import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REVOCATION_ROWS_MAX } from '../../base/limits.ts';
import { authLeaseId } from '../tokens/keys.ts';
import { HOUR_MS } from '../tokens/testing/world.ts';
import { dueLeases } from './expiry.ts';
import { putSecretLease, type SecretLease } from './lease.ts';
import { irrevocableLeases, listLeases } from './list.ts';
import { confirmLease } from './register.ts';
import { intendRenewal } from './renew.ts';
import { revokeLease } from './revoke.ts';
import { expireDue } from './testing/expire.ts';
import { LIMITS, leaseWorld } from './testing/world.ts';

test('a token has a lease under its creation path, and revoking either revokes the other', async () => {
  const world = leaseWorld();
  const a = await world.create({ path: 'auth/userpass/login/ann' });
  const id = authLeaseId(a.entry);
  assert.equal(id, `auth/userpass/login/ann/h${a.entry.id}`);
  assert.deepEqual((await world.lease(id))?.expireTime, a.entry.expireTime);
  await world.store.transact((tx) => revokeLease(tx, world.deps, id));
  assert.equal(await world.lookup(a.text), undefined);
  const b = await world.create({ path: 'auth/userpass/login/ann' });
  await world.revoke(b.entry.id);
  assert.equal(await world.lease(authLeaseId(b.entry)), undefined);
  assert.deepEqual(world.rows('local/lease/'), []);
});

test('a secret lease has an id below its path and is read back whole', async () => {
  const world = leaseWorld();
  const { entry } = await world.create();
  const lease = await world.register({ token: entry });
  assert.match(lease.id, /^database\/creds\/app\/[0-9A-Za-z]{24}$/);
  assert.deepEqual(
    JSON.parse(JSON.stringify(await world.lease(lease.id))),
    JSON.parse(JSON.stringify(lease)),
  );
  assert.deepEqual(await world.store.read((tx) => listLeases(tx, 'database/creds')), ['app/']);
});

test('leases expire in order of expiry time, and only when due', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 5 * HOUR_MS });
  const late = await world.register({ token: entry, ttlMs: 3000 });
  const early = await world.register({ token: entry, ttlMs: 1000 });
  const never = await world.register({ token: entry, ttlMs: 10_000_000 });
  const start = world.env.clock.now();
  const due = async (now: number) =>
    (await world.store.read((tx) => dueLeases(tx, now, 10))).map((lease) => lease.id);
  assert.deepEqual(await due(start + 999), []);
  assert.deepEqual(await due(start + 3000), [early.id, late.id]);
  world.env.clock.setNow(start + 3000);
  await world.expireAll();
  assert.deepEqual(world.revoked, [early.id, late.id]);
  assert.equal(await world.lease(early.id), undefined);
  assert.ok(await world.lease(never.id));
});

test('the expiry job ends tokens with their children, cubbyholes and leases, and leaves no row', async () => {
  const world = leaseWorld();
  const parent = await world.create({ ttlMs: 1000 });
  const child = await world.create({ parent: parent.entry.id, ttlMs: HOUR_MS });
  const lease = await world.register({ token: child.entry, ttlMs: HOUR_MS });
  world.pass(1000);
  await world.expireAll();
  assert.deepEqual(world.revoked, [lease.id]);
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('a thousand tokens that expire together are deleted in bounded steps', async () => {
  const world = leaseWorld();
  for (let i = 0; i < 1000; i++) await world.create({ ttlMs: 1000 });
  world.pass(1000);
  let steps = 0;
  for (let done = 1; done > 0; steps++) {
    done = await expireDue(world.store, world.deps);
    assert.ok(done <= 2000);
  }
  assert.ok(steps > 5);
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('a step that deleted rows reports that there may be more', async () => {
  const world = leaseWorld();
  const parent = await world.create();
  await world.create({ parent: parent.entry.id });
  await world.revoke(parent.entry.id, 0);
  assert.ok((await expireDue(world.store, world.deps)) > 0);
});

test('an idle expiry job writes nothing', async () => {
  const world = leaseWorld();
  await world.create();
  const readOnly = {
    read: world.store.read,
    transact: () => Promise.reject(new Error('a write')),
  };
  assert.equal(await expireDue(readOnly, world.deps), 0);
});

test('a renewed lease ends at its new time', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 9 * HOUR_MS });
  const lease = await world.register({ token: entry, ttlMs: HOUR_MS });
  world.pass(HOUR_MS - 1);
  const { lease: renewed } = await world.renew(lease.id, 2 * HOUR_MS);
  assert.equal(renewed.expireTime, world.env.clock.now() + 2 * HOUR_MS);
  world.pass(HOUR_MS);
  await world.expireAll();
  assert.deepEqual(world.revoked, []);
  world.env.clock.setNow(renewed.expireTime);
  await world.expireAll();
  assert.deepEqual(world.revoked, [lease.id]);
});

test('reasons for which a lease renewal is refused', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const renew = (id: string) => world.renew(id, HOUR_MS);
  await assert.rejects(renew('database/creds/app/none'), /lease not found/);
  await assert.rejects(renew(authLeaseId(entry)), /tokens cannot be renewed through this endpoint/);
  const fixed = await world.register({ token: entry, renewable: false });
  await assert.rejects(renew(fixed.id), /lease is not renewable/);
  const ended = await world.register({ token: entry, ttlMs: 1000 });
  world.pass(1000);
  await assert.rejects(renew(ended.id), /lease expired/);
  const orphaned = await world.register({ token: entry });
  await world.revoke(entry.id);
  await assert.rejects(renew(orphaned.id), /lease not found/);
});

test('renewals never extend a lease beyond its maximum TTL', async () => {
  const world = leaseWorld();
  const lease = await world.register({ ttlMs: HOUR_MS, maxTtlMs: 4 * HOUR_MS });
  let last = lease;
  for (let i = 0; i < 7; i++) {
    world.pass(HOUR_MS / 2);
    last = (await world.renew(lease.id, 3 * HOUR_MS)).lease;
    assert.ok(last.expireTime <= lease.issueTime + 4 * HOUR_MS);
  }
  assert.equal(last.expireTime, lease.issueTime + 4 * HOUR_MS);
});

test('a lease of a batch token ends with the batch token, renewed or not', async () => {
  const world = leaseWorld();
  const parent = await world.create({ ttlMs: 9 * HOUR_MS });
  const batch = await world.create({ type: 'batch', ttlMs: HOUR_MS, parent: parent.entry.id });
  const lease = await world.register({ token: batch.entry, ttlMs: 5 * HOUR_MS });
  assert.equal(lease.expireTime, batch.entry.expireTime);
  const { lease: renewed } = await world.renew(lease.id, 5 * HOUR_MS);
  assert.equal(renewed.expireTime, batch.entry.expireTime);
  await world.revoke(parent.entry.id);
  await world.expireAll();
  assert.deepEqual(world.revoked, [lease.id], 'it also ends with the parent');
});

test('token renewal: what is extended, and when it is refused', async () => {
  const world = leaseWorld();
  const renew = world.renewToken;
  const { entry, text } = await world.create({ ttlMs: HOUR_MS });
  world.pass(HOUR_MS - 1);
  const renewed = await renew(entry);
  assert.equal(renewed.entry.expireTime, world.env.clock.now() + HOUR_MS);
  assert.equal((await world.lookup(text))?.lastRenewalTime, world.env.clock.now());
  const long = await renew(entry, 100 * HOUR_MS);
  assert.equal(long.entry.expireTime, entry.creationTime + 10 * HOUR_MS);
  assert.match(long.warnings[0] ?? '', /capped accordingly/);
  const fixed = await world.create({ renewable: false });
  await assert.rejects(renew(fixed.entry), /lease is not renewable/);
  const root = await world.create({ policies: ['root'], ttlMs: 0, path: 'auth/token/root' });
  await assert.rejects(renew(root.entry), /invalid lease ID/);
  const batch = await world.create({ type: 'batch' });
  await assert.rejects(renew(batch.entry), /batch tokens cannot be renewed/);
  await world.revoke(entry.id);
  await assert.rejects(renew(entry), /token not found/);
});

test('a token that was renewed is not ended at its old time', async () => {
  const world = leaseWorld();
  const { entry, text } = await world.create({ ttlMs: 1000 });
  await world.renewToken(entry, HOUR_MS);
  world.pass(5000);
  await world.expireAll();
  assert.ok(await world.lookup(text));
});

test('no clock jump revives a token that the job has expired', async () => {
  const world = leaseWorld();
  const { text } = await world.create({ ttlMs: 1000 });
  const start = world.env.clock.now();
  world.env.clock.setNow(start + 1000);
  await world.expireAll();
  world.env.clock.setNow(start - HOUR_MS);
  assert.equal(await world.lookup(text), undefined);
});

test('after the clock goes back, a renewal grants no more than the maximum since creation', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: HOUR_MS });
  world.env.clock.setNow(entry.creationTime - 5 * HOUR_MS);
  const { entry: renewed } = await world.renewToken(entry, 1000 * HOUR_MS);
  assert.ok((renewed.expireTime ?? Number.POSITIVE_INFINITY) <= entry.creationTime + LIMITS.maxTtlMs);
});

test('a failing revocation is tried six times with backoff, then listed and still retried', async () => {
  const world = leaseWorld();
  const lease = await world.register({ ttlMs: 1000 });
  world.state.broken = true;
  const waits: number[] = [];
  world.env.clock.setNow(lease.expireTime);
  for (;;) {
    await world.expireAll();
    const now = await world.lease(lease.id);
    assert.ok(now?.kind === 'secret');
    assert.equal(now.expireTime, lease.expireTime, 'its end does not move');
    if (now.irrevocable) break;
    waits.push((now.retryTime ?? 0) - world.env.clock.now());
    assert.ok(waits.length < 10, 'it is tried for ever');
    world.env.clock.setNow(now.retryTime ?? 0);
  }
  assert.deepEqual(waits, [10_000, 20_000, 40_000, 80_000, 160_000]);
  const given = await world.store.read((tx) => irrevocableLeases(tx, 10));
  assert.deepEqual(
    given.map(({ id, mountPath, revokeError }) => [id, mountPath, revokeError]),
    [[lease.id, 'database/', 'the database is away']],
  );
  world.pass(90 * HOUR_MS);
  await world.expireAll();
  assert.partialDeepStrictEqual(await world.lease(lease.id), {
    attempts: 7,
    irrevocable: true,
    retryTime: world.env.clock.now() + 600_000,
  });
  assert.deepEqual(await world.revokePrefix('database/', 50, true), { revoked: 1, more: true });
  await world.expireAll();
  assert.deepEqual(
    world.rows('local/lease/').filter((key) => key.includes('database')),
    [],
  );
});

test('a lease that waits for its next attempt is tried at once when it is revoked', async () => {
  const world = leaseWorld();
  const lease = await world.register({ ttlMs: 1000 });
  world.state.broken = true;
  world.env.clock.setNow(lease.expireTime);
  await world.expireAll();
  world.state.broken = false;
  await world.expireAll();
  assert.deepEqual(world.revoked, [], 'its time has not come');
  await world.store.transact((tx) => revokeLease(tx, world.deps, lease.id));
  await world.expireAll();
  assert.deepEqual(world.revoked, [lease.id]);
});

test('a store failure does not count as a revocation attempt', async () => {
  const world = leaseWorld();
  const { entry } = await world.create();
  const lease = await world.register({ token: entry, ttlMs: 1000 });
  world.env.clock.setNow(lease.expireTime);
  const failing: typeof world.store = {
    ...world.store,
    transact: (work) =>
      world.store.transact(async (tx) => {
        const result = await work(tx);
        if (world.revoked.length > 0) throw new Error('the disk is full');
        return result;
      }),
  };
  await assert.rejects(expireDue(failing, world.deps), /the disk is full/);
  const now = await world.lease(lease.id);
  assert.ok(now?.kind === 'secret');
  assert.deepEqual([now.attempts, now.retryTime], [undefined, undefined]);
  await world.expireAll();
  assert.equal(await world.lease(lease.id), undefined);
  assert.deepEqual(world.revoked, [lease.id, lease.id], 'its engine is asked again');
});

test('a token that replaces an expired one is not revoked in its place', async () => {
  const world = leaseWorld();
  const due = await world.create({ text: 'mine', ttlMs: 1000 });
  world.env.clock.setNow(due.entry.expireTime ?? 0);
  let transactions = 0;
  const overtaken: typeof world.store = {
    ...world.store,
    transact: async (work) => {
      transactions += 1;
      // Between the scan for due leases and their revocation.
      if (transactions === 1) {
        await world.revoke(due.entry.id);
        await world.create({ text: 'mine' });
      }
      return world.store.transact(work);
    },
  };
  await expireDue(overtaken, world.deps);
  assert.equal(transactions, 1);
  assert.ok(await world.lookup('mine'));
});

test("a secret whose expiry changed since the job's scan is not revoked", async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 10 * HOUR_MS });
  const lease = await world.register({ token: entry, ttlMs: 1000 });
  world.env.clock.setNow(lease.expireTime);
  const renewed = { ...lease, expireTime: lease.expireTime + HOUR_MS };
  let looks = 0;
  const overtaken: typeof world.store = {
    ...world.store,
    read: async (work) => {
      looks += 1;
      // The first reads find it due; the last read is that of its revocation.
      if (looks === 5) await world.store.transact(async (tx) => putSecretLease(tx, renewed, lease));
      return world.store.read(work);
    },
  };
  await expireDue(overtaken, world.deps);
  assert.equal(looks, 5);
  assert.deepEqual(world.revoked, []);
  assert.equal((await world.lease(lease.id))?.expireTime, renewed.expireTime);
});

test('all leases of a revoked token end, also those beyond one step', async () => {
  const world = leaseWorld();
  const { entry } = await world.create();
  const made = [];
  for (let i = 0; i < REVOCATION_ROWS_MAX / 5 + 50; i++) {
    made.push((await world.register({ token: entry, path: `database/creds/${i}` })).id);
  }
  await world.revoke(entry.id);
  await world.expireAll();
  assert.deepEqual([...world.revoked].sort(), made.sort());
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('a prefix revocation revokes what is under the prefix and nothing else', async () => {
  const world = leaseWorld();
  const ann = await world.create({ path: 'auth/userpass/login/ann' });
  const bob = await world.create({ path: 'auth/userpass/login/bob' });
  const other = await world.create({ path: 'auth/userpass2/login/ann' });
  await world.revokePrefix('auth/userpass', 50);
  assert.equal(await world.lookup(ann.text), undefined);
  assert.equal(await world.lookup(bob.text), undefined);
  assert.ok(await world.lookup(other.text));
  const one = authLeaseId(other.entry);
  await world.revokePrefix(one, 50);
  assert.equal(await world.lookup(other.text), undefined);
});

test('a prefix with more leases than a transaction takes is ended by the job, without newer ones', async () => {
  const world = leaseWorld();
  const made = await world.createMany(300, { path: 'auth/userpass/login/ann' });
  // Of the token whose lease comes last.
  const last =
    made
      .map(({ entry }) => entry.id)
      .sort()
      .at(-1) ?? '';
  const offspring = await world.create({ parent: last });
  const { more, revoked } = await world.revokePrefix('auth/userpass/', 50);
  assert.deepEqual([more, revoked], [true, 50]);
  assert.equal(world.rows('local/token/id/').length, 250 + 1, 'most are still stored');
  for (const { text } of made) assert.equal(await world.lookup(text), undefined, 'and all are dead');
  assert.equal(await world.lookup(offspring.text), undefined, 'with their children');
  world.pass(1);
  const newer = await world.create({ path: 'auth/userpass/login/ann' });
  await world.expireAll();
  for (const { text } of made) assert.equal(await world.lookup(text), undefined);
  assert.ok(await world.lookup(newer.text));
  assert.deepEqual(world.rows('local/lease/revoking/'), []);
  assert.deepEqual(world.rows('local/token/revoked'), []);
});

test('two concurrent prefix revocations both take effect immediately', async () => {
  const world = leaseWorld();
  const made = [];
  for (const mount of ['one', 'two']) {
    for (let i = 0; i < 60; i++) made.push(await world.create({ path: `auth/${mount}/login/ann` }));
  }
  for (const mount of ['one', 'two']) {
    const { more } = await world.revokePrefix(`auth/${mount}/`, 50);
    assert.equal(more, true);
  }
  assert.equal(world.rows('local/token/id/').length, 20, 'some are still stored');
  for (const { text } of made) assert.equal(await world.lookup(text), undefined);
  await world.expireAll();
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('a lease that ends while its engine works is neither confirmed nor extended', async () => {
  const { store, deps, env, create, register, expireAll } = leaseWorld();
  const { entry: token } = await create({ ttlMs: 9 * HOUR_MS });
  const revoke = (id: string) => store.transact((tx) => revokeLease(tx, deps, id));
  const expire = async () => env.clock.setNow(env.clock.now() + HOUR_MS);
  const confirm = (lease: SecretLease) => store.transact((tx) => confirmLease(tx, deps, lease, lease));
  const extend = (lease: SecretLease) => store.transact((tx) => intendRenewal(tx, lease));
  for (const end of [revoke, expire]) {
    const lease = await register({ token, unconfirmed: true });
    await end(lease.id);
    await assert.rejects(confirm(lease), /rolled back/);
  }
  const lease = await register({ token });
  await revoke(lease.id);
  await assert.rejects(extend(lease), /lease expired/);
  await expireAll();
  await assert.rejects(extend(lease), /lease not found/);
  await assert.rejects(confirm(lease), /rolled back/);
});

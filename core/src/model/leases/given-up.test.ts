import assert from 'node:assert/strict';
import { test } from 'node:test';

import { authLeaseId } from '../tokens/keys.ts';
import { HOUR_MS } from '../tokens/testing/world.ts';
import { dueLeases } from './expiry.ts';
import { putSecretLease, type SecretLease } from './lease.ts';
import { irrevocableLeases } from './list.ts';
import { renewedLease } from './renew.ts';
import { revokeLease } from './revoke.ts';
import { revokePrefix } from './revoke-prefix.ts';
import { expireDue } from './testing/expire.ts';
import { LIMITS, leaseWorld } from './testing/world.ts';

function replace({ store }: ReturnType<typeof leaseWorld>, lease: SecretLease, change: Partial<SecretLease>) {
  return store.transact(async (tx) => putSecretLease(tx, { ...lease, ...change }, lease));
}

test('an irrevocable lease is not renewed, waits for its next attempt, and is listed with its mount and error', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const lease = await world.register({ token: entry });
  const other = await world.register({ token: entry });
  await replace(world, lease, { irrevocable: true, revokeError: 'away', retryTime: lease.expireTime + 1 });
  const due = await world.store.read((tx) => dueLeases(tx, lease.expireTime, 10));
  assert.deepEqual(
    due.map(({ id }) => id),
    [other.id],
  );
  await assert.rejects(
    world.renew(lease.id, 2 * HOUR_MS),
    /lease is expired and has failed previous revocation attempts/,
  );
  assert.partialDeepStrictEqual(await world.store.read((tx) => irrevocableLeases(tx, 10)), [
    { id: lease.id, mountPath: 'database/', revokeError: 'away' },
  ]);
});

test('the requested number of irrevocable leases is listed, wherever they are among the others', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const given: string[] = [];
  for (let i = 0; i < 1001; i++) {
    const lease = await world.register({ token: entry, path: `m/${String(i).padStart(4, '0')}` });
    if (i % 500 !== 0) continue;
    await replace(world, lease, { irrevocable: true });
    given.push(lease.id);
  }
  const listed = async (limit: number) =>
    (await world.store.read((tx) => irrevocableLeases(tx, limit))).map(({ id }) => id);
  assert.deepEqual(await listed(10), given);
  assert.deepEqual(await listed(2), given.slice(0, 2));
});

test('a renewed lease ends no later than its engine was told', async () => {
  const world = leaseWorld();
  const lease = await world.register();
  const told = await world.store.read((tx) =>
    renewedLease(tx, world.deps, lease.id, { incrementMs: HOUR_MS, limits: LIMITS }),
  );
  const renewed = await world.renew(lease.id, 2 * HOUR_MS, told);
  assert.deepEqual([renewed.lease.expireTime, renewed.ttlMs], [lease.issueTime + HOUR_MS, HOUR_MS]);
  const later = await world.renew(lease.id, 2 * HOUR_MS);
  assert.equal(later.lease.expireTime, lease.issueTime + 2 * HOUR_MS);
});

test('a lease whose batch token has ended is not renewed', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ type: 'batch', renewable: false });
  const lease = await world.register({ token: entry, ttlMs: 5 * HOUR_MS });
  assert.equal(lease.expireTime, entry.expireTime);
  // Only a row of another program could live longer than the token it belongs to.
  await replace(world, lease, { expireTime: lease.expireTime + HOUR_MS });
  world.env.clock.setNow(lease.expireTime);
  await assert.rejects(world.renew(lease.id, 2 * HOUR_MS), /cannot renew lease, no valid associated token/);
});

test('a lease that is revoked again has all its attempts again', async () => {
  const world = leaseWorld();
  const lease = await world.register();
  await replace(world, lease, { attempts: 6, irrevocable: true, revokeError: 'away' });
  world.state.broken = true;
  await world.store.transact((tx) => revokeLease(tx, world.deps, lease.id));
  await expireDue(world.store, world.deps);
  const after = await world.lease(lease.id);
  assert.ok(after?.kind === 'secret');
  assert.deepEqual([after.attempts, after.irrevocable], [1, undefined]);
});

test('a token is renewed by its own period and within its own maxima', async () => {
  const world = leaseWorld();
  const renewed = async (spec: Parameters<typeof world.create>[0], after = HOUR_MS / 2) => {
    const { entry } = await world.create(spec);
    world.pass(after);
    const { entry: now } = await world.renewToken(entry, 100 * HOUR_MS);
    return [
      ((now.expireTime ?? 0) - entry.creationTime) / HOUR_MS,
      now.lastRenewalTime === world.env.clock.now(),
    ];
  };
  assert.deepEqual(await renewed({}), [10, true]);
  assert.deepEqual(await renewed({ explicitMaxTtlMs: 3 * HOUR_MS }), [3, true]);
  assert.deepEqual(await renewed({ maxTtlMs: 4 * HOUR_MS }), [4, true]);
  assert.deepEqual(await renewed({ maxTtlMs: 4 * HOUR_MS, explicitMaxTtlMs: 2 * HOUR_MS }), [2, true]);
  assert.deepEqual(await renewed({ periodMs: 2 * HOUR_MS }), [2.5, true]);
  assert.deepEqual(await renewed({ periodMs: 2 * HOUR_MS, explicitMaxTtlMs: 2 * HOUR_MS }), [2, true]);
});

test('a path with parent references creates no lease', async () => {
  const world = leaseWorld();
  const { entry } = await world.create();
  const register = (path: string) => world.register({ token: entry, path });
  await assert.rejects(register('a/../b'), /path cannot contain parent references/);
  assert.match((await register('a/..b//')).id, /^a\/\.\.b\/[^/]+$/);
});

test('a prefix revocation resumes after the last secret scanned, and spares newer ones', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const register = () => world.register({ token: entry, ttlMs: 50 * HOUR_MS });
  for (let i = 0; i < 350; i++) await register();
  const options = { force: false };
  const first = await world.store.transact((tx) => revokePrefix(tx, world.deps, 'database', options));
  assert.deepEqual(first, { revoked: 100, more: true });
  world.pass(1);
  // Their ids come first, and there are more of them than a step scans.
  const newer = await world.register({ token: entry, path: 'database/a', ttlMs: 50 * HOUR_MS });
  for (let i = 0; i < 120; i++) {
    await world.register({ token: entry, path: 'database/a', ttlMs: 50 * HOUR_MS });
  }
  await world.expireAll();
  assert.equal(new Set(world.revoked).size, 350);
  assert.ok(await world.lease(newer.id));
  assert.equal(world.rows('local/lease/id/database/').length, 121);
  assert.deepEqual(world.rows('local/lease/revoking/'), []);
  assert.deepEqual(world.rows('local/token/revoked-prefixes'), []);
});

test('a lease that is removed by force is gone after one attempt, whatever its engine says', async () => {
  const world = leaseWorld();
  const lease = await world.register();
  world.state.broken = true;
  const revoke = (force: boolean) =>
    world.store.transact((tx) => revokePrefix(tx, world.deps, 'database', { force }));
  assert.deepEqual(await revoke(false), { revoked: 1, more: true });
  assert.equal((await world.lease(lease.id))?.expireTime, world.env.clock.now());
  await expireDue(world.store, world.deps);
  assert.ok(await world.lease(lease.id), 'it is tried again');
  assert.deepEqual(await revoke(true), { revoked: 1, more: true });
  await expireDue(world.store, world.deps);
  assert.deepEqual(world.rows('local/lease/id/database/'), []);
});

test('the lease of an expired token is not found, even before the job has processed it', async () => {
  const world = leaseWorld();
  const { entry } = await world.create();
  const id = authLeaseId(entry);
  assert.equal((await world.lease(id))?.kind, 'auth');
  world.env.clock.setNow(entry.expireTime ?? 0);
  assert.equal(await world.lease(id), undefined);
});

test('a slow renewal grants the whole increment, and so does the next one', async () => {
  const world = leaseWorld();
  const { id } = await world.register();
  const wish = { incrementMs: HOUR_MS, limits: LIMITS };
  const told = await world.store.read((tx) => renewedLease(tx, world.deps, id, wish));
  await world.env.clock.advance(3000);
  assert.equal((await world.renew(id, HOUR_MS, told)).ttlMs, HOUR_MS);
  assert.equal((await world.renew(id, 0)).ttlMs, HOUR_MS);
});

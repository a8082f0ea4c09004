import assert from 'node:assert/strict';
import { test } from 'node:test';

import { badRequest } from '../../base/refusal.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { authLeaseId } from '../tokens/keys.ts';
import { HOUR_MS, tokenWorld } from '../tokens/testing/world.ts';
import { dueLeases } from './expiry.ts';
import { putSecretLease, type SecretLease } from './lease.ts';
import { irrevocableLeases } from './list.ts';
import { getLease } from './lookup.ts';
import { type LeaseSpec, registerLease } from './register.ts';
import { renewedLease, renewLease, renewToken } from './renew.ts';
import { revokeLease } from './revoke.ts';
import { revokePrefix } from './revoke-prefix.ts';
import type { RevokeSecret } from './secret-revoker.ts';
import { expireDue } from './testing/expire.ts';

const LIMITS = { defaultTtlMs: HOUR_MS, maxTtlMs: 10 * HOUR_MS };

function leaseWorld() {
  const { deps: tokens, ...world } = tokenWorld();
  const revoked: string[] = [];
  const deps: TokenDeps & { revokeSecret: RevokeSecret } = {
    ...tokens,
    revokeSecret: async (lease: SecretLease) => void revoked.push(lease.id),
  };
  const spec = {
    path: 'database/creds/app',
    mountPath: 'database/',
    mountType: 'database',
    storage: 'shared/logical/database/',
  };
  return {
    ...world,
    deps,
    revoked,
    register: (given: Partial<LeaseSpec> & Pick<LeaseSpec, 'token'>) =>
      world.store.transact((tx) =>
        registerLease(tx, deps, {
          ...spec,
          ttlMs: HOUR_MS,
          maxTtlMs: 0,
          renewable: true,
          internal: {},
          ...given,
        }),
      ),
    replace: (lease: SecretLease, change: Partial<SecretLease>) =>
      world.store.transact(async (tx) => putSecretLease(tx, { ...lease, ...change }, lease)),
    renew: (id: string, incrementMs = 2 * HOUR_MS) =>
      world.store.transact((tx) => renewLease(tx, deps, id, { incrementMs, limits: LIMITS })),
    lease: (id: string) => world.store.read((tx) => getLease(tx, deps, id)),
  };
}

test('an irrevocable lease is not renewed, waits for its next attempt, and is listed with its mount and error', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const lease = await world.register({ token: entry });
  const other = await world.register({ token: entry });
  await world.replace(lease, { irrevocable: true, revokeError: 'away', retryTime: lease.expireTime + 1 });
  const due = await world.store.read((tx) => dueLeases(tx, lease.expireTime, 10));
  assert.deepEqual(
    due.map(({ id }) => id),
    [other.id],
  );
  await assert.rejects(world.renew(lease.id), /lease is expired and has failed previous revocation attempts/);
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
    await world.replace(lease, { irrevocable: true });
    given.push(lease.id);
  }
  const listed = async (limit: number) =>
    (await world.store.read((tx) => irrevocableLeases(tx, limit))).map(({ id }) => id);
  assert.deepEqual(await listed(10), given);
  assert.deepEqual(await listed(2), given.slice(0, 2));
});

test('a renewed lease ends no later than its engine was told', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const lease = await world.register({ token: entry });
  const told = await world.store.read((tx) =>
    renewedLease(tx, world.deps, lease.id, { incrementMs: HOUR_MS, limits: LIMITS }),
  );
  const wish = { incrementMs: 2 * HOUR_MS, limits: LIMITS };
  const renewed = await world.store.transact((tx) => renewLease(tx, world.deps, lease.id, wish, told));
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
  await world.replace(lease, { expireTime: lease.expireTime + HOUR_MS });
  world.env.clock.setNow(lease.expireTime);
  await assert.rejects(world.renew(lease.id), /cannot renew lease, no valid associated token/);
});

test('a lease that is revoked again has all its attempts again', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const lease = await world.register({ token: entry });
  await world.replace(lease, { attempts: 6, irrevocable: true, revokeError: 'away' });
  const broken: TokenDeps & { revokeSecret: RevokeSecret } = {
    ...world.deps,
    revokeSecret: async () => Promise.reject(badRequest('away')),
  };
  await world.store.transact((tx) => revokeLease(tx, broken, lease.id));
  await expireDue(world.store, broken);
  const after = await world.lease(lease.id);
  assert.ok(after?.kind === 'secret');
  assert.deepEqual([after.attempts, after.irrevocable], [1, undefined]);
});

test('a token is renewed by its own period and within its own maxima', async () => {
  const world = leaseWorld();
  const renewed = async (spec: Parameters<typeof world.create>[0], after = HOUR_MS / 2) => {
    const { entry } = await world.create(spec);
    world.env.clock.setNow(world.env.clock.now() + after);
    const wish = { incrementMs: 100 * HOUR_MS, limits: LIMITS };
    const { entry: now } = await world.store.transact((tx) => renewToken(tx, world.deps, entry, wish));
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
  world.env.clock.setNow(world.env.clock.now() + 1);
  // Their ids come first, and there are more of them than a step scans.
  const newer = await world.register({ token: entry, path: 'database/a', ttlMs: 50 * HOUR_MS });
  for (let i = 0; i < 120; i++) {
    await world.register({ token: entry, path: 'database/a', ttlMs: 50 * HOUR_MS });
  }
  for (let steps = 0; (await expireDue(world.store, world.deps)) > 0; steps++) {
    assert.ok(steps < 1000, 'the expiry job does not end');
  }
  assert.equal(new Set(world.revoked).size, 350);
  assert.ok(await world.lease(newer.id));
  assert.equal(world.rows('local/lease/id/database/').length, 121);
  assert.deepEqual(world.rows('local/lease/revoking/'), []);
  assert.deepEqual(world.rows('local/token/revoked-prefixes'), []);
});

test('a lease that is removed by force is gone after one attempt, whatever its engine says', async () => {
  const world = leaseWorld();
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const lease = await world.register({ token: entry });
  const broken = { ...world.deps, revokeSecret: async () => Promise.reject(badRequest('away')) };
  const revoke = (force: boolean) =>
    world.store.transact((tx) => revokePrefix(tx, broken, 'database', { force }));
  assert.deepEqual(await revoke(false), { revoked: 1, more: true });
  assert.equal((await world.lease(lease.id))?.expireTime, world.env.clock.now());
  await expireDue(world.store, broken);
  assert.ok(await world.lease(lease.id), 'it is tried again');
  assert.deepEqual(await revoke(true), { revoked: 1, more: true });
  await expireDue(world.store, broken);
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
  const { entry } = await world.create({ ttlMs: 100 * HOUR_MS });
  const { id } = await world.register({ token: entry });
  const wish = { incrementMs: HOUR_MS, limits: LIMITS };
  const told = await world.store.read((tx) => renewedLease(tx, world.deps, id, wish));
  await world.env.clock.advance(3000);
  assert.equal(
    (await world.store.transact((tx) => renewLease(tx, world.deps, id, wish, told))).ttlMs,
    HOUR_MS,
  );
  assert.equal((await world.renew(id, 0)).ttlMs, HOUR_MS);
});

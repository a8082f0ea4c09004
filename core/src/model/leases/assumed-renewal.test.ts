import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assumeRenewals, UNASSUMABLE_KEY } from '../tokens/assumed-renewal.ts';
import { authLeaseId } from '../tokens/keys.ts';
import { lookupByAccessor, lookupToken, lookupTokenById, storedToken } from '../tokens/lookup.ts';
import { getLease, storedLease } from './lookup.ts';
import { renewLease } from './renew.ts';
import { expireDue } from './testing/expire.ts';
import { leaseWorld } from './testing/world.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 1440 * MINUTE_MS;
const LIMITS = { defaultTtlMs: DAY_MS, maxTtlMs: DAY_MS };

async function leased(times: { ttlMs: number; maxTtlMs?: number }) {
  const world = leaseWorld();
  const { clock } = world.env;
  const { entry } = await world.create({ ttlMs: DAY_MS });
  const lease = await world.register({ token: entry, ...times });
  const at = (minutes: number) => lease.issueTime + minutes * MINUTE_MS;
  return {
    world,
    lease,
    failOver(from: number, servedUntil: number) {
      clock.setNow(at(servedUntil));
      const failover = { from: at(from), servedUntil: at(servedUntil), maxTtlMs: DAY_MS };
      return world.store.transact((tx) => assumeRenewals(tx, failover, clock.now()));
    },
    /** The first of these minutes by which the expiry job has revoked the secret. */
    async revokedBy(...minutes: readonly number[]) {
      for (const minute of minutes) {
        clock.setNow(at(minute));
        await expireDue(world.store, world.deps);
        if (world.revoked.length > 0) return minute;
      }
      return undefined;
    },
    at,
  };
}

test('a lease lives for its last duration from the end of the former primary, and is stored so when it falls due', async () => {
  const { world, lease, failOver, revokedBy, at } = await leased({ ttlMs: 10 * MINUTE_MS });
  await failOver(1, 4);
  assert.equal(await revokedBy(10), undefined);
  assert.equal((await world.store.read((tx) => storedLease(tx, lease.id)))?.expireTime, at(14));
  assert.equal(await revokedBy(13.9, 14), 14);
});

test('every loader returns the assumed renewal, unless it is asked for the stored times', async () => {
  const { world, lease, failOver, at } = await leased({ ttlMs: 10 * MINUTE_MS });
  const { text, entry } = await world.create({ ttlMs: 10 * MINUTE_MS });
  await failOver(1, 4);
  await world.store.read(async (tx) => {
    for (const found of [
      await lookupToken(tx, world.deps, text),
      await lookupTokenById(tx, world.deps, entry.id),
      await lookupByAccessor(tx, world.deps, entry.accessor),
      await getLease(tx, world.deps, authLeaseId(entry)),
      await getLease(tx, world.deps, lease.id),
    ])
      assert.deepEqual([found?.expireTime, found?.graceEnd], [at(14), at(14)]);
    assert.equal((await storedToken(tx, world.deps, text))?.expireTime, at(10));
    assert.equal((await storedLease(tx, lease.id))?.expireTime, at(10));
  });
});

test('a second failover continues from the renewal that the first has assumed', async () => {
  const { failOver, revokedBy } = await leased({ ttlMs: 10 * MINUTE_MS });
  await failOver(1, 8);
  await failOver(12, 15);
  assert.equal(await revokedBy(15, 24.9, 25), 25);
});

test('no failover extends a lease beyond its maximum, or one that had ended before', async () => {
  const capped = await leased({ ttlMs: 10 * MINUTE_MS, maxTtlMs: 12 * MINUTE_MS });
  await capped.failOver(1, 4);
  assert.equal(await capped.revokedBy(11.9, 12), 12);
  const ended = await leased({ ttlMs: 10 * MINUTE_MS });
  await ended.failOver(10, 11);
  assert.equal(await ended.revokedBy(11), 11);
});

test('a failover that was stored under a clock which was ahead extends nothing', async () => {
  const { failOver, revokedBy } = await leased({ ttlMs: 10 * MINUTE_MS });
  await failOver(1, 600);
  assert.equal(await revokedBy(10), 10);
});

for (const [minutes, isMarked] of [
  [0, false],
  [10, false],
  [7, false],
  [11, true],
  [2, true],
] as const)
  test(`half-way through 10 minutes, a renewal for ${minutes} is ${isMarked ? 'not ' : ''}assumable`, async () => {
    const { world, lease, at } = await leased({ ttlMs: 10 * MINUTE_MS });
    world.env.clock.setNow(at(5));
    const renewal = { incrementMs: minutes * MINUTE_MS, limits: LIMITS };
    await world.store.transact((tx) => renewLease(tx, world.deps, lease.id, renewal));
    assert.equal((await world.store.read((tx) => tx.get(UNASSUMABLE_KEY))) !== undefined, isMarked);
  });

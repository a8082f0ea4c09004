import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Arrivals } from '../../base/backlog.ts';
import { EMPTY } from '../../base/bytes.ts';
import { RECORD_OPS_MAX } from '../../base/limits.ts';
import { untilIdle } from '../../base/testing/env.ts';
import type { Store, Tx } from '../../storage/barrier/store.ts';
import {
  cubbyholePrefix,
  LEASE_EXPIRES_PREFIX,
  LEASE_PREFIX,
  REVOKED_PREFIX,
  TOKEN_PREFIX,
} from '../tokens/keys.ts';
import { tokenWorld } from '../tokens/testing/world.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { wrapResponse } from '../wrapping/wrap.ts';
import { createExpiry, dueLeases } from './expiry.ts';
import { registerLease } from './register.ts';
import { revokePrefix } from './revoke-prefix.ts';
import { createSecretRevoker } from './secret-revoker.ts';
import { expireDue } from './testing/expire.ts';
import { SECRET } from './testing/world.ts';
import { startTidy } from './tidy.ts';
import { cleanRevokedTokens, REVOKED_PER_BATCH_MAX } from './token-cleanup.ts';

type World = ReturnType<typeof tokenWorld>;

/** As on a busy node, each read of a transaction waits for the next event loop iteration. */
function busy({ store, deps }: World) {
  const seen = { turns: 0, rowsMax: 0, scanned: [] as string[] };
  let turn: Promise<void> | undefined;
  const nextTurn = () => {
    turn ??= untilIdle().then(() => {
      turn = undefined;
      seen.turns += 1;
    });
    return turn;
  };
  const slowed = (tx: Tx): Tx => {
    const written = new Set<string>();
    const count = (key: string) => {
      seen.rowsMax = Math.max(seen.rowsMax, written.add(key).size);
      return key;
    };
    return {
      ...tx,
      get: (key) => nextTurn().then(() => tx.get(key)),
      parsed: (key, parse) => nextTurn().then(() => tx.parsed(key, parse)),
      scan(prefix, limit, after) {
        seen.scanned.push(prefix);
        return nextTurn().then(() => tx.scan(prefix, limit, after));
      },
      put: (key, value) => tx.put(count(key), value),
      delete: (key) => tx.delete(count(key)),
    };
  };
  const slow: Store = { read: store.read, transact: (work) => store.transact((tx) => work(slowed(tx))) };
  return { seen, step: createExpiry(slow, deps, { begin: () => false }) };
}

/** Gives the token `count` leases and twice as many cubbyhole entries. */
function furnish({ store, deps }: World, token: TokenEntry, count: number): Promise<void> {
  return store.transact(async (tx) => {
    for (let n = 0; n < count; n++) await registerLease(tx, deps, { ...SECRET, token });
    for (let n = 0; n < 2 * count; n++) tx.put(cubbyholePrefix(token.id) + n, EMPTY);
  });
}

test('30 tokens with children, leases and cubbyholes expire in as many event loop iterations as one', async () => {
  const turns: number[] = [];
  for (const count of [1, 30]) {
    const world = tokenWorld();
    for (let n = 0; n < count; n++) {
      const { entry } = await world.create({ ttlMs: 1000 });
      await world.create({ parent: entry.id, ttlMs: 1000 });
      await furnish(world, entry, 1);
    }
    await world.env.clock.advance(1000);
    const { seen, step } = busy(world);
    while ((await step()).done > 0);
    turns.push(seen.turns);
    await expireDue(world.store, world.deps);
    assert.deepEqual(world.rows(''), ['local/token/salt']);
  }
  assert.equal(turns[1], turns[0]);
});

test('no transaction of the job scans a range that logins or revocations write to', async () => {
  const world = tokenWorld();
  for (let n = 0; n < 5; n++) await furnish(world, (await world.create()).entry, 1);
  await world.store.transact(async (tx) => {
    await revokePrefix(tx, world.deps, 'auth/', { force: false, leasesMax: 1 });
    await startTidy(tx);
  });
  const { seen, step } = busy(world);
  while ((await step()).done > 0);
  assert.deepEqual(world.rows(TOKEN_PREFIX), []);
  for (const prefix of seen.scanned) assert.match(prefix, /\/[0-9a-f]{64}\/$/);
});

test('a step takes as many batches as it is given, and wrapping tokens need no scan', async () => {
  const world = tokenWorld();
  const options = { envelope: {}, ttlMs: 1000, format: 'token', creationPath: 'a', apiAddress: '' } as const;
  for (let n = 0; n < 250; n++) await world.store.transact((tx) => wrapResponse(tx, world.deps, options));
  await world.env.clock.advance(1000);
  const { seen, step } = busy(world);
  assert.deepEqual([(await step(2)).done, (await step(2)).done, seen.scanned], [200, 50, []]);
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('a full batch of revoked tokens fits a WAL entry, and the next step takes the tokens behind it', async () => {
  const world = tokenWorld();
  for (let n = 0; n <= REVOKED_PER_BATCH_MAX; n++) {
    const { entry } = await world.create();
    await furnish(world, entry, 3);
    await world.revoke(entry.id, 0);
  }
  const { seen, step } = busy(world);
  const marked = world.rows(REVOKED_PREFIX);
  await step();
  assert.ok(seen.rowsMax <= RECORD_OPS_MAX, String(seen.rowsMax));
  await step();
  assert.deepEqual(world.rows(REVOKED_PREFIX), marked.slice(0, -1));
});

test('cleanup leaves a token alone that is not marked as revoked', async () => {
  const world = tokenWorld();
  const { entry } = await world.create();
  await furnish(world, entry, 1);
  const before = world.rows('');
  await world.store.transact((tx) => cleanRevokedTokens(tx, world.deps, [entry.id]));
  assert.deepEqual(world.rows(''), before);
});

test('a prefix that is revoked again during a step takes the newer tokens too', async () => {
  const world = tokenWorld();
  const createAndRevoke = async () => {
    await world.env.clock.advance(1);
    for (let n = 0; n < 5; n++) await world.create();
    await world.store.transact((tx) => revokePrefix(tx, world.deps, 'auth/', { force: false, leasesMax: 1 }));
  };
  await createAndRevoke();
  let again: Promise<void> | undefined;
  const overtaken: Store = {
    read: world.store.read,
    transact(work) {
      again ??= createAndRevoke();
      return again.then(() => world.store.transact(work));
    },
  };
  while ((await expireDue(overtaken, world.deps)) > 0);
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('a role revokes 8 secrets during one commit, and one more for each new lease', async () => {
  const world = tokenWorld();
  const { env, store } = world;
  await furnish(world, (await world.create({ ttlMs: 0, policies: ['root'] })).entry, 40);
  const commit = Promise.withResolvers<void>();
  const arrivals = new Arrivals(env.timers);
  arrivals.add(20);
  const tasks: Promise<void>[] = [];
  let revoked = 0;
  const revoker = createSecretRevoker({
    env,
    arrivals,
    store: { read: store.read, transact: (work) => commit.promise.then(() => store.transact(work)) },
    revokeSecret: async () => void revoked++,
    run: (task) => void tasks.push(task(() => false)),
  });
  const due = await store.read((tx) => dueLeases(tx, Number.POSITIVE_INFINITY, 100));
  assert.ok(due.every(revoker.begin));
  await untilIdle();
  assert.deepEqual([revoked, due.some(revoker.begin)], [28, false]);
  commit.resolve();
  await Promise.all(tasks);
  assert.deepEqual([revoked, world.rows(LEASE_PREFIX), world.rows(LEASE_EXPIRES_PREFIX)], [40, [], []]);
});

test('the revocation of a prefix is throttled only if no secret can be waiting for it', async () => {
  for (const [prefix, secrets] of [
    ['auth/', 0],
    ['auth/', 1],
    ['database/', 1],
  ] as const) {
    const world = tokenWorld();
    for (let n = 0; n < 3; n++) await furnish(world, (await world.create()).entry, secrets);
    await world.store.transact((tx) => revokePrefix(tx, world.deps, prefix, { force: false, leasesMax: 1 }));
    assert.equal((await busy(world).step()).isThrottled, secrets === 0, prefix);
  }
});

test('a secret that becomes due does not wait for the tokens that expired before it', async () => {
  const world = tokenWorld();
  const { store, deps, env } = world;
  for (const ttlMs of [1000, 58_000]) for (let n = 0; n < 250; n++) await world.create({ ttlMs });
  const { entry: token } = await world.create();
  await store.transact((tx) => registerLease(tx, deps, { ...SECRET, token, ttlMs: 59_000 }));
  await env.clock.advance(60_000);
  const begun: string[] = [];
  const { done } = await createExpiry(store, deps, { begin: ({ id }) => begun.push(id) > 0 })();
  assert.deepEqual([begun.length, done], [1, 201]);
});

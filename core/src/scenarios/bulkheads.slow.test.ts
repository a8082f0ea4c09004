/** Tenants of one cluster, of which one has an external server that never answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '../backends/backends.ts';
import { accountServer, accountsBackend } from '../backends/engines/testing/accounts.ts';
import { untilIdle } from '../base/testing/env.ts';
import { createExpiry } from '../model/leases/expiry.ts';
import type { Json } from '../model/logical/request.ts';
import { leaseExpiryKey } from '../model/tokens/keys.ts';
import { EXTERNAL_CALL_MS_MAX } from '../requests/kernel/bulkheads/external-runner.ts';
import { type Capacity, tokenDeps } from '../requests/kernel/core.ts';
import { stage } from '../testing/stage.ts';

/** Roles whose names begin with "hung" hang in the operation `hangsAt`. */
async function tenants(capacity: Partial<Capacity>, hangsAt = 'create', backend = accountsBackend) {
  const server = accountServer();
  const hung = { calls: 0 };
  server.behave = (verb, user) => {
    if (verb !== hangsAt || !user.startsWith('v-hung')) return 'obeys';
    hung.calls += 1;
    return 'hangs';
  };
  const config = { capacity: { requests: 1000, calls: 1000, ...capacity } };
  const staged = await stage({ outside: server, backends: [...BACKENDS, backend], config });
  const status = async (path: string, body?: Json) =>
    (await staged.call(body ? 'update' : 'read', path, body)).status;
  for (const path of ['sys/namespaces/a', 'sys/namespaces/b', 'a/sys/namespaces/child'])
    assert.equal(await status(path, {}), 200);
  for (const namespace of ['', 'a/', 'b/', 'a/child/'])
    for (const mount of ['db', 'other'])
      await status(`${namespace}sys/mounts/${mount}`, { type: 'accounts' });
  /** Sends requests that hang until one is refused, and returns how many wait. */
  async function saturate(send: () => Promise<number>): Promise<number> {
    for (let waiting = 0; waiting < 100; waiting++) {
      const before = hung.calls;
      let answer: number | undefined;
      void send().then((found) => {
        answer = found;
      });
      while (answer === undefined && hung.calls === before) await untilIdle();
      if (answer === undefined) continue;
      assert.equal(answer, 429);
      return waiting;
    }
    return assert.fail('nothing was refused');
  }
  return { ...staged, server, hung, status, saturate, [Symbol.asyncDispose]: () => staged.vault.close() };
}

for (const resource of ['calls', 'requests'] as const) {
  test(`a tenant has one share of ${resource} for all its mounts and children, and gets it back`, async (t) => {
    await using world = await tenants({ [resource]: 14 });
    const { env, call, status, saturate } = world;
    const counted = t.mock.method(env.metrics, 'increment');
    const waiting: number[] = [];
    for (const mount of ['a/db', 'a/other', 'a/child/db'])
      waiting.push(await saturate(() => status(`${mount}/creds/hung`)));
    assert.deepEqual(waiting, [7, 0, 0]);
    const first = counted.mock.calls.find((one) => one.arguments[0] === 'holdfast.share.refused');
    assert.deepEqual(first?.arguments[2], { resource, namespace: 'a', mount_point: 'a/db/' });
    assert.deepEqual([await status('b/db/creds/app'), await status('db/creds/app')], [200, 200]);
    await env.clock.advance(EXTERNAL_CALL_MS_MAX);
    assert.equal(
      (await call('list', 'a/sys/leases/lookup/other/creds/hung')).status,
      404,
      'a refusal stores no lease',
    );
    assert.equal(await saturate(() => status('a/other/creds/hung')), 7);
  });
}

test('health checks and operators are served when tenants hold every slot', async () => {
  await using world = await tenants({ requests: 3 });
  const { status, saturate } = world;
  for (const mount of ['a/db', 'b/db']) await saturate(() => status(`${mount}/creds/hung`));
  assert.deepEqual(
    [
      await status('db/creds/app'),
      await status('sys/health'),
      await status('sys/namespaces/api-lock/lock/a', {}),
    ],
    [429, 200, 200],
  );
});

test('a role that hangs leaves capacity for the other roles of its mount', async () => {
  await using world = await tenants({ calls: 40 });
  await world.saturate(() => world.status('a/db/creds/hung'));
  assert.equal(await world.status('a/db/creds/app'), 200);
});

test('a path whose requests time out keeps few of them, until a probe is answered', async () => {
  await using world = await tenants({});
  const { env, server, hung, status, saturate } = world;
  const send = () => status('a/db/creds/hung');
  const first = send();
  while (hung.calls < 1) await untilIdle();
  await env.clock.advance(EXTERNAL_CALL_MS_MAX - 1000);
  for (let n = 0; n < 40; n++) void send();
  while (hung.calls < 41) await untilIdle();
  await env.clock.advance(1000);
  assert.deepEqual([await first, await saturate(send), await status('a/db/creds/app')], [504, 1, 200]);
  server.behave = () => 'obeys';
  await env.clock.advance(1000);
  assert.deepEqual([await send(), await send()], [200, 200]);
});

/** 32 calls have been silent for half a second, and five more requests have arrived. */
async function withHeldRequests() {
  const world = await tenants({}, 'create', { ...accountsBackend, callsPerRequest: true });
  const send = () => world.status('a/db/creds/hung');
  for (let n = 0; n < 32; n++) void send();
  while (world.hung.calls < 32) await untilIdle();
  await world.env.clock.advance(500);
  const held = Promise.all(Array.from({ length: 5 }, send));
  await untilIdle();
  const leases = async () => (await world.must('list', 'a/sys/leases/lookup/db/creds/hung')).data.keys.length;
  return { ...world, send, leases, statuses: async () => [...new Set(await held)] };
}

test('requests for secrets behind silent calls store nothing, call nobody, and are refused in the end', async () => {
  await using world = await withHeldRequests();
  await world.env.clock.advance(15_000);
  assert.deepEqual([world.hung.calls, await world.leases()], [32, 32]);
  assert.deepEqual(await world.statuses(), [429]);
});

test('held requests are served once a probe is answered', async () => {
  await using world = await withHeldRequests();
  world.server.behave = () => 'obeys';
  await world.env.clock.advance(500);
  assert.deepEqual([await world.send(), await world.statuses(), await world.leases()], [200, [200], 38]);
});

test('a seal does not wait for held requests', async () => {
  await using world = await withHeldRequests();
  assert.deepEqual([await world.status('sys/seal', {}), await world.statuses()], [204, [503]]);
});

test('renewals that hang count for the mount of their lease', async () => {
  await using world = await tenants({ calls: 40 }, 'extend');
  for (const namespace of ['a/', '']) {
    const renewal = async (path: string) => {
      const { lease_id } = (await world.call('read', namespace + path)).json;
      return () => world.status(`${namespace}sys/leases/renew`, { lease_id });
    };
    await world.saturate(await renewal('db/creds/hung'));
    assert.equal(await (await renewal('other/creds/app'))(), 200);
  }
});

test("revocations that hang in one tenant leave another's their parallelism", async () => {
  await using world = await tenants({}, 'drop');
  const { env, hung, status } = world;
  for (let n = 0; n < 80; n++) await status(`a/${n % 2 ? 'db' : 'child/db'}/creds/hung${n % 10}`);
  await env.clock.advance(5000);
  for (let n = 0; n < 8; n++) await status('b/db/creds/hung');
  await env.clock.advance(57_000);
  const ofFirst = hung.calls;
  assert.ok(ofFirst >= 10 && ofFirst < 80, String(ofFirst));
  await env.clock.advance(5000);
  assert.equal(hung.calls - ofFirst, 8);
});

test('a lease that becomes due is found in the next step, however long the backlog of others is', async () => {
  const { env, vault } = await stage();
  const { store } = vault.core;
  await store.transact(async (tx) => {
    for (let n = 0; n < 2600; n++)
      tx.put(leaseExpiryKey(env.clock.now() - 60_000, `a/db/creds/hung/${n}`), new Uint8Array(0));
    tx.put(leaseExpiryKey(env.clock.now(), 'b/db/creds/app/1'), new Uint8Array(0));
  });
  const step = createExpiry(store, tokenDeps(vault.core), { begin: ({ id }) => id.startsWith('b/') });
  assert.equal((await step()).done, 1);
  await vault.close();
});

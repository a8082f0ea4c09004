import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Caller } from '../../../model/logical/context.ts';
import { SPEC } from '../../../model/tokens/testing/world.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { mountedFixture } from '../../../requests/kernel/testing/mounted.ts';

function callerWith(id: string, type: TokenEntry['type'] = 'service'): Caller {
  const token: TokenEntry = {
    ...SPEC,
    type,
    id,
    accessor: 'accessor',
    creationTime: 0,
    expireTime: undefined,
    creationTtlMs: 0,
    lastRenewalTime: undefined,
  };
  const acl: Caller['acl'] = {
    root: false,
    decide: () => ({ allowed: true, sudo: false }),
    grantingPolicies: () => [],
    denies: () => false,
    rulePath: () => '*',
    permissions: () => undefined,
    rulePaths: () => [],
    capabilities: () => [],
    reaches: () => true,
    allowsEvent: () => true,
    grantedFrom: () => acl,
    chargedTo: () => acl,
    subscribable: () => [],
    resultant: () => ({ root: false, exact_paths: {}, glob_paths: {} }),
  };
  return { token, tokenText: 'text', policies: ['default'], acl };
}

test('each token has a space of its own', async () => {
  const world = await mountedFixture();
  const one = callerWith('aaaa');
  const two = callerWith('bbbb');
  assert.deepEqual(await world.ask('update', 'cubbyhole/x/y', { body: { a: 1 }, caller: one }), {
    status: 204,
  });
  assert.deepEqual(await world.ask('read', 'cubbyhole/x/y', { caller: one }), {
    status: 200,
    data: { a: 1 },
  });
  assert.deepEqual(await world.ask('read', 'cubbyhole/x/y', { caller: two }), { status: 404, errors: [] });
  const child = { ...two, token: { ...two.token, parent: one.token.id, entityId: one.token.entityId } };
  assert.deepEqual(await world.ask('read', 'cubbyhole/x/y', { caller: child }), { status: 404, errors: [] });
  assert.deepEqual(await world.ask('list', 'cubbyhole/', { caller: one }), {
    status: 200,
    data: { keys: ['x/'] },
  });
  assert.deepEqual(await world.ask('list', 'cubbyhole/', { caller: two }), { status: 404, errors: [] });
  assert.deepEqual(await world.ask('delete', 'cubbyhole/x/y', { caller: two }), { status: 204 });
  assert.equal((await world.ask('read', 'cubbyhole/x/y', { caller: one })).status, 200);
  assert.deepEqual(
    world.store.dump().filter((key) => key.includes('cubbyhole/')),
    ['local/cubbyhole/aaaa/x/y'],
  );
});

test("no path escapes the token's cubbyhole", async () => {
  const world = await mountedFixture();
  const one = callerWith('aaaa');
  await world.ask('update', 'cubbyhole/x', { body: { a: 1 }, caller: callerWith('bbbb') });
  for (const path of ['cubbyhole/../bbbb/x', 'cubbyhole/bbbb/x', 'cubbyhole//bbbb/x']) {
    assert.deepEqual(await world.ask('read', path, { caller: one }), { status: 404, errors: [] }, path);
  }
});

test('batch tokens and unauthenticated callers have no cubbyhole', async () => {
  const world = await mountedFixture();
  const errors = ["cubbyhole operations are only supported by 'service' type tokens"];
  for (const operation of ['read', 'update', 'delete', 'list'] as const) {
    const asked = { body: { a: 1 }, caller: callerWith('aaaa', 'batch') };
    assert.deepEqual(await world.ask(operation, 'cubbyhole/x', asked), { status: 400, errors }, operation);
  }
  assert.deepEqual(await world.ask('read', 'cubbyhole/x'), { status: 403, errors: ['permission denied'] });
});

test('bad calls are refused in Vault’s words', async () => {
  const world = await mountedFixture();
  const caller = callerWith('aaaa');
  assert.deepEqual(await world.ask('update', 'cubbyhole/x', { caller }), {
    status: 400,
    errors: ['missing data fields'],
  });
  assert.deepEqual(await world.ask('update', 'cubbyhole/', { body: { a: 1 }, caller }), {
    status: 400,
    errors: ['missing path'],
  });
  assert.deepEqual(await world.ask('read', 'cubbyhole/', { caller }), {
    status: 400,
    errors: ['missing path'],
  });
});

test('a folder listing excludes folders that share its name as a prefix', async () => {
  const world = await mountedFixture();
  const caller = callerWith('aaaa');
  for (const path of ['a/x', 'ab/y', 'a']) {
    await world.ask('update', `cubbyhole/${path}`, { body: { v: 1 }, caller });
  }
  for (const folder of ['cubbyhole/a', 'cubbyhole/a/']) {
    assert.deepEqual((await world.ask('list', folder, { caller })).data, { keys: ['x'] }, folder);
  }
});

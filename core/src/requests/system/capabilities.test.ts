import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CAPABILITY_PATHS_MAX } from '../../base/limits.ts';
import { Memory } from '../../base/memory.ts';
import { testEnv } from '../../base/testing/env.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { getEntity, saveEntity } from '../../model/identity/entity.ts';
import { entityForAlias } from '../../model/identity/testing/login.ts';
import type { Caller } from '../../model/logical/context.ts';
import { loadAcl } from '../../model/policy/load.ts';
import { putPolicy } from '../../model/policy/policies.ts';
import { createToken } from '../../model/tokens/create.ts';
import { SPEC } from '../../model/tokens/testing/world.ts';
import { handlerFixture } from '../kernel/testing/call.ts';
import { capabilitiesAccessorRoute, capabilitiesRoute, capabilitiesSelfRoute } from './capabilities.ts';

const cipher = { seal: (plaintext: Uint8Array) => plaintext, open: (sealed: Uint8Array) => sealed };

async function world() {
  const { store, call, core, env } = handlerFixture({
    core: { barrier: { cipher } as never, env: testEnv() },
  });
  const deps = { env: core.env, cipher };
  await store.transact(async (tx) => {
    await putPolicy(tx, 'p', 'path "a/*" { capabilities = ["read", "create"] }');
    await putPolicy(tx, 'of-entity', 'path "me/{{identity.entity.name}}" { capabilities = ["list"] }');
  });
  const token = (entityId = '') =>
    store.transact((tx) => createToken(tx, deps, { ...SPEC, policies: ['p'], ttlMs: 60_000, entityId }));
  return { store, call, token, env };
}

test('capabilities are returned by path, and again as "capabilities" for a single one', async () => {
  const { call, token } = await world();
  const { text, entry } = await token();
  const one = await call(capabilitiesRoute, 'update', { body: { token: text, paths: ['a/b'] } });
  assert.deepEqual({ ...one.data }, { 'a/b': ['create', 'read'], capabilities: ['create', 'read'] });
  const two = await call(capabilitiesAccessorRoute, 'update', {
    body: { accessor: entry.accessor, path: 'a/b,c' },
  });
  assert.deepEqual({ ...two.data }, { 'a/b': ['create', 'read'], c: ['deny'] });
});

test('capabilities-self reports on the calling token', async () => {
  const { store, call, token } = await world();
  const { text, entry } = await token();
  const acl = await store.read((tx) => loadAcl(tx, new Memory(), ['root'], undefined));
  const caller: Caller = { token: entry, tokenText: text, acl, policies: ['root'] };
  const answer = await call(capabilitiesSelfRoute, 'update', { caller, body: { paths: 'sys/x' } });
  assert.deepEqual({ ...answer.data }, { 'sys/x': ['root'], capabilities: ['root'] });
});

test('policies of the entity and its templates count', async () => {
  const { store, call, token, env } = await world();
  const { entityId } = await store.transact((tx) => entityForAlias(tx, env, 'm_1', 'ann', {}));
  await store.transact(async (tx) => {
    const entity = await getEntity(tx, entityId);
    assert.ok(entity);
    await saveEntity(tx, { ...entity, name: 'ann', policies: ['of-entity'] }, entity);
  });
  const { text } = await token(entityId);
  const answer = await call(capabilitiesRoute, 'update', { body: { token: text, paths: ['me/ann'] } });
  assert.deepEqual(answer.data?.['me/ann'], ['list']);
});

test('unknown tokens, accessors and missing paths are refused', async () => {
  const { call, token } = await world();
  const { text } = await token();
  const ask = (body: Record<string, unknown>) => call(capabilitiesRoute, 'update', { body });
  await assert.rejects(ask({ paths: ['a'] }), isRefusal(400, 'no token found'));
  await assert.rejects(ask({ token: 'hvs.nobody', paths: ['a'] }), isRefusal(400, 'invalid token'));
  await assert.rejects(ask({ token: text }), isRefusal(400, 'paths must be supplied'));
  await assert.rejects(ask({ token: text, paths: [''] }), isRefusal(400, 'missing path'));
  await assert.rejects(
    call(capabilitiesAccessorRoute, 'update', { body: { accessor: 'x', paths: ['a'] } }),
    isRefusal(400, 'invalid accessor'),
  );
});

test('a token whose entity is disabled is denied everything, and has no capabilities', async () => {
  const { store, call, token, env } = await world();
  const { entityId } = await store.transact((tx) => entityForAlias(tx, env, 'up_1', 'ann', {}));
  const { text, entry } = await token(entityId);
  await store.transact(async (tx) => {
    const entity = (await getEntity(tx, entityId)) ?? assert.fail('no entity');
    await saveEntity(tx, { ...entity, disabled: true }, entity);
  });
  const byToken = call(capabilitiesRoute, 'update', { body: { token: text, paths: ['a'] } });
  await assert.rejects(byToken, isRefusal(400, 'invalid token'));
  const byAccessor = { body: { accessor: entry.accessor, paths: ['a'] } };
  await assert.rejects(
    call(capabilitiesAccessorRoute, 'update', byAccessor),
    isRefusal(400, 'invalid token'),
  );
  const without = call(capabilitiesAccessorRoute, 'update', { body: { paths: ['a'] } });
  await assert.rejects(without, isRefusal(400, 'missing accessor'));
});

test('the number of paths in a capabilities request is limited', async () => {
  const { call, token } = await world();
  const { text } = await token();
  const ask = (count: number) =>
    call(capabilitiesRoute, 'update', {
      body: { token: text, paths: Array.from({ length: count }, (_, i) => `a/${i}`) },
    });
  assert.equal(Object.keys((await ask(CAPABILITY_PATHS_MAX)).data ?? {}).length, CAPABILITY_PATHS_MAX);
  await assert.rejects(
    ask(CAPABILITY_PATHS_MAX + 1),
    isRefusal(400, `more than ${CAPABILITY_PATHS_MAX} paths`),
  );
});

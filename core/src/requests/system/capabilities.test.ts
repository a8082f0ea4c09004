import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CAPABILITY_PATHS_MAX } from '../../base/limits.ts';
import { Memory } from '../../base/memory.ts';
import { testEnv } from '../../base/testing/env.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { type Entity, newEntity, saveEntity } from '../../model/identity/entity.ts';
import type { Caller } from '../../model/logical/context.ts';
import type { Json } from '../../model/logical/request.ts';
import { loadAcl } from '../../model/policy/load.ts';
import { putPolicy } from '../../model/policy/policies.ts';
import { createToken } from '../../model/tokens/create.ts';
import { SPEC } from '../../model/tokens/testing/world.ts';
import { handlerFixture, PLAIN_CIPHER } from '../kernel/testing/call.ts';
import { capabilitiesAccessorRoute, capabilitiesRoute, capabilitiesSelfRoute } from './capabilities.ts';

async function world() {
  const { store, call, core, env } = handlerFixture({
    core: { barrier: { cipher: PLAIN_CIPHER } as never, env: testEnv() },
  });
  const deps = { env: core.env, cipher: PLAIN_CIPHER };
  await store.transact(async (tx) => {
    await putPolicy(tx, 'p', 'path "a/*" { capabilities = ["read", "create"] }');
    await putPolicy(tx, 'of-entity', 'path "me/{{identity.entity.name}}" { capabilities = ["list"] }');
  });
  const token = (entityId = '') =>
    store.transact((tx) => createToken(tx, deps, { ...SPEC, policies: ['p'], ttlMs: 60_000, entityId }));
  const entityWith = (changes: Partial<Entity>) =>
    store.transact(async (tx) => {
      const entity = { ...newEntity(env, 'ann'), ...changes };
      await saveEntity(tx, entity, undefined);
      return entity.id;
    });
  const byToken = (body: Json) => call(capabilitiesRoute, 'update', { body });
  const byAccessor = (body: Json) => call(capabilitiesAccessorRoute, 'update', { body });
  return { store, call, token, entityWith, byToken, byAccessor };
}

test('capabilities are returned by path, and again as "capabilities" for a single one', async () => {
  const { token, byToken, byAccessor } = await world();
  const { text, entry } = await token();
  const one = await byToken({ token: text, paths: ['a/b'] });
  assert.deepEqual({ ...one.data }, { 'a/b': ['create', 'read'], capabilities: ['create', 'read'] });
  const two = await byAccessor({ accessor: entry.accessor, path: 'a/b,c' });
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
  const { token, entityWith, byToken } = await world();
  const entityId = await entityWith({ policies: ['of-entity'] });
  const { text } = await token(entityId);
  const answer = await byToken({ token: text, paths: ['me/ann'] });
  assert.deepEqual(answer.data?.['me/ann'], ['list']);
});

test('unknown tokens, accessors and missing paths are refused', async () => {
  const { token, byToken, byAccessor } = await world();
  const { text } = await token();

  await assert.rejects(byToken({ paths: ['a'] }), isRefusal(400, 'no token found'));
  await assert.rejects(byToken({ token: 'hvs.nobody', paths: ['a'] }), isRefusal(400, 'invalid token'));
  await assert.rejects(byToken({ token: text }), isRefusal(400, 'paths must be supplied'));
  await assert.rejects(byToken({ token: text, paths: [''] }), isRefusal(400, 'missing path'));
  await assert.rejects(byAccessor({ accessor: 'x', paths: ['a'] }), isRefusal(400, 'invalid accessor'));
});

test('a token whose entity is disabled is denied everything, and has no capabilities', async () => {
  const { token, entityWith, byToken, byAccessor } = await world();
  const { text, entry } = await token(await entityWith({ disabled: true }));
  const paths = ['a'];
  await assert.rejects(byToken({ token: text, paths }), isRefusal(400, 'invalid token'));
  await assert.rejects(byAccessor({ accessor: entry.accessor, paths }), isRefusal(400, 'invalid token'));
  await assert.rejects(byAccessor({ paths }), isRefusal(400, 'missing accessor'));
});

test('the number of paths in a capabilities request is limited', async () => {
  const { token, byToken } = await world();
  const { text } = await token();
  const ask = (count: number) =>
    byToken({ token: text, paths: Array.from({ length: count }, (_, i) => `a/${i}`) });
  assert.equal(Object.keys((await ask(CAPABILITY_PATHS_MAX)).data ?? {}).length, CAPABILITY_PATHS_MAX);
  await assert.rejects(
    ask(CAPABILITY_PATHS_MAX + 1),
    isRefusal(400, `more than ${CAPABILITY_PATHS_MAX} paths`),
  );
});

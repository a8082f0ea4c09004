/** Lookup, renewal and revocation through the endpoints. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteEntity, getEntity, saveEntity } from '../../../model/identity/entity.ts';
import { entityForAlias } from '../../../model/identity/testing/login.ts';
import { createToken, ROOT_TOKEN } from '../../../model/tokens/create.ts';
import { consumeUse } from '../../../model/tokens/use.ts';
import { HOUR_MS, tokenEndpoints } from '../../../testing/backends/token.ts';

test('lookup shows every property, by token, by accessor and of the caller', async () => {
  const world = await tokenEndpoints();
  const auth = await world.create({
    policies: ['a'],
    ttl: '2h',
    meta: { k: 'v' },
    period: '1h',
    num_uses: 4,
  });
  const created = world.env.clock.now();
  const expected = {
    id: auth.client_token,
    accessor: auth.accessor,
    policies: ['a', 'default'],
    path: 'auth/token/create',
    meta: { k: 'v' },
    display_name: 'token',
    num_uses: 4,
    orphan: false,
    creation_time: created / 1000,
    creation_ttl: 3600,
    expire_time: '2024-01-01T01:00:00Z',
    ttl: 3600,
    explicit_max_ttl: 0,
    entity_id: '',
    type: 'service',
    period: 3600,
    renewable: true,
    issue_time: '2024-01-01T00:00:00Z',
  };
  assert.deepEqual((await world.call('lookup', { token: auth.client_token })).data, expected);
  assert.deepEqual((await world.call('lookup-self', {}, auth.client_token, 'read')).data, expected);
  assert.deepEqual((await world.call('lookup', {}, auth.client_token, 'read')).data, expected);
  assert.deepEqual((await world.call('lookup-accessor', { accessor: auth.accessor })).data, {
    ...expected,
    id: '',
  });
});

test('the root token of init shows no lease', async () => {
  const world = await tokenEndpoints();
  const { data } = await world.call('lookup-self', {}, world.root, 'read');
  assert.deepEqual(
    [
      data?.['expire_time'],
      data?.['ttl'],
      data?.['renewable'],
      data?.['issue_time'],
      data?.['meta'],
      data?.['path'],
    ],
    [null, 0, undefined, undefined, null, 'auth/token/root'],
  );
});

test('status and error text for unknown tokens and accessors', async () => {
  const world = await tokenEndpoints();
  const rows: [path: string, body: Record<string, string>, status: number, text: string][] = [
    ['lookup', { token: 'hvs.none' }, 403, 'bad token'],
    ['lookup-accessor', {}, 400, 'missing accessor'],
    ['lookup-accessor', { accessor: 'none' }, 400, 'invalid accessor'],
    ['renew', {}, 400, 'missing token ID'],
    ['renew', { token: 'none' }, 400, 'token not found'],
    ['renew-accessor', {}, 400, 'missing accessor'],
    ['renew-accessor', { accessor: 'none' }, 400, 'invalid accessor'],
    ['renew-self', {}, 400, 'invalid lease ID'],
    ['revoke', {}, 400, 'missing token ID'],
    ['revoke-accessor', {}, 400, 'missing accessor'],
    ['revoke-orphan', {}, 400, 'missing token ID'],
    ['revoke-orphan', { token: 'none' }, 400, 'token to revoke not found'],
  ];
  for (const [path, body, status, text] of rows) {
    await assert.rejects(
      world.call(path, body),
      { status, errors: [text] },
      `${path} ${JSON.stringify(body)}`,
    );
  }
  assert.equal((await world.call('revoke', { token: 'none' })).status, 204);
  assert.deepEqual((await world.call('revoke-accessor', { accessor: 'none' })).warnings, [
    'No token found with this accessor',
  ]);
});

test('a response for an accessor never contains the token', async () => {
  const world = await tokenEndpoints();
  const { client_token: token, accessor } = await world.create({ policies: ['a'], ttl: '1h' });
  const id = (await world.lookup(token))?.id ?? '';
  for (const path of ['lookup-accessor', 'renew-accessor']) {
    const { data, auth } = await world.call(path, { accessor });
    const sent = JSON.stringify([data, auth]);
    assert.ok(sent.includes(accessor));
    assert.ok(!sent.includes(token) && !sent.includes(id), path);
    assert.equal(data?.['id'] ?? auth?.client_token, '');
  }
});

test('lookup omits properties that a token lacks', async () => {
  const world = await tokenEndpoints();
  const { client_token: token } = await world.create({ policies: ['a'], ttl: '1h' });
  const shown = (await world.call('lookup', { token })).data ?? {};
  for (const name of [
    'role',
    'period',
    'bound_cidrs',
    'last_renewal',
    'last_renewal_time',
    'identity_policies',
  ]) {
    assert.equal(name in shown, false, name);
  }
});

test('a batch token can look itself up', async () => {
  const world = await tokenEndpoints();
  const { client_token: token } = await world.create({ type: 'batch', policies: ['a'], ttl: '1h' });
  const { data } = await world.call('lookup-self', {}, token, 'read');
  assert.deepEqual(
    [data?.['id'], data?.['type'], data?.['accessor'], data?.['num_uses'], data?.['ttl']],
    [token, 'batch', '', 0, 3600],
  );
});

test('the policies of its entity are shown beside those of a token, while the entity is there', async () => {
  const world = await tokenEndpoints();
  const { entityId } = await world.store.transact(async (tx) => {
    const found = await entityForAlias(tx, world.env, 'up_1', 'ann', {});
    const entity = await getEntity(tx, found.entityId);
    assert.ok(entity);
    await saveEntity(tx, { ...entity, policies: ['b'] }, entity);
    return found;
  });
  const { text } = await world.store.transact((tx) =>
    createToken(tx, world.deps, {
      ...ROOT_TOKEN,
      path: 'auth/token/create',
      policies: ['a'],
      ttlMs: HOUR_MS,
      entityId,
      renewable: true,
    }),
  );
  const shown = async () => {
    const { data } = await world.call('lookup', { token: text });
    const { auth } = await world.call('renew', { token: text });
    return [data?.['policies'], data?.['identity_policies'], auth?.policies, auth?.identity_policies];
  };
  assert.deepEqual(await shown(), [['a'], ['b'], ['a', 'b'], ['b']]);
  await world.store.transact(async (tx) => {
    const entity = await getEntity(tx, entityId);
    assert.ok(entity);
    await saveEntity(tx, { ...entity, disabled: true }, entity);
  });
  assert.deepEqual(await shown(), [['a'], ['b'], ['a', 'b'], ['b']]);
  await world.store.transact(async (tx) =>
    deleteEntity(tx, (await getEntity(tx, entityId)) ?? assert.fail()),
  );
  assert.deepEqual(await shown(), [['a'], undefined, ['a'], undefined]);
});

test('batch tokens are neither renewed nor revoked', async () => {
  const world = await tokenEndpoints();
  const token = (await world.create({ type: 'batch', policies: ['a'] })).client_token;
  await assert.rejects(world.call('renew', { token }), /batch tokens cannot be renewed/);
  await assert.rejects(world.call('revoke', { token }), /batch tokens cannot be revoked/);
  await assert.rejects(world.call('revoke-self', {}, token), /batch tokens cannot be revoked/);
  await assert.rejects(world.call('revoke-orphan', { token }), /batch tokens cannot be revoked/);
  assert.equal((await world.call('lookup', { token })).data?.['type'], 'batch');
});

test('renewing by token, by accessor and oneself', async () => {
  const world = await tokenEndpoints();
  const auth = await world.create({ policies: ['a'], ttl: '1h' });
  world.env.clock.setNow(world.env.clock.now() + HOUR_MS / 2);
  const self = await world.call('renew-self', { increment: '2h' }, auth.client_token);
  assert.deepEqual([self.auth?.lease_duration, self.auth?.client_token], [7200, auth.client_token]);
  const plain = await world.call('renew', { token: auth.client_token });
  assert.equal(plain.auth?.lease_duration, 7200, 'without an increment: as long as the last time');
  const byAccessor = await world.call('renew-accessor', { accessor: auth.accessor, increment: 1800 });
  assert.deepEqual([byAccessor.auth?.lease_duration, byAccessor.auth?.client_token], [1800, '']);
  const { data } = await world.call('lookup', { token: auth.client_token });
  assert.equal(data?.['last_renewal'], '2024-01-01T00:30:00Z');
  assert.equal(data?.['last_renewal_time'], 1_704_067_200 + 1800);
});

test('increments that are negative or beyond any number', async () => {
  const world = await tokenEndpoints();
  const { client_token } = await world.create({ policies: ['a'], ttl: '1h' });
  assert.equal(
    (await world.call('renew', { token: client_token, increment: -7200 })).auth?.lease_duration,
    3600,
  );
  const huge = await world.call('renew', { token: client_token, increment: 9e9 });
  assert.equal(huge.auth?.lease_duration, 768 * 3600);
  assert.match(huge.warnings[0] ?? '', /capped accordingly/);
});

test('revocation by token, by accessor or of self revokes the children; revoke-orphan does not', async () => {
  const world = await tokenEndpoints();
  for (const way of ['revoke', 'revoke-accessor', 'revoke-self', 'revoke-orphan']) {
    const parent = await world.create({ policies: ['maker'] });
    const child = await world.create({}, parent.client_token);
    const body = way === 'revoke-accessor' ? { accessor: parent.accessor } : { token: parent.client_token };
    await world.call(way, body, way === 'revoke-self' ? parent.client_token : world.root);
    assert.equal(await world.lookup(parent.client_token), undefined, way);
    assert.equal((await world.lookup(child.client_token)) !== undefined, way === 'revoke-orphan', way);
  }
});

test('revoke-orphan needs sudo', async () => {
  const world = await tokenEndpoints();
  const maker = (await world.create({ policies: ['maker'] })).client_token;
  const victim = (await world.create({ policies: ['a'] })).client_token;
  await assert.rejects(
    world.call('revoke-orphan', { token: victim }, maker),
    /root or sudo privileges required to revoke and orphan/,
  );
  const chief = (await world.create({ policies: ['chief'] })).client_token;
  await world.call('revoke-orphan', { token: victim }, chief);
  assert.equal(await world.lookup(victim), undefined);
});

test('a token on its last use can still look itself up', async () => {
  const world = await tokenEndpoints();
  const { client_token } = await world.create({ policies: ['a'], num_uses: 1 });
  const caller = await world.caller(client_token);
  await world.store.transact((tx) => consumeUse(tx, world.deps, caller.token));
  assert.equal(await world.lookup(client_token), undefined);
  const { data } = await world.call('lookup-self', {}, caller, 'read');
  assert.deepEqual([data?.['num_uses'], data?.['policies']], [-1, ['a', 'default']]);
});

test('accessors are listed and can be paged', async () => {
  const world = await tokenEndpoints();
  const made = [(await world.create()).accessor, (await world.create()).accessor];
  const { data } = await world.call('accessors', {}, world.root, 'list');
  const keys = data?.['keys'];
  assert.ok(Array.isArray(keys) && keys.length === 3);
  for (const accessor of made) assert.ok(keys.includes(accessor));
  const page = (query: Record<string, readonly string[]>) =>
    world.call('accessors', {}, world.root, 'list', query);
  assert.deepEqual((await page({ limit: ['2'] })).data?.['keys'], keys.slice(0, 2));
  assert.deepEqual((await page({ after: [keys[0]] })).data?.['keys'], keys.slice(1));
  assert.deepEqual((await page({ after: [''], limit: ['0'] })).data?.['keys'], keys);
});

test('tidy starts once and says so', async () => {
  const world = await tokenEndpoints();
  const first = await world.call('tidy');
  assert.equal(first.status, 202);
  assert.match(first.warnings[0] ?? '', /Tidy operation successfully started/);
  assert.deepEqual((await world.call('tidy')).warnings, ['Tidy operation already in progress.']);
});

test('a token never shows the 0 that means "never expires", also in its last second', async () => {
  const world = await tokenEndpoints();
  const brief = await world.create({ policies: ['a'], ttl: '400ms' });
  assert.equal(brief.lease_duration, 1);
  await world.env.clock.advance(900);
  const { client_token: token } = await world.create({ policies: ['a'], ttl: '2s', explicit_max_ttl: '2s' });
  await world.env.clock.advance(1050);
  assert.equal((await world.call('renew-self', {}, token)).auth?.lease_duration, 1);
  await world.env.clock.advance(900);
  assert.equal((await world.call('lookup', { token })).data?.['ttl'], 1);
});

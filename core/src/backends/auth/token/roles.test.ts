import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesAny } from '@holdfast/api/glob';
import { stepMeter } from '../../../base/step-meter.ts';
import type { Json } from '../../../model/logical/request.ts';
import { HOUR_MS, tokenEndpoints } from '../../../testing/backends/token.ts';
import { newTokenPolicies } from './new-policies.ts';
import { NEW_ROLE } from './role.ts';

test('a role is shown as it was written, with defaults for the rest', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', { allowed_policies: 'b,A', token_period: '1h', orphan: true });
  const { data } = await world.call('roles/app', {}, world.root, 'read');
  assert.deepEqual(data, {
    period: 0,
    token_period: 3600,
    explicit_max_ttl: 0,
    token_explicit_max_ttl: 0,
    disallowed_policies: [],
    allowed_policies: ['a', 'b'],
    disallowed_policies_glob: [],
    allowed_policies_glob: [],
    name: 'app',
    orphan: true,
    path_suffix: '',
    renewable: true,
    token_type: 'default-service',
    allowed_entity_aliases: null,
    token_no_default_policy: false,
  });
  assert.deepEqual((await world.call('roles', {}, world.root, 'list')).data, { keys: ['app'] });
});

test('a second write changes what it names and keeps the rest', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', { orphan: true, renewable: false, path_suffix: 'ver-1', token_num_uses: 3 });
  await world.call('roles/app', { token_num_uses: 4 });
  const { data } = await world.call('roles/app', {}, world.root, 'read');
  assert.deepEqual(
    [data?.['orphan'], data?.['renewable'], data?.['path_suffix'], data?.['token_num_uses']],
    [true, false, 'ver-1', 4],
  );
});

test('a role shows the range of a single address as that address', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/one', { bound_cidrs: '10.0.0.1/32,::1/128,10.0.0.0/8' });
  const { data } = await world.call('roles/one', {}, world.root, 'read');
  const shown = ['10.0.0.1', '::1', '10.0.0.0/8'];
  assert.deepEqual([data?.['bound_cidrs'], data?.['token_bound_cidrs']], [shown, shown]);
});

test('a role takes an address with a port', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/one', { token_bound_cidrs: '10.0.0.1:8200' });
  const { data } = await world.call('roles/one', {}, world.root, 'read');
  assert.deepEqual(data?.['token_bound_cidrs'], ['10.0.0.1:8200']);
});

test('deprecated names are accepted and returned; with the new name they are ignored with a warning', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/old', { period: '2h', bound_cidrs: '10.0.0.0/8' });
  const old = (await world.call('roles/old', {}, world.root, 'read')).data;
  assert.deepEqual(
    [old?.['period'], old?.['token_period'], old?.['bound_cidrs'], old?.['token_bound_cidrs']],
    [7200, 7200, ['10.0.0.0/8'], ['10.0.0.0/8']],
  );
  const { warnings } = await world.call('roles/old', { period: '2h', token_period: '3h' });
  assert.deepEqual(warnings, [
    "Both 'token_period' and deprecated 'period' value supplied, ignoring the deprecated value",
  ]);
  const both = (await world.call('roles/old', {}, world.root, 'read')).data;
  assert.deepEqual([both?.['period'], both?.['token_period']], [0, 10_800]);
});

test('invalid roles are refused', async () => {
  const world = await tokenEndpoints();
  const rows: [body: Json, refusal: RegExp][] = [
    [{ path_suffix: '!' }, /given role path suffix contains invalid characters/],
    [{ path_suffix: 'a..b' }, /parent references/],
    [{ token_type: 'x' }, /invalid 'token_type' value "x"/],
    [{ token_period: -1 }, /"token_period": cannot provide negative value '-1'$/],
    [{ token_num_uses: -1 }, /cannot be negative/],
    [{ token_explicit_max_ttl: -1 }, /"token_explicit_max_ttl": cannot provide negative value '-1'$/],
    [{ token_bound_cidrs: '10.0.0.0/99' }, /unable to parse address/],
    [
      { token_type: 'batch' },
      /'token_type' cannot be 'batch' when role is set to generate non-orphan tokens/,
    ],
    [{ token_type: 'batch', orphan: true }, /generate renewable tokens/],
    [{ token_type: 'batch', orphan: true, renewable: false, token_period: 9 }, /generate periodic tokens/],
    [{ token_type: 'batch', orphan: true, renewable: false, token_explicit_max_ttl: 9 }, /explicit max TTL/],
    [{ token_type: 'batch', orphan: true, renewable: false, token_num_uses: 9 }, /limited use count/],
  ];
  for (const [body, refusal] of rows) {
    await assert.rejects(world.call('roles/bad', body), refusal, JSON.stringify(body));
  }
  await assert.rejects(world.call('roles/bad', {}, world.root, 'read'), { status: 404 });
});

test('a deleted role is gone, and deleting it again changes nothing', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', {});
  await world.call('roles/app', {}, world.root, 'delete');
  await world.call('roles/app', {}, world.root, 'delete');
  await assert.rejects(world.call('roles/app', {}, world.root, 'read'), { status: 404 });
  await assert.rejects(world.call('create/app', {}), /unknown role app/);
});

test('a role decides about parent, renewal, uses, path, type and times', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', {
    allowed_policies: 'a',
    orphan: true,
    renewable: false,
    path_suffix: 'ver-1',
    token_num_uses: 5,
    token_period: '2h',
    token_bound_cidrs: '127.0.0.1',
  });
  const maker = (await world.create({ policies: ['maker'] })).client_token;
  const auth = await world.create({ num_uses: 9 }, maker, 'create/app');
  assert.deepEqual(auth.policies, ['a', 'default']);
  assert.deepEqual([auth.orphan, auth.renewable, auth.num_uses, auth.lease_duration], [true, false, 5, 7200]);
  const entry = await world.lookup(auth.client_token);
  assert.deepEqual(
    [entry?.path, entry?.role, entry?.boundCidrs],
    ['auth/token/create/app/ver-1', 'app', ['127.0.0.1']],
  );
});

test('of two periods or two maximum TTLs the lesser applies, with a warning', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', { allowed_policies: 'a', token_period: '2h', token_explicit_max_ttl: '9h' });
  const { auth, warnings } = await world.call('create/app', { period: '3h', explicit_max_ttl: '8h' });
  assert.equal(auth?.lease_duration, 7200);
  assert.deepEqual(warnings, [
    'Explicit max TTL specified both during creation call and in role; using the lesser value of 28800 seconds',
    'Period specified both during creation call and in role; using the lesser value of 7200 seconds',
  ]);
});

test('of two periods and of two maxima the lesser one holds, whoever gave it', async () => {
  const world = await tokenEndpoints();
  for (const [role, asked, granted] of [
    ['2h', '5h', 2],
    ['5h', '2h', 2],
    ['5h', '0', 5],
    ['0', '2h', 2],
  ] as const) {
    await world.call('roles/max', { token_explicit_max_ttl: role });
    const max = await world.create({ explicit_max_ttl: asked }, world.root, 'create/max');
    const entry = await world.lookup(max.client_token);
    assert.equal(entry?.explicitMaxTtlMs, granted * HOUR_MS, `max ${role} ${asked}`);
    await world.call('roles/period', { token_period: role });
    const period = await world.create({ period: asked }, world.root, 'create/period');
    assert.equal((await world.lookup(period.client_token))?.periodMs, granted * HOUR_MS, `${role} ${asked}`);
  }
});

test('a token is renewed by the period its role has now', async () => {
  const world = await tokenEndpoints();
  const renewed = async (now: string) => {
    await world.call('roles/app', { token_period: '2h' });
    const { client_token: token } = await world.create({}, world.root, 'create/app');
    await world.call('roles/app', { token_period: now });
    return (await world.call('renew', { token })).auth?.lease_duration;
  };
  assert.equal(await renewed('5h'), 5 * 3600);
  assert.equal(await renewed('1h'), 3600);
});

test('a child is bound to the ranges of its parent, an orphan to none, and one of a role to those of the role', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/here', { token_bound_cidrs: '10.0.0.0/8', allowed_policies: 'chief' });
  await world.call('roles/there', { token_bound_cidrs: '192.0.2.0/24', allowed_policies: 'a' });
  const parent = await world.create({ policies: ['chief'] }, world.root, 'create/here');
  const ranges = async (path: string, body: Json = {}) => {
    const made = await world.create({ policies: ['a'], ...body }, parent.client_token, path);
    return (await world.lookup(made.client_token))?.boundCidrs;
  };
  assert.deepEqual((await world.lookup(parent.client_token))?.boundCidrs, ['10.0.0.0/8']);
  assert.deepEqual(await ranges('create'), ['10.0.0.0/8']);
  assert.deepEqual(await ranges('create-orphan'), []);
  assert.deepEqual(await ranges('create', { no_parent: true }), []);
  assert.deepEqual(await ranges('create/there'), ['192.0.2.0/24']);
});

test("precedence of a role's token type", async () => {
  const rows: [role: string, asked: string | undefined, made: string][] = [
    ['service', 'batch', 'service'],
    ['batch', 'service', 'batch'],
    ['default-service', undefined, 'service'],
    ['default-service', 'batch', 'batch'],
    ['default-batch', undefined, 'batch'],
    ['default-batch', 'service', 'service'],
  ];
  for (const [role, asked, made] of rows) {
    const world = await tokenEndpoints();
    await world.call('roles/app', {
      allowed_policies: 'a',
      orphan: true,
      renewable: false,
      token_type: role,
    });
    const auth = await world.create(asked === undefined ? {} : { type: asked }, world.root, 'create/app');
    assert.equal(auth.token_type, made, `${role} ${asked}`);
  }
});

test('a token whose role is gone is not renewed; whose role changed gets its period, not more than its maximum', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', { allowed_policies: 'a', token_period: '2h' });
  const auth = await world.create({ explicit_max_ttl: '3h' }, world.root, 'create/app');
  await world.call('roles/app', { token_period: '5h' });
  world.env.clock.setNow(world.env.clock.now() + HOUR_MS);
  const renewed = await world.call('renew', { token: auth.client_token });
  assert.equal(renewed.auth?.lease_duration, 7200);
  await world.call('roles/app', {}, world.root, 'delete');
  await assert.rejects(
    world.call('renew', { token: auth.client_token }),
    /original token role "app" could not be found, not renewing/,
  );
});

test("renewal applies the role's current maximum, within the one requested at creation", async () => {
  const world = await tokenEndpoints();
  const left = async (made: string, own: string | undefined, now: string) => {
    await world.call('roles/app', { token_explicit_max_ttl: made });
    const wish = { ttl: '1h', ...(own !== undefined && { explicit_max_ttl: own }) };
    const { client_token: token } = await world.create(wish, world.root, 'create/app');
    await world.call('roles/app', { token_explicit_max_ttl: now });
    return (await world.call('renew', { token, increment: '100h' })).auth?.lease_duration;
  };
  assert.equal(await left('0', '5h', '3h'), 3 * 3600);
  assert.equal(await left('0', '5h', '8h'), 5 * 3600);
  assert.equal(await left('0', '5h', '0'), 5 * 3600);
  assert.equal(await left('5h', undefined, '8h'), 8 * 3600);
  assert.equal(await left('5h', undefined, '0'), 100 * 3600);
  assert.equal(await left('3h', '5h', '8h'), 5 * 3600);
  assert.equal(await left('0', undefined, '3h'), 3 * 3600);
});

test('the policies that a role allows', () => {
  type Lists = Partial<typeof NEW_ROLE>;
  const rows: [role: Lists, asked: string[], result: string[] | RegExp][] = [
    [{ allowedPolicies: ['a', 'b'] }, [], ['a', 'b', 'default']],
    [{ allowedPolicies: ['a', 'b'] }, ['a'], ['a', 'default']],
    [
      { allowedPolicies: ['a'] },
      ['c'],
      /token policies \(\["c" "default"\]\) must be subset of the role's allowed policies \(\["a" "default"\]\) or glob policies \(\[\]\)/,
    ],
    [{ allowedPoliciesGlob: ['app-*'] }, ['app-x', 'default'], ['app-x', 'default']],
    [{ allowedPoliciesGlob: ['app-*'] }, ['other'], /must be subset/],
    [{ allowedPoliciesGlob: ['app-*'], noDefaultPolicy: true }, ['app-x'], ['app-x']],
    [{ disallowedPolicies: ['b'] }, ['b'], /token policy "b" is disallowed by this role/],
    [{ disallowedPolicies: ['b'] }, [], ['default', 'parent']],
    [{ disallowedPolicies: ['default'] }, [], ['parent']],
    [{ disallowedPoliciesGlob: ['def*'] }, ['a'], ['a']],
    [{ disallowedPoliciesGlob: ['*'] }, ['a'], /disallowed/],
    [{ allowedPolicies: ['a'], disallowedPolicies: ['a'] }, [], /token policy "a" is disallowed/],
    [{ allowedPolicies: ['a'] }, ['root'], /must be subset/],
    [{ allowedPolicies: ['response-wrapping'] }, [], /cannot assign policy "response-wrapping"/],
  ];
  for (const [lists, policies, result] of rows) {
    const decide = () =>
      newTokenPolicies({
        policies,
        noDefaultPolicy: false,
        parentPolicies: ['parent'],
        spend: stepMeter(),
        sudo: false,
        role: { ...NEW_ROLE, name: 'app', ...lists },
      });
    if (result instanceof RegExp) assert.throws(decide, result, JSON.stringify([lists, policies]));
    else assert.deepEqual(decide(), result, JSON.stringify([lists, policies]));
  }
});

test('an entity alias: only those a role allows, and the token belongs to its entity', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', { allowed_policies: 'a', allowed_entity_aliases: 'Deploy,ci-*' });
  const made = await world.create({ entity_alias: 'CI-7' }, world.root, 'create/app');
  assert.match(made.entity_id, /^[0-9a-f-]{36}$/);
  const again = await world.create({ entity_alias: 'CI-7' }, world.root, 'create/app');
  assert.equal(again.entity_id, made.entity_id);
  const other = await world.create({ entity_alias: 'deploy' }, world.root, 'create/app');
  assert.notEqual(other.entity_id, made.entity_id);
  await assert.rejects(
    world.create({ entity_alias: 'root' }, world.root, 'create/app'),
    /invalid 'entity_alias' value/,
  );
});

test('a child belongs to the entity of its parent, an orphan to none', async () => {
  const world = await tokenEndpoints();
  await world.call('roles/app', { allowed_policies: 'chief', allowed_entity_aliases: 'deploy' });
  const parent = await world.create({ entity_alias: 'deploy' }, world.root, 'create/app');
  const token = parent.client_token;
  assert.equal((await world.create({}, token)).entity_id, parent.entity_id);
  assert.equal((await world.create({}, token, 'create-orphan')).entity_id, '');
  assert.equal((await world.create({ no_parent: true }, token)).entity_id, '');
});

test('roles are listed a page at a time; no role at all is a 404', async () => {
  const world = await tokenEndpoints();
  const list = (query: Record<string, readonly string[]>) =>
    world.call('roles', {}, world.root, 'list', query);
  await assert.rejects(list({}), { status: 404 });
  for (const name of ['c', 'a', 'b']) await world.call(`roles/${name}`);
  assert.deepEqual((await list({})).data, { keys: ['a', 'b', 'c'] });
  assert.deepEqual((await list({ after: ['a'], limit: ['1'] })).data, { keys: ['b'] });
  assert.deepEqual((await list({ after: [''], limit: ['0'] })).data, { keys: ['a', 'b', 'c'] });
});

test('a maximum beyond that of the mount is kept, with a warning', async () => {
  const world = await tokenEndpoints();
  const { warnings } = await world.call('roles/long', { token_explicit_max_ttl: '769h' });
  assert.deepEqual(warnings, [
    'Given explicit max TTL of 2768400 is greater than system/mount allowed value of 2764800 seconds; until ' +
      'this is fixed attempting to create tokens against this role will result in an error',
  ]);
  assert.deepEqual((await world.call('roles/long', { token_explicit_max_ttl: '768h' })).warnings, []);
});

test('a wildcard in a role matches any text, at any position', () => {
  const matches = (pattern: string, value: string) => matchesAny([pattern], value);
  for (const [pattern, yes, no] of [
    ['dev', ['dev'], ['devs', 'a-dev', '']],
    ['dev*', ['dev', 'dev-ops'], ['a-dev', 'de']],
    ['*dev', ['dev', 'a-dev'], ['dev-a']],
    ['*dev*', ['dev', 'a-dev-b'], ['de-v']],
    ['a*b*c', ['abc', 'axbxc', 'abbcc'], ['acb', 'ab', 'ac', 'axc']],
    ['ab*ba', ['abba', 'abxba'], ['aba', 'ab']],
    ['a*bc*c', ['abcc', 'axbcxc'], ['abc', 'axbc']],
    ['*', ['', 'anything'], []],
  ] as const) {
    for (const value of yes) assert.equal(matches(pattern, value), true, `${pattern} ${value}`);
    for (const value of no) assert.equal(matches(pattern, value), false, `${pattern} ${value}`);
  }
});

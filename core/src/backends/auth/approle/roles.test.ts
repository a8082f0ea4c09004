/** Roles, their options, and the secret ids that operators see. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runJobs } from '../../../requests/kernel/testing/mounts.ts';
import { approleWorld } from '../../../testing/backends/approle.ts';
import { approleBackend } from './backend.ts';
import { secretIdExpiry } from './expiry.ts';
import { parseMetadata } from './secret-ids.ts';

const NEW_ROLE = {
  bind_secret_id: true,
  local_secret_ids: false,
  secret_id_bound_cidrs: null,
  secret_id_num_uses: 0,
  secret_id_ttl: 0,
  token_bound_cidrs: [],
  token_explicit_max_ttl: 0,
  token_max_ttl: 0,
  token_no_default_policy: false,
  token_num_uses: 0,
  token_period: 0,
  token_policies: [],
  token_ttl: 0,
  token_type: 'default',
};

test('a role shows every option, by its name in any case', async () => {
  const { write, read, ask } = await approleWorld();
  assert.equal((await ask('list', 'auth/approle/role')).status, 404);
  await write('role/My.App-1');
  assert.deepEqual((await read('role/my.app-1')).data, NEW_ROLE);
  await write('role/MY.APP-1', {
    secret_id_ttl: '1h',
    secret_id_num_uses: 3,
    token_bound_cidrs: ['10.0.0.1/32', '10.0.0.0/8'],
    bound_cidr_list: '10.0.0.0/8',
    token_type: 'default-service',
  });
  assert.deepEqual((await read('role/my.app-1')).data, {
    ...NEW_ROLE,
    secret_id_ttl: 3600,
    secret_id_num_uses: 3,
    token_bound_cidrs: ['10.0.0.1', '10.0.0.0/8'],
    secret_id_bound_cidrs: ['10.0.0.0/8'],
    token_type: 'service',
  });
  await write('role/b');
  assert.deepEqual((await ask('list', 'auth/approle/role')).data, { keys: ['b', 'my.app-1'] });
  const page = await ask('list', 'auth/approle/role', { query: { after: 'B', limit: '1' } });
  assert.deepEqual(page.data, { keys: ['my.app-1'] });
});

test('deprecated field names set the new ones, and are returned while in use', async () => {
  const { write, read, ask } = await approleWorld();
  await write('role/app', { policies: 'B,a,A', period: '1h' });
  const { data } = await read('role/app');
  assert.deepEqual(
    [data['policies'], data['token_policies'], data['period'], data['token_period']],
    [['a', 'b'], ['a', 'b'], 3600, 3600],
  );
  await write('role/app/policies', { token_policies: 'c' });
  assert.deepEqual((await read('role/app/policies')).data, { token_policies: ['c'] });
  await ask('delete', 'auth/approle/role/app/period');
  assert.deepEqual((await read('role/app/period')).data, { token_period: 0 });
});

test('each option is read, set and reset at its own path', async () => {
  const { write, read, ask } = await approleWorld();
  await write('role/app');
  for (const [path, given, shown, cleared] of [
    ['policies', { token_policies: 'b,a' }, { token_policies: ['a', 'b'] }, { token_policies: [] }],
    ['period', { token_period: '2h' }, { token_period: 7200 }, { token_period: 0 }],
    ['secret-id-num-uses', { secret_id_num_uses: 4 }, { secret_id_num_uses: 4 }, { secret_id_num_uses: 0 }],
    ['secret-id-ttl', { secret_id_ttl: '1m' }, { secret_id_ttl: 60 }, { secret_id_ttl: 0 }],
    ['token-num-uses', { token_num_uses: '7' }, { token_num_uses: 7 }, { token_num_uses: 0 }],
    ['token-ttl', { token_ttl: 30 }, { token_ttl: 30 }, { token_ttl: 0 }],
    ['token-max-ttl', { token_max_ttl: 90 }, { token_max_ttl: 90 }, { token_max_ttl: 0 }],
    [
      'token-bound-cidrs',
      { token_bound_cidrs: '10.0.0.0/8' },
      { token_bound_cidrs: ['10.0.0.0/8'] },
      { token_bound_cidrs: null },
    ],
    [
      'secret-id-bound-cidrs',
      { secret_id_bound_cidrs: '::1/128' },
      { secret_id_bound_cidrs: ['::1/128'] },
      { secret_id_bound_cidrs: null },
    ],
    [
      'bound-cidr-list',
      { bound_cidr_list: '10.0.0.0/8' },
      { bound_cidr_list: ['10.0.0.0/8'] },
      { bound_cidr_list: null },
    ],
  ] as const) {
    assert.equal((await write(`role/app/${path}`, given)).status, 204, path);
    assert.deepEqual((await read(`role/app/${path}`)).data, shown);
    assert.equal((await ask('delete', `auth/approle/role/app/${path}`)).status, 204);
    assert.deepEqual((await read(`role/app/${path}`)).data, cleared);
    assert.equal((await write(`role/none/${path}`, given)).status, 404);
    assert.equal((await read(`role/none/${path}`)).status, 404);
  }
  await write('role/app/secret-id-bound-cidrs', { secret_id_bound_cidrs: '10.0.0.0/8' });
  await write('role/app/bind-secret-id', { bind_secret_id: 'false' });
  assert.deepEqual((await read('role/app/bind-secret-id')).data, { bind_secret_id: false });
  const open = await ask('delete', 'auth/approle/role/app/secret-id-bound-cidrs');
  assert.deepEqual(open.errors, ['at least one constraint should be enabled on the role']);
  await ask('delete', 'auth/approle/role/app/bind-secret-id');
  assert.deepEqual((await read('role/app')).data, { ...NEW_ROLE, secret_id_bound_cidrs: ['10.0.0.0/8'] });
});

test('invalid values are refused with their reason, and change nothing', async () => {
  const { write, rows } = await approleWorld();
  await write('role/taken', { role_id: 'mine' });
  const before = await rows();
  for (const [path, body, text] of [
    ['role/app', { secret_id_ttl: -5 }, /"secret_id_ttl": cannot provide negative value '-5'/],
    ['role/app', { secret_id_num_uses: -1 }, /^secret_id_num_uses cannot be negative$/],
    ['role/app', { token_type: 'x' }, /^invalid 'token_type' value "x"$/],
    ['role/app', { role_id: '' }, /^invalid role_id supplied/],
    ['role/app', { role_id: 'mine' }, /^role_id already in use$/],
    ['role/app', { role_id: 'x'.repeat(4097) }, /^role_id is longer than maximum of 4096 bytes$/],
    ['role/app', { secret_id_bound_cidrs: 'x' }, /^failed to validate CIDR blocks: .* x$/],
    ['role/app', { period: '1000h' }, /^period of "1000h0m0s" is greater than .* "768h0m0s"$/],
    ['role/taken', { local_secret_ids: false }, /only be modified during role creation$/],
    ['role/taken/period', { token_period: '1000h' }, /^period of "1000h0m0s"/],
    ['role/taken/period', {}, /^missing period$/],
    ['role/taken/policies', {}, /^missing token_policies$/],
    ['role/taken/token-ttl', {}, /^missing token_ttl$/],
    ['role/taken/role-id', {}, /^missing role_id$/],
    ['role/taken/secret-id-bound-cidrs', { secret_id_bound_cidrs: '' }, /^missing bound_cidr_list$/],
    ['role/taken/secret-id', { num_uses: -1 }, /^num_uses cannot be negative$/],
    ['role/taken/secret-id', { ttl: -1 }, /"ttl": cannot provide negative value '-1'/],
    ['role/taken/secret-id', { token_bound_cidrs: 'x' }, /^failed to validate token CIDR blocks/],
    ['role/taken/custom-secret-id', {}, /^missing secret_id$/],
    ['role/taken/custom-secret-id', { secret_id: 'x'.repeat(4097) }, /^secret_id is longer/],
    ['role/none/secret-id/lookup', { secret_id: 'x' }, /^role "none" does not exist$/],
  ] as const) {
    const answer = await write(path, body);
    assert.equal(answer.status, 400, `${path} ${text}`);
    assert.match(answer.errors[0] ?? '', text);
  }
  for (const name of ['-a', 'a-', '.a', 'a b', 'ä']) assert.equal((await write(`role/${name}`)).status, 404);
  assert.deepEqual(await rows(), before);
});

test('the accessor of a deleted role gets the 500 by which Terraform knows that the role is gone', async () => {
  const { write } = await approleWorld();
  const answer = await write('role/gone/secret-id-accessor/lookup', { secret_id_accessor: 'x' });
  assert.deepEqual(
    [answer.status, answer.errors],
    [500, ['1 error occurred:\n\t* role "gone" does not exist\n\n']],
  );
});

test('a role id can be changed, and leads to one role', async () => {
  const { credentials, login, write, read } = await approleWorld();
  const { login: old } = await credentials('app');
  assert.equal((await write('role/app/role-id', { role_id: 'payments' })).status, 204);
  assert.deepEqual((await read('role/app/role-id')).data, { role_id: 'payments' });
  assert.equal((await login(old)).status, 400);
  assert.equal((await login({ ...old, role_id: 'payments' })).status, 200);
  assert.equal((await write('role/other', { role_id: old.role_id })).status, 204, 'the old one is free');
});

test('the limits of a role hold for each secret id', async () => {
  const { write } = await approleWorld();
  await write('role/free');
  await write('role/app', { secret_id_num_uses: 10, secret_id_ttl: '1h' });
  for (const [body, text] of [
    [{ num_uses: 11 }, "num_uses cannot be higher than the role's secret_id_num_uses"],
    [{ num_uses: 0 }, "num_uses cannot be higher than the role's secret_id_num_uses"],
    [{ ttl: '2h' }, "ttl cannot be longer than the role's secret_id_ttl"],
    [{ ttl: 0 }, "ttl cannot be longer than the role's secret_id_ttl"],
  ] as const) {
    assert.deepEqual((await write('role/app/secret-id', body)).errors, [text]);
    assert.equal((await write('role/free/secret-id', body)).status, 200);
  }
  const { data } = await write('role/app/secret-id', { num_uses: 2, ttl: 60 });
  assert.deepEqual([data['secret_id_num_uses'], data['secret_id_ttl']], [2, 60]);
  const beyond = await write('role/free/secret-id', { ttl: '10000h' });
  assert.equal(beyond.data['secret_id_ttl'], 768 * 3600, 'the mount has the last word');
});

test('secret ids are listed by accessor, looked up, and destroyed by id or accessor', async () => {
  const { credentials, write, ask, login } = await approleWorld();
  const one = await credentials('app', {}, { metadata: 'team=blue', ttl: '1h', cidr_list: '10.0.0.0/8' });
  const two = await credentials('app');
  const list = (query = {}) => ask('list', 'auth/approle/role/app/secret-id', { query });
  const accessors = [one.accessor, two.accessor].sort();
  assert.deepEqual((await list()).data, { keys: accessors });
  assert.deepEqual((await list({ after: accessors[0], limit: '5' })).data, { keys: [accessors[1]] });
  const shown = {
    cidr_list: ['10.0.0.0/8'],
    creation_time: '2024-01-01T00:00:00Z',
    expiration_time: '2024-01-01T01:00:00Z',
    last_updated_time: '2024-01-01T00:00:00Z',
    metadata: { team: 'blue' },
    secret_id_accessor: one.accessor,
    secret_id_num_uses: 0,
    secret_id_ttl: 3600,
    token_bound_cidrs: [],
  };
  const { secret_id: secretId } = one.login;
  assert.deepEqual((await write('role/app/secret-id/lookup', { secret_id: secretId })).data, shown);
  const accessor = { secret_id_accessor: one.accessor };
  assert.deepEqual((await write('role/app/secret-id-accessor/lookup', accessor)).data, shown);
  await write('role/other');
  assert.equal((await write('role/other/secret-id-accessor/lookup', accessor)).status, 404);

  assert.equal((await write('role/app/secret-id-accessor/destroy', accessor)).status, 204);
  assert.equal((await login(one.login)).status, 400);
  const gone = await write('role/app/secret-id-accessor/lookup', accessor);
  assert.deepEqual(
    [gone.status, gone.data['error']],
    [404, `failed to find accessor entry for secret_id_accessor: "${one.accessor}"`],
  );
  assert.equal((await write('role/app/secret-id-accessor/destroy', accessor)).status, 404);
  const destroy = () => write('role/app/secret-id/destroy', { secret_id: two.login.secret_id });
  assert.deepEqual([(await destroy()).status, (await destroy()).status], [204, 204]);
  assert.equal((await list()).status, 404);
});

test('a custom secret id can be registered only once until it expires', async () => {
  const { write, env, core, ask } = await approleWorld();
  await write('role/app');
  const own = { secret_id: 'made elsewhere' };
  assert.equal((await write('role/app/custom-secret-id', own)).data['secret_id'], 'made elsewhere');
  assert.deepEqual((await write('role/app/custom-secret-id', own)).errors, [
    'failed to store secret_id: SecretID is already registered',
  ]);
  const short = { secret_id: 'short', ttl: 60 };
  await write('role/app/custom-secret-id', short);
  env.clock.setNow(env.clock.now() + 60_000);
  assert.equal((await write('role/app/custom-secret-id', short)).status, 200);
  assert.equal(await runJobs(approleBackend, core), secretIdExpiry.intervalMs);
  assert.equal((await write('role/app/secret-id/lookup', short)).status, 200);
  const { data } = await ask('list', 'auth/approle/role/app/secret-id');
  assert.equal((data['keys'] as string[]).length, 2);
});

test('tidy responds at once, and deletes expired entries', async () => {
  const { credentials, write, ask, env } = await approleWorld();
  await credentials('app', { secret_id_ttl: 1 });
  env.clock.setNow(env.clock.now() + 1000);
  const { status, warnings } = await write('tidy/secret-id');
  assert.equal(status, 202);
  assert.match(warnings?.[0] ?? '', /^Tidy operation successfully started/);
  assert.equal((await ask('list', 'auth/approle/role/app/secret-id')).status, 404);
});

test('metadata is JSON or pairs, also in base64', () => {
  assert.deepEqual(parseMetadata('eyJhIjoi\nYmMifQ==\n'), { a: 'bc' });
  const expected = { team: 'blue', env: 'a=b' };
  for (const given of [
    '{"team":"blue","env":"a=b"}',
    'team=blue, env=a=b',
    btoa('{"team":"blue","env":"a=b"}'),
    btoa('team=blue,env=a=b'),
  ]) {
    assert.deepEqual({ ...parseMetadata(given) }, expected, given);
  }
  assert.deepEqual(parseMetadata(' '), {});
  for (const [given, text] of [
    ['team', /invalid <key,value> format/],
    ['team=', /key: "team" value: ""/],
    ['=blue', /key: "" value: "blue"/],
    ['{"team":""}', /invalid value for key "team"/],
    ['{"team":1}', /must be strings/],
    ['{"team"', /invalid JSON object/],
  ] as const) {
    assert.throws(() => parseMetadata(given), text, given);
  }
});

test('a secret ID that is destroyed through another role is refused, and still logs in', async () => {
  const { credentials, write, login } = await approleWorld();
  const [mine] = [await credentials('mine'), await credentials('other')];
  const { errors } = await write('role/other/secret-id/destroy', { secret_id: mine.login.secret_id });
  assert.match(String(errors), /belongs to another role/);
  assert.equal((await login(mine.login)).status, 200);
});

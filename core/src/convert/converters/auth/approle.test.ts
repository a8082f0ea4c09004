import assert from 'node:assert/strict';
import { createHash, createHmac } from 'node:crypto';
import { test } from 'node:test';
import { converted } from '../../../testing/convert/converted.ts';
import { TestSource } from '../../../testing/convert/source.ts';

const salted = (id: string) => createHash('sha256').update(`salt${id}`).digest('hex');
const hmac = (text: string) => createHmac('sha256', 'key').update(text).digest('hex');
const login = (secret_id: string) => ['update', 'auth/approle/login', { role_id: 'id', secret_id }] as const;

/** Creates a source with an AppRole mount and the role `web`. The accessor of a secret ID is `of-` and its text. */
function approle(role: object = {}) {
  const source = new TestSource();
  const mount = source.mount('auth/approle/', 'approle');
  mount.put('salt', 'salt');
  mount.put('role/web', {
    role_id: 'id',
    hmac_key: 'key',
    bind_secret_id: true,
    lower_case_role_name: true,
    ...role,
  });
  function add(text: string, fields: object = {}, roleName = 'web'): void {
    mount.put(`secret_id/${hmac(roleName)}/${hmac(text)}`, { secret_id_accessor: `of-${text}`, ...fields });
    mount.put(`accessor/${salted(`of-${text}`)}`, { secret_id_hmac: hmac(text) });
  }
  return { source, mount, add };
}

test('only the secret IDs that Vault would accept arrive', async (t) => {
  const { source, mount, add } = approle();
  add('live');
  add('expired', { expiration_time: '2001-01-01T00:00:00+01:00' });
  add('spent', { secret_id_num_uses: -1 });
  add('orphaned', {}, 'deleted');
  add('half-destroyed');
  mount.delete(`accessor/${salted('of-half-destroyed')}`);
  mount.put(`secret_id_local/${hmac('web')}/${hmac('misplaced')}`, { secret_id_accessor: 'local' });
  mount.put(`accessor_local/${salted('local')}`, {});
  const { call } = await converted(t, source);
  assert.deepEqual((await call('list', 'auth/approle/role/web/secret-id/')).at('data.keys'), ['of-live']);
  assert.equal((await call(...login('live'))).status, 200);
});

test('the lesser of the two stored use counts holds', async (t) => {
  const { source, add } = approle();
  add('old', { SecretIDNumUses: 1 });
  add('both', { SecretIDNumUses: 5, secret_id_num_uses: 1 });
  const { call } = await converted(t, source);
  for (const status of [200, 400]) {
    for (const text of ['old', 'both']) assert.equal((await call(...login(text))).status, status);
  }
});

test('a role from before names were lowercased has the secret IDs of its first spelling', async (t) => {
  const { source, mount, add } = approle({ lower_case_role_name: false });
  mount.put(`role_id/${salted('id')}`, { name: 'Web' });
  add('live', {}, 'Web');
  add('never-valid');
  const { call } = await converted(t, source);
  assert.equal((await call(...login('live'))).status, 200);
  assert.equal((await call(...login('never-valid'))).status, 400);
});

test('deprecated fields of a role keep their force', async (t) => {
  const old = {
    bound_cidr_list: '10.0.0.0/8, ::1/128',
    policies: ['a'],
    period: 9e15,
    token_type: 'service',
  };
  const { site } = await converted(t, approle({ ...old, secret_id_bound_cidrs: ['0.0.0.0/0'] }).source);
  const { at } = await site.read('auth/approle/role/web');
  assert.deepEqual(
    ['secret_id_bound_cidrs', 'token_policies', 'token_period', 'token_type'].map((name) =>
      at(`data.${name}`),
    ),
    [['10.0.0.0/8', '::1/128'], ['a'], 9e6, 'service'],
  );
});

test('an unknown restriction stops the restore, and excluding the role excludes its secret IDs', async (t) => {
  const { source, add } = approle();
  add('bound', { bound_host: 'a' });
  assert.match(
    (await converted(t, source)).blockers.join(),
    /^auth\/approle\/role\/web\/secret-id: .*bound_host/,
  );
  const { call } = await converted(t, source, { exclude: ['auth/approle/role/web'] });
  assert.equal((await call(...login('bound'))).status, 400);
});

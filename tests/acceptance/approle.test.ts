/** Logins after a promotion: machines keep their IDs and tokens, and a user that was locked out stays locked out. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failOver, startPair } from '../../tools/cluster/builder.ts';

test('roles, secret ids with their remaining uses, and tokens survive a promotion', async (t) => {
  const { a, b } = await startPair(t);
  await a.must('POST', 'sys/auth/approle', { type: 'approle' });
  const machines: { role_id: string; secret_id: string }[] = [];
  for (const local of [false, true]) {
    const role = `auth/approle/role/app-${local}`;
    await a.must('POST', role, { secret_id_num_uses: 3, local_secret_ids: local, token_ttl: '1h' });
    const { role_id } = await a.read(`${role}/role-id`);
    const { secret_id } = (await a.must('POST', `${role}/secret-id`, { metadata: 'team=blue' })).data;
    machines.push({ role_id, secret_id });
  }
  const login = (site: typeof a, ids: object) => site.tryLogin('auth/approle/login', { ...ids });
  const tokens = await Promise.all(
    machines.map(async (ids) => (await login(a, ids)).json.auth.client_token as string),
  );
  await failOver(a, b);

  for (const token of tokens) {
    const renewed = await b.must('POST', 'auth/token/renew-self', {}, { token });
    assert.deepEqual([renewed.auth.lease_duration, renewed.auth.metadata.team], [3600, 'blue']);
  }
  for (const ids of machines) {
    const statuses = [];
    for (let i = 0; i < 3; i++) statuses.push((await login(b, ids)).status);
    assert.deepEqual(statuses, [200, 200, 400], 'one of three uses was spent on the lost primary');
  }
});

test('a user that was locked out stays locked out on the promoted cluster, until it is unlocked', async (t) => {
  const { a, b } = await startPair(t);
  await a.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await a.must('POST', 'auth/userpass/users/ann', { password: 'right' });
  const login = async (site: typeof a, password: string) =>
    (await site.tryLogin('auth/userpass/login/ann', { password })).status;
  for (let i = 0; i < 5; i++) assert.equal(await login(a, 'wrong'), 400);
  await failOver(a, b);

  assert.equal(await login(b, 'right'), 403);
  const [mount] = (await b.read('sys/locked-users')).by_namespace[0].mount_accessors;
  assert.deepEqual(mount.alias_identifiers, ['ann']);
  await b.must('POST', `sys/locked-users/${mount.mount_accessor}/unlock/ann`, {});
  assert.equal(await login(b, 'right'), 200);
});

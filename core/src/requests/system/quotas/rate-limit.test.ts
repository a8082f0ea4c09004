import assert from 'node:assert/strict';
import { test } from 'node:test';
import { untilIdle } from '../../../base/testing/env.ts';
import { stage } from '../../../testing/stage.ts';

/** A node whose limits hold as soon as they are set. */
async function limited() {
  const { call, vault } = await stage();
  const set = async (name: string, body: Record<string, unknown>) => {
    const { status, json } = await call('update', `sys/quotas/${name}`, body);
    for (let n = 0; n < 200; n++) await untilIdle();
    return status === 204 ? 204 : json['errors'];
  };
  const read = async (path: string) => (await call('read', `sys/quotas/${path}`)).json['data'];
  return { call, vault, set, read };
}

const LIMIT = {
  block_interval: 0,
  group_by: 'ip',
  interval: 1,
  role: '',
  secondary_rate: 0,
  type: 'rate-limit',
};

test('a limit is set, shown, listed and deleted, and holds for its mount', async () => {
  const { call, vault, set, read } = await limited();
  assert.equal(await set('rate-limit/some', { rate: 1.4, path: 'cubbyhole', interval: '1h' }), 204);
  const shown = { ...LIMIT, inheritable: false, interval: 3600, name: 'some', path: 'cubbyhole/', rate: 1.4 };
  assert.deepEqual(await read('rate-limit/some'), shown);
  assert.deepEqual((await call('list', 'sys/quotas/rate-limit')).json['data'], { keys: ['some'] });
  assert.equal((await call('update', 'cubbyhole/a', { b: 'c' })).status, 204);
  const refused = await call('read', 'cubbyhole/a');
  assert.deepEqual(
    [refused.status, refused.json['errors']],
    [429, ['request path "cubbyhole/a": rate limit quota exceeded']],
  );
  assert.equal((await call('read', 'sys/mounts')).status, 200);
  assert.equal((await call('delete', 'sys/quotas/rate-limit/some')).status, 204);
  for (let n = 0; n < 200; n++) await untilIdle();
  assert.equal((await call('read', 'cubbyhole/a')).status, 200);
  assert.equal((await call('read', 'sys/quotas/rate-limit/some')).status, 404);
  await vault.close();
});

test('invalid limits are refused', async () => {
  const { vault, set } = await limited();
  assert.equal(await set('rate-limit/all', { rate: '500' }), 204);
  for (const [body, error] of [
    [{}, "'rate' is invalid"],
    [{ rate: 0 }, "'rate' is invalid"],
    [{ rate: 'many' }, "'rate' is invalid"],
    [{ rate: 1, path: 'nowhere/' }, 'invalid mount path "nowhere/"'],
    [{ rate: 1 }, 'quota rule with similar properties exists under the name "all"'],
    [
      { rate: 1, path: 'auth/token', role: 'x' },
      'Mount path "auth/token/" does not support use with role-based quotas',
    ],
    [
      { rate: 1, role: 'x' },
      'Mount path "" is not a valid auth method and therefore unsuitable for use with role-based quotas',
    ],
    [{ rate: 1, group_by: 'x' }, 'invalid grouping mode "x"'],
    [{ rate: 1, secondary_rate: 2 }, 'secondary rate is only valid when using entity-based grouping'],
    [{ rate: 1, group_by: 'entity_then_ip', secondary_rate: -2 }, "'secondary_rate' is invalid"],
  ] as const) {
    assert.deepEqual(await set('rate-limit/other', body), [error]);
  }
  await vault.close();
});

test('a limit moves with its mount, and is deleted with it', async () => {
  const { call, vault, set, read } = await limited();
  assert.equal((await call('update', 'sys/mounts/one', { type: 'kv' })).status, 204);
  assert.equal(await set('rate-limit/some', { rate: 500, path: 'one/a/*' }), 204);
  assert.equal((await call('update', 'sys/remount', { from: 'one', to: 'two' })).status, 200);
  assert.equal(Object(await read('rate-limit/some')).path, 'two/a/*');
  assert.equal((await call('delete', 'sys/mounts/two')).status, 204);
  assert.equal(await read('rate-limit/some'), undefined);
  await vault.close();
});

test("the quota configuration has Vault's defaults until it is set", async () => {
  const { vault, set, read } = await limited();
  const settings = { enable_rate_limit_audit_logging: false, enable_rate_limit_response_headers: false };
  const { rate_limit_exempt_paths: exempt, ...others } = Object(await read('config'));
  assert.deepEqual([others, exempt.includes('sys/unseal')], [settings, true]);
  const own = { enable_rate_limit_audit_logging: true, rate_limit_exempt_paths: ['/sys/mounts*', ''] };
  assert.equal(await set('config', own), 204);
  assert.deepEqual(await read('config'), { ...settings, ...own, rate_limit_exempt_paths: ['sys/mounts'] });
  await vault.close();
});

test('absolute exempt paths are not counted either', async () => {
  const { call, set, read } = await limited();
  await set('config', { absolute_rate_limit_exempt_paths: ['cubbyhole/free'] });
  assert.deepEqual(await read('config'), {
    absolute_rate_limit_exempt_paths: ['cubbyhole/free'],
    enable_rate_limit_audit_logging: false,
    enable_rate_limit_response_headers: false,
    rate_limit_exempt_paths: [],
  });
  await set('rate-limit/some', { rate: 1, path: 'cubbyhole', interval: '1h', group_by: 'ip' });
  const statuses = [];
  for (const name of ['a', 'free', 'free', 'a'])
    statuses.push((await call('read', `cubbyhole/${name}`)).status);
  assert.deepEqual(statuses, [404, 404, 404, 429]);
});

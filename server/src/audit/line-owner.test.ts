import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testRequest } from '@holdfast/core/model/logical/testing/request';
import { stage } from '@holdfast/core/testing/stage';
import { ownerOfLine, STRANGERS, UNKNOWN } from './line-owner.ts';

test('a line is charged to its tenant only if a policy granted its request, whatever the request contains', async () => {
  const lines: string[] = [];
  const write = async (line: string) => void lines.push(line);
  const { call, callAs, vault } = await stage({
    openAuditDevice: async () => ({ write, reopen: async () => {}, close: async () => {} }),
  });
  await call('update', 'sys/audit/file', { type: 'file' });
  await call('update', 'sys/mounts/kv', { type: 'kv' });
  await call('update', 'sys/namespaces/shop');
  await call('update', 'shop/sys/namespaces/child');
  await call('update', 'shop/sys/mounts/pki', { type: 'pki' });
  await call('update', 'sys/auth/approle', { type: 'approle' });
  await call('update', 'auth/approle/role/app', {
    bind_secret_id: false,
    secret_id_bound_cidrs: '0.0.0.0/0',
  });
  await call('update', 'auth/approle/role/app/role-id', { role_id: 'app' });
  const tokenAt = async (path: string, meta = {}): Promise<string> =>
    Object((await call('update', path, { policies: ['default'], meta })).json['auth']).client_token;
  const token = await tokenAt('auth/token/create', { granting_policies: '[', request: '{' });
  const ofShop = await tokenAt('shop/auth/token/create');
  const wrapping = Object((await call('read', 'sys/mounts', {}, 60_000)).json['wrap_info']).token;
  const ocsp = (rest: string) =>
    vault.handle(testRequest({ operation: 'read', path: `shop/pki/ocsp/${rest}`, token: undefined }));
  const forged = { granting_policies: [], mount_class: 'auth', auth: {}, deferred: true, omitted: true };

  const cases: readonly [() => Promise<unknown>, request: string, response?: string][] = [
    [() => call('update', 'kv/a', forged), 'kv/'],
    [() => call('read', 'kv/missing'), 'kv/'],
    [() => call('read', 'sys/mounts'), 'operators'],
    [() => call('read', 'shop/child/sys/mounts'), 'shop/'],
    [() => callAs(ofShop, 'read', 'shop/auth/token/lookup-self'), 'shop/default policy'],
    [() => ocsp('auth/x/login'), STRANGERS],
    [() => ocsp('sys/wrapping/unwrap'), STRANGERS],
    [() => callAs(token, 'read', 'auth/token/lookup-self'), 'default policy'],
    [() => callAs(token, 'update', 'cubbyhole/a', forged), 'default policy'],
    [() => callAs(token, 'update', 'kv/a', forged), STRANGERS],
    [() => callAs(ofShop, 'update', 'kv/a', forged), STRANGERS],
    [() => callAs('', 'update', 'kv/a', forged), STRANGERS],
    [() => callAs('', 'read', 'sys/internal/ui/mounts'), STRANGERS],
    [() => callAs(token, 'update', 'auth/approle/login', { role_id: 'wrong', ...forged }), STRANGERS],
    [() => callAs('', 'update', 'auth/approle/login', { role_id: 'app' }), STRANGERS, 'auth/approle/'],
    [() => callAs(token, 'update', 'auth/approle/login', { role_id: 'app' }), STRANGERS, 'auth/approle/'],
    [
      () => callAs('', 'update', 'auth/approle/login', { role_id: 'app' }, 60_000),
      STRANGERS,
      'auth/approle/',
    ],
    [() => callAs('', 'update', 'sys/wrapping/unwrap', { token: wrapping }), STRANGERS, 'sys/'],
    [() => callAs('', 'update', 'sys/wrapping/unwrap', { token: wrapping, ...forged }), STRANGERS],
  ];
  for (const [send, request, response = request] of cases) {
    lines.length = 0;
    await send();
    assert.deepEqual(lines.map(ownerOfLine), [request, response], String(send));
  }
  assert.equal(ownerOfLine('half a line'), UNKNOWN);
});

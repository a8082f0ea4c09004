/** Leases, and the counting of uses, through the whole pipeline over a real ledger. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { BACKENDS } from '../../../backends/backends.ts';
import { accountServer, accountsBackend } from '../../../backends/engines/testing/accounts.ts';
import { putSecretLease } from '../../../model/leases/lease.ts';
import { storedLease } from '../../../model/leases/lookup.ts';
import { registerLease } from '../../../model/leases/register.ts';
import { expireDue } from '../../../model/leases/testing/expire.ts';
import { SECRET } from '../../../model/leases/testing/world.ts';
import type { AnyJson } from '../../../model/logical/testing/request.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { lookupToken } from '../../../model/tokens/lookup.ts';
import { tokenDeps } from '../../kernel/core.ts';
import { flatClientOf, openNode } from '../testing/system-node.ts';

async function leaseNode() {
  const backends = [...BACKENDS, accountsBackend];
  const { node, rootToken } = await openNode({}, [], { backends, outside: accountServer() });
  const client = flatClientOf<AnyJson>(node, rootToken);
  const ask = (operation: OperationName, path: string, body = {}, token = rootToken) =>
    client(operation, path, { token, body });
  async function query(path: string, query: Record<string, string>) {
    const { status, data } = await client('read', path, { query });
    return { status, data };
  }
  const create = async (body: object): Promise<{ token: string; lease: string }> => {
    const { auth } = await ask('update', 'auth/token/create', body);
    const { keys } = (await ask('list', 'sys/leases/lookup/auth/token/create/')).data;
    for (const key of keys) {
      const { data } = await ask('update', 'auth/token/lookup', { token: auth.client_token });
      const lease = `auth/token/create/${key}`;
      const shown = await ask('update', 'sys/leases/lookup', { lease_id: lease });
      if (shown.data?.expire_time === data?.expire_time) return { token: auth.client_token, lease };
    }
    return assert.fail('no lease');
  };
  const alive = async (token: string) =>
    (await ask('read', 'auth/token/lookup-self', {}, token)).status === 200;
  /** A lease as engines register it. */
  const secret = () =>
    node.core.store.transact(async (tx) => {
      const token = await lookupToken(tx, tokenDeps(node.core), rootToken);
      const found = await findMount(tx, 'database/');
      const lease = await registerLease(tx, tokenDeps(node.core), {
        ...SECRET,
        mountType: 'accounts',
        storage: found ? mountPrefix(found.mount) : 'shared/logical/gone/',
        token: token ?? assert.fail('no root token'),
      });
      return lease.id;
    });
  return { ...node, ask, query, create, alive, rootToken, secret };
}

test('twenty-five requests at once with a token of ten uses: exactly ten are let in', async () => {
  const { ask, rootToken } = await leaseNode();
  const made = await ask('update', 'auth/token/create', { policies: ['default'], num_uses: 10 }, rootToken);
  const token = made.auth.client_token;
  const answers = await Promise.all(
    Array.from({ length: 25 }, () => ask('read', 'auth/token/lookup-self', {}, token)),
  );
  assert.deepEqual(
    [200, 403].map((status) => answers.filter((answer) => answer.status === status).length),
    [10, 15],
  );
});

test('the lease of a token is listed, shown and not renewed here', async () => {
  const { ask, create } = await leaseNode();
  const { lease } = await create({ policies: ['default'], ttl: '1h' });
  const { data } = await ask('update', 'sys/leases/lookup', { lease_id: lease });
  assert.deepEqual(data, {
    id: lease,
    issue_time: '2024-01-01T00:00:00Z',
    expire_time: '2024-01-01T01:00:00Z',
    last_renewal: null,
    renewable: true,
    ttl: 3600,
    path: 'auth/token/create',
  });
  assert.deepEqual((await ask('list', 'sys/leases/lookup')).data, { keys: ['auth/'] });
  const renewed = await ask('update', 'sys/leases/renew', { lease_id: lease });
  assert.deepEqual(
    [renewed.status, renewed.errors],
    [400, ['tokens cannot be renewed through this endpoint']],
  );
});

test('status and error text for missing or unknown leases', async () => {
  const { ask } = await leaseNode();
  const rows: [path: string, body: object, status: number, text: string | undefined][] = [
    ['sys/leases/lookup', {}, 400, 'lease_id must be specified'],
    ['sys/leases/lookup', { lease_id: 'none' }, 400, 'invalid lease'],
    ['sys/leases/renew', {}, 400, 'lease_id must be specified'],
    ['sys/leases/renew', { lease_id: 'none' }, 400, 'lease not found'],
    ['sys/renew/a/b', {}, 400, 'lease not found'],
    ['sys/leases/revoke', {}, 400, 'lease_id must be specified'],
    ['sys/leases/revoke', { lease_id: 'none' }, 204, undefined],
    ['sys/leases/revoke/a/b', { sync: false }, 202, undefined],
    ['sys/leases/revoke-prefix/none', {}, 204, undefined],
    ['sys/leases/revoke-prefix/none', { sync: false }, 202, undefined],
    ['sys/leases/revoke-force/none', {}, 204, undefined],
  ];
  for (const [path, body, status, text] of rows) {
    const answer = await ask('update', path, body);
    assert.equal(answer.status, status, `${path} ${JSON.stringify(answer)}`);
    if (text !== undefined) assert.deepEqual(answer.errors, [text], path);
  }
  assert.equal((await ask('list', 'sys/leases/lookup/none')).status, 404);
});

test('revoking a lease of a token ends the token, by each of the paths', async () => {
  const node = await leaseNode();
  const ways: [path: (lease: string) => string, body: (lease: string) => object][] = [
    [() => 'sys/leases/revoke', (lease_id) => ({ lease_id })],
    [() => 'sys/leases/revoke', (lease_id) => ({ lease_id })],
    [(lease) => `sys/leases/revoke/${lease}`, () => ({})],
    [() => 'sys/revoke', (lease_id) => ({ lease_id })],
    [(lease) => `sys/revoke/${lease}`, () => ({ sync: true })],
    [() => 'sys/leases/revoke-prefix/auth/token/create', () => ({ sync: false })],
    [() => 'sys/revoke-prefix/auth/token/create', () => ({})],
    [(lease) => `sys/leases/revoke-force/${lease}`, () => ({})],
    [() => 'sys/revoke-force/auth/token', () => ({})],
  ];
  for (const [index, [path, body]] of ways.entries()) {
    const { token, lease } = await node.create({ policies: ['default'], ttl: `${index + 1}h` });
    assert.ok(await node.alive(token));
    const { status } = await node.ask('update', path(lease), body(lease));
    assert.ok(status === 204 || status === 202);
    assert.ok(!(await node.alive(token)), path(lease));
  }
});

test('a secret lease is renewed with the envelope fields of Vault, and revoked', async () => {
  const { ask, secret } = await leaseNode();
  await ask('update', 'sys/mounts/database', { type: 'accounts' });
  const id = await secret();
  for (const path of ['sys/leases/renew', 'sys/renew']) {
    const answer = await ask('update', path, { lease_id: id, increment: '30m' });
    assert.deepEqual(
      [answer.status, answer.lease_id, answer.lease_duration, answer.renewable, answer.data],
      [200, id, 1800, true, null],
    );
  }
  const looked = await ask('update', 'sys/leases/lookup', { lease_id: id });
  assert.equal(looked.data?.last_renewal, '2024-01-01T00:00:00Z');
  assert.equal((await ask('update', `sys/leases/renew/${id}`)).status, 200);
  await ask('update', 'sys/leases/revoke', { lease_id: id, sync: true });
  assert.equal((await ask('update', 'sys/leases/lookup', { lease_id: id })).status, 400);
});

test('prefixes, listings and counts need sudo', async () => {
  const { ask, tokenWith } = await leaseNode();
  const token = await tokenWith('path "sys/*" { capabilities = ["create", "read", "update", "list"] }');
  const rows: ['update' | 'list' | 'read', string][] = [
    ['update', 'sys/leases/revoke-prefix/a'],
    ['update', 'sys/leases/revoke-force/a'],
    ['update', 'sys/revoke-prefix/a'],
    ['update', 'sys/revoke-force/a'],
    ['list', 'sys/leases/lookup'],
    ['list', 'sys/leases/lookup/auth'],
    ['read', 'sys/leases'],
  ];
  for (const [operation, path] of rows)
    assert.equal((await ask(operation, path, {}, token)).status, 403, path);
});

test('irrevocable leases: none, and only that type', async () => {
  const node = await leaseNode();
  const count = await node.ask('read', 'sys/leases/count');
  assert.equal(count.status, 404);
  const { query } = node;
  assert.deepEqual(await query('sys/leases/count', { type: 'irrevocable' }), {
    status: 200,
    data: { lease_count: 0, counts: {} },
  });
  assert.deepEqual(await query('sys/leases', { type: 'irrevocable', limit: 'none' }), {
    status: 200,
    data: { lease_count: 0, leases: [] },
  });
  assert.equal((await query('sys/leases', { type: 'irrevocable', limit: '0' })).status, 400);
});

test('a secret is renewed within the limits of its mount, and ends with it', async () => {
  const { ask, secret, core } = await leaseNode();
  await ask('update', 'sys/mounts/database', { type: 'accounts', config: { max_lease_ttl: '2h' } });
  const id = await secret();
  const renewed = await ask('update', 'sys/leases/renew', { lease_id: id, increment: '10h' });
  assert.equal(renewed.lease_duration, 7200);
  assert.equal((await ask('delete', 'sys/mounts/database')).status, 204);
  await expireDue(core.store, tokenDeps(core));
  assert.equal((await ask('update', 'sys/leases/lookup', { lease_id: id })).status, 400);
});

test('irrevocable leases are shown with their mounts and errors, and counted by mount', async () => {
  const node = await leaseNode();
  await node.ask('update', 'sys/mounts/database', { type: 'kv' });
  const { data: mount } = await node.ask('read', 'sys/mounts/database');
  const ids = [await node.secret(), await node.secret(), await node.secret()].sort();
  await node.core.store.transact(async (tx) => {
    for (const [i, id] of ids.entries()) {
      const lease = await storedLease(tx, id);
      assert.ok(lease?.kind === 'secret');
      const storage = i === 2 ? 'shared/logical/gone/' : lease.storage;
      putSecretLease(tx, { ...lease, storage, irrevocable: true, revokeError: `away ${i}` }, lease);
    }
  });
  const { query } = node;
  const rows = ids.map((lease_id, i) => ({
    lease_id,
    mount_id: i === 2 ? '' : mount?.accessor,
    error: `away ${i}`,
  }));
  for (const [limit, count] of [
    ['none', 3],
    ['NONE', 3],
    ['', 3],
    ['2', 2],
    ['99999999', 3],
  ] as const) {
    assert.deepEqual(
      (await query('sys/leases', { type: 'Irrevocable', limit })).data,
      { lease_count: count, leases: rows.slice(0, count) },
      limit,
    );
  }
  for (const limit of ['0', '-1', 'x', '1.5']) {
    assert.equal((await query('sys/leases', { type: 'irrevocable', limit })).status, 400, limit);
  }
  assert.deepEqual((await query('sys/leases/count', { type: 'irrevocable' })).data, {
    lease_count: 3,
    counts: { [String(mount?.accessor)]: 2, '': 1 },
  });
  const shown = await node.ask('update', 'sys/leases/lookup', { lease_id: ids[0] });
  assert.deepEqual([shown.data?.revoke_error, shown.data?.renewable], ['away 0', false]);
});

test('tidy starts, and the expiry job ends it', async () => {
  const { ask, core } = await leaseNode();
  assert.equal((await ask('update', 'sys/leases/tidy')).status, 202);
  assert.equal((await ask('update', 'sys/leases/tidy')).status, 200);
  while ((await expireDue(core.store, tokenDeps(core))) > 0);
  assert.equal((await ask('update', 'sys/leases/tidy')).status, 202);
});

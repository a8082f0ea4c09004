/** How the request pipeline handles unusual requests and responses. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { BACKENDS } from '../../backends/backends.ts';
import { Memory } from '../../base/memory.ts';
import { Refusal } from '../../base/refusal.ts';
import { testEnv } from '../../base/testing/env.ts';
import { newEntity, saveEntity } from '../../model/identity/entity.ts';
import { getLease } from '../../model/leases/lookup.ts';
import { callerOf } from '../../model/logical/caller.ts';
import { route } from '../../model/logical/context.ts';
import { findMount, storeMount } from '../../model/mounts/table.ts';
import { createToken, ROOT_TOKEN } from '../../model/tokens/create.ts';
import { lookupToken } from '../../model/tokens/lookup.ts';
import { tokenDeps } from '../kernel/core.ts';
import { ANY_PATH } from '../kernel/testing/call.ts';
import { auditTo, openNode, type RequestOptions } from './testing/system-node.ts';

/** A stub engine whose responses the pipeline has to handle. */
const { update } = ANY_PATH.operations;
const answers = { ...ANY_PATH, operations: { read: update, update, list: update } };

const engine = route(answers, {
  async read({ fields }) {
    if (fields.path === 'creds') {
      const lease = { ttlMs: 90_500, maxTtlMs: 100_000, renewable: true, internal: { user: 'v-1' } };
      return { data: { user: 'v-1' }, lease };
    }
    if (fields.path === 'crash') throw new Error('the password is hunter2');
    if (fields.path === 'sealed') return { data: { a: 1 }, wrap: { ttlMs: 30_000, format: 'token' } };
    return {};
  },
  async update({ fields }) {
    return fields.path === 'warned' ? { status: 204, warnings: ['careful'] } : {};
  },
  list: async ({ fields }) => ({ data: { keys: fields.path === 'some' ? ['a'] : [] } }),
});

async function node() {
  // An engine without a revoker gives no lease.
  const secrets = { revoke: async () => undefined };
  const backends = BACKENDS.map((backend) => (backend.name === 'kv' ? { ...backend, secrets } : backend));
  const { node: made, ask, write } = await openNode({}, [engine], { backends });
  const lines: { type: string; request: { operation: string; path: string } }[] = [];
  await auditTo(made, async (line) => void lines.push(JSON.parse(line)));

  await write('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  await write('sys/mounts/engine', { type: 'kv' });
  return { ...made, ask, write, lines };
}

test('a secret with a lease gets one that ends with the token that asked', async () => {
  const { ask, core, barrier, tokenWith } = await node();
  const token = await tokenWith('path "engine/*" { capabilities = ["read"] }');
  const { body } = await ask('read', 'engine/creds', { token });
  assert.deepEqual(
    [body.lease_duration, body.renewable, body.data, body.mount_type],
    [90, true, { user: 'v-1' }, 'kv'],
  );
  const deps = tokenDeps(core);
  const owner = await barrier.read((tx) => lookupToken(tx, deps, token));
  const lease = await barrier.read((tx) => getLease(tx, deps, body.lease_id));
  assert.ok(lease?.kind === 'secret');
  assert.match(lease.id, /^engine\/creds\/[0-9A-Za-z]{24}$/);
  assert.partialDeepStrictEqual(lease, {
    path: 'engine/creds',
    mountPath: 'engine/',
    mountType: 'kv',
    tokenId: owner?.id,
    ttlMs: 90_500,
    maxTtlMs: 100_000,
    renewable: true,
  });
  assert.deepEqual(lease.internal, { user: 'v-1' });
});

test('an empty response is a 204, or for a read or an empty LIST a 404 without errors', async () => {
  const { ask } = await node();
  const got = async (operation: OperationName, path: string) => {
    const { status, body } = await ask(operation, path);
    return [status, typeof body === 'object' ? (body.errors ?? body.data) : body];
  };
  assert.deepEqual(await got('read', 'engine/nothing'), [404, []]);
  assert.deepEqual(await got('list', 'engine/none/'), [404, []]);
  assert.deepEqual(await got('list', 'engine/some/'), [200, { keys: ['a'] }]);
  assert.deepEqual(await got('update', 'engine/nothing'), [204, '']);
  assert.deepEqual(await got('update', 'engine/warned'), [204, '']);
});

test('an internal error reveals nothing to the client', async () => {
  const { ask, env } = await node();
  const { status, body } = await ask('read', 'engine/crash');
  assert.deepEqual([status, body.errors], [500, ['internal error']]);
  assert.ok(env.log.lines.some((line) => line.message === 'request failed'));
});

test('a write to a folder path is refused', async () => {
  const { ask } = await node();
  for (const operation of ['update', 'patch'] as const) {
    for (const path of ['secret/data/a/', 'engine/a/', 'sys/mounts/new/']) {
      const { status, body } = await ask(operation, path, { body: { data: {} } });
      assert.deepEqual([status, body.errors], [400, ["cannot write to a path ending in '/'"]], path);
    }
  }
});

test("a policy's parameter constraints also apply to query parameters", async () => {
  const { ask, write, tokenWith } = await node();
  for (const n of [1, 2]) await write('secret/data/a', { data: { n } });
  const token = await tokenWith(`
    path "secret/data/a" { capabilities = ["read"] denied_parameters = { "version" = ["1"] } }
    path "secret/metadata/a" { capabilities = ["read"] required_parameters = ["why"] }`);
  const read = async (path: string, query = {}) => (await ask('read', path, { token, query })).status;
  assert.equal(await read('secret/data/a'), 200);
  assert.equal(await read('secret/data/a', { version: '2' }), 200);
  assert.equal(await read('secret/data/a', { version: '1' }), 403);
  assert.equal(await read('secret/data/a', { Version: '1' }), 403);
  assert.equal(await read('secret/metadata/a'), 403);
  assert.equal(await read('secret/metadata/a', { why: 'audit' }), 200);
});

test("the holder of a wrapping token learns the wrapped token's accessor", async () => {
  const { ask, write } = await node();
  const { body } = await ask('update', 'auth/token/create', { wrapTtlMs: 60_000 });
  assert.equal(body.auth, null);
  const { wrapped_accessor: accessor, token } = body.wrap_info;
  const unwrapped = await write('sys/wrapping/unwrap', { token });
  assert.equal(unwrapped.body.auth.accessor, accessor);
  const plain = await ask('read', 'sys/mounts', { wrapTtlMs: 60_000 });
  assert.equal('wrapped_accessor' in plain.body.wrap_info, false);
});

test('every operation is audited before it runs and before it responds', async () => {
  const { ask, write, lines } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  const calls: [OperationName, string, RequestOptions, number][] = [
    ['update', 'secret/data/a', { body: { data: {} } }, 200],
    ['patch', 'secret/data/a', { body: { data: {} } }, 200],
    ['read', 'secret/data/a', {}, 200],
    ['list', 'secret/metadata/', {}, 200],
    ['delete', 'secret/data/a', {}, 204],
    ['read', 'secret/data/none', {}, 404],
    ['update', 'auth/token/lookup', { token: 'hvs.nobody' }, 403],
  ];
  for (const [operation, path, asked, status] of calls) {
    lines.length = 0;
    assert.equal((await ask(operation, path, asked)).status, status, `${operation} ${path}`);
    // The first write creates the entry, and the line names the capability that was checked.
    const logged = operation === 'update' && path === 'secret/data/a' ? 'create' : operation;
    assert.deepEqual(
      lines.map(({ type, request }) => [type, request.operation, request.path]),
      ['request', 'response'].map((type) => [type, logged, path]),
    );
  }
});

test('a response that no audit device logged is withheld, though its work is done', async () => {
  const { ask, write, core } = await node();
  await write('secret/data/a', { data: { n: 1 } });
  const { audit } = core;
  const full = {
    ...audit,
    request: async () => undefined,
    response: async () => {
      throw new Refusal(500, 'disk full');
    },
  };
  Object.assign(core, { audit: full });
  const written = await write('secret/data/a', { data: { n: 2 } });
  assert.deepEqual([written.status, written.body.data], [500, undefined]);
  for (const path of ['secret/data/a', 'secret/data/none', 'sys/mounts']) {
    const { status, body } = await ask('read', path);
    assert.deepEqual([status, body.data], [500, undefined], path);
  }
  Object.assign(core, { audit });
  const { data } = (await ask('read', 'secret/data/a')).body;
  assert.deepEqual(data.data, { n: 2 });
});

test('a response that must be wrapped is wrapped as it specifies, and for no longer than the client asks', async () => {
  const { ask } = await node();
  for (const [wrapTtlMs, ttl] of [
    [undefined, 30],
    [60_000, 30],
    [10_000, 10],
  ] as const) {
    const { body } = await ask('read', 'engine/sealed', {
      ...(wrapTtlMs !== undefined && { wrapTtlMs }),
      wrapFormat: 'jwt',
    });
    assert.equal(body.data, null);
    assert.equal(body.wrap_info.ttl, ttl);
    assert.match(body.wrap_info.token, /^hvs\./);
  }
});

test('a command about the node itself spends a token use', async () => {
  const { ask, write, stepDowns } = await node();
  await write('sys/policies/acl/op', {
    policy: 'path "sys/step-down" { capabilities = ["update", "sudo"] }',
  });
  const { body } = await write('auth/token/create', { policies: ['op'], num_uses: 2 });
  const { client_token: token } = body.auth;
  const statuses: number[] = [];
  for (let i = 0; i < 3; i++) statuses.push((await ask('update', 'sys/step-down', { token })).status);
  assert.deepEqual([statuses, stepDowns()], [[204, 204, 403], 2]);
});

test('a DR operation is authorized by the token in its body, else by that of the request, and logged before it runs', async () => {
  const { ask, become, core } = await node();
  const recorded: (string | undefined)[] = [];
  let full = false;
  const localRecord: typeof core.audit.localRecord = async ({ request }) => {
    if (full) throw new Error('disk full');
    recorded.push(request.path);
  };
  Object.assign(core, { audit: { ...core.audit, localRecord } });
  become('dr-secondary');
  const path = 'sys/replication/dr/secondary/config/reload/license';
  const reload = async (token: string, dr_operation_token?: string) =>
    (await ask('update', path, { token, body: { ...(dr_operation_token && { dr_operation_token }) } }))
      .status;
  assert.equal(await reload('wrong', 'batch-dr-token'), 204);
  assert.equal(await reload('batch-dr-token'), 204);
  assert.equal(await reload('batch-dr-token', 'wrong'), 403);
  assert.equal(await reload('wrong'), 403);
  assert.deepEqual(recorded, [path, path]);
  full = true;
  const { status, body } = await ask('update', path, { token: 'batch-dr-token' });
  assert.deepEqual(
    [status, body.errors],
    [500, ['internal error: no record of the operation could be written, so it was not run']],
  );
});

test('a token without identity policies does not get those of its entity', async () => {
  const { core, barrier } = await node();
  const deps = tokenDeps(core);
  const caller = await barrier.transact(async (tx) => {
    const entity = { ...newEntity(core.env, 'ann'), policies: ['of-ann'] };
    await saveEntity(tx, entity, undefined);
    const spec = { ...ROOT_TOKEN, policies: ['own'], ttlMs: 60_000, entityId: entity.id };
    const [plain, bare] = [
      await createToken(tx, deps, spec),
      await createToken(tx, deps, { ...spec, noIdentityPolicies: true }),
    ];
    return [
      await callerOf(tx, new Memory(), plain.entry, plain.text, testEnv()),
      await callerOf(tx, new Memory(), bare.entry, bare.text, testEnv()),
    ];
  });
  assert.deepEqual(
    caller.map(({ policies }) => policies),
    [['own', 'of-ann'], ['own']],
  );
});

test('an endpoint that checks the token itself spends a use', async () => {
  const { ask, write } = await node();
  await write('sys/policies/acl/ha', { policy: 'path "sys/ha-status" { capabilities = ["read"] }' });
  const { body } = await write('auth/token/create', { policies: ['ha'], num_uses: 2 });
  const { client_token: token } = body.auth;
  const statuses: number[] = [];
  for (let i = 0; i < 3; i++) statuses.push((await ask('read', 'sys/ha-status', { token })).status);
  assert.deepEqual(statuses, [200, 200, 403]);
});

test('fields that a listener redacts are empty in status responses, and only there', async () => {
  const { ask } = await node();
  const redacted = ['version', 'build_date', 'cluster_name', 'leader_address'];
  for (const path of ['sys/health', 'sys/seal-status', 'sys/leader']) {
    const plain = (await ask('read', path)).body;
    const shown = (await ask('read', path, { redacted })).body;
    assert.deepEqual(Object.keys(shown), Object.keys(plain));
    for (const [name, value] of Object.entries(plain)) {
      assert.deepEqual(shown[name], redacted.includes(name) ? '' : value, `${path} ${name}`);
    }
  }
});

test('a mount whose type this version does not know behaves like a missing one', async () => {
  const { ask, core } = await node();
  await core.store.transact(async (tx) => {
    const found = await findMount(tx, 'engine/a');
    assert.ok(found !== undefined);
    await storeMount(tx, { ...found.mount, type: 'of-tomorrow' });
  });
  const { status, body } = await ask('read', 'engine/a');
  assert.deepEqual([status, body.errors], [404, ['no handler for route "engine/a". route entry not found.']]);
});

/** Tests the guarantees of the request pipeline for any endpoint, over a real ledger, where transactions do conflict. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Store, Tx } from '../../storage/barrier/store.ts';
import { auditTo, openNode, type RequestOptions } from './testing/system-node.ts';

async function node() {
  const { node: made, ask, write } = await openNode();
  const { barrier, core } = made;
  const lines: string[] = [];
  /** Runs once in the next transaction of a request: before its steps, or after them and before its commit. */
  let meanwhile: { readonly when: 'before' | 'behind'; readonly act: () => Promise<unknown> } | undefined;
  const happens = async (when: 'before' | 'behind') => {
    if (meanwhile?.when !== when) return;
    const { act } = meanwhile;
    meanwhile = undefined;
    await act();
  };
  const store: Store = {
    read: (work) => barrier.read(work),
    async transact<T>(work: (tx: Tx) => Promise<T>): Promise<T> {
      await happens('before');
      return barrier.transact(async (tx) => {
        const result = await work(tx);
        await happens('behind');
        return result;
      });
    },
  };
  await auditTo(made, async (line) => void lines.push(line));
  Object.assign(core, { store });

  await write('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  return {
    ...made,
    ask,
    write,
    lines,
    create: async (body: Record<string, unknown>, path = 'auth/token/create') =>
      (await write(path, body)).body.auth.client_token,
    during(when: 'before' | 'behind', act: () => Promise<unknown>) {
      meanwhile = { when, act };
    },
  };
}

test('a request that is retried after a conflict leaves one audit line of each kind, and one version', async () => {
  const { write, lines, during } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  const before = lines.length;
  during('behind', () => write('secret/data/a', { data: { by: 'other' } }));
  const { body } = await write('secret/data/a', { data: { by: 'me' }, options: {} });
  assert.equal(body.data.version, 2, 'the other one came first');
  const types = lines.slice(before).map((line) => JSON.parse(line).type);
  assert.deepEqual(types.sort(), ['request', 'request', 'response', 'response']);
});

test('a retried request has the warnings of its last attempt', async () => {
  const { write, during } = await node();
  during('behind', () => write('sys/policies/acl/one', { policy: 'path "x" {}' }));
  const { body } = await write('auth/token/create', { policies: ['one', 'two'] });
  assert.deepEqual(body.warnings, ['Policy "two" does not exist']);
});

test('a request whose mount is replaced in flight reaches neither the old one nor the new one', async () => {
  const { ask, write, during } = await node();
  await write('secret/data/a', { data: { old: 1 } });
  during('before', async () => {
    await ask('delete', 'sys/mounts/secret');
    await write('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  });
  assert.equal((await write('secret/data/b', { data: { late: 1 } })).status, 404);
  assert.equal((await ask('read', 'secret/data/b')).status, 404);
});

test('a refused request consumes a token use, even the last one', async () => {
  const { ask, create } = await node();
  const token = await create({ policies: ['default'], num_uses: 2 });
  for (const path of ['secret/data/a', 'sys/mounts']) {
    assert.equal((await ask('read', path, { token })).status, 403);
  }
  assert.equal((await ask('read', 'auth/token/lookup-self', { token })).status, 403);
});

test('a token bound to CIDR ranges is refused from outside of them', async () => {
  const { ask, write, create } = await node();
  await write('auth/token/roles/here', { token_bound_cidrs: ['10.0.0.0/8'] });
  const token = await create({ policies: ['default'] }, 'auth/token/create/here');
  const self = async (remoteAddress: string) =>
    (await ask('read', 'auth/token/lookup-self', { token, remoteAddress })).status;
  assert.equal(await self('10.1.2.3'), 200);
  assert.equal(await self('192.0.2.1'), 403);
});

test('only callers whose policies cover a path learn that it does not exist', async () => {
  const { ask, create } = await node();
  const token = await create({ policies: ['default'] });
  for (const path of ['nowhere/a', 'sys/nothing', 'secret/nothing/at/all']) {
    const [root, other] = [await ask('read', path), await ask('read', path, { token })];
    assert.equal(root.status, 404, path);
    assert.equal(other.status, 403, path);
  }
});

test('help requires an active node', async () => {
  const { ask, become } = await node();
  const help = () => ask('read', 'sys/mounts', { query: { help: '1' } });
  assert.equal((await help()).status, 200);
  become('dr-secondary');
  assert.equal((await help()).status, 400);
  become('fenced');
  assert.equal((await help()).status, 503);
});

test('a wrapping TTL is a second or more', async () => {
  const { ask } = await node();
  const wrapped = async (wrapTtlMs: number) => (await ask('read', 'sys/mounts', { wrapTtlMs })).status;
  assert.equal(await wrapped(999), 400);
  assert.equal(await wrapped(1000), 200);
});

test('R25: requests for an unknown path or for help are audited before their response', async () => {
  const { ask, write, create, lines } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  const token = await create({ policies: ['default'] });
  const rows: [path: string, asked: RequestOptions, status: number, mount: string | undefined][] = [
    ['nowhere/a', {}, 404, undefined],
    ['nowhere/a', { token }, 403, undefined],
    ['nowhere/a', { token: 'hvs.nobody' }, 403, undefined],
    ['sys/nothing', {}, 404, 'sys/'],
    ['secret/data/a', { query: { help: '1' }, token }, 200, 'secret/'],
    ['secret/config', { token }, 403, 'secret/'],
    ['nowhere/a', { query: { help: '1' }, token }, 404, undefined],
    ['secret/data/a', { query: { help: '1' }, token: 'hvs.nobody' }, 403, 'secret/'],
  ];
  for (const [path, asked, status, mount] of rows) {
    const before = lines.length;
    assert.equal((await ask('read', path, asked)).status, status, path);
    const written = lines.slice(before).map((line) => JSON.parse(line));
    assert.deepEqual(
      written.map(({ type, request, error }) => [
        type,
        request.path,
        request.mount_point,
        error !== undefined,
      ]),
      [
        ['request', path, mount, status === 403],
        // A 404 without errors has none to log either.
        ['response', path, mount, status !== 200 && !(status === 404 && asked.query !== undefined)],
      ],
      `${path} ${status}`,
    );
  }
});

test('every request spends a token use, also one for an unknown path', async () => {
  const { ask, create } = await node();
  const token = await create({ policies: ['default'], num_uses: 3 });
  assert.equal((await ask('read', 'nowhere/a', { token })).status, 403);
  assert.equal(
    (await ask('update', 'sys/seal-status', { token })).status,
    405,
    'an open path asks for no token',
  );
  assert.equal((await ask('delete', 'sys/mounts', { token })).status, 403);
  assert.equal((await ask('read', 'sys/mounts', { query: { help: '1' }, token })).status, 200);
  assert.equal((await ask('read', 'sys/mounts', { query: { help: '1' }, token })).status, 403);
});

test('an audit device whose enable request failed is not in use', async () => {
  const { ask, write, lines, during } = await node();
  during('behind', () => Promise.reject(new Error('the disk is full')));
  const body = { type: 'file', options: { file_path: 'x' } };
  assert.equal((await write('sys/audit/file', body)).status, 500);
  const before = lines.length;
  assert.equal((await ask('read', 'sys/mounts')).status, 200);
  assert.equal(lines.length, before);
});

test('a removed audit device gets no more lines, but one whose removal failed still does', async () => {
  const { ask, write, lines, during } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  during('behind', () => Promise.reject(new Error('the disk is full')));
  assert.equal((await ask('delete', 'sys/audit/file')).status, 500);
  let before = lines.length;
  await ask('read', 'sys/mounts');
  assert.equal(lines.length, before + 2);
  assert.equal((await ask('delete', 'sys/audit/file')).status, 204);
  before = lines.length;
  await ask('read', 'sys/mounts');
  assert.equal(lines.length, before);
});

test('a response that is ready after the status says fenced is no acknowledgement, however late the audit device is', async () => {
  const { core, write, become } = await node();
  const { audit } = core;
  Object.assign(core, {
    audit: {
      request: (record: Parameters<typeof audit.request>[0]) => audit.request(record),
      response: async (record: Parameters<typeof audit.response>[0]) => {
        await audit.response(record);
        become('fenced');
      },
    },
  });
  const answer = await write('secret/data/late', { data: { a: 'b' } });
  assert.equal(answer.status, 503);
  assert.match(JSON.stringify(answer.body), /fenced/);
});

test('a response waits for a check for a newer epoch that began during its request', async () => {
  const { core, write, become, during } = await node();
  const check = async () => {
    await new Promise(setImmediate);
    become('fenced');
  };
  during('behind', async () => Object.assign(core.replication, { settled: check }));
  const answer = await write('secret/data/paused', { data: { a: 'b' } });
  assert.equal(answer.status, 503);
});

test('before the check for a newer epoch ends, a node reports its status and begins no ceremony', async () => {
  const { core, ask } = await node();
  const known = Promise.withResolvers<void>();
  Object.assign(core.replication, { settled: () => known.promise });
  const began = ask('update', 'sys/generate-root/attempt');
  assert.equal((await ask('read', 'sys/seal-status')).status, 200);
  const { body } = await ask('read', 'sys/generate-root/attempt');
  assert.equal(body.started, false);
  known.resolve();
  assert.equal((await began).body.started, true);
});

test('an ignored parameter gets a warning, even in an otherwise empty response', async () => {
  const { write } = await node();
  const role = await write('auth/token/roles/r', { path_sufix: 'p', orphan: true });
  assert.equal(role.status, 200);
  assert.deepEqual(role.body.warnings, [
    'Endpoint ignored these unrecognized parameters: [path_sufix]',
    '"path_sufix" is an unrecognized parameter; did you mean "path_suffix"?',
  ]);
  assert.equal((await write('auth/token/roles/r', { orphan: true })).status, 204);
});

test('a policy about an entity holds for its id in any letter case', async () => {
  const { ask, write } = await node();
  const { body: made } = await write('identity/entity', { name: 'ann' });
  const path = `identity/entity/id/${String(made.data.id)}`;
  const upper = `identity/entity/id/${String(made.data.id).toUpperCase()}`;
  assert.equal((await ask('read', upper)).body.data.name, 'ann');
  const rules = `path "identity/*" { capabilities = ["read"] }\npath "${path}" { capabilities = ["deny"] }`;
  await write('sys/policies/acl/most', { policy: rules });
  const limited = await write('auth/token/create', { policies: ['most'] });
  const token = limited.body.auth.client_token;
  for (const one of [path, upper]) assert.equal((await ask('read', one, { token })).status, 403, one);
});

test('a repeated name and a field of another version leave a 204 as it is, as in Vault', async () => {
  const { write } = await node();
  for (const body of [{ role_name: 'r' }, { quite_another_field: true }]) {
    assert.equal((await write('auth/token/roles/r', body)).status, 204);
  }
});

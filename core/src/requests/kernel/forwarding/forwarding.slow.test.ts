/** Requests on a performance secondary. The tests share one pair, and each leaves it connected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { text } from '../../../base/bytes.ts';
import { exactNumber } from '../../../base/json.ts';
import { testDevice } from '../../../model/audit/testing/device.ts';
import type { Json } from '../../../model/logical/request.ts';
import { Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';

const { regions, a, b, clock } = await Regions.joined();
const { network } = regions;

const send = (
  site: Site,
  operation: OperationName,
  path: string,
  body?: Json,
  token?: string,
  wrapTtlMs?: number,
) => regions.settle(site.send(operation, path, body, token, wrapTtlMs));
const write = (site: Site, path: string, body?: Json, token?: string) =>
  regions.settle(site.write(path, body, token));
const put = (name: string, token?: string, more: Json = {}) =>
  send(b, 'update', `kv/data/${name}`, { data: { value: name }, ...more }, token);
const version = async (site: Site, name: string) =>
  (await site.read(`kv/data/${name}`)).at('data.metadata.version');

async function tokenWith(name: string, policy: string, more: Json = {}): Promise<string> {
  await write(b, `sys/policies/acl/${name}`, { policy });
  return (await write(b, 'auth/token/create', { policies: [name], ...more })).text('auth.client_token');
}

/** Delays the primary's changes, but not its replies, as with a slow disk, until the returned function is called. */
function stallChanges(): () => Promise<void> {
  const { ledger } = a.vault.core.barrier;
  const read = ledger.read;
  const stalled = Promise.withResolvers<void>();
  ledger.read = (...range) => stalled.promise.then(() => read.apply(ledger, range));
  return () => {
    ledger.read = read;
    stalled.resolve();
    return regions.inStep(a, b);
  };
}

test('a shared write is on both clusters when it is answered, and is wrapped by the secondary', async () => {
  assert.equal((await put('one')).at('data.version'), 1);
  assert.deepEqual([await version(a, 'one'), await version(b, 'one')], [1, 1]);
  assert.equal((await put('one', undefined, { options: { cas: 0 } })).status, 400);
  assert.equal((await send(b, 'update', 'kv/data/one', { data: {} }, undefined, 500)).status, 400);
  const wrapped = await send(b, 'update', 'kv/data/one', { data: {}, typo: 1 }, undefined, 60_000);
  const token = wrapped.text('wrap_info.token');
  assert.equal((await a.send('update', 'sys/wrapping/unwrap', {}, token)).status, 400);
  const unwrapped = await b.write('sys/wrapping/unwrap', {}, token);
  assert.deepEqual([unwrapped.at('data.version'), unwrapped.at('warnings.length')], [2, 1]);
  assert.equal((await send(b, 'delete', 'kv/metadata/one')).status, 204);
  assert.equal(await version(b, 'one'), undefined);
});

test('a body that is larger than a frame arrives with its numbers as they were written', async () => {
  const padding = 'x'.repeat(1_200_000);
  await write(b, 'kv/data/large', { data: { big: exactNumber(2n ** 70n) }, padding });
  const stored = await a.vault.core.store.read(async (tx) => {
    const values = await Promise.all((await tx.scan('shared/logical/', 100)).map((key) => tx.get(key)));
    return values.map((value) => text(value ?? new Uint8Array()));
  });
  assert.ok(stored.some((value) => value.includes('1180591620717411303424')));
});

test('a stale view decides nothing, and the primary checks with its own policies', async () => {
  const updater = await tokenWith('updater', 'path "kv/data/*" { capabilities = ["update"] }');
  const creator = await tokenWith('creator', 'path "kv/data/*" { capabilities = ["create"] }');
  const revoked = await tokenWith('revoked', 'path "kv/data/*" { capabilities = ["create"] }');
  const resume = stallChanges();
  await a.write('kv/data/new', { data: {} });
  await a.write('kv/data/doomed', { data: {} });
  await a.send('delete', 'sys/policies/acl/revoked');
  const answers = await Promise.all([
    put('new', updater, { options: { cas: 1 } }),
    put('new', creator),
    put('absent', updater),
    put('absent', revoked),
    send(b, 'delete', 'kv/metadata/doomed'),
  ]);
  assert.deepEqual(
    answers.map(({ status }) => status),
    [200, 403, 403, 403, 200],
  );
  await resume();
  assert.deepEqual([await version(b, 'new'), await version(b, 'doomed')], [2, undefined]);
});

test('a writer whose write has not arrived is warned, and is not served the older data', async () => {
  const other = await tokenWith('reader', 'path "kv/*" { capabilities = ["read"] }');
  await put('late');
  const resume = stallChanges();
  assert.match((await put('late')).text('warnings'), /has not reached this secondary/);
  const stale = await send(b, 'read', 'kv/data/late');
  assert.deepEqual([stale.status, stale.text('errors')], [412, 'required index state not present']);
  assert.equal((await b.send('read', 'kv/data/late', {}, other)).at('data.metadata.version'), 1);
  await resume();
  assert.equal(await version(b, 'late'), 2);
});

test('a writer is served again when its write arrives after a restart of the role', async () => {
  const resume = stallChanges();
  const pending = b.send('update', 'kv/data/restarted', { data: {} });
  await clock.advance(100);
  await write(b, 'sys/replication/recover');
  assert.match((await regions.settle(pending)).text('warnings'), /has not reached this secondary/);
  await resume();
  assert.equal((await send(b, 'read', 'kv/data/restarted')).status, 200);
});

test('changes are applied while forwarded writes fill the link to the primary', async () => {
  const role = b.vault.core.replication.performance.roles.running();
  assert.ok(role?.kind === 'secondary' && role.follower?.session !== undefined);
  const { connection } = role.follower.session.connected.channel;
  const sendFrame = connection.send;
  const drained = Promise.withResolvers<void>();
  connection.send = (frame) => sendFrame.call(connection, frame).then(() => drained.promise);
  for (const _ of [1, 2]) {
    await a.write('kv/data/congested', { data: {} });
    await clock.advance(10);
  }
  const seen = await version(b, 'congested');
  drained.resolve();
  assert.equal(seen, 2);
});

test('the status names the role while that restarts', async (t) => {
  for (const [site, mode] of [
    [a, 'primary'],
    [b, 'secondary'],
  ] as const) {
    const { roles } = site.vault.core.replication.performance;
    const stop = roles.stop.bind(roles);
    const seen: unknown[] = [];
    const look = async () => seen.push((await site.read(`${PERFORMANCE}/status`)).at('data.mode'));
    t.mock.method(roles, 'stop', () => Promise.all([look(), stop(), look()]).then(look));
    await write(site, 'sys/replication/recover');
    assert.deepEqual(seen, [mode, mode, mode]);
  }
  await regions.inStep(a, b);
});

test('uses of a token are spent once, on the secondary, also by concurrent requests', async () => {
  const token = await tokenWith('twice', 'path "kv/*" { capabilities = ["create", "update"] }', {
    num_uses: 3,
  });
  assert.equal((await put('counted', token, { options: { cas: 7 } })).status, 400);
  const answers = await Promise.all([1, 2, 3, 4].map(() => put('counted', token)));
  assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 200, 403, 403]);
  assert.equal(await version(a, 'counted'), 2);
});

test('local mounts stay on the secondary, and shared ones are created on the primary', async () => {
  await write(b, 'sys/mounts/mine', { type: 'kv', local: true });
  await write(b, 'sys/mounts/ours', { type: 'kv' });
  await write(b, 'ours/secret', { value: 1 });
  await write(b, 'sys/mounts/ours/tune', { description: 'tuned' });
  assert.equal((await a.read('sys/mounts/ours')).at('data.description'), 'tuned');
  assert.match(
    (await send(b, 'update', 'sys/mounts/mine/below', { type: 'kv' })).text('errors'),
    /already in use/,
  );
  assert.match(
    (await send(b, 'update', 'sys/remount', { from: 'ours', to: 'mine' })).text('errors'),
    /already in use/,
  );
  assert.equal((await a.read('sys/mounts/mine')).status, 400);
  assert.equal((await send(b, 'delete', 'sys/mounts/ours')).status, 204);
  assert.equal((await a.read('ours/secret')).status, 404);
  for (const path of ['sys/rotate', 'sys/rotate/config'])
    assert.match(
      (await send(b, 'update', path)).text('errors'),
      /not available on a performance secondary/,
      path,
    );
});

test('a secondary cannot name a local or filtered mount of the primary', async () => {
  await a.write('sys/mounts/home', { type: 'kv', local: true });
  await a.write('sys/mounts/eu', { type: 'kv-v2' });
  await write(a, `${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['eu/'] });
  await regions.inStep(a, b);
  for (const mount of ['home', 'eu']) {
    for (const [operation, path, body] of [
      ['delete', `sys/mounts/${mount}`, {}],
      ['update', `sys/mounts/${mount}/tune`, { description: 'x' }],
      ['update', 'sys/remount', { from: mount, to: 'elsewhere' }],
      ['update', 'sys/import/secret', { mount, path: 'x', metadata: {} }],
      ['update', 'sys/quotas/rate-limit/slow', { path: mount, rate: 1 }],
    ] as const) {
      assert.match(
        (await send(b, operation, path, body)).text('errors'),
        /not replicated to this secondary/,
        path,
      );
    }
  }
});

test('the primary serves only what may be forwarded, whatever a secondary sends', async () => {
  const caller = { type: 'service', policies: ['root'], entityId: '', noIdentityPolicies: false };
  const call = async (operation: string, path: string, more: Json = {}) => {
    const mountUuid = (await a.read(`sys/mounts/${path.replace(/^(auth\/\w+|\w+).*/, '$1')}`)).text(
      'data.uuid',
    );
    const message = {
      ...{
        id: 'x',
        remoteAddress: '127.0.0.1',
        remotePort: 1,
        operation,
        path,
        body: {},
        query: {},
        mountUuid,
      },
      caller: { ...caller, displayName: '', aliases: [], creationTime: 0 },
      ...more,
    };
    return regions.settle(b.vault.core.replication.performance.call('request', message, 100));
  };
  for (const path of [
    'sys/seal',
    'sys/rotate',
    'auth/token/create',
    `${PERFORMANCE}/primary/demote`,
    'sys/leases/tidy',
  ])
    await assert.rejects(call('update', path), /does not serve this operation/, path);
  await assert.rejects(call('read', 'sys/mounts'), /does not serve this operation/);
  for (const path of ['eu/data/x', 'home/x', 'cubbyhole/x'])
    await assert.rejects(call('read', path), /not replicated/, path);
  await assert.rejects(call('update', 'kv/data/x', { mountUuid: 'another' }), /has changed/);
  await assert.rejects(call('update', 'kv/data/x', { caller: undefined }), /permission denied/);
  await assert.rejects(call('update', 'kv/data/x', { caller }), /cannot read the forwarded request/);
});

test('both clusters audit a forwarded request under one ID, and the primary never sees the token', async () => {
  const lines: Record<string, string[]> = { a: [], b: [] };
  regions.openAuditDevice = async (_type, { file_path: name = '' }) =>
    testDevice(async (line) => void lines[name]?.push(line));
  for (const site of [a, b])
    await write(site, 'sys/audit/own', {
      type: 'file',
      local: true,
      options: { file_path: site.name, log_raw: 'true' },
    });
  await put('audited');
  const seen = (name: string) =>
    (lines[name] ?? [])
      .map((line) => JSON.parse(line))
      .filter(({ request }) => request.id === 'request kv/data/audited')
      .map(({ type, request, auth }) => [
        type,
        request.replication_cluster,
        auth.client_token,
        auth.policies[0],
      ]);
  assert.deepEqual(
    seen('a'),
    ['request', 'response'].map((type) => [type, 'b', undefined, 'root']),
  );
  assert.deepEqual(
    seen('b'),
    ['request', 'response'].map((type) => [type, undefined, b.keys.root, 'root']),
  );
  for (const site of [a, b]) await send(site, 'delete', 'sys/audit/own');
});

test('a secondary that is cut off refuses shared writes at once, and does its local work', async () => {
  await clock.advance(2000);
  network.hold(a.address, b.address);
  await clock.advance(5000);
  const refused = await b.send('update', 'kv/data/cut', { data: {} });
  assert.equal(refused.status, 503);
  assert.match(refused.text('errors'), /not connected to its primary.*did nothing.*up to [5-7] s old/);
  network.cut(a.address, b.address);
  network.release(a.address, b.address);
  await write(b, 'mine/secret', { value: 1 });
  await write(b, 'sys/mounts/mine/tune', { description: 'tuned' });
  await write(b, 'sys/remount', { from: 'mine', to: 'moved' });
  await write(b, 'auth/token/create');
  assert.equal((await send(b, 'delete', 'sys/mounts/moved')).status, 204);
  network.heal(a.address, b.address);
  await regions.until('connected', () => b.vault.core.replication.performance.isConnected());
  assert.equal(await version(a, 'cut'), undefined);
});

test('a seal does not wait for a forwarded request, whose outcome is then unknown', async () => {
  network.hold(a.address, b.address);
  const pending = b.send('update', 'kv/data/unknown', { data: {} });
  await clock.advance(100);
  const begun = clock.now();
  await write(b, 'sys/seal');
  assert.ok(clock.now() - begun < 1000);
  assert.equal((await regions.settle(pending)).status, 504);
  network.release(a.address, b.address);
  await write(b, 'sys/unseal', { key: a.keys.unseal });
  await regions.inStep(a, b);
});

test('during a resynchronization only operators are served, and a DR secondary can be activated', async () => {
  await write(b, `${DR}/primary/enable`, {});
  network.cut(a.address, b.address);
  for (const name of ['p', 'q']) await a.write(`kv/data/${name}`, { data: {} });
  const { ledger } = a.vault.core.barrier;
  await ledger.truncateBefore(ledger.head().index + 1);
  const { barrier, replication } = b.vault.core;
  const replicate = barrier.replicate;
  const applying = Promise.withResolvers<void>();
  barrier.replicate = async (...commit) => {
    await replicate.apply(barrier, commit);
    if (replication.performance.isPartial()) await applying.promise;
  };
  network.heal(a.address, b.address);
  await regions.until('partial', () => replication.performance.isPartial());
  barrier.replicate = replicate;
  assert.match((await send(b, 'read', 'kv/data/p')).text('errors'), /resynchronizing/);
  assert.equal((await b.read(`${PERFORMANCE}/status`)).status, 200);
  const token = (await b.write(`${DR}/primary/secondary-token`, { id: 'dr' })).text('wrap_info.token');
  assert.equal((await send(b, 'update', 'sys/wrapping/unwrap', {}, token)).status, 200);
  applying.resolve();
  await regions.inStep(a, b);
  assert.equal(await version(b, 'q'), 1);
});

test('enable fails when the initial sync is abandoned', async () => {
  const d = await regions.add('d');
  const token = await regions.activationToken(a, 'd');
  const unwatch = d.vault.core.barrier.ledger.onChange(() => network.cut(a.address, d.address));
  const enabling = d.send('update', `${PERFORMANCE}/secondary/enable`, { token });
  await regions.until('the sync begins', () => d.vault.core.replication.performance.mode() !== 'disabled');
  unwatch();
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'd' });
  network.heal(a.address, d.address);
  assert.match((await regions.settle(enabling)).text('errors'), /keeps its own data: .*revoked/);
});

test('during the initial sync a client is told why it is not served', async () => {
  const c = await regions.add('c');
  // The primary's disk never delivers the entries.
  a.vault.core.barrier.ledger.scan = () => new Promise(() => undefined);
  await write(c, `${PERFORMANCE}/secondary/enable`, { token: await regions.activationToken(a, 'c') });
  const refused = await send(c, 'update', 'auth/userpass/login/ann', { password: 'x' }, '');
  assert.equal(refused.status, 503);
  assert.match(refused.text('errors'), /fetching its initial data/);
});

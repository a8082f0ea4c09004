/** Loaded snapshots, and Vault's API on them. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { archiveOf } from '@holdfast/core/backup/archive-of';
import { EMPTY, text } from '@holdfast/core/base/bytes';
import { createRootToken } from '@holdfast/core/model/tokens/create';
import { tokenDeps } from '@holdfast/core/requests/kernel/core';
import type { Archive } from '@holdfast/core/storage/archive/archive';
import { encodeMessages, messagesIn } from '@holdfast/core/storage/archive/message';
import { writeState } from '@holdfast/core/storage/archive/write';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, type Site, sites } from '../testing/sites.ts';

const LOAD = 'sys/storage/raft/snapshot-load';
const PERFORMANCE = 'sys/replication/performance';

async function started(t: TestContext) {
  const world = sites(t);
  const lines: AnyJson[] = [];
  const done = async () => undefined;
  const write = async (line: string) => void lines.push(JSON.parse(line));
  const a = await world.start('a', { openAuditDevice: async () => ({ write, reopen: done, close: done }) });
  await a.call('POST', 'secret/app', { value: 'old' });
  const send = async (site: Site, method: string, path: string, more = {}, file?: Uint8Array) => {
    const headers = { 'x-vault-token': site.keys.token, ...more };
    const request = await world.edge.readRequest(
      { method, target: `/v1/${path}`, headers, body: EMPTY },
      undefined,
    );
    const { status, body } = await site.vault.handle({
      ...request,
      ...(file && { upload: world.edge.unpack(Readable.from([file])) }),
    });
    const { data, errors } = JSON.parse(text(body) || '{}');
    if (status >= 300) throw new Error(`${status} ${errors}`);
    return data;
  };
  const save = async (
    { vault, ledger }: Site,
    change = (archive: Archive) => archive,
    changeState = (state: Archive['state']) => state,
  ) => {
    const packed = await world.edge.pack(
      change(archiveOf(vault.core, (facts) => changeState(writeState(ledger, facts)), {})),
    );
    return Buffer.concat(
      await Array.fromAsync(packed.bytes, (piece) => Buffer.from(piece)).finally(() => packed.discard()),
    );
  };
  const upload = async (file: Uint8Array, site = a): Promise<string> =>
    (await send(site, 'POST', LOAD, {}, file)).snapshot_id;
  return { world, a, lines, send, save, upload };
}

function settled(site: Site, { snapshot_id }: AnyJson): Promise<AnyJson> {
  return until('the load ends', async () => {
    const status = await site.call('GET', `${LOAD}/${snapshot_id}`);
    return status.status !== 'loading' && status;
  });
}

async function load(site: Site, order = {}): Promise<string> {
  const status = await settled(site, await site.call('POST', `${DR}/backup/load`, order));
  assert.deepEqual([status.error, status.percent], [undefined, 100]);
  return status.snapshot_id;
}

function read(site: Site, id: string, path: string, token?: string) {
  return site.call(path.endsWith('/') ? 'LIST' : 'GET', `${path}?read_snapshot_id=${id}`, {}, token);
}

async function tokenWith(site: Site, rules: Record<string, string>): Promise<string> {
  const name = crypto.randomUUID();
  const policy = Object.entries(rules)
    .map(([path, may]) => `path "${path}" { capabilities = ${JSON.stringify(may.split(' '))} }`)
    .join('\n');
  await site.call('POST', `sys/policies/acl/${name}`, { policy });
  return (await site.call('POST', 'auth/token/create', { policies: [name] })).auth.client_token;
}

async function entriesOf(rows: { range(range: AnyJson): Promise<readonly AnyJson[]> }, limit: number) {
  const all: string[] = [];
  for (let from = 'shared/'; ;) {
    const page = await rows.range({ from, to: 'shared0', limit });
    all.push(...page.map(({ key, value }) => `${key} ${Buffer.from(value).toString('hex')}`));
    if (page.length < limit) return all;
    from = `${page.at(-1).key}\0`;
  }
}

const loadedEntries = ({ vault }: Site, id: string) =>
  vault.core.backups.loaded.use(id, ({ rows }) => entriesOf(rows, 7));

test('a backup has exactly the data of any second, also of one after its last file', async (t) => {
  const { world, a } = await started(t);
  const change = async (round: number) => {
    for (let n = 0; n < 400; n += round)
      await a.call((n + round) % 5 === 0 ? 'DELETE' : 'POST', `secret/${['a', '\uff21', '😀'][n % 3]}/${n}`, {
        round,
      });
  };
  await change(2);
  await a.configure();
  await a.task('run');
  const moments = [];
  for (const round of [3, 1, 7, 11]) {
    moments.push({ time: world.pass(), entries: await entriesOf(a.ledger.begin(), 100) });
    await change(round);
    if (round === 1) await a.task('run');
  }
  for (const { time, entries } of moments.toReversed())
    assert.deepEqual(await loadedEntries(a, await load(a, { time })), entries);
  await assert.rejects(load(a), /400 4 snapshots are already loaded/);
  await assert.rejects(load(a, { time: '2020-01-01T00:00:00Z' }), /400 no backup covers/);
  await assert.rejects(load(a, { tim: 'x' }), /400 a load has no parameter/);
});

test('a snapshot whose entries are out of key order loads', async (t) => {
  const { a, save, upload } = await started(t);
  async function* shuffled(state: Archive['state']) {
    const all = await Array.fromAsync(messagesIn(state));
    yield encodeMessages([...all.slice(0, 4), ...all.slice(4, -1).reverse(), ...all.slice(-1)]);
  }
  const id = await upload(await save(a, undefined, shuffled));
  assert.deepEqual(await loadedEntries(a, id), await entriesOf(a.ledger.begin(), 100));
});

test('a foreign, forged or damaged file is refused, and leaves nothing loaded', async (t) => {
  const { world, a, save, upload } = await started(t);
  const b = await world.start('b');
  const good = await save(a);
  const forged = await save(a, (archive) => ({ ...archive, seal: () => new Uint8Array(32) }));
  await assert.rejects(upload(await save(b)), /400 only snapshots and backups of this cluster/);
  await assert.rejects(upload(forged), /400 .*checksums/);
  await assert.rejects(upload(good.subarray(0, -100)), /400 .*truncated/);
  await assert.rejects(upload(Buffer.from('{"a":1}')), /400 .*not a snapshot/);
  for (let at = 400; at < good.length - 400; at += 97)
    await assert.rejects(upload(good.with(at, (good[at] ?? 0) ^ 0x55)), /: 400 /);
  await assert.rejects(a.call('LIST', LOAD), /404/);

  await a.configure();
  await a.task('run');
  await assert.rejects(
    load(b, { path_prefix: world.folder }),
    /400 only snapshots and backups of this cluster/,
  );
  const { snapshot_url: url } = await a.call('GET', 'sys/storage/raft/snapshot-auto/status/main');
  const byUrl = async () =>
    settled(a, await a.call('POST', 'sys/storage/raft/snapshot-auto/snapshot-load/main', { url }));
  const file = join(world.folder, world.files('.snap')[0] ?? '');
  const stored = readFileSync(file);
  writeFileSync(file, stored.with(2000, (stored[2000] ?? 0) ^ 1));
  const failed = await byUrl();
  assert.match(failed.error, /\.snap: .*damaged/);
  await assert.rejects(read(a, failed.snapshot_id, 'secret/app'), /400 the snapshot is not ready/);
  writeFileSync(file, stored);
  assert.partialDeepStrictEqual(await byUrl(), { status: 'ready', auto_config_name: 'main', url });
});

test('a snapshot ends with its unload, its expiry and a seal, and its files are deleted', async (t) => {
  const { world, a, save, upload } = await started(t);
  const { scratchFile } = world.edge;
  let files = 0;
  world.edge.scratchFile = async (bytes) => {
    const file = await scratchFile(bytes);
    files += 1;
    return { ...file, discard: () => file.discard().finally(() => (files -= 1)) };
  };
  const file = await save(a);
  const ends = [
    (id: string) => a.call('DELETE', `${LOAD}/${id}`),
    (id: string) =>
      a.vault.core.backups.loaded.use(id, async ({ rows }) => {
        await assert.rejects(a.call('DELETE', `${LOAD}/${id}`), /400 .*in use/);
        await a.call('DELETE', `${LOAD}/${id}?force=true`);
        await assert.rejects(rows.get('shared/x'), /unloaded/);
      }),
    () => world.pass(72 * 3_600_000),
    () => a.call('POST', 'sys/seal').then(() => a.call('POST', 'sys/unseal', { key: a.keys.key })),
  ];
  for (const end of ends) {
    const id = await upload(file);
    await assert.rejects(upload(file), /400 .*already loaded/);
    assert.deepEqual([(await a.call('LIST', LOAD)).keys, files], [[id], 1]);
    await end(id);
    await assert.rejects(read(a, id, 'secret/app'), /400 no snapshot with this ID/);
    await until('the file is deleted', async () => files === 0);
  }
});

test("a read shows what was stored, under today's policies, and changes nothing", async (t) => {
  const { a, save, upload, lines } = await started(t);
  for (const type of ['kv-v2', 'transit', 'pki', 'ssh']) await a.call('POST', `sys/mounts/${type}`, { type });
  await a.call('POST', 'sys/auth/approle', { type: 'approle' });
  await a.call('POST', 'pki/root/generate/internal', {
    common_name: 'ca',
    key_type: 'ec',
    issuer_name: 'ca',
  });
  const items = {
    'kv-v2/data/app': { data: { pin: 1 } },
    'cubbyhole/mine': { a: 'b' },
    'pki/roles/web': {},
    'pki/issuer/ca': { issuer_name: 'ca' },
    'ssh/config/ca': { key_type: 'ed25519' },
    'auth/approle/role/ci': {},
    'auth/token/roles/ci': {},
    'sys/policies/acl/app': { policy: 'path "secret/*" { capabilities = ["read"] }' },
  };
  for (const [path, body] of Object.entries(items)) await a.call('POST', path, body);
  await a.call('POST', 'transit/keys/k', { exportable: true });
  const former = (await a.call('POST', 'auth/token/create', { policies: ['app'] })).auth.client_token;
  const paths = [...Object.keys(items), 'transit/keys/k', 'kv-v2/metadata/', 'pki/issuers/', 'secret/'];
  const all = (id: string) => Promise.all(paths.map((path) => read(a, id, path)));
  const before = await all('');
  const id = await upload(await save(a));
  for (const path of [...Object.keys(items), 'secret/app']) await a.call('DELETE', path);
  await a.call('POST', 'transit/keys/k/rotate');
  const reader = await tokenWith(a, { 'secret/app': 'read' });
  await a.call('POST', 'sys/audit/file', { type: 'file', options: { file_path: 'stdout' } });

  // A job purges the deleted AppRole role at any time.
  const written: string[] = [];
  a.ledger.onChange((keys) => written.push(...keys.filter((key) => !key.includes('/removed-role/'))));
  assert.deepEqual(await all(id), before);
  assert.deepEqual(await read(a, id, 'secret/app', reader), { value: 'old' });
  assert.partialDeepStrictEqual(lines.at(-1).request, {
    operation: 'read',
    path: 'secret/app',
    snapshot_id: id,
  });
  await assert.rejects(read(a, id, 'secret/app', former), /403/);
  await assert.rejects(read(a, 'unknown', 'secret/app', former), /403/);
  await assert.rejects(read(a, id, 'pki/issuers/', ''), /403/);
  await assert.rejects(read(a, id, 'cubbyhole/mine', reader), /404/);
  for (const path of [
    'transit/export/encryption-key/k',
    'pki/crl/rotate',
    'auth/token/lookup-self',
    'sys/health',
  ])
    await assert.rejects(read(a, id, path), /400 this path cannot be read/);
  assert.equal((await a.call('GET', 'transit/keys/k')).latest_version, 2);
  assert.deepEqual(written, []);
});

test('a malformed request for a snapshot neither reads nor changes the live secret', async (t) => {
  const { a, send } = await started(t);
  const id = { 'x-vault-recover-snapshot-id': 's' };
  const requests: readonly (readonly [string, string, object?])[] = [
    ['GET', '?read_snapshot_id=s'],
    ['GET', '?read_snapshot_id=&read_snapshot_id=s'],
    ['GET', '?recover_snapshot_id=s'],
    ['DELETE', '?read_snapshot_id=s'],
    ['DELETE', '', id],
    ['RECOVER', ''],
    ['PUT', '', id],
    ['PUT', '?recover_snapshot_id=t', id],
    ['PUT', '', { 'x-vault-recover-source-path': 'secret/b' }],
    ['PUT', '', { ...id, 'x-vault-recover-source-path': 'secret/../b' }],
  ];
  for (const [method, query, headers] of requests)
    await assert.rejects(send(a, method, `secret/app${query}`, headers), /400 .*(?:snapshot|recovery)/);
  await assert.rejects(a.call('POST', 'secret/app?recover_snapshot_id=s', { value: 'new' }), /400/);
  assert.deepEqual(await read(a, '', 'secret/app'), { value: 'old' });
});

test('nobody reads the data of an earlier owner of a name', async (t) => {
  const { a, save, upload } = await started(t);
  for (const name of ['team', 'gone', 'other']) await a.call('POST', `sys/namespaces/${name}`);
  const enable = (path: string) => a.call('POST', path.replace(/\w+$/, 'sys/mounts/$&'), { type: 'kv' });
  for (const path of ['team/kv', 'gone/kv', 'reused', 'moved', 'given']) {
    await enable(path);
    await a.call('POST', `${path}/app`, { path });
  }
  const id = await upload(await save(a));
  for (const path of ['namespaces/team', 'namespaces/gone', 'mounts/reused', 'mounts/secret'])
    await a.call('DELETE', `sys/${path}`);
  await a.call('POST', 'sys/remount', { from: 'moved', to: 'renamed' });
  await a.call('POST', 'sys/remount', { from: 'given', to: 'other/kv' });
  await until('the names are free', async () => (await a.call('LIST', 'sys/namespaces')).keys.length === 1);
  await a.call('POST', 'sys/namespaces/team');
  await assert.rejects(read(a, id, 'team/kv/app'), /404/);
  await enable('team/kv');
  await enable('reused');
  for (const path of [
    'team/kv/app',
    'team/sys/policies/acl/',
    'reused/app',
    'moved/app',
    'given/app',
    'other/kv/app',
  ])
    await assert.rejects(read(a, id, path), /404 the snapshot does not contain/);
  assert.deepEqual(await read(a, id, 'renamed/app'), { path: 'moved' });

  const reader = await tokenWith(a, { '*': 'read recover' });
  const operator = await tokenWith(a, {
    '*': 'read',
    'sys/mounts/secret': 'recover sudo',
    'sys/namespaces/gone': 'recover sudo',
  });
  const removed = {
    'secret/app': { value: 'old' },
    'gone/kv/app': { path: 'gone/kv' },
    'sys/internal/ui/mounts/gone/kv/app': { path: 'gone/kv/', type: 'kv' },
  };
  for (const [path, data] of Object.entries(removed)) {
    await assert.rejects(read(a, id, path, reader), /403/);
    assert.partialDeepStrictEqual(await read(a, id, path, operator), data);
  }

  for (const path of ['secret/', 'gone/']) {
    const order = { snapshot_id: id, path };
    const plan = await a.call('POST', 'sys/recovery/recover', { ...order, dry_run: true });
    await a.call('POST', 'sys/recovery/recover', { ...order, plan_id: plan.id });
  }
  for (const [path, data] of Object.entries(removed))
    assert.partialDeepStrictEqual(await read(a, id, path, reader), data);
});

test('files from before a root key rotation load', async (t) => {
  const { world, a, save, upload } = await started(t);
  await a.configure();
  await a.task('run');
  const [file, time] = [await save(a), world.pass()];
  const earlier = await load(a);
  await a.call('POST', 'sys/rotate/root');
  await a.call('POST', 'secret/app', { value: 'new' });
  assert.deepEqual(await read(a, await load(a, { time: world.pass() }), 'secret/app'), { value: 'new' });
  for (const id of [earlier, await upload(file), await load(a, { time })])
    assert.deepEqual(await read(a, id, 'secret/app'), { value: 'old' });
});

test('a recovery needs its own capability, a copy also needs read, and both are audited', async (t) => {
  const { a, save, upload, send, lines } = await started(t);
  const id = await upload(await save(a));
  await a.call('DELETE', 'secret/app');
  await a.call('POST', 'sys/audit/file', { type: 'file', options: { file_path: 'stdout' } });
  const recover = async (path: string, rules: Record<string, string>) =>
    send(a, 'PUT', `${path}?recover_snapshot_id=${id}`, {
      'x-vault-token': await tokenWith(a, rules),
      'x-vault-recover-source-path': 'secret/app',
    });
  await assert.rejects(recover('secret/app', { 'secret/*': 'create' }), /403/);
  await assert.rejects(recover('secret/copy', { 'secret/*': 'recover' }), /403/);
  await assert.rejects(recover('sys/policies/acl/copy', { '*': 'recover' }), /400 .*same mount/);
  await recover('secret/app', { 'secret/app': 'recover' });
  await recover('secret/copy', { 'secret/copy': 'recover', 'secret/app': 'read' });
  assert.partialDeepStrictEqual(lines.at(-1).request, {
    operation: 'recover',
    path: 'secret/copy',
    snapshot_id: id,
    recover_source_path: 'secret/app',
  });
  for (const path of ['secret/app', 'secret/copy'])
    assert.deepEqual(await a.call('GET', path), { value: 'old' });
});

test("a performance secondary uses its own snapshots for local mounts, and its primary's for shared ones", async (t) => {
  const { world, a, save, upload, send } = await started(t);
  const b = await world.start('b', {
    unwrapAtPrimary: ({ token }) => a.call('POST', 'sys/wrapping/unwrap', {}, token),
  });
  await a.call('POST', `${PERFORMANCE}/primary/enable`);
  const { wrap_info } = await a.call('POST', `${PERFORMANCE}/primary/secondary-token`, { id: 'b' });
  await b.call('POST', `${PERFORMANCE}/secondary/enable`, { token: wrap_info.token });
  b.keys.token = await b.vault.core.store.transact((tx) => createRootToken(tx, tokenDeps(b.vault.core)));
  await until(
    'b streams',
    async () => (await b.call('GET', `${PERFORMANCE}/status`)).state === 'stream-wals',
  );
  await b.call('POST', 'sys/mounts/own', { type: 'kv', local: true });
  await b.call('POST', 'own/app', { value: 'old' });
  await assert.rejects(upload(await save(a), b), /400 only snapshots and backups of this cluster/);
  const [ofA, ofB] = [await upload(await save(a)), await upload(await save(b), b)];
  for (const path of ['secret/app', 'own/app']) await b.call('DELETE', path);
  for (const id of [ofA, ofB]) assert.deepEqual(await read(b, id, 'secret/app'), { value: 'old' });
  for (const [mount, id] of [
    ['secret', ofA],
    ['own', ofB],
  ]) {
    await send(b, 'RECOVER', `${mount}/copy`, {
      'x-vault-recover-snapshot-id': id,
      'x-vault-recover-source-path': `${mount}/app`,
    });
    assert.deepEqual(await b.call('GET', `${mount}/copy`), { value: 'old' });
  }
});

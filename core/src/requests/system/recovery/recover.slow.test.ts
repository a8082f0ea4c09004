import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../../base/bytes.ts';
import { testDevice } from '../../../model/audit/testing/device.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import type { Site } from '../../../testing/sites.ts';

const put = (site: Site, path: string, v: string) => site.write(path, { data: { v } });
async function value({ vault, keys }: Site, path: string, version = 0): Promise<unknown> {
  const request = testRequest({
    operation: 'read',
    path,
    token: keys.root,
    query: { version: [`${version}`] },
  });
  return JSON.parse(text((await vault.handle(request)).body)).data?.data?.v;
}
const POLICY = { policy: 'path "kv/*" { capabilities = ["read"] }' };

test('a removed secret returns with its versions, and an existing one keeps its newer ones', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2' });
  for (const name of ['gone', 'newer', 'hidden'])
    for (const v of ['1', '2']) await put(a, `kv/data/${name}`, v);
  const past = await world.snapshot(a);
  await world.remove(a, 'kv/metadata/gone', 'kv/data/hidden');
  await put(a, 'kv/data/newer', '3');
  await a.write('kv/destroy/newer', { versions: [1] });
  await past.send({ path: 'kv/gone' });
  await past.atPath('kv/data/newer');
  await past.send({ path: 'kv/metadata/hidden' });
  await past.atPath('kv/data/copy', 'kv/data/gone');
  const versions = (name: string) => Promise.all([1, 2, 3, 4].map((one) => value(a, `kv/data/${name}`, one)));
  for (const name of ['gone', 'hidden', 'copy'])
    assert.deepEqual(await versions(name), ['1', '2', undefined, undefined], name);
  assert.deepEqual(await versions('newer'), ['1', '2', '3', '2']);
  assert.equal((await past.send({ path: 'kv/newer' })).counts.same, 1);
});

test('a secret without versions returns, also into a mount that has got them since, and so does a cubbyhole', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv' });
  const paths = ['kv/x', 'cubbyhole/x', 'kv/y'];
  for (const path of paths) await a.write(path, { v: 'old' });
  const past = await world.snapshot(a);
  await world.remove(a, ...paths);
  for (const path of paths.slice(0, 2)) {
    await past.atPath(path);
    assert.equal((await a.read(path)).at('data.v'), 'old');
  }
  await assert.rejects(
    past.as(await world.token(a, { 'cubbyhole/*': 'recover' })).atPath('cubbyhole/x'),
    /404/,
  );
  await a.write('sys/mounts/kv/tune', { options: { version: '2' } });
  await past.recover('kv/');
  assert.equal(await value(a, 'kv/data/y'), 'old');
});

test('a folder needs a dry run, which writes nothing, and a write after that is not overwritten', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2' });
  const names = Array.from({ length: 150 }, (_, at) => `f/${at}`);
  for (const name of [...names, 'other']) await put(a, `kv/data/${name}`, 'old');
  const past = await world.snapshot(a);
  await world.remove(a, ...[...names.slice(10), 'other'].map((name) => `kv/metadata/${name}`));
  await put(a, 'kv/data/f/new', 'new');
  await assert.rejects(past.send({ path: 'kv/f/' }), /400 .*needs a dry run/);
  const { ledger } = a.vault.core.barrier;
  const { root } = ledger.head();
  const dry = await past.send({ path: 'kv/f/', dry_run: true });
  assert.deepEqual([dry.counts.create, ledger.head().root], [140, root]);
  await put(a, 'kv/data/f/20', 'new');
  await assert.rejects(past.send({ path: 'kv/', plan_id: dry.id }), /400 plan_id/);
  const { counts, progress } = await past.send({ path: 'kv/f/', plan_id: dry.id });
  assert.deepEqual([counts.create, counts.conflict, progress], [139, 1, { done: 140, total: 140 }]);
  assert.deepEqual(await past.changes('kv/'), [
    'kv/data/f/20 changed',
    'kv/data/f/new created',
    'kv/data/other deleted',
  ]);
  assert.equal((await past.recover('kv/f/', 'kv/g')).counts.create, 150);
  assert.equal(await value(a, 'kv/data/g/20'), 'old');
});

test('a folder keeps its later writes, unless the request says otherwise', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2' });
  const paths = ['kv/data/f/deleted', 'kv/data/f/changed'];
  const values = () => Promise.all(paths.map((path) => value(a, path)));
  for (const path of paths) await put(a, path, 'old');
  const past = await world.snapshot(a);
  await world.remove(a, 'kv/metadata/f/deleted');
  await put(a, 'kv/data/f/changed', 'new');
  const { left_out, missing_only } = await past.recover('kv/f/');
  assert.deepEqual(
    [await values(), left_out.map(({ path }) => path), missing_only],
    [['old', 'new'], [paths[1]], true],
  );
  await past.recover('kv/f/', '', { missing_only: false });
  assert.deepEqual(await values(), ['old', 'old']);
});

const ROLES = [
  ['pki', 'roles', { allow_any_name: true }],
  ['ssh', 'roles', { key_type: 'otp', default_user: 'u' }],
  ['aws', 'roles', { credential_type: 'assumed_role', role_arns: 'arn:aws:iam::123456789012:role/r' }],
  ['database', 'roles', { db_name: 'db', creation_statements: 'x' }],
  ['totp', 'keys', { generate: true, issuer: 'i', account_name: 'n', qr_size: 0 }],
  ['transit', 'keys', {}],
  ['auth/approle', 'role', { token_ttl: 60 }],
  ['auth/aws', 'role', { auth_type: 'ec2', bound_ami_id: 'ami-1' }],
  ['auth/github', 'map/teams', { value: 'p' }],
  ['auth/jwt', 'role', { role_type: 'jwt', user_claim: 'sub', bound_subject: 's' }],
  ['auth/kubernetes', 'role', { bound_service_account_names: 'n', bound_service_account_namespaces: 'n' }],
  ['auth/ldap', 'groups', { policies: 'p' }],
  ['auth/userpass', 'users', { password: 'p' }],
  ['auth/token', 'roles', { orphan: true }],
  ['identity', 'oidc/role', { key: 'default' }],
  ['sys', 'policies/acl', POLICY],
] as const;

test('an item of each backend returns in place, as a copy, and with its mount', async () => {
  const mounts = ROLES.slice(0, -3).map(([mount]) => mount);
  const { world, a } = await RecoveryWorld.with(
    Object.fromEntries(mounts.map((mount) => [mount, mount.replace('auth/', '')])),
  );
  const paths = ROLES.map(([mount, folder]) => `${mount}/${folder}/one`);
  for (const [mount, folder, body] of ROLES) await a.write(`${mount}/${folder}/one`, body);
  const readAll = () => Promise.all(paths.map(async (path) => (await a.read(path)).at('data')));
  const before = await readAll();
  const past = await world.snapshot(a);
  await a.write('transit/keys/one/config', { deletion_allowed: true });
  await world.remove(a, ...paths);
  assert.deepEqual(await past.changes(), paths.map((path) => `${path} deleted`).sort());
  for (const path of paths) {
    await past.send({ path });
    await past.send({ path, to: `${path}-Copy` });
    assert.equal((await a.read(`${path}-Copy`)).status, 200, path);
  }
  assert.deepEqual(await readAll(), before);
  await world.remove(
    a,
    ...mounts.map((mount) => (mount.startsWith('auth/') ? `sys/${mount}` : `sys/mounts/${mount}`)),
  );
  for (const mount of mounts) await past.recover(mount);
  assert.deepEqual(await readAll(), before);
});

test('the CA of an SSH mount returns, and a newer one stays the default', async () => {
  const { world, a } = await RecoveryWorld.with({ ssh: 'ssh' });
  const generate = () => a.write('ssh/config/ca', { key_type: 'ed25519' });
  const first = (await generate()).at('data.public_key');
  const past = await world.snapshot(a);
  await world.remove(a, 'ssh/config/ca');
  await generate();
  await past.atPath('ssh/config/ca');
  assert.notEqual((await a.read('ssh/config/ca')).at('data.public_key'), first);
  assert.equal((await a.send('list', 'ssh/issuers/')).at('data.keys.length'), 2);
});

test('a token sees and recovers only what its present policies allow', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2', gone: 'kv', transit: 'transit' });
  const names = ['mine', 'seen', 'hidden'];
  for (const name of names) await put(a, `kv/data/${name}`, name);
  await a.write('sys/policies/acl/admin', POLICY);
  await a.write('transit/keys/k');
  const all = await world.snapshot(a);
  await world.remove(a, 'sys/mounts/gone', ...names.map((name) => `kv/metadata/${name}`));
  const token = await world.token(a, {
    'kv/data/mine': 'recover',
    'kv/data/seen': 'read update',
    'kv/metadata/*': 'read recover',
    'transit/*': 'read recover',
    'gone/*': 'recover sudo',
    'sys/policies/acl/a*': 'recover',
    'sys/policy/Admin': 'deny',
  });
  const past = all.as(token);
  assert.deepEqual(await past.changes(), ['kv/data/mine deleted', 'kv/data/seen deleted']);
  for (const [path, to] of [
    ['kv/seen'],
    ['kv/absent'],
    ['kv/hidden', 'kv/mine'],
    ['gone/'],
    ['absent/'],
    ['sys/policies/acl/ADMIN'],
    ['transit/keys/k', 'transit/keys/c'],
  ] as const)
    await assert.rejects(past.recover(path, to), /403/, path);
  await assert.rejects(past.atPath('transit/keys/c', 'transit/keys/k'), /403/);
  await assert.rejects(past.atPath('kv/metadata/mine', 'kv/metadata/hidden'), /400/);
  const { items } = await past.recover('kv/');
  assert.deepEqual(items.map(({ path, result }) => `${path} ${result}`).sort(), [
    'kv/data/mine create',
    'kv/data/seen refused',
  ]);
  const { id } = await all.send({ path: 'kv/', dry_run: true });
  assert.equal((await a.read(`sys/recovery/status/${id}`)).at('data.state'), 'done');
  assert.equal((await a.send('read', `sys/recovery/status/${id}`, {}, token)).status, 404);
});

test('bad input is refused and changes nothing', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2', other: 'kv-v2', 'auth/approle': 'approle' });
  await put(a, 'kv/data/x', '1');
  await a.write('auth/approle/role/r');
  const past = await world.snapshot(a);
  const { root } = a.vault.core.barrier.ledger.head();
  const pairs = `/ ,kv/../x ,kv/y ,kv/x other/x,kv/x kv/f/,kv/x kv//y,kv/ sys/x/,kv/ auth/x/,kv/ other/,identity/ i/,auth/token/accessors ,
    auth/approle/ auth/token/,auth/approle/role/r auth/approle/role/a/b,sys/policies/acl/default sys/policies/acl/root`;
  for (const pair of pairs.split(',')) {
    const [path = '', to] = pair.trim().split(' ');
    await assert.rejects(past.recover(path, to), /Error: 40[04] /, pair);
  }
  await assert.rejects(past.send({ path: 'kv/x', snapshot_id: 'none' }), /400/);
  assert.equal(a.vault.core.barrier.ledger.head().root, root);
});

test('the new owner of a name gets nothing of the earlier one, and no data changes its namespace', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2' });
  for (const name of ['team', 'left', 'right']) await a.write(`sys/namespaces/${name}`);
  for (const name of ['team', 'left']) await a.write(`${name}/sys/mounts/kv`, { type: 'kv-v2' });
  await a.write('left/sys/mounts/transit', { type: 'transit' });
  for (const home of ['', 'team/', 'left/']) await put(a, `${home}kv/data/x`, 'earlier');
  const past = await world.snapshot(a);
  for (const mount of ['kv', 'transit'])
    await world.settle(a.write('sys/remount', { from: `left/${mount}`, to: `right/${mount}` }));
  await a.write('right/transit/keys/theirs');
  await world.remove(a, 'sys/namespaces/team', 'sys/mounts/kv', 'right/sys/mounts/transit');
  await a.write('sys/namespaces/team');
  for (const home of ['', 'team/']) await a.write(`${home}sys/mounts/kv`, { type: 'kv-v2' });
  const admin = async (home: string) =>
    past.as(await world.token(a, { '*': 'read recover sudo' }, home), home);
  for (const home of ['team/', 'right/']) {
    const tenant = await admin(home);
    await assert.rejects(tenant.recover('kv/', 'old/'), /404/);
    await assert.rejects(tenant.atPath('kv/data/x'), /404/);
  }
  await assert.rejects((await admin('team/')).changes(), /404/);
  for (const mount of ['kv/', 'transit/'])
    await assert.rejects((await admin('left/')).recover(mount), /another namespace/);
  await assert.rejects(past.atPath('kv/data/x'), /404/);
  for (const path of ['kv/x', 'kv/', 'team/kv/x', 'team/'])
    await assert.rejects(past.recover(path), /400/, path);
  await assert.rejects(past.recover('kv/', 'team/stolen/'), /400/);
  assert.deepEqual(
    [await past.changes('kv/'), await past.changes('team/')],
    [['kv/ replaced'], ['team/ replaced']],
  );
  await past.recover('kv/', 'old/');
  await past.recover('team/', 'former/');
  assert.deepEqual(
    [await value(a, 'old/data/x'), await value(a, 'former/kv/data/x')],
    ['earlier', 'earlier'],
  );
  await a.write('sys/namespaces/api-lock/lock/left');
  assert.deepEqual(await past.changes('left/'), []);
});

test('a namespace returns with its children, identities and quotas, and without its tokens', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  await a.write('team/sys/namespaces/sub');
  await a.write('team/sys/auth/approle', { type: 'approle' });
  await a.write('team/sys/policies/acl/reader', POLICY);
  for (const home of ['team/', 'team/sub/']) {
    await a.write(`${home}sys/mounts/kv`, { type: 'kv-v2' });
    await put(a, `${home}kv/data/x`, home);
  }
  await a.write('team/auth/approle/role/r', { role_id: 'r', token_policies: 'reader' });
  const login = async (home: string) => {
    const secret_id = (await a.write(`${home}auth/approle/role/r/secret-id`)).at('data.secret_id');
    return a.write(`${home}auth/approle/login`, { role_id: 'r', secret_id }, '');
  };
  const first = await login('team/');
  await a.write('team/identity/oidc/key/k', { algorithm: 'ES256', allowed_client_ids: '*' });
  await a.write('team/identity/oidc/role/r', { key: 'k' });
  const keyIds = async (home: string) =>
    (await a.read(`${home}identity/oidc/.well-known/keys`)).rows('keys', 'kid');
  const formerKeyIds = await keyIds('team/');
  const batch = await a.write('team/auth/token/create-orphan', { type: 'batch', policies: ['reader'] });
  await a.write('auth/token/roles/r', { allowed_entity_aliases: 'guest' });
  const guest = await a.write('auth/token/create/r', { entity_alias: 'guest', policies: ['default'] });
  await a.write('team/identity/group', {
    name: 'g',
    policies: 'reader',
    member_entity_ids: [guest.at('auth.entity_id')],
  });
  await a.write('sys/quotas/rate-limit/outer', { path: 'team/', rate: 1000 });
  await a.write('team/sys/quotas/rate-limit/inner', { path: 'kv/', rate: 1000 });
  const past = await world.snapshot(a);
  await world.remove(a, 'team/sys/namespaces/sub', 'sys/namespaces/team');
  for (const home of ['team/', 'copy/']) {
    const { counts } = await past.recover('sys/namespaces/team', home);
    assert.deepEqual([counts.create, counts.refused], [5, 0]);
    assert.equal(new Set([...formerKeyIds, ...(await keyIds(home))]).size, 4);
    const again = await login(home);
    assert.equal(again.at('auth.entity_id'), first.at('auth.entity_id'));
    const reads = [again, guest, first, batch].map(
      async (one) => (await a.send('read', `${home}kv/data/x`, {}, one.text('auth.client_token'))).status,
    );
    assert.deepEqual(await Promise.all(reads), [200, 200, 403, 403]);
    assert.equal(await value(a, `${home}sub/kv/data/x`), 'team/sub/');
    assert.equal((await a.read(`${home}sys/quotas/rate-limit/inner`)).at('data.path'), 'kv/');
    assert.equal((await a.read('sys/quotas/rate-limit/outer')).at('data.path'), 'team/');
    await world.remove(a, `${home}sub/sys/mounts/kv`);
    assert.equal((await past.recover('team/', home)).counts.create, 1, 'a repeat adds what is missing');
  }
});

test('the audit log names what is recovered, and nothing is recovered while it fails', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2' });
  const lines: string[] = [];
  let isFull = false;
  const write = async (line: string) => (isFull ? Promise.reject(new Error('full')) : void lines.push(line));
  world.openAuditDevice = async () => testDevice(write);
  await put(a, 'kv/data/x', '1');
  const past = await world.snapshot(a);
  await world.settle(a.write('sys/audit/file', { type: 'file', options: { file_path: '/audit.log' } }));
  await past.send({ path: 'kv/x', to: 'kv/y' });
  assert.deepEqual(JSON.parse(lines.at(-1) ?? '').request.data, {
    snapshot_id: past.id,
    path: 'kv/x',
    to: 'kv/y',
  });
  await world.remove(a, 'kv/metadata/x');
  await past.recover('kv/');
  const items = lines
    .map((line) => JSON.parse(line).request)
    .filter(({ operation }) => operation === 'recover');
  assert.deepEqual(
    items.map(({ data }) => data.to),
    ['kv/data/y', 'kv/data/x'],
  );
  isFull = true;
  await assert.rejects(past.send({ path: 'kv/x', to: 'kv/z' }), /500/);
  isFull = false;
  await world.env.clock.advance(2000);
  assert.deepEqual(await past.changes(), ['kv/data/y created', 'sys/audit/file created']);
});

async function tenantWithKey() {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/transit', { type: 'transit' });
  await a.write('team/transit/keys/own');
  return { world, a, past: await world.snapshot(a) };
}

test('a mount that was moved away stays with its new tenant, also after a recovery there', async () => {
  const { world, a, past } = await tenantWithKey();
  await a.write('sys/namespaces/other');
  await world.settle(a.write('sys/remount', { from: 'team/transit', to: 'other/transit' }));
  await a.write('other/transit/keys/theirs');
  const later = await world.snapshot(a);
  await world.remove(a, 'other/sys/mounts/transit');
  await later.recover('other/transit/');
  await world.remove(a, 'other/sys/mounts/transit');
  await assert.rejects((await past.on(a)).recover('team/transit/'), /another namespace/);
});

test('a tenant gets no key that was created in a copy of its namespace', async () => {
  const { world, a, past } = await tenantWithKey();
  await a.write('team/transit/keys/own/rotate');
  await world.remove(a, 'team/sys/mounts/transit');
  await past.recover('team/', 'copy/');
  await a.write('copy/transit/keys/theirs');
  await a.write('copy/transit/keys/own/rotate');
  await past.as(await world.token(a, { '*': 'recover sudo' }, 'team/'), 'team/').recover('transit/');
  assert.deepEqual((await a.send('list', 'team/transit/keys/')).at('data.keys'), ['own']);
  assert.equal((await a.read('team/transit/keys/own')).at('data.latest_version'), 2);
});

test('nothing is copied from a locked namespace', async () => {
  const { world, a, past } = await tenantWithKey();
  await past.recover('team/', 'earlier/');
  await world.remove(a, 'earlier/sys/mounts/transit');
  await a.write('sys/namespaces/api-lock/lock/team');
  await assert.rejects(past.recover('team/', 'copy/'), /400 .*locked/);
  assert.equal((await past.recover('team/', 'earlier/')).counts.refused, 1);
});

test('a repeat respects the lock of the copy, and the policies on its mounts', async () => {
  const { world, a, past } = await tenantWithKey();
  await past.recover('team/', 'copy/');
  await world.remove(a, 'copy/sys/mounts/transit');
  const token = await world.token(a, { '*': 'recover sudo', 'copy/sys/mounts/transit': 'deny' });
  const { counts } = await past.as(token).recover('team/', 'copy/');
  assert.deepEqual([counts.create, counts.refused], [0, 1]);
  await a.write('sys/namespaces/api-lock/lock/copy');
  await assert.rejects(past.recover('team/', 'copy/'), /400 .*locked/);
});

test('a secret at max_versions loses no version before its next write', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2' });
  await a.write('kv/config', { max_versions: 1 });
  await put(a, 'kv/data/x', 'old');
  const past = await world.snapshot(a);
  await put(a, 'kv/data/x', 'new');
  assert.match((await past.recover('kv/x')).notes.join(), /max_versions/);
  const versions = () => Promise.all([2, 3].map((one) => value(a, 'kv/data/x', one)));
  assert.deepEqual(await versions(), ['new', 'old']);
  await put(a, 'kv/data/x', 'next');
  assert.deepEqual(await versions(), [undefined, undefined]);
});

test('a rule that demands response wrapping allows neither a copy nor a recovery', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv', gone: 'kv' });
  for (const name of ['wrapped', 'plain']) await a.write(`kv/${name}`, { v: name });
  const all = await world.snapshot(a);
  await world.remove(a, 'sys/mounts/gone');
  const rule = (path: string, more = '') =>
    `path "${path}" { capabilities = ["read", "update", "recover", "sudo"]\n${more} }\n`;
  await a.write('sys/policies/acl/p', {
    policy:
      rule('*') +
      rule('kv/wrapped', 'min_wrapping_ttl = "1s"') +
      rule('sys/mounts/gone', 'max_wrapping_ttl = "1h"'),
  });
  const past = all.as((await a.write('auth/token/create', { policies: ['p'] })).text('auth.client_token'));
  for (const [path, to] of [['kv/wrapped', 'kv/copy'], ['kv/plain', 'kv/wrapped'], ['gone/']] as const)
    await assert.rejects(past.recover(path, to), /403/, path);
  assert.equal((await past.recover('kv/plain', 'kv/copy')).counts.create, 1);
});

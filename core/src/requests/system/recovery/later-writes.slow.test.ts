/** Nothing that was revoked, used up or rotated after a snapshot returns from it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../../../backends/directory/testing/memory-directory.ts';
import { passcodeOf } from '../../../backends/engines/identity/mfa/testing/passcode.ts';
import type { ListHead } from '../../../backends/engines/pki/crl-store.ts';
import { FakeAws } from '../../../base/testing/aws.ts';
import type { Json } from '../../../model/logical/request.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { awsWorld } from '../../../testing/backends/aws.ts';
import { AclServer, CONNECTION } from '../../../testing/backends/database.ts';
import { ENFORCEMENT, hasToken, TOTP } from '../../../testing/backends/mfa.ts';
import { dropWal, RecoveryWorld, UNDO_ALL } from '../../../testing/recovery.ts';

async function approle() {
  const { world, a } = await RecoveryWorld.with({ 'auth/approle': 'approle' });
  const role = 'auth/approle/role/r';
  await a.write(role, { role_id: 'r' });
  for (const [secret_id, num_uses] of Object.entries({ kept: 0, destroyed: 0, once: 1, twice: 2 }))
    await a.write(`${role}/custom-secret-id`, { secret_id, num_uses });
  const login = (secret_id: string, mount = 'approle') =>
    a.send('update', `auth/${mount}/login`, { role_id: 'r', secret_id }, '');
  const first = await login('kept');
  return { world, a, role, login, first, past: await world.snapshot(a) };
}

test('an AppRole mount returns with its entities and valid secret IDs, and without its tokens', async () => {
  const { world, a, role, login, first, past } = await approle();
  await a.write('sys/rotate');
  await a.write(`${role}/secret-id/destroy`, { secret_id: 'destroyed' });
  for (const id of ['once', 'twice']) await login(id);
  await world.remove(a, 'sys/auth/approle');
  assert.deepEqual((await past.recover('auth/approle/')).notes, []);
  assert.equal((await login('kept')).at('auth.entity_id'), first.at('auth.entity_id'));
  const statuses = [];
  for (const id of ['destroyed', 'once', 'twice', 'twice']) statuses.push((await login(id)).status);
  assert.deepEqual(statuses, [400, 400, 200, 400]);
  assert.equal(
    (await a.send('read', 'auth/token/lookup-self', {}, first.text('auth.client_token'))).status,
    403,
  );

  await world.remove(a, 'sys/auth/approle');
  await past.recover('auth/approle/', 'auth/again/');
  assert.deepEqual(
    [(await login('twice', 'again')).status, (await login('kept', 'again')).status],
    [400, 200],
    'a second recovery',
  );
});

test('no secret ID returns in a copy, with a deleted role, or without the WAL', async () => {
  const { world, a, role, login, past } = await approle();
  await past.recover('auth/approle/', 'auth/copy/');
  assert.equal((await login('kept', 'copy')).status, 400);
  await a.send('delete', role);
  await past.atPath(role);
  assert.equal((await login('kept')).status, 400);
  for (const hasWal of [true, false]) {
    await world.remove(a, 'sys/auth/approle');
    if (!hasWal) await dropWal(a);
    assert.equal((await past.recover('auth/approle/')).notes.length, hasWal ? 0 : 2);
    assert.equal((await a.send('list', `${role}/secret-id/`)).status, 404);
    assert.equal((await a.read(`${role}/role-id`)).at('data.role_id'), 'r');
  }
});

test('an auth method keeps its last passwords and its MFA enforcement, and has no copy that escapes it', async () => {
  const { world, a } = await RecoveryWorld.with({ 'auth/userpass': 'userpass' });
  await a.write('auth/userpass/users/u', { password: 'leaked' });
  await a.write('identity/mfa/login-enforcement/e', {
    mfa_method_ids: [(await a.write('identity/mfa/method/totp', { issuer: 'i' })).at('data.method_id')],
    auth_method_accessors: [(await a.read('sys/auth/userpass')).at('data.accessor')],
  });
  const past = await world.snapshot(a);
  await assert.rejects(past.recover('auth/userpass/', 'auth/copy/'), /MFA/);
  await a.write('auth/userpass/users/u/password', { password: 'new' });
  await world.remove(a, 'sys/auth/userpass');
  await past.recover('auth/userpass/', 'auth/other/');
  const login = (password: string) => a.send('update', 'auth/other/login/u', { password }, '');
  assert.equal((await login('leaked')).status, 400);
  assert.ok((await login('new')).at('auth.mfa_requirement'));
});

async function transit() {
  const { world, a } = await RecoveryWorld.with({ transit: 'transit' });
  const ciphertexts: unknown[] = [];
  const encrypt = async () =>
    ciphertexts.push((await a.write('transit/encrypt/k', { plaintext: 'aGk=' })).at('data.ciphertext'));
  const rotate = () => a.write('transit/keys/k/rotate').then(encrypt);
  const decrypts = (name = 'k') =>
    Promise.all(
      ciphertexts.map(
        async (ciphertext) =>
          (await a.send('update', `transit/decrypt/${name}`, { ciphertext })).status === 200,
      ),
    );
  await encrypt();
  await rotate();
  const past = await world.snapshot(a);
  await rotate();
  await a.write('transit/keys/k/config', { min_decryption_version: 2, deletion_allowed: true });
  return { world, a, past, encrypt, decrypts };
}

test('a transit key keeps its newer versions and its minimum: in place, as a copy, deleted, and with its mount', async () => {
  const { world, a, past, decrypts } = await transit();
  assert.equal((await past.recover('transit/keys/k')).counts.same, 1);
  await past.recover('transit/keys/k', 'transit/keys/copy');
  for (const path of ['transit/keys/k', 'sys/mounts/transit']) {
    await world.remove(a, path);
    await past.recover(path);
    for (const name of ['k', 'copy']) assert.deepEqual(await decrypts(name), [false, true, true], path);
  }
});

test('a transit key that an encryption has created again decrypts the ciphertexts of both', async () => {
  for (const path of ['transit/keys/k', 'sys/mounts/transit']) {
    const { world, a, past, encrypt, decrypts } = await transit();
    await world.remove(a, 'transit/keys/k');
    await encrypt();
    if (path.startsWith('sys/')) await world.remove(a, path);
    await past.recover(path);
    assert.deepEqual(await decrypts(), [false, true, true, true], path);
  }
});

test('without the WAL a deleted transit key decrypts only with its latest version, and says so', async () => {
  const { world, a, past, decrypts } = await transit();
  await world.remove(a, 'transit/keys/k');
  await dropWal(a);
  assert.match((await past.atPath('transit/keys/k')).text('warnings'), /may lack newer versions/);
  assert.deepEqual(await decrypts(), [false, true, false]);
});

async function pki() {
  const { world, a } = await RecoveryWorld.with({ pki: 'pki' });
  await a.write('pki/root/generate/internal', {
    common_name: 'ca',
    key_type: 'ec',
    issuer_name: 'ca',
    ttl: '100h',
  });
  for (const name of ['plain', 'leased'])
    await a.write(`pki/roles/${name}`, {
      allow_any_name: true,
      key_type: 'ec',
      ttl: '1h',
      generate_lease: name === 'leased',
    });
  const issue = (role = 'plain') => a.write(`pki/issue/${role}`, { common_name: 'x' });
  const [kept, revoked, leased] = [await issue(), await issue(), await issue('leased')];
  const past = await world.snapshot(a);
  const later = await issue();
  for (const one of [revoked, later])
    await a.write('pki/revoke', { serial_number: one.at('data.serial_number') });
  const serials = [kept, revoked, leased, later].map((one) => one.text('data.serial_number'));
  const listed = async () => {
    const pem = (await world.settle(a.read('pki/cert/crl'))).text('data.certificate');
    const hex = Buffer.from(pem.replace(/-----.*-----/g, ''), 'base64').toString('hex');
    return serials.map((serial) => hex.includes(serial.replaceAll(':', '')));
  };
  return { world, a, past, issue, leased, listed };
}

test('a PKI mount returns with every later revocation, a higher CRL number, and no lease', async () => {
  const { world, a, past, issue, leased, listed } = await pki();
  const number = () =>
    a.vault.core.store.read(async (tx) => {
      const keys = await tx.scan(
        `${mountPrefix((await mountAt(tx, 'mounts', 'pki/')) ?? assert.fail())}crl/`,
        100,
      );
      return (
        (await getJson<ListHead>(tx, keys.find((key) => key.endsWith('/complete')) ?? ''))?.number ??
        assert.fail()
      );
    });
  await listed();
  const before = await number();
  await world.remove(a, 'sys/mounts/pki');
  assert.deepEqual((await past.recover('pki/')).notes, []);
  assert.deepEqual(await listed(), [false, true, true, true]);
  assert.ok((await number()) > before);
  assert.equal(
    (await a.send('update', 'sys/leases/lookup', { lease_id: leased.at('lease_id') })).status,
    400,
  );
  await issue();
});

test('an issuer returns with its key, and one that was revoked stays so', async () => {
  const { world, a, past, issue, listed } = await pki();
  await world.remove(a, 'pki/root');
  await past.recover('pki/issuer/ca');
  await issue();
  assert.deepEqual(await listed(), [false, true, false, true]);
  await a.write('pki/issuer/ca/revoke');
  for (const path of ['pki/issuer/ca', 'sys/mounts/pki']) {
    await world.remove(a, path);
    await past.recover(path);
    assert.equal((await a.read('pki/issuer/ca')).at('data.revoked'), true, path);
    await assert.rejects(issue());
  }
});

test('without the WAL a PKI mount vouches for no certificate', async () => {
  const { world, a, past } = await pki();
  await world.remove(a, 'sys/mounts/pki');
  await dropWal(a);
  assert.match((await past.recover('pki/')).notes.join(), /read-only/);
  await past.recover('pki/issuer/ca');
  assert.equal((await a.read('pki/issuer/ca')).at('data.usage'), 'read-only');
  assert.equal((await a.send('list', 'pki/certs/')).status, 404);
});

test('a database mount and a static role return with their last passwords, and never as a second manager of the same accounts', async () => {
  const [world, server] = [new RecoveryWorld(), new AclServer()];
  world.outside = { ...world.accounts, databases: server };
  const { a } = await RecoveryWorld.with({ db: 'database', new: 'database' }, world);
  const configure = async (mount: string) => {
    await world.settle(a.write(`${mount}/config/cache`, CONNECTION));
    await world.settle(
      a.write(`${mount}/static-roles/app`, { db_name: 'cache', username: 'app', rotation_period: '1h' }),
    );
  };
  await configure('db');
  const first = (await world.settle(a.read('db/static-creds/app'))).text('data.password');
  const past = await world.snapshot(a);
  await assert.rejects(past.recover('db/', 'copy/'), /same credentials/);
  await assert.rejects(past.atPath('db/static-roles/copy', 'db/static-roles/app'), /two roles would rotate/);
  await world.settle(a.write('db/rotate-root/cache'));
  for (const path of ['db/static-roles/app', 'sys/mounts/db']) {
    await world.settle(a.write('db/rotate-role/app'));
    await world.remove(a, path);
    await past.recover(path);
    const password = (await world.settle(a.read('db/static-creds/app'))).at('data.password');
    assert.ok(server.letsIn({ username: 'app', password }), path);
    assert.equal((await past.read('db/static-creds/app')).data?.['password'], first);
  }
  await world.settle(a.write('db/rotate-role/app'));
  await world.remove(a, 'sys/mounts/db');
  for (const [name, hash] of new AclServer().users) server.users.set(name, hash);
  await configure('new');
  await assert.rejects(past.recover('db/'), /another mount rotates/);
});

test('a cert auth method returns with the CRL that it got later, or else without its roles', async () => {
  const { world, a } = await pki();
  await a.write('sys/auth/cert', { type: 'cert' });
  const pem = async (name: string) => (await world.settle(a.read(`pki/cert/${name}`))).at('data.certificate');
  await a.write('auth/cert/certs/r', { certificate: await pem('ca') });
  const past = await world.snapshot(a);
  await a.write('auth/cert/crls/l', { crl: await pem('crl') });
  await world.remove(a, 'sys/auth/cert');
  await past.recover('auth/cert/');
  assert.equal(Object.keys((await a.read('auth/cert/crls/l')).at('data.serials') ?? {}).length, 2);
  await world.remove(a, 'sys/auth/cert');
  await dropWal(a);
  await past.recover('auth/cert/');
  assert.equal((await a.read('auth/cert/certs/r')).status, 404);
  assert.equal((await past.recover('auth/cert/certs/', '', UNDO_ALL)).counts.create, 1);
});

test('an LDAP mount returns with its last passwords, and without its check-outs', async () => {
  const [world, directory] = [new RecoveryWorld(), new MemoryDirectory('svc1', 'svc2')];
  world.outside = { ...world.accounts, directories: directory };
  const { a } = await RecoveryWorld.with({ ldap: 'ldap' }, world);
  const write = async (path: string, body: Json = {}) =>
    (await world.settle(a.write(`ldap/${path}`, body))).at('data') as Json;
  await write('config', CONFIG);
  await write('static-role/app', { username: 'svc1', rotation_period: '1h' });
  await write('library/pool', { service_account_names: 'svc2' });
  const loan = await write('library/pool/check-out');
  const past = await world.snapshot(a);
  await write('rotate-root');
  for (const path of ['ldap/static-role/app', 'sys/mounts/ldap']) {
    await write('rotate-role/app');
    await world.remove(a, path);
    await past.recover(path);
    assert.ok(
      directory.letsIn((await world.settle(a.read('ldap/static-cred/app'))).at('data') as Json),
      path,
    );
  }
  await world.env.clock.advance(6000);
  assert.deepEqual(
    [directory.letsIn(loan), directory.letsIn(await write('library/pool/check-out'))],
    [false, true],
  );
});

test('an AWS mount returns with its last root key, and a static role with a key that works', async () => {
  const world = new RecoveryWorld();
  const { a, works, pass } = await awsWorld(world);
  await world.settle(a.write('aws/static-roles/app', { username: 'app', rotation_period: '1h' }));
  const leased = await world.settle(a.read('aws/creds/reader'));
  const past = await world.snapshot(a);
  await world.settle(a.write('aws/config/rotate-root'));
  for (const path of ['aws/static-roles/app', 'sys/mounts/aws']) {
    await world.remove(a, path);
    await past.recover(path);
    await pass(20);
    assert.ok(works(await world.settle(a.read('aws/static-creds/app'))), path);
  }
  assert.deepEqual([works(leased), works(await world.settle(a.read('aws/creds/reader')))], [false, true]);
});

test('of the writes in a copy of its namespace, a tenant gets only the revocations', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  const mounts = ['mounts/pki', 'auth/userpass', 'auth/approle', 'auth/cert'].map((one) => `team/sys/${one}`);
  for (const path of mounts) await a.write(path, { type: path.split('/').at(-1) });
  const ca = await a.write('team/pki/root/generate/internal', {
    common_name: 'ca',
    key_type: 'ec',
    ttl: '9h',
  });
  await a.write('team/auth/cert/certs/r', { certificate: ca.at('data.certificate') });
  await a.write('team/pki/roles/r', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  const issue = async (home: string) =>
    (await a.write(`${home}/pki/issue/r`, { common_name: 'x' })).text('data.serial_number');
  const crlOf = async (home: string) =>
    (await world.settle(a.read(`${home}/pki/cert/crl`))).text('data.certificate');
  const own = await issue('team');
  await a.write('team/auth/userpass/users/u', { password: 'own' });
  await a.write('team/auth/approle/role/r', { role_id: 'r' });
  for (const secret_id of ['own', 'theirs'])
    await a.write('team/auth/approle/role/r/custom-secret-id', { secret_id });
  const past = await world.snapshot(a);
  await world.remove(a, ...mounts);
  await past.recover('team/', 'copy/');
  const theirs = await issue('copy');
  await a.write('copy/pki/revoke', { serial_number: own });
  await a.write('copy/auth/cert/crls/l', { crl: await crlOf('copy') });
  await a.write('copy/auth/userpass/users/u/password', { password: 'theirs' });
  await a.write('copy/auth/approle/role/r/secret-id/destroy', { secret_id: 'theirs' });
  await world.remove(a, 'copy/sys/auth/approle');
  for (const path of mounts) assert.match((await past.recover(path)).notes.join(), /another namespace/);
  for (const [secret, status] of Object.entries({ own: 200, theirs: 400 })) {
    const user = await a.send('update', 'team/auth/userpass/login/u', { password: secret }, '');
    const role = await a.send('update', 'team/auth/approle/login', { role_id: 'r', secret_id: secret }, '');
    assert.deepEqual([user.status, role.status], [status, status]);
  }
  for (const path of [`pki/cert/${theirs}`, 'auth/cert/certs/r'])
    assert.equal((await a.read(`team/${path}`)).status, 404, path);
  assert.ok((await a.read(`team/pki/cert/${own}`)).at('data.revocation_time'));
  const crl = Buffer.from((await crlOf('team')).replace(/-----.*-----/g, ''), 'base64');
  assert.ok(crl.toString('hex').includes(own.replaceAll(':', '')));
});

test('a used MFA passcode stays used in a recovered namespace, also without the WAL', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  const write = (path: string, body: Json) => a.write(`team/${path}`, body);
  await write('sys/auth/approle', { type: 'approle' });
  await write('auth/approle/role/r', {
    role_id: 'r',
    bind_secret_id: false,
    token_bound_cidrs: '127.0.0.0/8',
  });
  const entity_id = (await write('auth/approle/login', { role_id: 'r' })).at('auth.entity_id');
  const method_id = (await write(TOTP, { issuer: 'i', qr_size: 0 })).text('data.method_id');
  const url = (await write(`${TOTP}/admin-generate`, { method_id, entity_id })).text('data.url');
  await write(`${ENFORCEMENT}/e`, { mfa_method_ids: method_id, auth_method_types: 'approle' });
  const past = await world.snapshot(a);
  const start = world.env.clock.now();
  const logsIn = async (period: number) => {
    const headers = { 'x-vault-mfa': `${method_id}:${passcodeOf(url, start + period * 30_000)}` };
    return hasToken(
      await world.settle(
        a.send('update', 'team/auth/approle/login', { role_id: 'r' }, '', undefined, headers),
      ),
    );
  };
  assert.ok(await logsIn(0));
  for (const hasWal of [true, false]) {
    await world.remove(a, 'sys/namespaces/team');
    if (!hasWal) await dropWal(a);
    await past.recover('team/');
    assert.deepEqual([await logsIn(0), await logsIn(1)], [false, hasWal]);
  }
  world.env.clock.setNow(start + 90_000);
  assert.ok(await logsIn(3));
});

for (const type of ['database', 'ldap', 'aws'] as const) {
  test(`a tenant gets no ${type} credential that was rotated in a copy of its namespace, or after a move`, async () => {
    const world = new RecoveryWorld();
    const aws = new FakeAws(world.env.clock);
    const { accessKeyId, secretAccessKey } = aws.addUser('engine');
    aws.addUser('app');
    world.outside = {
      ...world.accounts,
      aws,
      databases: new AclServer(),
      directories: new MemoryDirectory('app'),
    };
    const { a } = await RecoveryWorld.with({}, world);
    const [config, settings, role, creds, field] = (
      {
        database: ['config/cache', CONNECTION, 'static-roles', 'static-creds', 'password'],
        ldap: ['config', CONFIG, 'static-role', 'static-cred', 'password'],
        aws: [
          'config/root',
          { access_key: accessKeyId, secret_key: secretAccessKey },
          'static-roles',
          'static-creds',
          'secret_key',
        ],
      } as const
    )[type];
    const write = (path: string, body: Json = {}) => world.settle(a.write(path, body));
    const read = (home: string) => world.settle(a.read(`${home}/m/${creds}/app`));
    await write('sys/namespaces/team');
    await write('team/sys/mounts/m', { type });
    await write(`team/m/${config}`, settings);
    await write(`team/m/${role}/app`, { db_name: 'cache', username: 'app', rotation_period: '1h' });
    const own = (await read('team')).text(`data.${field}`);
    const past = await world.snapshot(a);
    assert.equal((await past.recover('team/', 'copy/')).counts.refused, 1, 'while the original serves');
    await world.remove(a, 'team/sys/mounts/m');
    await past.recover('team/', 'copy/');
    world.env.clock.setNow(world.env.clock.now() + 3_600_000);
    await world.env.clock.advance(12_000);
    const theirs = (await read('copy')).at(`data.${field}`);
    assert.ok(typeof theirs === 'string' && theirs !== own);
    await assert.rejects(past.recover('team/m/'), /400/);
    await world.remove(a, 'copy/sys/mounts/m');
    await past.recover('team/m/');
    assert.ok(!JSON.stringify((await read('team')).json).includes(theirs));
    await write('sys/remount', { from: 'team/m', to: 'copy/m' });
    await world.env.clock.advance(2500);
    await world.remove(a, 'copy/sys/mounts/m');
    await assert.rejects(past.recover('team/m/'), /another namespace/);
  });
}

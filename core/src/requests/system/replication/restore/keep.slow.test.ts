/** What a restore in place keeps: each revocation and each key, with and without the history since the restore point. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../../../../backends/directory/testing/memory-directory.ts';
import { passcodeOf } from '../../../../backends/engines/identity/mfa/testing/passcode.ts';
import { readBackups, SETTINGS_PREFIX } from '../../../../backup/rows.ts';
import { certify, revocationList } from '../../../../base/x509/testing/authority.ts';
import { getAuditedHeaders, setAuditedHeader } from '../../../../model/audit/headers.ts';
import {
  addAuditEntry,
  listAuditEntries,
  newAuditEntry,
  removeAuditEntry,
} from '../../../../model/audit/table.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { fileOf, type Snapshot, snapshotOf } from '../../../../replication/testing/snapshot.ts';
import { putJson } from '../../../../storage/barrier/json-entry.ts';
import { dropWal, RecoveryWorld } from '../../../../testing/recovery.ts';
import { Regions } from '../../../../testing/regions.ts';
import { DR, type Site, Sites } from '../../../../testing/sites.ts';

type Fixture = ReturnType<typeof fixtureOf>;

/** Prepares a credential. `revoke` ends it, and `stays` asserts what else must hold after the restore. */
type Case = (site: Fixture) => Promise<{
  readonly works: () => Promise<boolean>;
  readonly revoke: () => Promise<unknown>;
  readonly stays?: () => Promise<void>;
}>;

const READER = 'path "secret/*" { capabilities = ["read"] }';
const HELLO = { plaintext: 'aGk=' };

function fixtureOf(world: Sites, a: Site) {
  const write = (path: string, body: Json = {}, token?: string) => world.settle(a.write(path, body, token));
  const accepts = async (path: string, body: Json = {}, token?: string) => {
    const answer = await world.settle(a.send('update', path, body, token));
    return answer.status < 300 && answer.at('data.valid') !== false;
  };
  return {
    world,
    a,
    write,
    accepts,
    read: (path: string) => world.settle(a.read(path)),
    async remove(path: string) {
      assert.ok((await world.settle(a.send('delete', path))).status < 300, path);
      await world.env.clock.advance(2500);
    },
    mount: (type: string, namespace = '') => write(`${namespace}sys/mounts/${type}`, { type }),
    enable: (type: string, namespace = '') => write(`${namespace}sys/auth/${type}`, { type }),
    token: async (body: Json = {}, parent?: string) =>
      (await write('auth/token/create', { policies: ['reader'], ttl: '1h', ...body }, parent)).text(
        'auth.client_token',
      ),
    reads: async (token: string) =>
      (await world.settle(a.send('read', 'secret/x', {}, token))).status === 200,
    snapshot: () => world.settle(snapshotOf(a.vault.core)),
    async restore(snapshot: Snapshot, revivesCredentials = false) {
      const seal = () => assert.fail('a restore in place does not seal');
      const options = { file: fileOf(snapshot), force: false, revivesCredentials, seal };
      return (await world.settle(a.vault.core.replication.restore(options))).risks.join(' ');
    },
  };
}

async function prepared(world: Sites, a: Site): Promise<Fixture> {
  const site = fixtureOf(world, a);
  await site.write('sys/mounts/secret', { type: 'kv' });
  await site.write('secret/x', { v: 'good' });
  await site.write('sys/policies/acl/reader', { policy: READER });
  return site;
}

async function single(): Promise<Fixture> {
  const { world, a } = await RecoveryWorld.with({});
  return prepared(world, a);
}

/** A user with a token, who reads only through the group `ops`. */
async function member(site: Fixture, name = 'ann') {
  await site.write(`auth/userpass/users/${name}`, { password: 'p' });
  const login = await site.write(`auth/userpass/login/${name}`, { password: 'p' });
  return { token: login.text('auth.client_token'), id: login.text('auth.entity_id') };
}

async function group(site: Fixture) {
  await site.enable('userpass');
  const [ann, bob] = [await member(site), await member(site, 'bob')];
  const path = 'identity/group/name/ops';
  await site.write(path, { policies: ['reader'], member_entity_ids: [ann.id, bob.id] });
  const stays = async () => assert.ok(await site.reads(bob.token));
  return { ann, bob, path, works: () => site.reads(ann.token), stays };
}

async function secretId(site: Fixture, role: Json = {}) {
  await site.enable('approle');
  await site.write('auth/approle/role/ci', { role_id: 'ci', ...role });
  const issue = async () => (await site.write('auth/approle/role/ci/secret-id')).text('data.secret_id');
  const login = (secret_id: string, role_id = 'ci') =>
    site.accepts('auth/approle/login', { role_id, secret_id });
  const secret_id = await issue();
  return { secret_id, issue, login, works: () => login(secret_id) };
}

async function user(site: Fixture, namespace = '') {
  await site.enable('userpass', namespace);
  const path = `${namespace}auth/userpass/users/ann`;
  await site.write(path, { password: 'leaked', token_policies: 'reader' });
  const login = (password: string) => site.accepts(`${namespace}auth/userpass/login/ann`, { password });
  const policies = async () => (await site.read(path)).at('data.token_policies');
  return { path, login, policies, works: () => login('leaked') };
}

async function authority(site: Fixture) {
  await site.mount('pki');
  const generate = async (name: string) =>
    (await site.write('pki/root/generate/internal', { common_name: name, key_type: 'ec', ttl: '9h' })).text(
      'data.issuer_id',
    );
  const issuer = await generate('ca');
  await site.write('pki/roles/r', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  return { issuer, generate };
}

const CASES: Readonly<Record<string, Case>> = {
  async 'a revoked token and its child'(site) {
    const [parent, other] = [await site.token({ policies: ['root'] }), await site.token()];
    const child = await site.token({}, parent);
    return {
      works: async () => (await site.reads(parent)) || site.reads(child),
      revoke: () => site.write('auth/token/revoke', { token: parent }),
      stays: async () => assert.ok(await site.reads(other)),
    };
  },
  async 'a token that was revoked without its child'(site) {
    const parent = await site.token({ policies: ['root'] });
    const child = await site.token({}, parent);
    return {
      works: () => site.reads(parent),
      revoke: () => site.write('auth/token/revoke-orphan', { token: parent }),
      stays: async () => assert.ok(await site.reads(child)),
    };
  },
  async 'a token that has expired after a short renewal'(site) {
    const token = await site.token();
    return {
      works: () => site.reads(token),
      async revoke() {
        await site.write('auth/token/renew', { token, increment: 2 });
        await site.world.env.clock.advance(5000);
      },
    };
  },
  async 'a token that expires after a short renewal'(site) {
    const token = await site.token();
    return {
      works: () => site.world.env.clock.advance(21_000).then(() => site.reads(token)),
      revoke: () => site.write('auth/token/renew', { token, increment: 20 }),
    };
  },
  async 'the spent uses of a token'(site) {
    const token = await site.token({ num_uses: 4 });
    const uses = async () => (await site.write('auth/token/lookup', { token })).at('data.num_uses');
    return {
      works: async () => (await uses()) === 4,
      revoke: async () => [await site.reads(token), await site.reads(token)],
      stays: async () => assert.equal(await uses(), 2),
    };
  },
  async 'an unwrapped response'(site) {
    const token = (await site.a.send('read', 'secret/x', {}, undefined, 3_600_000)).text('wrap_info.token');
    return {
      works: () => site.accepts('sys/wrapping/lookup', { token }),
      revoke: () => site.write('sys/wrapping/unwrap', { token }),
    };
  },
  async 'a revoked lease'(site) {
    await site.mount('accounts');
    const lease_id = (await site.read('accounts/creds/app')).text('lease_id');
    return {
      works: () => site.accepts('sys/leases/renew', { lease_id }),
      revoke: () => site.write('sys/leases/revoke', { lease_id }),
    };
  },
  async 'a replaced password'(site) {
    const { path, login, policies, works } = await user(site);
    return {
      works,
      revoke: () => site.write(path, { password: 'fresh', token_policies: 'damage' }),
      stays: async () => assert.deepEqual([await login('fresh'), await policies()], [true, ['reader']]),
    };
  },
  async 'a deleted user of a namespace'(site) {
    await site.write('sys/namespaces/team');
    const { path, works } = await user(site, 'team/');
    return { works, revoke: () => site.remove(path) };
  },
  async 'a user who is locked out'(site) {
    const { login } = await user(site);
    return {
      works: async () => (await site.read('sys/locked-users')).at('data.total') === 0,
      async revoke() {
        for (let attempt = 0; attempt < 5; attempt++) await login('wrong');
      },
    };
  },
  async 'a locked namespace'(site) {
    await site.write('sys/namespaces/team');
    return { ...(await user(site, 'team/')), revoke: () => site.write('sys/namespaces/api-lock/lock/team') };
  },
  async 'a destroyed secret ID'(site) {
    const { secret_id, issue, login, works } = await secretId(site);
    const other = await issue();
    return {
      works,
      revoke: () => site.write('auth/approle/role/ci/secret-id/destroy', { secret_id }),
      stays: async () => assert.ok(await login(other)),
    };
  },
  async 'the spent uses of a local secret ID'(site) {
    const { secret_id, works } = await secretId(site, { secret_id_num_uses: 4, local_secret_ids: true });
    const uses = async () =>
      (await site.write('auth/approle/role/ci/secret-id/lookup', { secret_id })).at(
        'data.secret_id_num_uses',
      );
    return {
      works: async () => (await uses()) === 4,
      revoke: async () => [await works(), await works()],
      stays: async () => assert.equal(await uses(), 2),
    };
  },
  async 'the secret ID of a deleted role'(site) {
    const { issue, login, works } = await secretId(site);
    return {
      works,
      revoke: () => site.remove('auth/approle/role/ci'),
      stays: async () => assert.ok(await login(await issue())),
    };
  },
  async 'a replaced role ID'(site) {
    const { secret_id, login, works } = await secretId(site);
    await site.write('auth/approle/role/old', { role_id: 'taken-over' });
    return {
      works,
      async revoke() {
        await site.remove('auth/approle/role/old');
        await site.write('auth/approle/role/ci/role-id', { role_id: 'taken-over' });
      },
      stays: async () => assert.ok(await login(secret_id, 'taken-over')),
    };
  },
  async 'a removed group member'(site) {
    const { bob, path, ...rest } = await group(site);
    return { ...rest, revoke: () => site.write(path, { policies: [], member_entity_ids: [bob.id] }) };
  },
  async 'a removed member group'(site) {
    await site.enable('userpass');
    const ann = await member(site);
    const inner = (await site.write('identity/group', { member_entity_ids: [ann.id] })).text('data.id');
    await site.write('identity/group/name/ops', { policies: ['reader'], member_group_ids: [inner] });
    return {
      works: () => site.reads(ann.token),
      revoke: () => site.write('identity/group/name/ops', { member_group_ids: [] }),
    };
  },
  async 'a disabled entity'(site) {
    const { ann, ...rest } = await group(site);
    return { ...rest, revoke: () => site.write(`identity/entity/id/${ann.id}`, { disabled: true }) };
  },
  async 'a deleted entity'(site) {
    const { ann, ...rest } = await group(site);
    return { ...rest, revoke: () => site.remove(`identity/entity/id/${ann.id}`) };
  },
  async 'the last entity of a namespace'(site) {
    await site.write('sys/namespaces/team');
    const path = 'team/identity/entity/name/ann';
    await site.write(path);
    return { works: async () => (await site.read(path)).status === 200, revoke: () => site.remove(path) };
  },
  async 'a deleted alias'(site) {
    const { ann, stays } = await group(site);
    const alias = (await site.read(`identity/entity/id/${ann.id}`)).text('data.aliases.0.id');
    const login = () => site.write('auth/userpass/login/ann', { password: 'p' });
    return {
      works: async () => site.reads((await login()).text('auth.client_token')),
      revoke: () => site.remove(`identity/entity-alias/id/${alias}`),
      stays,
    };
  },
  async 'a replaced MFA secret'(site) {
    await site.enable('userpass');
    const { id: entity_id } = await member(site);
    const MFA = 'identity/mfa/method/totp';
    const who = { entity_id, method_id: (await site.write(MFA, { issuer: 'i' })).text('data.method_id') };
    const enroll = async () => (await site.write(`${MFA}/admin-generate`, who)).text('data.url');
    await site.write('identity/mfa/login-enforcement/e', {
      mfa_method_ids: [who.method_id],
      identity_entity_ids: [entity_id],
    });
    const login = async (url: string) => {
      const headers = { 'x-vault-mfa': `${who.method_id}:${passcodeOf(url, site.world.env.clock.now())}` };
      const sent = site.a.send(
        'update',
        'auth/userpass/login/ann',
        { password: 'p' },
        '',
        undefined,
        headers,
      );
      return (await site.world.settle(sent)).status === 200;
    };
    const leaked = await enroll();
    let fresh = '';
    return {
      works: () => login(leaked),
      async revoke() {
        await site.write(`${MFA}/admin-destroy`, who);
        fresh = await enroll();
      },
      stays: async () => assert.ok(await login(fresh)),
    };
  },
  async 'a revoked certificate'(site) {
    await authority(site);
    const serial_number = (await site.write('pki/issue/r', { common_name: 'x' })).text('data.serial_number');
    return {
      works: async () => (await site.read(`pki/cert/${serial_number}`)).at('data.revocation_time') === 0,
      revoke: () => site.write('pki/revoke', { serial_number }),
    };
  },
  async 'a replaced CA'(site) {
    const { issuer, generate } = await authority(site);
    let next = '';
    return {
      works: () => site.accepts(`pki/issuer/${issuer}/issue/r`, { common_name: 'x' }),
      async revoke() {
        await site.remove('pki/root');
        next = await generate('next');
      },
      stays: async () => assert.ok(await site.accepts(`pki/issuer/${next}/issue/r`, { common_name: 'x' })),
    };
  },
  async 'a client certificate on a CRL'(site) {
    await site.enable('cert');
    const ca = await certify('CN=ca', { authority: {} });
    const publish = async (...revoked: (typeof ca)[]) =>
      site.write('auth/cert/crls/ca', { crl: (await revocationList(ca, revoked)).pem });
    const [first, second] = [
      await certify('CN=first', { issuer: ca }),
      await certify('CN=second', { issuer: ca }),
    ];
    await publish(first);
    return {
      works: async () =>
        Object.keys((await site.read('auth/cert/crls/ca')).at('data.serials') ?? {}).length === 1,
      revoke: () => publish(first, second),
    };
  },
  async 'a used one-time password'(site) {
    await site.mount('ssh');
    await site.write('ssh/roles/r', { key_type: 'otp', default_user: 'u', cidr_list: '10.0.0.0/8' });
    const otp = (await site.write('ssh/creds/r', { ip: '10.0.0.1' })).at('data.key');
    return {
      works: () => site.accepts('ssh/verify', { otp }),
      revoke: () => site.write('ssh/verify', { otp }),
    };
  },
  async 'a replaced SSH CA'(site) {
    await site.mount('ssh');
    const generate = async () =>
      (await site.write('ssh/config/ca', { key_type: 'ed25519' })).at('data.public_key');
    const leaked = await generate();
    return {
      works: async () => (await site.read('ssh/config/ca')).at('data.public_key') === leaked,
      revoke: () => site.remove('ssh/config/ca').then(generate),
      stays: async () => assert.equal((await site.a.send('list', 'ssh/issuers/')).at('data.keys.length'), 2),
    };
  },
  async 'a used TOTP code'(site) {
    await site.mount('totp');
    const key = await site.write('totp/keys/k', {
      generate: true,
      issuer: 'i',
      account_name: 'a',
      qr_size: 0,
    });
    const body = { code: passcodeOf(key.text('data.url'), site.world.env.clock.now()) };
    return { works: () => site.accepts('totp/code/k', body), revoke: () => site.write('totp/code/k', body) };
  },
  async 'a key version below the minimum'(site) {
    await site.mount('transit');
    const ciphertext = (await site.write('transit/encrypt/k', HELLO)).at('data.ciphertext');
    return {
      works: () => site.accepts('transit/decrypt/k', { ciphertext }),
      async revoke() {
        await site.write('transit/keys/k/rotate');
        await site.write('transit/keys/k/config', { min_decryption_version: 2 });
      },
    };
  },
};

for (const [name, prepare] of Object.entries(CASES)) {
  for (const mishap of ['with the WAL', 'without the WAL', 'in a second restore', 'unless it is revived']) {
    test(`a restore does not bring back ${name}, ${mishap}`, async () => {
      const site = await single();
      const { works, revoke, stays } = await prepare(site);
      const past = await site.snapshot();
      await site.write('secret/x', { v: 'damaged' });
      const between = await site.snapshot();
      await revoke();
      if (mishap.includes('second')) await site.restore(between);
      if (mishap.includes('without')) await dropWal(site.a);
      const revives = mishap.includes('revived');
      await site.restore(past, revives);
      assert.equal(await works(), revives);
      if (!revives) await stays?.();
      assert.equal((await site.read('secret/x')).at('data.v'), 'good');
    });
  }
}

test('a restore brings back policies, and says when it has kept a revocation', async () => {
  const site = await single();
  const [token, leaked] = [await site.token(), await site.token()];
  const past = await site.snapshot();
  await site.write('sys/policies/acl/reader', { policy: READER.replace('*', 'other') });
  assert.equal(await site.restore(past), '');
  assert.ok(await site.reads(token));
  await site.remove('sys/policies/acl/reader');
  await site.write('auth/token/revoke', { token: leaked });
  assert.match(await site.restore(past), /stay so.*-revive-credentials/);
  assert.deepEqual([await site.reads(token), await site.reads(leaked)], [true, false]);
});

test('a disabled mount and a deleted group return, without what was revoked in them before', async () => {
  const site = await single();
  const { bob, path, works } = await group(site);
  const { secret_id, issue, login } = await secretId(site);
  const other = await issue();
  const past = await site.snapshot();
  await site.write('auth/approle/role/ci/secret-id/destroy', { secret_id });
  await site.write(path, { member_entity_ids: [bob.id] });
  for (const removed of ['sys/auth/approle', path]) await site.remove(removed);
  await site.restore(past);
  assert.deepEqual(
    [await login(secret_id), await login(other), await works(), await site.reads(bob.token)],
    [false, true, false, true],
  );
});

test('the response and the report say when the revocations in a disabled mount are unknown', async () => {
  const site = await single();
  await site.enable('userpass');
  const past = await site.snapshot();
  await site.remove('sys/auth/userpass');
  await dropWal(site.a);
  assert.match(await site.restore(past), /Repeat the revocations/);
  await site.world.env.clock.advance(5000);
  const id = (await site.read(`${DR}/reports`)).text('data.all.0.report_id');
  assert.match((await site.read(`${DR}/reports/${id}`)).text('data.text'), /were kept, except/);
});

test('a new user of a deleted name does not get the rights of the former', async () => {
  const site = await single();
  const { path, login, policies } = await user(site);
  const past = await site.snapshot();
  await site.remove(path);
  await site.write(path, { password: 'other', token_policies: 'guest' });
  await site.restore(past);
  assert.deepEqual([await login('leaked'), await login('other'), await policies()], [false, true, ['guest']]);
});

test('a password that another tenant set after a move opens nothing after a restore', async () => {
  const site = await single();
  const { login } = await user(site);
  await site.write('sys/namespaces/team');
  const past = await site.snapshot();
  await site.write('sys/remount', { from: 'auth/userpass', to: 'team/auth/userpass' });
  await site.write('team/auth/userpass/users/ann/password', { password: 'other' });
  await site.restore(past);
  assert.deepEqual([await login('leaked'), await login('other')], [false, false]);
});

test('a second restore brings back the user that the first undid, with the last password', async () => {
  const site = await single();
  const early = await site.snapshot();
  const { path, login } = await user(site);
  const late = await site.snapshot();
  await site.write(path, { password: 'fresh' });
  await site.restore(early);
  assert.equal(await login('fresh'), false);
  await site.restore(late);
  assert.deepEqual([await login('leaked'), await login('fresh')], [false, true]);
});

for (const mishap of ['with the WAL', 'without the WAL', 'if credentials are revived']) {
  test(`every ciphertext decrypts after a restore, ${mishap}`, async () => {
    const site = await single();
    const encrypted: (readonly [string, unknown])[] = [];
    const encrypt = async (path: string) =>
      encrypted.push([
        path.replace('encrypt', 'decrypt'),
        (await site.write(path, HELLO)).at('data.ciphertext'),
      ]);
    await site.mount('transit');
    await site.write('sys/mounts/again', { type: 'transit' });
    for (const name of ['rotated', 'replaced', 'trimmed', 'deleted'])
      await encrypt(`transit/encrypt/${name}`);
    await encrypt('again/encrypt/k');
    const past = await site.snapshot();
    for (const name of ['rotated', 'rotated', 'trimmed']) {
      await site.write(`transit/keys/${name}/rotate`);
      await encrypt(`transit/encrypt/${name}`);
    }
    await site.write('transit/keys/rotated/config', { exportable: true });
    await site.write('transit/keys/trimmed/config', { min_decryption_version: 2, min_encryption_version: 2 });
    await site.write('transit/keys/trimmed/trim', { min_available_version: 2 });
    for (const name of ['replaced', 'deleted']) {
      await site.write(`transit/keys/${name}/config`, { deletion_allowed: true });
      await site.remove(`transit/keys/${name}`);
    }
    await site.remove('sys/mounts/again');
    await site.write('sys/namespaces/team');
    for (const path of ['sys/mounts/again', 'sys/mounts/later', 'team/sys/mounts/later'])
      await site.write(path, { type: 'transit' });
    for (const path of [
      'transit/encrypt/replaced',
      'transit/encrypt/new',
      'again/encrypt/k',
      'later/encrypt/k',
      'team/later/encrypt/k',
    ])
      await encrypt(path);
    await site.write('sys/mounts/junk', { type: 'kv' });
    if (mishap.includes('without')) await dropWal(site.a);
    assert.match(await site.restore(past, mishap.includes('revived')), /team\/later\/ .* holds keys/);
    for (const [path, ciphertext] of encrypted)
      assert.equal((await site.write(path, { ciphertext })).at('data.plaintext'), HELLO.plaintext, path);
    const { at } = await site.read('transit/keys/rotated');
    assert.deepEqual([at('data.latest_version'), at('data.exportable')], [3, false]);
    assert.equal((await site.read('sys/mounts/junk')).status, 400);
  });
}

test('a restore keeps later issuers and signing keys, also if credentials are revived', async () => {
  const site = await single();
  const { issuer, generate } = await authority(site);
  await site.write('identity/oidc/key/k');
  const past = await site.snapshot();
  const next = await generate('next');
  await site.write('identity/oidc/key/k/rotate');
  await site.write('identity/oidc/role/r', { key: 'k' });
  const published = async () => {
    await site.write('identity/oidc/role/r', { key: 'k' });
    return (await site.read('identity/oidc/.well-known/keys')).rows('keys', 'kid').sort();
  };
  const before = await published();
  await site.restore(past, true);
  assert.ok(await site.accepts(`pki/issuer/${next}/issue/r`, { common_name: 'x' }));
  assert.equal((await site.read('pki/config/issuers')).at('data.default'), issuer);
  assert.deepEqual(await published(), before);
});

test("a restore does not give a mount the keys that it got as another tenant's", async () => {
  const site = await single();
  for (const name of ['shop', 'payroll']) await site.write(`sys/namespaces/${name}`);
  await site.mount('transit', 'shop/');
  const past = await site.snapshot();
  await site.write('sys/remount', { from: 'shop/transit', to: 'payroll/transit' });
  await site.write('payroll/transit/keys/k');
  assert.match(await site.restore(past), /another tenant's/);
  assert.equal((await site.read('shop/transit/keys/k')).status, 404);
});

test('a static role keeps its last password, however often it was rotated', async () => {
  const [world, directory] = [new RecoveryWorld(), new MemoryDirectory('app')];
  world.outside = { ...world.accounts, directories: directory };
  const site = fixtureOf(world, (await RecoveryWorld.with({ ldap: 'ldap' }, world)).a);
  const credential = async () => (await site.read('ldap/static-cred/app')).at('data') as Json;
  await site.write('ldap/config', CONFIG);
  await site.write('ldap/static-role/app', { username: 'app', rotation_period: '9h' });
  const past = await site.snapshot();
  const issued = [await credential()];
  for (let rotation = 0; rotation < 6; rotation++) {
    await world.env.clock.advance(1000);
    await site.write('ldap/rotate-role/app');
    issued.push(await credential());
  }
  await site.restore(past);
  await world.env.clock.advance(60_000);
  assert.deepEqual(
    issued.slice(0, -1).filter((one) => directory.letsIn(one)),
    [],
  );
  assert.ok(directory.letsIn(await credential()));
});

test('a restore keeps the audit devices, audited headers and backups of both times', async () => {
  const site = await single();
  const { barrier, env } = site.a.vault.core;
  const device = (path: string, description: string) =>
    newAuditEntry(env, { path, type: 'file', description, options: { file_path: 'discard' }, local: false });
  const [removed, replaced] = [device('removed', 'then'), device('replaced', 'then')];
  const backup = (name: string, path_prefix: string) =>
    barrier.transact(async (tx) =>
      putJson(tx, SETTINGS_PREFIX + name, { storage_type: 'local', path_prefix }),
    );
  await backup('removed', '/a');
  await backup('renamed', '/b');
  await barrier.transact(async (tx) => {
    for (const one of [removed, replaced]) await addAuditEntry(tx, one);
    await setAuditedHeader(tx, 'x-then', { hmac: false });
  });
  const past = await site.snapshot();
  await barrier.transact(async (tx) => {
    for (const one of [removed, replaced]) await removeAuditEntry(tx, one);
    for (const path of ['new', 'replaced']) await addAuditEntry(tx, device(path, 'now'));
    for (const name of ['removed', 'renamed']) tx.delete(SETTINGS_PREFIX + name);
    await setAuditedHeader(tx, 'x-then', undefined);
    await setAuditedHeader(tx, 'x-now', { hmac: true });
  });
  await backup('new', '/b');
  await site.restore(past, true);
  assert.deepEqual(
    (await barrier.read(listAuditEntries)).map(({ path, description }) => path + description),
    ['new/now', 'removed/then', 'replaced/now'],
  );
  assert.deepEqual(
    (await barrier.read(readBackups)).map(({ name }) => name),
    ['new', 'removed'],
  );
  const headers = await barrier.read(getAuditedHeaders);
  assert.deepEqual([headers['x-then'], headers['x-now']], [{ hmac: false }, { hmac: true }]);
});

test('a revoked token works neither after a crash at the swap, nor on the DR secondary', async () => {
  const { sites, a, b } = await Sites.pair();
  const site = await prepared(sites, a);
  const leaked = await site.token();
  const past = await site.snapshot();
  await site.write('auth/token/revoke', { token: leaked });
  await site.write('secret/x', { v: 'damaged' });
  const { ledger } = a.vault.core.barrier;
  const adopt = ledger.adopt.bind(ledger);
  ledger.adopt = (staged) => adopt(staged).then(() => Promise.reject(new Error('the process dies')));
  await assert.rejects(site.restore(past), /dies/);
  await sites.settle(a.restart());
  await site.write('sys/unseal', { key: a.keys.unseal });
  const holds = async (on: Fixture) =>
    assert.deepEqual([(await on.read('secret/x')).at('data.v'), await on.reads(leaked)], ['good', false]);
  await holds(site);
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  await holds(fixtureOf(sites, b));
});

test('a performance secondary does not serve a replaced password while it waits for its primary', async () => {
  const { regions, a, b } = await Regions.joined();
  const [primary, secondary] = [await prepared(regions, a), fixtureOf(regions, b)];
  const { path } = await user(primary);
  await regions.inStep(a, b);
  const past = await secondary.snapshot();
  await primary.write(path, { password: 'fresh' });
  const login = async (password: string) => secondary.accepts('auth/userpass/login/ann', { password });
  await regions.inStep(a, b);
  assert.ok(await login('fresh'));
  regions.network.cut(a.address, b.address);
  await secondary.restore(past);
  assert.equal(
    (await regions.settle(b.send('update', 'auth/userpass/login/ann', { password: 'leaked' }))).status,
    400,
  );
  await regions.reunite(a, b);
  assert.deepEqual([await login('leaked'), await login('fresh')], [false, true]);
});

test('after a restore, put-back of everything adds the missing secrets and repeats no damage', async () => {
  const site = await single();
  await site.enable('userpass');
  const past = await site.snapshot();
  await site.write('secret/x', { v: 'damaged' });
  await site.write('secret/new', { v: 'wanted' });
  await site.write('sys/policies/acl/reader', { policy: READER.replace('secret/', '') });
  await site.write('auth/userpass/users/intruder', { password: 'p', token_policies: 'reader' });
  await site.restore(past);
  const set = `${DR}/put-back/${(await site.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
  const outcome = await site.write(set, { all: true });
  assert.deepEqual(outcome.rows('data.results', 'path', 'result').sort(), [
    'auth/userpass/users/intruder conflict',
    'secret/new put-back',
    'secret/x conflict',
    'sys/policies/acl/reader conflict',
  ]);
  assert.equal((await site.read('secret/x')).at('data.v'), 'good');
  await site.write(set, { all: true, prefix: 'secret/' });
  assert.equal((await site.read('secret/x')).at('data.v'), 'damaged');
});

/** What the mountable backends revoked, spent or replaced after a snapshot stays so, in a recovered item and in a recovered mount. */

import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { test } from 'node:test';
import { ADMIN, CONFIG, MemoryDirectory } from '../../../backends/directory/testing/memory-directory.ts';
import { passcodeOf } from '../../../backends/engines/identity/mfa/testing/passcode.ts';
import { certify, revocationList } from '../../../base/x509/testing/authority.ts';
import type { Json } from '../../../model/logical/request.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { dropWal, type Loaded, RecoveryWorld, UNDO_ALL } from '../../../testing/recovery.ts';
import { DR, PERFORMANCE } from '../../../testing/sites.ts';

/** What happens after the replacement, and so what is recovered. */
const MISHAPS = ['item deleted', 'mount disabled', 'item deleted, then mount disabled'] as const;

const EC2_ROLE = { auth_type: 'ec2', bound_ami_id: 'a', role_tag: 'Role' };
const TOTP_KEY = { generate: true, issuer: 'i', account_name: 'a', qr_size: 0 };

/** A site with one mount, whose type is the last part of `mount`. Paths are below it. */
async function mounted(mount: string, world = new RecoveryWorld()) {
  const { a } = await RecoveryWorld.with({ [mount]: mount.replace('auth/', '') }, world);
  const entry = mount.startsWith('auth/') ? `sys/${mount}` : `sys/mounts/${mount}`;
  const remove = (path: string) => world.remove(a, `${mount}/${path}`);
  return {
    world,
    a,
    remove,
    snapshot: () => world.snapshot(a),
    write: (path: string, body: Json = {}) => world.settle(a.write(`${mount}/${path}`, body)),
    read: (path: string) => world.settle(a.read(`${mount}/${path}`)),
    accepts: async (path: string, body: Json) => {
      const answer = await world.settle(a.send('update', `${mount}/${path}`, body));
      return answer.status < 300 && answer.at('data.valid') !== false;
    },
    async recover(
      past: Loaded,
      mishap: (typeof MISHAPS)[number] | 'item changed' = 'mount disabled',
      item = '',
    ) {
      if (mishap.includes('deleted')) await remove(item);
      if (mishap.includes('disabled')) await world.remove(a, entry);
      return past.recover(mishap.includes('disabled') ? entry : `${mount}/${item}`, '', UNDO_ALL);
    },
  };
}

for (const mishap of MISHAPS) {
  test(`a replaced role ID stays replaced: ${mishap}`, async () => {
    const { write, read, accepts, snapshot, recover } = await mounted('auth/approle');
    await write('role/r', {
      role_id: 'leaked',
      bind_secret_id: false,
      token_bound_cidrs: '127.0.0.0/8',
      token_ttl: 60,
    });
    const past = await snapshot();
    await write('role/r', { role_id: 'new', token_ttl: 90 });
    await recover(past, mishap, 'role/r');
    assert.equal(await accepts('login', { role_id: 'leaked' }), false);
    assert.equal(await accepts('login', { role_id: 'new' }), true);
    assert.equal((await read('role/r')).at('data.token_ttl'), 60);
  });

  test(`a replaced password stays replaced: ${mishap}`, async () => {
    const { write, accepts, snapshot, recover } = await mounted('auth/userpass');
    await write('users/u', { password: 'leaked' });
    const past = await snapshot();
    await write('users/u/password', { password: 'new' });
    await recover(past, mishap, 'users/u');
    assert.equal(await accepts('login/u', { password: 'leaked' }), false);
    assert.equal(await accepts('login/u', { password: 'new' }), true);
  });

  test(`a replaced trusted certificate stays replaced, with its constraints: ${mishap}`, async () => {
    const { write, read, snapshot, recover } = await mounted('auth/cert');
    const [leaked, next] = [
      await certify('CN=leaked', { authority: {} }),
      await certify('CN=next', { authority: {} }),
    ];
    await write('certs/r', { certificate: leaked.pem, token_ttl: 60 });
    const past = await snapshot();
    await write('certs/r', { certificate: next.pem, allowed_common_names: 'app', token_ttl: 90 });
    await recover(past, mishap, 'certs/r');
    const { at } = await read('certs/r');
    assert.deepEqual(
      [at('data.certificate'), at('data.allowed_common_names'), at('data.token_ttl')],
      [next.pem, ['app'], 60],
    );
  });

  test(`the role tags of an AWS role that was recreated stay invalid: ${mishap}`, async () => {
    const { write, remove, accepts, snapshot, recover } = await mounted('auth/aws');
    const create = async () => {
      await write('role/r', EC2_ROLE);
      return (await write('role/r/tag')).text('data.tag_value');
    };
    const leaked = await create();
    const past = await snapshot();
    await remove('role/r');
    const next = await create();
    await recover(past, mishap, 'role/r');
    // The deny list takes only tags with a valid signature.
    assert.equal(await accepts(`roletag-denylist/${leaked}`, {}), false);
    assert.equal(await accepts(`roletag-denylist/${next}`, {}), true);
  });

  test(`a replaced TOTP key stays replaced, and a used code used: ${mishap}`, async () => {
    const { world, a, write, accepts, snapshot, recover } = await mounted('totp');
    await world.settle(a.write(`${PERFORMANCE}/primary/enable`));
    const generate = async () => (await write('keys/k', TOTP_KEY)).text('data.url');
    const start = world.env.clock.now();
    const validates = (url: string, period: number) =>
      accepts('code/k', { code: passcodeOf(url, start + period * 30_000) });
    const leaked = await generate();
    assert.ok(await validates(leaked, 0));
    const past = await snapshot();
    const next = await generate();
    assert.ok(await validates(next, 0));
    await recover(past, mishap, 'keys/k');
    assert.deepEqual(
      [await validates(leaked, 1), await validates(next, 0), await validates(next, 1)],
      [false, false, true],
    );
  });

  test(`a replaced SSH CA stays replaced: ${mishap}`, async () => {
    const { a, write, read, remove, snapshot, recover } = await mounted('ssh');
    const generate = async () => (await write('config/ca', { key_type: 'ed25519' })).at('data.public_key');
    await generate();
    const past = await snapshot();
    await remove('config/ca');
    const next = await generate();
    await recover(past, mishap, 'config/ca');
    assert.equal((await read('config/ca')).at('data.public_key'), next);
    assert.equal((await a.send('list', 'ssh/issuers/')).at('data.keys.length'), 1);
  });

  test(`a PKI issuer that was replaced and deleted issues nothing: ${mishap}`, async () => {
    const { write, read, remove, accepts, snapshot, recover } = await mounted('pki');
    const generate = async (common_name: string) =>
      (
        await write('root/generate/internal', { common_name, key_type: 'ec', issuer_name: 'ca', ttl: '9h' })
      ).text('data.issuer_id');
    const leaked = await generate('leaked');
    await write('roles/r', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
    const past = await snapshot();
    await remove('root');
    const next = await generate('next');
    await recover(past, mishap, 'issuer/ca');
    const issues = (ref: string) => accepts(`issuer/${ref}/issue/r`, { common_name: 'x' });
    const hasNext = mishap !== 'item deleted';
    assert.deepEqual(
      [await issues(leaked), await issues('ca'), await issues('default')],
      [false, hasNext, hasNext],
    );
    assert.equal((await read('config/issuers')).at('data.default'), hasNext ? next : '');
    assert.match((await read(`issuer/${leaked}`)).text('data.usage'), /crl-signing/);
  });

  test(`a trimmed transit version stays trimmed: ${mishap}`, async () => {
    const { write, accepts, recover, past, ciphertext } = await trimmed();
    await recover(past, mishap, 'keys/k');
    assert.equal(await accepts('keys/k/config', { min_decryption_version: 1 }), false);
    assert.equal(await accepts('decrypt/k', { ciphertext }), false);
    assert.equal((await write('encrypt/k', { plaintext: 'aGk=' })).at('data.key_version'), 2);
  });
}

async function trimmed() {
  const transit = await mounted('transit');
  const { write, snapshot } = transit;
  const ciphertext = (await write('encrypt/k', { plaintext: 'aGk=' })).at('data.ciphertext');
  const past = await snapshot();
  await write('keys/k/rotate');
  await write('keys/k/config', {
    min_decryption_version: 2,
    min_encryption_version: 2,
    deletion_allowed: true,
  });
  await write('keys/k/trim', { min_available_version: 2 });
  return { ...transit, past, ciphertext };
}

test('without the WAL a trimmed transit version does not return in a copy of its key', async () => {
  const { a, past } = await trimmed();
  await dropWal(a);
  await assert.rejects(past.recover('transit/keys/k', 'transit/keys/copy'), /trimmed/);
});

test('without the WAL a used TOTP code stays used', async () => {
  for (const mishap of ['item deleted', 'mount disabled'] as const) {
    const { world, a, write, accepts, snapshot, recover } = await mounted('totp');
    const code = passcodeOf((await write('keys/k', TOTP_KEY)).text('data.url'), world.env.clock.now());
    const past = await snapshot();
    assert.ok(await accepts('code/k', { code }));
    await write('keys/other', TOTP_KEY);
    await dropWal(a);
    assert.match(JSON.stringify(await recover(past, mishap, 'keys/k')), /which codes were used/);
    assert.equal(await accepts('code/k', { code }), false, mishap);
  }
});

test('a role ID that passed to another role stays with that role', async () => {
  const { write, read, remove, snapshot, recover } = await mounted('auth/approle');
  for (const name of ['heir', 'old'])
    await write(`role/${name}`, { role_id: name, bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' });
  const past = await snapshot();
  await remove('role/old');
  await write('role/heir/role-id', { role_id: 'old' });
  await recover(past);
  const roleOf = async (role_id: unknown) =>
    (await write('login', { role_id })).at('auth.metadata.role_name');
  assert.equal(await roleOf('old'), 'heir');
  assert.equal(await roleOf((await read('role/old/role-id')).at('data.role_id')), 'old');
});

test('a PKI mount keeps its later default issuer, the usages that were withdrawn, and its deleted ACME binding keys', async () => {
  const { a, write, read, remove, snapshot, recover } = await mounted('pki');
  const generate = (name: string) =>
    write('root/generate/internal', { common_name: name, key_type: 'ec', issuer_name: name });
  await generate('old');
  const newBinding = async () => (await write('acme/new-eab')).text('data.id');
  const [kept, deleted] = [await newBinding(), await newBinding()];
  const past = await snapshot();
  for (const name of ['next', 'dropped']) await generate(name);
  await write('config/issuers', { default: 'next' });
  await write('issuer/old', { issuer_name: 'old', usage: 'read-only' });
  for (const path of ['issuer/dropped', `eab/${deleted}`]) await remove(path);
  await recover(past);
  assert.equal((await read('issuer/default')).at('data.issuer_name'), 'next');
  assert.equal((await read('issuer/old')).at('data.usage'), 'read-only');
  assert.equal((await a.send('list', 'pki/issuers/')).at('data.keys.length'), 2);
  assert.deepEqual((await a.send('list', 'pki/eab/')).at('data.keys'), [kept]);
});

test('an SSH mount keeps its later default issuer, and has no deleted issuer and no one-time password', async () => {
  const { a, write, read, remove, accepts, snapshot, recover } = await mounted('ssh');
  for (const name of ['old', 'next', 'leaked'])
    await write(`issuers/import/${name}`, { generate_signing_key: true, key_type: 'ed25519' });
  await write('roles/r', { key_type: 'otp', default_user: 'u', cidr_list: '10.0.0.0/8' });
  const otp = (await write('creds/r', { ip: '10.0.0.1' })).at('data.key');
  const past = await snapshot();
  assert.ok(await accepts('verify', { otp }));
  await write('config/issuers', { default: 'next' });
  await remove('issuer/leaked');
  await recover(past);
  assert.equal((await read('issuer/default')).at('data.issuer_name'), 'next');
  assert.equal((await a.send('list', 'ssh/issuers/')).at('data.keys.length'), 2);
  assert.equal(await accepts('verify', { otp }), false);
});

for (const mishap of ['item changed', 'mount disabled'] as const) {
  test(`a replaced JWT validation key stays replaced: ${mishap}`, async () => {
    const { world, write, read, accepts, snapshot, recover } = await mounted('auth/jwt');
    const trust = async (default_role: string) => {
      const { publicKey, privateKey } = generateKeyPairSync('ed25519');
      await write('config', {
        default_role,
        jwt_validation_pubkeys: [publicKey.export({ type: 'spki', format: 'pem' })],
      });
      const now = Math.floor(world.env.clock.now() / 1000);
      const signed = [{ alg: 'EdDSA' }, { sub: 'me', iat: now, exp: now + 600 }]
        .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
        .join('.');
      return { jwt: `${signed}.${sign(null, Buffer.from(signed), privateKey).toString('base64url')}` };
    };
    const leaked = await trust('r');
    await write('role/r', { role_type: 'jwt', user_claim: 'sub', bound_subject: 'me' });
    const past = await snapshot();
    const next = await trust('other');
    await recover(past, mishap, 'config');
    assert.deepEqual([await accepts('login', leaked), await accepts('login', next)], [false, true]);
    assert.equal((await read('config')).at('data.default_role'), 'r');
  });

  test(`a replaced Google service account key stays replaced: ${mishap}`, async () => {
    const { write, read, snapshot, recover } = await mounted('auth/jwt');
    const pem = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' });
    const configure = (name: string) =>
      write('config', {
        default_role: name,
        jwt_validation_pubkeys: [pem],
        provider_config: { provider: 'gsuite', gsuite_service_account: name, domain: name },
      });
    await configure('leaked');
    const past = await snapshot();
    await configure('next');
    await recover(past, mishap, 'config');
    const { at } = await read('config');
    assert.deepEqual([at('data.default_role'), at('data.provider_config.domain')], ['leaked', 'next']);
  });

  test(`a replaced Kubernetes reviewer token stays with its host, and one that was only dropped returns: ${mishap}`, async () => {
    const { a, write, snapshot, recover } = await mounted('auth/kubernetes');
    const tokenOf = (sub: string) =>
      [{ alg: 'RS256' }, { sub }, {}]
        .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
        .join('.');
    const configure = (name: string, token_reviewer_jwt = tokenOf(name)) =>
      write('config', {
        kubernetes_host: `https://${name}.test`,
        token_reviewer_jwt,
        disable_local_ca_jwt: true,
      });
    await configure('first');
    const past = await snapshot();
    for (const name of ['first', 'second']) {
      await configure(name);
      await configure('mistake', '');
      await recover(past, mishap, 'config');
      const stored = await a.vault.core.store.read(async (tx) => {
        const { mount } = (await findMount(tx, 'auth/kubernetes/')) ?? assert.fail();
        return getJson<Json>(tx, `${mountPrefix(mount)}config`);
      });
      assert.deepEqual([stored?.['host'], stored?.['reviewerJwt']], [`https://${name}.test`, tokenOf(name)]);
    }
  });

  test(`a replaced bind password stays, and never goes to a former address: ${mishap}`, async () => {
    const [world, directory] = [new RecoveryWorld(), new MemoryDirectory()];
    world.outside = { ...world.accounts, directories: directory };
    const { write, read, accepts, snapshot, recover } = await mounted('auth/ldap', world);
    await write('config', { ...CONFIG, token_ttl: 60 });
    const past = await snapshot();
    directory.put(ADMIN, { userpassword: ['second'] });
    await write('config', { bindpass: 'second', token_ttl: 90 });
    await recover(past, mishap, 'config');
    assert.ok(await accepts('config/rotate-root', {}));
    assert.equal((await read('config')).at('data.token_ttl'), 60);
    await write('config', { url: 'ldap://next.test', bindpass: 'third' });
    await recover(past, mishap, 'config');
    assert.equal((await read('config')).at('data.url'), 'ldap://next.test');
  });
}

test('an AWS auth method keeps its later denied tags, nonces, certificates, external IDs and access key', async () => {
  const { a, write, read, snapshot, recover } = await mounted('auth/aws');
  const configure = async (name: string) => {
    await write('config/client', { access_key: name, secret_key: name, iam_server_id_header_value: name });
    await write('config/sts/1', { sts_role: 'role', external_id: name });
    await write('config/certificate/c', {
      aws_public_cert: (await certify(`CN=${name}`, { authority: {} })).pem,
    });
  };
  await configure('leaked');
  await write('role/r', EC2_ROLE);
  const denied = `roletag-denylist/${(await write('role/r/tag')).text('data.tag_value')}`;
  const past = await snapshot();
  await configure('next');
  await write(denied);
  await a.write('sys/import/aws-instance', {
    mount: 'auth/aws/',
    instance_id: 'i-1',
    client_nonce: 'n',
    pending_time: '2020-01-01T00:00:00Z',
    expiration_time: '2999-01-01T00:00:00Z',
  });
  const before = new Map<string, unknown>();
  for (const path of [
    'config/client',
    'config/sts/1',
    'config/certificate/c',
    denied,
    'identity-accesslist/i-1',
  ])
    before.set(path, (await read(path)).at('data') ?? assert.fail(path));
  await recover(past);
  for (const [path, data] of before) assert.deepEqual((await read(path)).at('data'), data, path);
});

test('a used TOTP code, a CRL and a denied role tag count although a failover has stranded them', async () => {
  const { world, a } = await RecoveryWorld.with({ totp: 'totp', 'auth/cert': 'cert', 'auth/aws': 'aws' });
  const [b, ca] = [await world.add('b'), await certify('CN=ca', { authority: {} })];
  const code = passcodeOf((await a.write('totp/keys/k', TOTP_KEY)).text('data.url'), world.env.clock.now());
  await a.write('auth/cert/certs/r', { certificate: ca.pem });
  await a.write('auth/aws/role/r', EC2_ROLE);
  await a.write(`${DR}/primary/enable`);
  await world.enable(a, b);
  await world.part(a, b);
  await a.write('totp/code/k', { code });
  await a.write('auth/cert/crls/l', { crl: (await revocationList(ca, [ca])).pem });
  await a.write(`auth/aws/roletag-denylist/${(await a.write('auth/aws/role/r/tag')).text('data.tag_value')}`);
  await world.settle(b.operate('promote'));
  await world.rejoin(b, a);
  const past = await world.snapshot(b);
  const mounts = ['sys/mounts/totp', 'sys/auth/cert', 'sys/auth/aws'];
  await world.remove(b, ...mounts);
  for (const path of mounts) await past.recover(path);
  assert.match((await b.send('update', 'totp/code/k', { code })).text('errors'), /already used/);
  for (const path of ['auth/cert/certs/r', 'auth/aws/role/r'])
    assert.equal((await b.read(path)).status, 404, path);
});

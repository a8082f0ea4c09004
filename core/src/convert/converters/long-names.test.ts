/** Vault takes names that are too long for a new item here. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../../backends/directory/testing/memory-directory.ts';
import { readPrivateKey } from '../../backends/engines/ssh/openssh/private-key.ts';
import { publicKeyLine } from '../../backends/engines/ssh/openssh/public-key.ts';
import { FakeAws } from '../../base/testing/aws.ts';
import type { Json } from '../../model/logical/request.ts';
import { POLICY } from '../../testing/backends/aws.ts';
import { AclServer, CONNECTION } from '../../testing/backends/database.ts';
import { converted } from '../../testing/convert/converted.ts';
import { engineSource, HOUR } from '../../testing/convert/engine.ts';
import { TestSource } from '../../testing/convert/source.ts';

type Site = Awaited<ReturnType<typeof converted>>['site'];

const LONG = 'n'.repeat(600);
const ACCOUNT = { username: 'app', password: 'own', rotation_period: 3 * HOUR };

/** Each path ends before the name. The body is a change, and would do for a new item too. */
async function assertOnlyNewRefused(site: Site, rows: readonly (readonly [string, Json])[]): Promise<void> {
  for (const [path, body] of rows) {
    assert.match((await site.send('update', `${path}${LONG}x`, body)).text('errors'), /name.* \d+ /, path);
    await site.write(path + LONG, body);
    assert.equal((await site.read(path + LONG)).status, 200, path);
    assert.equal((await site.send('delete', path + LONG)).status, 204, path);
    assert.notEqual((await site.read(path + LONG)).status, 200, path);
  }
}

test('database connections and roles', async (t) => {
  const { put, at, convert } = engineSource(t, 'database');
  const { plugin_name, allowed_roles: _allowed, ...connection_details } = CONNECTION;
  put(`config/${LONG}`, { plugin_name, allowed_roles: ['*'], connection_details });
  put(`role/d${LONG}`, { db_name: LONG });
  put(`static-role/s${LONG}`, { db_name: LONG, static_account: { ...ACCOUNT, last_vault_rotation: at(-1) } });
  const { site } = await convert({ databases: new AclServer() });
  await assertOnlyNewRefused(site, [
    ['database/roles/d', { db_name: LONG, default_ttl: 60 }],
    ['database/static-roles/s', { db_name: LONG, username: 'app', rotation_period: '9h' }],
    ['database/config/', CONNECTION],
  ]);
});

test('AWS roles', async (t) => {
  const { env, put, at, convert } = engineSource(t, 'aws');
  const aws = new FakeAws(env.clock);
  const keysOf = (user: string) => {
    const { accessKeyId: access_key, secretAccessKey: secret_key } = aws.addUser(user);
    return { access_key, secret_key };
  };
  put('config/root', keysOf('engine'));
  put(`role/${LONG}`, { credential_types: ['iam_user'], policy_document: POLICY });
  put(`static-creds/${LONG}`, { ...keysOf('app'), expiration: at(2) });
  put(`static-roles/${LONG}`, { username: 'app', id: aws.users.get('app')?.id, rotation_period: 5 * HOUR });
  await assertOnlyNewRefused((await convert({ aws })).site, [
    ['aws/roles/', { credential_type: 'iam_user', policy_document: POLICY }],
    ['aws/static-roles/', { username: 'app', rotation_period: '9h' }],
  ]);
});

test('LDAP roles and library sets', async (t) => {
  const { put, at, convert } = engineSource(t, 'ldap');
  const dn = 'dn: cn={{.Username}},dc=example,dc=org';
  const role = {
    creation_ldif: `${dn}\nobjectClass: person\nuserPassword: {{.Password}}`,
    deletion_ldif: `${dn}\nchangetype: delete`,
  };
  put('config', { LDAP: CONFIG });
  put(`role/${LONG}`, role);
  put(`static-role/${LONG}`, { static_account: { ...ACCOUNT, last_vault_rotation: at(-1) } });
  put(`library/${LONG}`, { service_account_names: ['free', LONG] });
  await assertOnlyNewRefused((await convert({ directories: new MemoryDirectory('app', 'free') })).site, [
    ['ldap/role/', role],
    ['ldap/static-role/', { username: 'app', rotation_period: '9h' }],
    ['ldap/library/', { service_account_names: ['free', LONG], ttl: 60 }],
  ]);
});

test('users and groups of the LDAP auth method', async (t) => {
  const source = new TestSource();
  const { put } = source.mount('auth/ldap/', 'ldap');
  put(`group/${LONG}`, { Policies: ['a'] });
  put(`user/${LONG}`, { Groups: [`held${LONG}`] });
  await assertOnlyNewRefused((await converted(t, source)).site, [
    ['auth/ldap/users/', { groups: [LONG, `held${LONG}`] }],
    ['auth/ldap/groups/', { policies: 'b' }],
  ]);
});

test('PKI roles and keys', async (t) => {
  const { put, convert } = engineSource(t, 'pki');
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const private_key = privateKey.export({ type: 'pkcs8', format: 'pem' });
  put(`role/${LONG}`, { key_type: 'ec' });
  put('config/key/one', { name: LONG, private_key_type: 'ec', private_key });
  const { site } = await convert();
  await assertOnlyNewRefused(site, [['pki/roles/', { key_type: 'ec' }]]);
  await site.write(`pki/key/${LONG}`, { key_name: LONG });
  assert.equal((await site.send('update', `pki/key/${LONG}`, { key_name: `${LONG}x` })).status, 400);
});

test('SSH issuers', async (t) => {
  const { env, put, convert } = engineSource(t, 'ssh');
  const private_key = String(
    generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
  );
  const public_key = publicKeyLine(readPrivateKey(env.crypto.keys, private_key).publicKey);
  put('config/issuer/one', { name: LONG, public_key, private_key });
  const { site } = await convert();
  await site.write(`ssh/issuer/${LONG}`, { issuer_name: LONG });
  assert.equal((await site.send('update', `ssh/issuer/${LONG}`, { issuer_name: `${LONG}x` })).status, 400);
});

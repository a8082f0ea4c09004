/** `operator import` of LDAP mounts from Vault's real server. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { expectExit, sourceEnv } from '../../../tools/cluster/cli.ts';
import { vaultServer } from '../hosts/openbao/beside.ts';
import { PASSWORD, ROLE, startOpenLdap } from './servers.ts';

test('an import changes no password, and brings the bind passwords with -source-raw', async (t) => {
  const [directory, vault, site] = await Promise.all([
    startOpenLdap(t),
    vaultServer(t, 'raw_storage_endpoint = true'),
    startSite(t, 'import'),
  ]);
  const { certFile, keyFile } = directory.tls;
  const pair = {
    client_tls_cert: readFileSync(certFile, 'utf8'),
    client_tls_key: readFileSync(keyFile, 'utf8'),
  };
  const items = {
    'auth/ldap/config': { ...directory.logins, ...pair, case_sensitive_names: true, token_ttl: 600 },
    'auth/ldap/groups/ops': { policies: 'default' },
    'auth/ldap/groups/Site/Local': { policies: 'local' },
    'auth/ldap/users/Ann': { groups: 'Site/Local,x' },
    'ldap/config': { ...directory.engine, length: 32 },
    'ldap/role/team/reader': { ...ROLE, default_ttl: 600 },
    'ldap/static-role/team/app': { username: 'app', rotation_period: '1h' },
    'ldap/library/team/pool': { service_account_names: 'lent1,lent2', ttl: 600 },
  };
  await vault.must('POST', 'sys/policies/acl/local', { policy: 'path "a" { capabilities = ["read"] }' });
  for (const path of ['auth/ldap', 'auth/unused']) await vault.must('POST', `sys/${path}`, { type: 'ldap' });
  await vault.must('POST', 'sys/mounts/ldap', { type: 'openldap' });
  for (const [path, body] of Object.entries(items)) await vault.must('POST', path, body);
  await vault.must('POST', 'ldap/rotate-root', {});
  const loan = (await vault.must('POST', 'ldap/library/team/pool/check-out', {})).data;
  const env = sourceEnv(vault);
  const logIn = () => site.call('POST', 'auth/ldap/login/Ann', { password: PASSWORD });

  const plain = expectExit(await site.cli(['operator', 'import'], { env }));
  assert.match(plain.stdout + plain.stderr, /bindpass and a client certificate are not readable/);
  assert.match((await logIn()).text, /failed to bind as binddn/);

  expectExit(await site.cli(['operator', 'import', '-source-raw'], { env }));
  for (const path of [...Object.keys(items), 'ldap/static-cred/team/app']) {
    const shown = ({
      ttl: _ttl,
      last_vault_rotation: _role,
      last_bind_password_rotation: _root,
      // Vault's engine shows it only when it was given.
      use_pre111_group_cn_behavior: _unused,
      ...data
    }: Record<string, unknown>) => data;
    assert.deepEqual(shown(await site.read(path)), shown((await vault.must('GET', path)).data), path);
  }
  assert.deepEqual((await logIn()).json.auth.policies, ['default', 'local']);
  assert.ok(await directory.letsIn(loan));
  for (const path of ['static-cred/team/app', 'creds/team/reader'])
    assert.ok(await directory.letsIn(await site.read(`ldap/${path}`)), path);
  // The first check-out changes the password, which the source still lends.
  assert.notEqual((await site.call('POST', 'ldap/library/team/pool/check-out', {})).status, 200);
  await site.must('POST', 'sys/replication/dr/replace-original');
  assert.ok(await directory.letsIn((await site.must('POST', 'ldap/library/team/pool/check-out', {})).data));
});

test('the automated rotation of a bind password arrives disabled', async (t) => {
  const [source, site] = await Promise.all([startSite(t, 'source'), startSite(t, 'target')]);
  const config = { url: 'ldap://127.0.0.1:1', binddn: 'cn=a', bindpass: PASSWORD, rotation_period: '24h' };
  const mounts = { ldap: 'sys/mounts/ldap', 'auth/ldap': 'sys/auth/ldap' };
  for (const [mount, path] of Object.entries(mounts)) {
    await source.must('POST', path, { type: 'ldap' });
    await source.must('POST', `${mount}/config`, config);
  }
  const env = sourceEnv({ ...source.node.tls, address: source.node.address, rootToken: source.rootToken });
  expectExit(await site.cli(['operator', 'import'], { env }));
  for (const mount of Object.keys(mounts)) {
    const data = await site.read(`${mount}/config`);
    assert.partialDeepStrictEqual(data, { rotation_period: 86_400, disable_automated_rotation: true });
  }
});

/** The LDAP auth method and engine on real servers, against OpenLDAP. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DEFAULT_SETTINGS, targetOf } from '@holdfast/core/backends/directory/connection';
import { createDirectories } from '../../../server/src/outside/directories/directories.ts';
import { Faults } from '../../../server/src/outside/testing/faults.ts';
import { listening } from '../../../server/src/outside/testing/proxies.ts';
import { joinPerformanceSet, type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { expectExit, runCli } from '../../../tools/cluster/cli.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { BASE, ODD_NAME, PASSWORD, ROLE, startOpenLdap } from './servers.ts';

type Directory = Awaited<ReturnType<typeof startOpenLdap>>;

const logIn = (site: Site, name = 'ann', password = PASSWORD, mount = 'ldap') =>
  site.tryLogin(`auth/${mount}/login/${encodeURIComponent(name)}`, { password });

async function setUp(site: Site, directory: Directory): Promise<void> {
  await site.must('POST', 'sys/auth/ldap', { type: 'ldap' });
  await site.must('POST', 'auth/ldap/config', directory.logins);
  for (const name of ['ops', 'team-7'])
    await site.must('POST', `auth/ldap/groups/${name}`, { policies: name });
  await site.must('POST', 'sys/mounts/ldap', { type: 'ldap' });
  await site.must('POST', 'ldap/config', directory.engine);
  await site.must('POST', 'ldap/role/reader', ROLE);
  await site.must('POST', 'ldap/static-role/app', { username: 'app', rotation_period: '1h' });
  await site.must('POST', 'ldap/library/pool', { service_account_names: 'lent1,lent2' });
}

test('logins and the engine against OpenLDAP, through a promotion that loses writes', async (t) => {
  const [directory, { a, b }] = await Promise.all([startOpenLdap(t), startPair(t)]);
  await setUp(a, directory);
  let mounts = 0;
  /** The policies of a login under other settings, or its error. */
  async function tried(settings: object, name = 'ann', password = PASSWORD): Promise<string> {
    const mount = `ldap${++mounts}`;
    await a.must('POST', `sys/auth/${mount}`, { type: 'ldap' });
    await a.must('POST', `auth/${mount}/config`, { ...directory.logins, ...settings });
    await a.must('POST', `auth/${mount}/groups/ops`, { policies: 'ops' });
    const { json } = await logIn(a, name, password, mount);
    return String(json.errors ?? json.auth.policies);
  }

  await t.test('TLS is verified, and the next URL is tried', async () => {
    const stranger = await writeTlsFiles(mkdtempSync(join(a.node.folder, 'other-')));
    const pair = ({ certFile, keyFile }: typeof stranger) => ({
      client_tls_cert: readFileSync(certFile, 'utf8'),
      client_tls_key: readFileSync(keyFile, 'utf8'),
    });
    const certificate = readFileSync(stranger.caFile, 'utf8');
    for (const settings of [
      { url: `ldap://127.0.0.1:${await freePort()}, ${directory.tlsUrl}` },
      { starttls: false },
      { certificate, insecure_tls: true },
      { tls_min_version: 'tls13', tls_max_version: 'tls13', ...pair(directory.tls) },
    ]) {
      assert.equal(await tried(settings), 'default,ops', Object.keys(settings).join());
    }
    for (const settings of [{ certificate }, { certificate: '', url: directory.tlsUrl }])
      assert.match(await tried(settings), /error connecting to host.*certificate/);
    // The server checks a certificate only if it gets one.
    assert.match(await tried(pair(stranger)), /ldap operation failed/);
    const mismatched = { ...pair(stranger), client_tls_key: pair(directory.tls).client_tls_key };
    assert.match(
      (await a.call('POST', 'auth/ldap/config', mismatched)).text,
      /failed to parse client X509 key pair/,
    );
  });

  await t.test('each way to find users and groups works, and names stay text', async () => {
    const direct = { binddn: '', bindpass: '' };
    for (const settings of [
      {},
      direct,
      { ...direct, discoverdn: true, anonymous_group_search: true, userattr: 'uid' },
    ])
      assert.equal(await tried(settings, ODD_NAME.toUpperCase()), 'default,ops');
    for (const name of ['a*', 'ann)(cn=*'])
      assert.equal((await logIn(a, name)).json.errors[0], 'invalid credentials');
    assert.equal(
      await tried({ userfilter: '(&(uid={{.Username}})(cn=Zo\\c3\\ab*))' }, ODD_NAME),
      'default,ops',
    );
    // This server accepts a bind with a name and no password.
    assert.ok(await directory.binds(directory.logins.binddn, ''));
    assert.match(await tried({ deny_null_bind: false }, 'ann', ''), /password cannot be of zero length/);
    assert.match(await tried({ max_page_size: 0 }), /Size Limit Exceeded/);
    const userdn = `ou=aliases,${BASE}`;
    assert.equal(await tried({ userdn }), 'invalid credentials');
    assert.equal(await tried({ userdn, dereference_aliases: 'searching' }), 'default,ops');
    const answers = await Promise.all(
      ['ann', 'ＡＮＮ', ' Ann '].map(async (name) => (await logIn(a, name)).json.auth),
    );
    assert.equal(new Set(answers.map(({ entity_id, policies }) => `${entity_id} ${policies}`)).size, 1);
  });

  await t.test('every form of a filter means to OpenLDAP what it says', async () => {
    const matching =
      '(2.5.4.4=s) ((|(sn=s)(sn=t))) (!sn;lang-de=s) (cn=*n*) (ou:dn:=people) (cn:caseExactMatch:=Ann)';
    assert.equal(await tried({ userfilter: `(&(uid={{.Username}}) ${matching})` }), 'default,ops');
    assert.equal(await tried({ userfilter: '(&(uid={{.Username}})(2.5.4.4=t))' }), 'invalid credentials');
    const target = targetOf(DEFAULT_SETTINGS, directory.url);
    await createDirectories().session(target, t.signal, async ({ bind, whoAmI }) => {
      await bind(directory.logins.binddn, PASSWORD);
      assert.equal(await whoAmI(), `dn:${directory.logins.binddn}`);
    });
  });

  await t.test('a login outlasts a connection that is cut, slow or silent', async (t) => {
    const faults = new Faults();
    const url = `ldap://127.0.0.1:${await listening(t, faults.tcp(Number(new URL(directory.url).port)))}`;
    for (const starttls of [true, false]) {
      faults.plan(['reset', 'lag']);
      assert.equal(await tried({ url, starttls }), 'default,ops');
    }
    faults.plan([], 'hang');
    assert.equal(
      await tried({ url: `${url},${directory.url}`, starttls: false, request_timeout: 2 }),
      'default,ops',
    );
  });

  await t.test('a dynamic user joins a group, and both end with its lease', async () => {
    const { data, lease_id } = await a.must('GET', 'ldap/creds/reader');
    assert.deepEqual((await logIn(a, data.username, data.password)).json.auth.policies, ['default', 'ops']);
    await a.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
    assert.equal(await directory.letsIn(data), false);
  });

  await t.test('a promotion recovers lost passwords and users, and ends a lost check-out', async () => {
    const log = await a.auditToFile();
    const env = { ...a.node.clientEnv(''), VAULT_LDAP_PASSWORD: PASSWORD };
    const login = expectExit(await runCli(['login', '-method=ldap', '-token-only', 'username=Ann'], { env }));
    await settled(a, b);
    await b.node.stop('SIGTERM');
    for (const path of ['ldap/rotate-role/app', 'ldap/rotate-root', 'auth/ldap/config/rotate-root'])
      await a.must('POST', path, {});
    const [held, user] = [
      await a.must('GET', 'ldap/static-cred/app'),
      await a.must('GET', 'ldap/creds/reader'),
    ];
    const loan = await a.must('POST', 'ldap/library/pool/check-out', {});
    await a.node.stop('SIGKILL');
    await b.resume();
    await b.promote();
    const renewal = await b.must('POST', 'auth/token/renew-self', {}, { token: login.stdout.trim() });
    assert.deepEqual(renewal.auth.policies, ['default', 'ops', 'team-7']);
    assert.equal((await b.read('ldap/static-cred/app')).password, held.data.password);
    await until('the lost check-out ends', async () => !(await directory.letsIn(loan.data)));
    await until(
      'the lost user has a lease',
      async () => (await b.call('LIST', 'sys/leases/lookup/ldap/creds/reader')).status === 200,
    );
    assert.ok(await directory.letsIn(user.data));
    await b.must('PUT', 'sys/leases/revoke-prefix/ldap/creds', { sync: true });
    assert.equal(await directory.letsIn(user.data), false);
    assert.doesNotMatch(readFileSync(log, 'utf8'), new RegExp(`${PASSWORD}|${held.data.password}`));
  });

  await t.test('a dead directory blocks only what needs it', async () => {
    await directory.stop();
    assert.match((await logIn(b)).text, /error connecting to host/);
    for (const path of ['ldap/static-cred/app', 'ldap/library/pool/status', 'auth/ldap/config'])
      await b.must('GET', path);
  });
});

test('a performance secondary logs users in, creates its own users, and forwards rotations', async (t) => {
  const [directory, primary, secondary] = await Promise.all([
    startOpenLdap(t),
    startSite(t, 'eu'),
    startSite(t, 'us'),
  ]);
  await setUp(primary, directory);
  const policy = 'path "*" { capabilities = ["create", "update", "read"] }';
  await primary.putPolicy('ops', policy);
  await joinPerformanceSet(primary, secondary);
  const token: string = (await logIn(secondary)).json.auth.client_token;
  const must = (method: string, path: string, body?: object) => secondary.must(method, path, body, { token });
  for (const path of [
    'ldap/rotate-root',
    'auth/ldap/config/rotate-root',
    'ldap/rotate-role/app',
    'auth/token/renew-self',
  ])
    await must('POST', path, {});
  assert.ok(await directory.letsIn((await must('GET', 'ldap/static-cred/app')).data));

  assert.equal((await secondary.call('POST', 'ldap/library/pool/check-out', {}, { token })).status, 400);
  const there = { token: (await logIn(primary)).json.auth.client_token };
  const loan = await primary.must('POST', 'ldap/library/pool/check-out', {}, there);
  assert.deepEqual((await must('POST', 'ldap/library/pool/check-in', {})).data.check_ins, ['lent1']);
  assert.equal(await directory.letsIn(loan.data), false);

  const user = (await must('GET', 'ldap/creds/reader')).data;
  assert.ok(await directory.letsIn(user));
  await primary.must('DELETE', 'sys/mounts/ldap');
  await until('the secondary deletes its user', async () => !(await directory.letsIn(user)));
});

/** Vault's built-in Kerberos login, with MIT's KDC, OpenLDAP for the groups, and Vault's CLI as the client. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Cleanup } from '../../../../tools/cluster/builder.ts';
import { expectExit, runCli } from '../../../../tools/cluster/cli.ts';
import { Daemon } from '../../../../tools/cluster/daemon.ts';
import { freePort } from '../../../../tools/cluster/ports.ts';
import { insist } from '../../../../tools/cluster/site.ts';
import { Workspace } from '../../../../tools/cluster/workspace.ts';
import { must, needKerberos, needPlugin, needVault } from '../../../../tools/need.ts';
import { startOpenLdap } from '../../ldap/servers.ts';
import type { SetUp } from '../migrant.ts';
import { migratingLogin } from './login.ts';

const REALM = 'EXAMPLE.TEST';
const SERVICE = 'HTTP/localhost';
const USER = 'Ann';

export const kerberos: SetUp = async (t, vault, directory) => {
  const binary = directory.add(needPlugin('vault-plugin-auth-kerberos'));
  const [{ settings, keytab }, { logins }] = await Promise.all([startKdc(t), startOpenLdap(t)]);
  await vault.must('POST', 'sys/auth/kerberos', {
    type: 'kerberos',
    config: {
      passthrough_request_headers: ['Authorization'],
      allowed_response_headers: ['www-authenticate'],
    },
  });
  await vault.must('POST', 'auth/kerberos/config', {
    keytab: readFileSync(keytab, 'base64'),
    service_account: SERVICE,
  });
  await vault.must('POST', 'auth/kerberos/config/ldap', { ...logins, token_ttl: '1h' });
  await vault.must('POST', 'auth/kerberos/groups/ops', { policies: 'app' });
  const command = [
    ...['login', '-method=kerberos', '-no-store', '-format=json', 'disable_fast_negotiation=true'],
    ...[
      `username=${USER}`,
      `service=${SERVICE}`,
      `realm=${REALM}`,
      `keytab_path=${keytab}`,
      `krb5conf_path=${settings}`,
    ],
  ];
  const login = await migratingLogin(vault, async ({ node }) => {
    const client = { program: 'vault', bin: dirname(needVault()), env: node.clientEnv() } as const;
    const { stdout } = expectExit(await runCli(command, client));
    const challenge = await node.call('GET', 'auth/kerberos/login');
    assert.deepEqual([challenge.status, challenge.headers['www-authenticate']], [401, 'Negotiate']);
    return JSON.parse(stdout).auth;
  });
  return { ...login, register: (site) => insist(site, 'sys/plugins/catalog/auth/kerberos', binary) };
};

/** One keytab has the keys of the user and the service. */
async function startKdc(t: Cleanup) {
  const workspace = new Workspace(t, 'kdc');
  const { folder } = workspace;
  const [settings, keytab] = [join(folder, 'krb5.conf'), join(folder, 'keytab')];
  const address = `127.0.0.1:${await freePort()}`;
  writeFileSync(
    settings,
    `[libdefaults]
default_realm = ${REALM}
dns_lookup_kdc = false
dns_canonicalize_hostname = false
udp_preference_limit = 1
[realms]
${REALM} = {
  kdc = ${address}
  kdc_listen = ${address}
  kdc_tcp_listen = ${address}
  database_name = ${folder}/principals
  key_stash_file = ${folder}/stash
}
[logging]
kdc = STDERR
`,
  );
  const tool = (name: string) => [
    `KRB5_CONFIG=${settings}`,
    `KRB5_KDC_PROFILE=${settings}`,
    join(needKerberos(), 'sbin', name),
  ];
  const kdc = new Daemon(workspace, ['env', ...tool('krb5kdc'), '-n']);
  must('env', [...tool('kdb5_util'), 'create', '-s', '-P', 'master']);
  for (const principal of [USER, SERVICE]) {
    // The plugin refuses a ticket with MIT's authorization data.
    must('env', [...tool('kadmin.local'), 'addprinc', '-randkey', '+no_auth_data_required', principal]);
    must('env', [...tool('kadmin.local'), 'ktadd', '-k', keytab, principal]);
  }
  await kdc.start(async () => kdc.output.includes('commencing operation'));
  return { settings, keytab };
}

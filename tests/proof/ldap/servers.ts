/** Debian's OpenLDAP and Samba's domain controller, each on loopback for one test file. */
import { randomInt } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, InvalidCredentialsError } from 'ldapts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { must, needPrograms, needSamba } from '../../../tools/need.ts';

export const BASE = 'dc=example,dc=org';
export const PEOPLE = `ou=people,${BASE}`;
export const GROUPS = `ou=groups,${BASE}`;
/** Contains characters that are special in a filter or a DN, and some beyond ASCII. */
export const ODD_NAME = 'Zoë (*), +\\ 李';
export const PASSWORD = 'First-passw0rd';

export const ROLE = {
  creation_ldif: `dn: cn={{.Username}},${PEOPLE}\nobjectClass: person\ncn: {{.Username}}\nsn: {{.RoleName}}\nuserPassword: {{.Password}}\n
dn: cn=ops,${GROUPS}\nchangetype: modify\nadd: member\nmember: cn={{.Username}},${PEOPLE}\n-\n`,
  deletion_ldif: `dn: cn=ops,${GROUPS}\nchangetype: modify\ndelete: member\nmember: cn={{.Username}},${PEOPLE}\n-\n
dn: cn={{.Username}},${PEOPLE}\nchangetype: delete`,
};

/** Ann is in ops and in team-1 to team-7. A search without paging returns 5 entries at most. Everyone has PASSWORD. */
export async function startOpenLdap(t: Cleanup, morePeople: readonly string[] = []) {
  needPrograms('/usr/sbin/slapd');
  const workspace = new Workspace(t, 'slapd');
  const { folder } = workspace;
  const [tls, port, tlsPort] = await Promise.all([writeTlsFiles(folder), freePort(), freePort()]);
  const settings = workspace.write(
    'slapd.conf',
    `${['core', 'cosine', 'nis', 'inetorgperson'].map((name) => `include /etc/ldap/schema/${name}.schema`).join('\n')}
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCACertificateFile ${tls.caFile}
TLSCertificateFile ${tls.certFile}
TLSCertificateKeyFile ${tls.keyFile}
TLSVerifyClient try
allow bind_anon_dn
sizelimit size.soft=5 size.hard=5 size.prtotal=unlimited
database mdb
suffix ${BASE}
directory ${folder}
dbnosync
access to attrs=userPassword by dn.one=${BASE} write by * auth
access to * by dn.one=${BASE} write by * read
`,
  );
  const text = (name: string, value: string) => `${name}:: ${Buffer.from(value).toString('base64')}`;
  const dnOf = (name: string, parent = PEOPLE) => `cn=${name.replace(/[,+\\]/g, '\\$&')},${parent}`;
  const person = (name: string, parent?: string) =>
    `${text('dn', dnOf(name, parent))}\nobjectClass: inetOrgPerson\n${text('cn', name)}\n${text('uid', name)}\nsn: s\nuserPassword: ${PASSWORD}`;
  const group = (name: string, ...members: readonly string[]) =>
    `dn: cn=${name},${GROUPS}\nobjectClass: groupOfNames\ncn: ${name}\n${members.map((one) => text('member', dnOf(one))).join('\n')}`;
  const entries = [
    `dn: ${BASE}\nobjectClass: domain\ndc: example`,
    ...['people', 'groups', 'aliases'].map(
      (name) => `dn: ou=${name},${BASE}\nobjectClass: organizationalUnit\nou: ${name}`,
    ),
    ...['logins', 'engine'].map((name) => person(name, BASE)),
    ...['Ann', ODD_NAME, 'app', 'lent1', 'lent2', ...morePeople].map((name) => person(name)),
    group('ops', 'Ann', ODD_NAME),
    ...[1, 2, 3, 4, 5, 6, 7].map((n) => group(`team-${n}`, 'Ann')),
    `dn: cn=link,ou=aliases,${BASE}\nobjectClass: alias\nobjectClass: extensibleObject\ncn: link\naliasedObjectName: ${dnOf('Ann')}`,
  ];
  must('/usr/sbin/slapadd', ['-f', settings], `${entries.join('\n\n')}\n`);
  const [url, tlsUrl] = [`ldap://127.0.0.1:${port}`, `ldaps://127.0.0.1:${tlsPort}`];
  const ca = readFileSync(tls.caFile, 'utf8');
  const binds = binder(tlsUrl, ca);
  const slapd = new Daemon(workspace, [
    '/usr/sbin/slapd',
    '-d',
    '0',
    '-f',
    settings,
    '-h',
    `${url} ${tlsUrl}`,
  ]);
  await slapd.start(() => binds(dnOf('Ann'), PASSWORD));
  const connection = { url, starttls: true, certificate: ca, bindpass: PASSWORD, userdn: PEOPLE };
  return {
    ...{ url, tlsUrl, tls, binds, stop: () => slapd.kill() },
    /** The configurations of the two kinds of mount, each with its own account. */
    logins: { ...connection, binddn: `cn=logins,${BASE}`, groupdn: GROUPS, max_page_size: 3 },
    engine: { ...connection, binddn: `cn=engine,${BASE}` },
    /** Takes the `data` of a response of the engine. */
    letsIn: (data: Readonly<Record<string, string>>) =>
      binds(dnOf(data['username'] ?? data['service_account_name'] ?? ''), data['password'] ?? ''),
  };
}

/** The domain corp.test. Ann is in Devs, which is in Engineering. Everyone has PASSWORD. */
export async function startSamba(t: Cleanup) {
  needSamba();
  const workspace = new Workspace(t, 'samba');
  const { folder } = workspace;
  // Its ports are fixed, so it gets an address of its own.
  const host = `127.${randomInt(100, 200)}.${randomInt(256)}.${randomInt(2, 255)}`;
  const tls = await writeTlsFiles(folder, { hosts: [host] });
  const own = (name: string) => mkdirSync(join(folder, name), { recursive: true }) ?? '';
  const options = {
    interfaces: `${host}/8`,
    'bind interfaces only': 'yes',
    'server services': 'ldap',
    'vfs objects': 'dfs_samba4 acl_xattr xattr_tdb',
    'pid directory': own('run'),
    'ncalrpc dir': own('rpc'),
    'winbindd socket directory': own('winbind'),
    'log file': join(folder, 'log'),
    'tls keyfile': tls.keyFile,
    'tls certfile': tls.certFile,
    'tls cafile': tls.caFile,
  };
  const domain = join(folder, 'domain');
  const settings = Object.entries(options).map(([name, value]) => `--option=${name}=${value}`);
  must('samba-tool', [
    ...['domain', 'provision', `--targetdir=${domain}`, '--configfile=/dev/null'],
    ...['--realm=CORP.TEST', '--domain=CORP', '--host-name=dc1', `--host-ip=${host}`],
    ...['--server-role=dc', '--dns-backend=NONE', `--adminpass=${PASSWORD}`],
    ...settings,
  ]);
  const [url, ca] = [`ldaps://${host}`, readFileSync(tls.caFile, 'utf8')];
  const binds = binder(url, ca);
  const samba = ['/usr/sbin/samba', '--foreground', '--model=single', '-s', join(domain, 'etc/smb.conf')];
  await new Daemon(workspace, [...samba, ...settings]).start(() =>
    binds('Administrator@corp.test', PASSWORD),
  );
  const users = 'CN=Users,DC=corp,DC=test';
  await using admin = new Client({ url, tlsOptions: { ca } });
  await admin.bind('Administrator@corp.test', PASSWORD);
  // The library writes UTF-8, which equals UTF-16LE with a zero after each ASCII letter.
  const unicodePwd = `"${PASSWORD}"`.replace(/./g, '$&\0');
  for (const [name, account] of [
    ['Ann Lee', 'ann'],
    ['app', 'app'],
    ['lent', 'lent'],
  ] as const) {
    const names = { sAMAccountName: account, userPrincipalName: `${account}@corp.test` };
    await admin.add(`CN=${name},${users}`, {
      objectClass: 'user',
      ...names,
      unicodePwd,
      userAccountControl: '512',
    });
  }
  await admin.add(`CN=Devs,${users}`, { objectClass: 'group', member: `CN=Ann Lee,${users}` });
  await admin.add(`CN=Engineering,${users}`, { objectClass: 'group', member: `CN=Devs,${users}` });
  return { host, users, binds, connection: { url, certificate: ca, userdn: users } };
}

/** Whether a password binds, by the library's own client. */
function binder(url: string, ca: string) {
  return async (name: string, password: string): Promise<boolean> => {
    await using client = new Client({ url, tlsOptions: { ca } });
    return await client.bind(name, password).then(
      () => true,
      (error: unknown) => (error instanceof InvalidCredentialsError ? false : Promise.reject(error)),
    );
  };
}

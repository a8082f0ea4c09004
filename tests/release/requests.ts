/**
 * The API of one cluster: the release's own `every-write.ts`, writes with warnings, and each operation that the release declares.
 * A restore and a failover change how a server treats what it does not know, so requests are repeated after each.
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import type { Endpoint, OperationName } from '@holdfast/api';
import { certify, revocationList } from '../../core/src/base/x509/testing/authority.ts';
import { follow } from '../../tools/cluster/builder.ts';
import { PASSWORD } from '../proof/ldap/servers.ts';
import { Client } from './client.ts';
import type { Comparison } from './comparison.ts';
import type { Program } from './program.ts';
import type { Side } from './side.ts';

const METHODS = { read: 'GET', list: 'LIST', update: 'POST', patch: 'PATCH', delete: 'DELETE' } as const;

/** Where `every-write.ts` mounts a backend, unless that is its name. */
const MOUNTS: Readonly<Record<string, string>> = {
  'kv-v1': 'old',
  'kv-v2': 'kv',
  'aws-auth': 'auth/aws',
  'ldap-auth': 'auth/ldap',
  ...Object.fromEntries(
    'approle cert github jwt kubernetes token userpass'.split(' ').map((type) => [type, `auth/${type}`]),
  ),
};

/** The response depends on whether the job of an earlier request has finished. */
const IN_BACKGROUND = /^POST (?:.*\/tidy(?:-cancel)?|sys\/sealwrap\/rewrap|aws\/config\/rotate-root)$/;

const NOT_SWEPT: readonly RegExp[] = [
  // These never end, or describe the host, the moment or the API itself.
  /^GET sys\/(?:monitor|events\/|host-info|in-flight-req|metrics|internal\/specs)/,
  // These would end the run, or change the cluster's role. replication.ts has the role changes.
  /^POST (?:sys\/(?:seal|step-down)|auth\/token\/revoke-self)$/,
  /^POST sys\/replication\/(?:.*primary\/enable|.*reindex|recover)$/,
  IN_BACKGROUND,
  // A 4,096-bit RSA key takes seconds.
  /^(?:GET transit\/wrapping_key|POST ssh\/issuers\/import)/,
];

const TAKES_A_NAME = /\/(?:destroy|revoke|lookup|renew|delete|undelete)[\w-]*(?:\/|$)/;

export async function compareRequests(comparison: Comparison<Side>, release: Program): Promise<void> {
  const stage = (name: string) => new Client(comparison, 'd', name);
  const ca = await certify('CN=ca', { authority: {} });
  const crl = await revocationList(ca, [ca]);
  const publicKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({
    type: 'spki',
    format: 'pem',
  });
  await comparison.onBoth(async ({ kept }) =>
    kept.set('ca', ca.pem).set('crl', crl.pem).set('publicKey', String(publicKey)),
  );

  await stage('set-up').post('sys/mounts/kv', { type: 'kv-v2' });
  for (const request of release.writes.BEFORE) await stage('set-up').must(request);
  // Most kinds of item have one named "narrow".
  const reads = [...linesOf(release, 'read', 'narrow'), ...linesOf(release, 'list', '')];
  for (const [line] of reads) await stage('read').send({ line });
  for (const step of release.writes.LOST) {
    await stage('write').must(step);
    if (step.fate !== 'nothing')
      await stage('after a write').send(
        step.probe ?? { line: `GET ${step.name ?? step.line.split(' ')[1]}` },
      );
  }
  await logins(stage('login'));
  await warnedWrites(stage('set-up'), stage('warning'));
  await stage('one cluster').metrics();
  for (const step of release.writes.LOST)
    if (!IN_BACKGROUND.test(step.line)) await stage('repeat').send({ ...step, keep: {} });

  for (const operation of ['read', 'list', 'delete', 'patch', 'update'] as const) {
    for (const [line, { path, fields }] of linesOf(release, operation, 'absent')) {
      const hasName = path.includes('{');
      if (operation === 'update' || operation === 'patch') {
        const names = Object.keys(fields).filter((name) => fields[name]?.in !== 'path');
        const body = Object.fromEntries(names.map((name) => [name, [{ wrong: [] }]]));
        if (names.length > 0) await stage('wrong types').send({ line, body });
        await stage('empty body').send({ line, body: {} });
      } else if (hasName) await stage('absent').send({ line });
      if (operation !== 'delete' || hasName) await stage('no token').send({ line, token: '' });
    }
  }
  // The empty bodies have created items with nothing but defaults.
  for (const [line, { path }] of linesOf(release, 'read', 'absent'))
    if (path.includes('{')) await stage('defaults').send({ line });
  await mistyped(stage('mistyped'), release);

  await comparison.onBoth(async (side) => {
    for (const command of ['save', 'restore']) {
      const { outcome, excerpt } = await side.run(
        'd',
        `operator raft snapshot ${command} $folder/requests.snap`,
      );
      assert.equal(outcome, 'exit code 0', excerpt);
    }
  });
  await again(stage('after a restore'), release);

  await comparison.onBoth(async ({ sites: { d, e } }) => {
    await follow(d, e);
    await d.stop();
    await e.promote();
  });
  await again(new Client(comparison, 'e', 'after a failover'), release);
  await comparison.onBoth(({ sites }) => sites.e.stop());
}

async function again(client: Client, release: Program): Promise<void> {
  for (const [line] of [...linesOf(release, 'read', 'narrow'), ...linesOf(release, 'list', '')])
    if (!line.includes(' sys/replication/')) await client.send({ line });
  for (const step of release.writes.LOST)
    if (step.fate === 'ends' || step.fate === 'tightens') await client.send({ ...step, keep: {} });
  await mistyped(client, release);
}

/** Each deletion of an unknown name, and each revocation or lookup of one, under an unknown parent and under one that exists. */
async function mistyped(client: Client, release: Program): Promise<void> {
  for (const [line, { path }] of linesOf(release, 'delete', 'mistyped'))
    if (path.includes('{')) await client.send({ line });
  const updates = new Map([...linesOf(release, 'update', 'mistyped'), ...linesOf(release, 'update', 'ids')]);
  for (const [line, { fields }] of updates) {
    if (!TAKES_A_NAME.test(line) || line.endsWith('-self')) continue;
    for (const [name, field] of Object.entries(fields))
      if (field.type === 'string' && field.in !== 'path')
        await client.send({ line, body: { [name]: 'mistyped' } });
  }
}

/** Method and path of each endpoint that has `operation`, with `name` for each variable. */
export function linesOf(
  { endpoints }: Program,
  operation: OperationName,
  name: string,
): ReadonlyMap<string, Endpoint> {
  const lines = new Map<string, Endpoint>();
  for (const endpoint of endpoints) {
    const { backend, path, operations } = endpoint;
    const line = `${METHODS[operation]} ${MOUNTS[backend] ?? backend}/${path.replace(/\{.*?\}/g, name)}`;
    if (operations[operation] && !line.includes('//') && !NOT_SWEPT.some((pattern) => pattern.test(line)))
      lines.set(line, endpoint);
  }
  return lines;
}

async function logins(client: Client): Promise<void> {
  await client.post('auth/userpass/users/Ann', { password: PASSWORD });
  await client.post('auth/ldap/config', { userfilter: '({{.UserAttr}}={{.Username}})' });
  for (const method of ['userpass', 'ldap']) {
    const line = `POST auth/${method}/login/Ann`;
    await client.must({ line, body: { password: PASSWORD }, token: '' });
    await client.send({ line, body: { password: 'wrong' }, token: '' });
  }
}

/** The second write of each case has a warning. */
async function warnedWrites(setUp: Client, client: Client): Promise<void> {
  const keys = { access_key: 'key', secret_key: 'secret' };
  const directory = {
    url: 'ldaps://127.0.0.1:1',
    binddn: 'cn=server',
    bindpass: 'secret',
    userdn: 'dc=test',
  };
  const database = {
    plugin_name: 'postgresql-database-plugin',
    verify_connection: false,
    connection_url: 'postgres://127.0.0.1:1/a',
    username: 'a',
    password: 'secret',
  };
  const pod = { kubernetes_host: '$service', disable_local_ca_jwt: true };
  const aws = (url: string) => ({ iam_endpoint: url, sts_endpoint: url, sts_region: 'us-east-1' });
  const cases = [
    ['auth/ldap-moved', 'config', directory, { url: 'ldaps://127.0.0.1:2' }],
    ['auth/ldap-filter', 'config', directory, { userfilter: '(mail={{.Username}})' }],
    ['ldap-moved', 'config', directory, { url: 'ldaps://127.0.0.1:2' }],
    ['ldap-policy', 'config', directory, { password_policy: 'absent' }],
    ['auth/aws-moved', 'config/client', keys, { endpoint: '$service/moved' }],
    ['aws-moved', 'config/root', { ...keys, ...aws('$service') }, aws('$service/moved')],
    ['aws-key', 'config/root', { ...keys, ...aws('$service') }, { access_key: 'other' }],
    [
      'database-moved',
      'config/a',
      database,
      { connection_url: 'postgres://127.0.0.1:2/a', verify_connection: false },
    ],
    ['database-user', 'config/a', database, { username: 'b', verify_connection: false }],
    ['database-policy', 'config/a', database, { password_policy: 'absent', verify_connection: false }],
    ['auth/kubernetes-reviewer', 'config', { ...pod, token_reviewer_jwt: 'a.b.c' }, pod],
    ['auth/approle-ttl', 'role/a', {}, { token_max_ttl: '9999h' }],
    ['auth/approle-typo', 'role/a', {}, { token_tll: 1 }],
    ['auth/userpass-space', 'users/a', { password: 'a' }, { password: 'a\n' }],
  ] as const;
  for (const [mount, path, first, second] of cases) {
    await setUp.post(mount.startsWith('auth/') ? `sys/${mount}` : `sys/mounts/${mount}`, {
      type: /(\w+)-/.exec(mount)?.[1],
    });
    await setUp.post(`${mount}/${path}`, first);
    await client.post(`${mount}/${path}`, second);
  }
}

/**
 * Compares every engine and login with Vault and OpenBao, while its external service is slow, down or unresponsive, or has lost
 * the item.
 */
import { test } from 'node:test';
import { DocumentSigner } from '@holdfast/core/backends/auth/aws/testing/signer';
import { ANNS_TOKEN, testGitHub } from '@holdfast/core/backends/auth/github/testing/github';
import { CLIENT, signer, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { testApiServer } from '@holdfast/core/backends/auth/kubernetes/testing/api-server';
import type { HttpReply, OutboundRequest } from '@holdfast/core/base/outside';
import { certify, chainPem } from '@holdfast/core/base/x509/testing/authority';
import {
  arnOf,
  DOCUMENT,
  sessionReply,
  signedFields,
  xmlReply,
} from '@holdfast/core/testing/backends/aws-auth';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { Client } from 'ldapts';
import type { Cleanup } from '../../../../tools/cluster/builder.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { serveOutside } from '../../../acceptance/outside.ts';
import { DATABASES } from '../../databases/servers.ts';
import { PASSWORD, PEOPLE, ROLE, startOpenLdap } from '../../ldap/servers.ts';
import { ALLOW_ALL, startMoto } from '../../moto.ts';
import { type Server, send } from '../openbao/beside.ts';
import {
  ALREADY_GONE,
  CERT_ROLE_DELETED,
  KEY_LEFT,
  KUBERNETES_OUTAGE,
  NO_ISSUER,
  NO_REVIEW,
  NO_USER_CHECK,
  NOT_RENEWED,
  OUTAGE,
  PAST_MAXIMUM,
  revokedLease,
  STILL_REVOKING,
  UNANSWERED,
  USER_DELETED,
} from './differences.ts';
import {
  type Comparison,
  type Difference,
  type Peers,
  post,
  type Step,
  startPeers,
  unjudged,
  untilRefused,
} from './peers.ts';
import { type Route, routeTo } from './route.ts';

/** The steps of `silent` wait for timeouts, so those of all cases run together at the end. */
type Case = (
  t: Cleanup,
  peers: Peers,
) => Promise<Comparison & { readonly route?: Route; readonly silent?: readonly Step[] }>;

const TIMES = { token_ttl: '1h', token_max_ttl: '2h' };
const RENEW_SELF = `as:$token ${post('auth/token/renew-self')}`;
const RENEW = post('sys/leases/renew', { lease_id: '$lease' });
const REVOKE = post('sys/leases/revoke', { lease_id: '$lease' });
const LOOKUP = post('sys/leases/lookup', { lease_id: '$lease' });
const EXTEND = post('sys/leases/renew', { lease_id: '$lease', increment: '9h' });

const loginAt = (path: string, body: object) => `as: ${post(`auth/${path}`, body)}`;
const keep = (login: string) => `token=auth.client_token ${login}`;

/** A maximum of one second has passed after this. */
function untilOlder(): Step {
  let end: number | undefined;
  return () => {
    end ??= Date.now() + 2000;
    return until('two seconds have passed', () => Date.now() > (end ?? 0));
  };
}

function move(from: string, to: string): readonly Step[] {
  const isMoved = async (server: Server) =>
    (await send(server, 'GET sys/remount/status/$move')).json.data?.migration_info?.status === 'success';
  return [
    `move=data.migration_id ${post('sys/remount', { from, to })}`,
    (server) => until(`${from} has moved`, () => isMoved(server)),
  ];
}

type Login = {
  readonly mount: string;
  readonly login: string;
  readonly renew?: string;
  /** The path that has the TTLs, and the fields that each write to it needs. */
  readonly role: readonly [path: string, fields: object];
  /** A change of policies, and its undoing, for a method whose renewals check them. */
  readonly policies?: readonly [change: string, undo: string];
  readonly deleted?: Difference;
};

/** Returns the steps that can happen to the token of any login. They leave a live one in `$token`. */
function lifeOfLogin({
  mount,
  login,
  renew = RENEW_SELF,
  role,
  policies,
  deleted = NOT_RENEWED,
}: Login): readonly Step[] {
  const path = `auth/${mount}/${role[0]}`;
  const write = (changes: object) => unjudged(post(path, { ...role[1], ...TIMES, ...changes }));
  const withoutRole: readonly Step[] = [keep(login), `DELETE ${path}`, [renew, deleted], login, write({})];
  return [
    keep(login),
    renew.replace('{}', '{"increment":"9h"}'),
    renew,
    ...(policies ? [unjudged(policies[0]), [renew, NOT_RENEWED] as const, unjudged(policies[1])] : []),
    write({ token_ttl: 1, token_max_ttl: 1 }),
    untilOlder(),
    [renew, PAST_MAXIMUM],
    write({}),
    ...(role[0] === 'config' ? [] : withoutRole),
    keep(login),
    ...move(`auth/${mount}`, `auth/${mount}-moved`),
    renew,
    login,
    ...move(`auth/${mount}-moved`, `auth/${mount}`),
    keep(login),
  ];
}

function policiesAt(path: string, field = 'token_policies'): readonly [string, string] {
  return [post(path, { [field]: 'other' }), post(path, { [field]: '' })];
}

/** Returns the steps that can happen to any lease. */
function lifeOfLease(mount: string, issue: string): readonly Step[] {
  const kept = `lease=lease_id ${issue}`;
  return [
    ...[kept, EXTEND, RENEW, LOOKUP, REVOKE, RENEW, LOOKUP, REVOKE],
    // Holdfast reports the move before its leases are gone.
    ...[kept, ...move(mount, `${mount}-moved`), untilRefused(LOOKUP), RENEW, REVOKE, issue],
    ...move(`${mount}-moved`, mount),
  ];
}

/** A stand-in of an HTTP service, behind a route. */
async function standIn<T extends { answer(question: OutboundRequest): Promise<HttpReply> }>(
  t: Cleanup,
  make: (url: string) => T | Promise<T>,
  scheme?: 'http',
) {
  const { server, caPem } = await serveOutside(
    t,
    async (url) => {
      const route = await routeTo(t, url);
      const service = await make(route.address);
      const answer = (question: OutboundRequest) =>
        service.answer({ ...question, url: question.url.replace(url, route.address) });
      return { route, service, answer };
    },
    scheme,
  );
  return { ...server, caPem };
}

/** moto behind a route. `config` has the settings that lead an engine or a login there. */
async function awsAccount(t: Cleanup) {
  const moto = await startMoto(t);
  const { accessKeyId: access_key, secretAccessKey: secret_key } = await moto.addUser('engine');
  const route = await routeTo(t, moto.endpoint);
  const endpoints = { iam_endpoint: route.address, sts_endpoint: route.address, sts_region: 'us-east-1' };
  /** Deletes a key, and returns the name of its user. */
  async function deleteKey(AccessKeyId: string): Promise<string> {
    const { UserName } = await moto.call('iam', 'GetAccessKeyLastUsed', { AccessKeyId });
    await moto.call('iam', 'DeleteAccessKey', { UserName, AccessKeyId });
    return UserName;
  }
  return { moto, route, deleteKey, config: { access_key, secret_key, max_retries: 0, ...endpoints } };
}

function database(name: keyof typeof DATABASES, drop: (user: string) => string): Case {
  return async (t, peers) => {
    const server = await DATABASES[name](t);
    const { config } = server;
    const route = await routeTo(t, String(config['connection_url'] ?? `127.0.0.1:${config['port']}`));
    const address =
      name === 'redis' ? { port: Number(route.address.split(':')[1]) } : { connection_url: route.address };
    const comparison = peers();
    const { prepare, compare } = comparison;
    let users = 0;
    await compare(async ({ kept }) => kept.set('app', (await server.addUser(`app${++users}`)).username));
    const connection = { ...config, ...address, ...(await server.addUser('engine')), allowed_roles: '*' };
    // Concurrent grants on one table fail in PostgreSQL.
    const role = {
      db_name: 'db',
      creation_statements: server.creation.replace(/\n.*/s, ''),
      default_ttl: '1h',
      max_ttl: '2h',
    };
    const fixed = { db_name: 'db', username: '$app', rotation_period: '24h' };
    const issue = `GET ${name}/creds/app`;
    const rotate = post(`${name}/rotate-role/fixed`);
    await prepare(
      post(`sys/mounts/${name}`, { type: 'database' }),
      post(`${name}/config/db`, connection),
      post(`${name}/roles/app`, role),
      post(`${name}/static-roles/fixed`, fixed),
    );
    await compare(
      ...lifeOfLease(name, issue),
      async (one) => {
        const { json } = await send(one, issue);
        one.kept.set('lease', json.lease_id);
        await server.run(drop(json.data.username));
      },
      RENEW,
      LOOKUP,
      name === 'mariadb' ? [REVOKE, ALREADY_GONE] : REVOKE,
      `lease=lease_id ${issue}`,
      post(`${name}/roles/app`, { ...role, default_ttl: 1, max_ttl: 1 }),
      untilOlder(),
      RENEW,
      `DELETE ${name}/roles/app`,
      RENEW,
      issue,
      post(`${name}/roles/app`, role),
    );
    // The peers' Redis plugin never connects again by itself.
    const reset = unjudged(post(`${name}/reset/db`));
    await route.set('slow');
    await compare(reset, `lease=lease_id ${issue}`, RENEW, rotate);
    await route.set('down');
    await compare(
      issue,
      RENEW,
      `GET ${name}/static-creds/fixed`,
      rotate,
      post(`${name}/config/other`, connection),
      REVOKE,
      [LOOKUP, STILL_REVOKING],
      [RENEW, revokedLease(name === 'postgresql' ? '400' : '200, 1h, renewable')],
    );
    await route.set('up');
    await compare(
      reset,
      `lease=lease_id ${issue}`,
      ({ kept }) => server.run(drop(kept.get('app') ?? '')),
      `GET ${name}/static-creds/fixed`,
      rotate,
    );
    return { ...comparison, route, silent: [issue, RENEW] };
  };
}

const CASES: Readonly<Record<string, Case>> = {
  postgresql: database('postgresql', (user) => `DROP ROLE "${user}"`),
  mariadb: database('mariadb', (user) => `DROP USER '${user}'@'%'`),
  redis: database('redis', (user) => `ACL DELUSER ${user}`),

  async 'ldap engine and login'(t, peers) {
    const directory = await startOpenLdap(t, ['Bob']);
    const route = await routeTo(t, directory.url);
    const remove = async (name: string) => {
      await using client = new Client({ url: directory.url });
      await client.bind(directory.engine.binddn, PASSWORD);
      await client.del(`cn=${name},${PEOPLE}`);
    };
    const comparison = peers(['Vault']);
    const { prepare, compare } = comparison;
    const accounts = ['lent1', 'lent2'];
    const logins = { ...directory.logins, url: route.address };
    const login = loginAt('ldap/login/Bob', { password: PASSWORD });
    const issue = 'GET ldap/creds/app';
    const role = {
      creation_ldif: ROLE.creation_ldif.split('\n\n')[0],
      deletion_ldif: ROLE.deletion_ldif.split('\n\n')[1],
      default_ttl: '1h',
      max_ttl: '2h',
    };
    const rotate = post('ldap/rotate-role/fixed');
    await compare(({ kept }) => kept.set('account', accounts.pop() ?? ''));
    await prepare(
      post('sys/auth/ldap', { type: 'ldap' }),
      post('auth/ldap/config', { ...logins, ...TIMES }),
      post('sys/mounts/ldap', { type: 'ldap' }),
      post('ldap/config', { ...directory.engine, url: route.address }),
      post('ldap/role/app', role),
      post('ldap/static-role/fixed', { username: '$account', rotation_period: '24h' }),
      post('ldap/library/pool', { service_account_names: 'app', ttl: '1h', max_ttl: '2h' }),
    );
    const checkOut = post('ldap/library/pool/check-out');
    await compare(
      ...lifeOfLogin({
        mount: 'ldap',
        login,
        role: ['config', logins],
        policies: policiesAt('auth/ldap/users/bob', 'policies'),
      }),
      ...lifeOfLease('ldap', issue),
      `lease=lease_id ${checkOut}`,
      checkOut,
      EXTEND,
      post('ldap/library/pool/check-in'),
      RENEW,
      async (one) => {
        const { json } = await send(one, issue);
        one.kept.set('lease', json.lease_id);
        await remove(json.data.username);
      },
      RENEW,
      [REVOKE, ALREADY_GONE],
      `lease=lease_id ${issue}`,
      'DELETE ldap/role/app',
      RENEW,
      issue,
      post('ldap/role/app', role),
    );
    await route.set('slow');
    await compare(keep(login), RENEW_SELF, `lease=lease_id ${issue}`, rotate);
    await route.set('down');
    await compare(
      login,
      [RENEW_SELF, OUTAGE],
      issue,
      RENEW,
      'GET ldap/static-cred/fixed',
      rotate,
      checkOut,
      REVOKE,
    );
    await route.set('up');
    await Promise.all(['Bob', 'app'].map(remove));
    await compare(login, RENEW_SELF, checkOut, ({ kept }) => remove(kept.get('account') ?? ''), rotate);
    return {
      ...comparison,
      route,
      silent: [login, RENEW_SELF, issue].map((line) => [line, UNANSWERED] as const),
    };
  },

  async 'aws engine'(t, peers) {
    const { moto, route, config, deleteKey } = await awsAccount(t);
    const comparison = peers(['Vault']);
    const { prepare, compare } = comparison;
    const [issue, assume] = ['GET aws/creds/app', post('aws/sts/session', { ttl: '1h' })];
    await prepare(
      post('sys/mounts/aws', { type: 'aws' }),
      post('aws/config/root', { ...config, region: 'us-east-1' }),
      post('aws/config/lease', { lease: '1h', lease_max: '2h' }),
      post('aws/roles/app', { credential_type: 'iam_user', policy_document: ALLOW_ALL }),
      post('aws/roles/session', { credential_type: 'assumed_role', role_arns: arnOf('role/web') }),
    );
    await compare(
      ...lifeOfLease('aws', issue),
      `lease=lease_id ${assume}`,
      RENEW,
      async (one) => {
        const { json } = await send(one, issue);
        one.kept.set('lease', json.lease_id);
        const UserName = await deleteKey(json.data.access_key);
        const { PolicyNames } = await moto.call('iam', 'ListUserPolicies', { UserName });
        for (const PolicyName of [PolicyNames.member].flat())
          await moto.call('iam', 'DeleteUserPolicy', { UserName, PolicyName });
        await moto.call('iam', 'DeleteUser', { UserName });
      },
      RENEW,
      REVOKE,
      'GET aws/creds/none',
    );
    await route.set('slow');
    await compare(`lease=lease_id ${issue}`, assume);
    await route.set('down');
    await compare([issue, OUTAGE], [assume, OUTAGE], RENEW, REVOKE, post('aws/config/rotate-root'));
    return { ...comparison, route, silent: [issue, [assume, OUTAGE]] };
  },

  async 'aws static roles'(t, peers) {
    const { moto, route, config, deleteKey } = await awsAccount(t);
    const comparison = peers(['Vault']);
    const { prepare, compare } = comparison;
    const path = (name: string) => `aws-static/static-roles/${name}`;
    const write = (name: string, rotation_period = '24h') =>
      post(path(name), { username: `${name}-$server`, rotation_period });
    const creds = (name: string) => `key=data.access_key GET aws-static/static-creds/${name}`;
    const remove = (name: string) => `DELETE ${path(name)}`;
    const loseKey = ({ kept }: Server) => deleteKey(kept.get('key') ?? '');
    let servers = 0;
    await compare(async ({ kept }) => {
      kept.set('server', String(++servers));
      for (const name of ['keyless', 'gone', 'slow', 'kept', 'dropped', 'late', 'silent'])
        await moto.call('iam', 'CreateUser', { UserName: `${name}-${servers}` });
    });
    await prepare(
      post('sys/mounts/aws-static', { type: 'aws' }),
      post('aws-static/config/root', { ...config, region: 'us-east-1' }),
      ...['keyless', 'gone', 'kept', 'dropped'].map((name) => write(name)),
    );
    await compare(
      ...[write('none'), `GET ${path('none')}`, creds('none'), remove('none')],
      ...[
        creds('keyless'),
        loseKey,
        creds('keyless'),
        write('keyless', '25h'),
        [remove('keyless'), KEY_LEFT] as const,
      ],
      creds('gone'),
      async (one) => moto.call('iam', 'DeleteUser', { UserName: await loseKey(one) }),
      ...[
        creds('gone'),
        [write('gone', '25h'), NO_USER_CHECK] as const,
        [remove('gone'), KEY_LEFT] as const,
        creds('gone'),
      ],
    );
    await route.set('slow');
    await compare(write('slow'), creds('slow'), remove('slow'));
    await route.set('down');
    await compare(
      write('late'),
      creds('late'),
      `GET ${path('kept')}`,
      creds('kept'),
      [write('kept', '25h'), NO_USER_CHECK],
      [remove('dropped'), KEY_LEFT],
      creds('dropped'),
    );
    await route.set('up');
    await compare(
      write('late'),
      creds('late'),
      ...move('aws-static', 'aws-moved'),
      creds('kept'),
      ...move('aws-moved', 'aws-static'),
    );
    return { ...comparison, route, silent: [[write('silent'), UNANSWERED], creds('kept')] };
  },

  async 'pki and ssh'(_t, peers) {
    const comparison = peers();
    await comparison.prepare(
      post('sys/mounts/pki', { type: 'pki' }),
      post('pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '5h' }),
      post('pki/roles/app', {
        allow_any_name: true,
        key_type: 'ec',
        generate_lease: true,
        ttl: '1h',
        max_ttl: '9h',
      }),
      post('sys/mounts/ssh', { type: 'ssh', config: { default_lease_ttl: '1h' } }),
      post('ssh/roles/app', { key_type: 'otp', default_user: 'app', cidr_list: '192.0.2.0/24' }),
    );
    await comparison.compare(
      `lease=lease_id ${post('pki/issue/app', { common_name: 'app' })}`,
      ...[RENEW, REVOKE, RENEW, LOOKUP],
      post('pki/issue/app', { common_name: 'app', ttl: '8h' }),
      post('pki/issue/none', { common_name: 'app' }),
      post('pki/revoke', { serial_number: '01:02' }),
      'DELETE pki/root',
      [post('pki/issue/app', { common_name: 'app' }), NO_ISSUER],
      ...lifeOfLease('ssh', post('ssh/creds/app', { ip: '192.0.2.1' })),
      post('ssh/verify', { otp: 'spent' }),
    );
    return comparison;
  },

  async 'kv, transit and totp'(_t, peers) {
    const comparison = peers();
    await comparison.prepare(
      post('sys/mounts/transit', { type: 'transit' }),
      post('sys/mounts/kv', { type: 'kv-v2' }),
      post('sys/mounts/totp', { type: 'totp' }),
      `sealed=data.ciphertext ${post('transit/encrypt/app', { plaintext: 'YQ==' })}`,
    );
    const decrypt = (name: string, ciphertext = '$sealed') => post(`transit/decrypt/${name}`, { ciphertext });
    await comparison.compare(
      // The peers refuse requests while they set up a new mount.
      (server) =>
        until(
          'kv serves',
          async () => (await send(server, post('kv/data/app', { data: { a: 1 } }))).status === 200,
        ),
      'GET kv/data/app?version=2',
      post('kv/data/app', { data: {}, options: { cas: 2 } }),
      'DELETE kv/data/app',
      'GET kv/data/app',
      'GET kv/data/none',
      decrypt('none'),
      decrypt('app', `vault:v2:${'A'.repeat(40)}`),
      decrypt('app', `vault:v1:${'A'.repeat(40)}`),
      'GET totp/code/none',
      post('totp/code/none', { code: '123456' }),
      ...move('transit', 'transit-moved'),
      decrypt('app'),
    );
    return comparison;
  },

  async userpass(_t, peers) {
    const comparison = peers();
    const password = '0123456789'.repeat(8);
    const user = { password: password.slice(0, 72) };
    await comparison.prepare(
      post('sys/auth/userpass', { type: 'userpass' }),
      post('auth/userpass/users/ann', { ...user, ...TIMES }),
    );
    await comparison.compare(
      loginAt('userpass/login/ann', { password }),
      loginAt('userpass/login/ann', { password: password.slice(1) }),
      ...lifeOfLogin({
        mount: 'userpass',
        login: loginAt('userpass/login/ann', user),
        role: ['users/ann', user],
        policies: policiesAt('auth/userpass/users/ann'),
        deleted: USER_DELETED,
      }),
    );
    return comparison;
  },

  async approle(_t, peers) {
    const comparison = peers();
    const role = { role_id: 'app', bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' };
    const login = loginAt('approle/login', { role_id: 'once', secret_id: '$secret' });
    await comparison.prepare(
      post('sys/auth/approle', { type: 'approle' }),
      post('auth/approle/role/app', { ...role, ...TIMES }),
      post('auth/approle/role/once', { role_id: 'once', secret_id_num_uses: 1, ...TIMES }),
      `secret=data.secret_id ${post('auth/approle/role/once/secret-id')}`,
    );
    await comparison.compare(
      login,
      login,
      ...lifeOfLogin({
        mount: 'approle',
        login: loginAt('approle/login', { role_id: 'app' }),
        role: ['role/app', role],
      }),
    );
    return comparison;
  },

  async cert(t, peers) {
    const root = await certify('CN=Root', { authority: {} });
    const web = await certify('CN=web', { issuer: root });
    const { route } = await standIn(t, () => ({ answer: async () => xmlReply('', 503) }), 'http');
    const comparison = peers(undefined, { web: { cert: chainPem(web, root), key: web.keyPem } });
    const role = { certificate: root.pem };
    const login = `shows:web ${loginAt('cert/login', {})}`;
    const renew = `shows:web ${RENEW_SELF}`;
    const ocsp = { ocsp_enabled: true, ocsp_servers_override: route.address, ocsp_max_retries: 0 };
    await comparison.prepare(
      post('sys/auth/cert', { type: 'cert' }),
      post('auth/cert/certs/web', { ...role, ...TIMES }),
    );
    await comparison.compare(
      ...lifeOfLogin({
        mount: 'cert',
        login,
        renew,
        role: ['certs/web', role],
        policies: policiesAt('auth/cert/certs/web'),
        deleted: CERT_ROLE_DELETED,
      }),
    );
    await comparison.prepare(post('auth/cert/certs/web', ocsp));
    await route.set('down');
    // OpenBao retries for half a minute.
    return {
      ...comparison,
      silent: [
        [login, OUTAGE],
        [renew, OUTAGE],
      ],
    };
  },

  async 'jwt and oidc'(t, peers) {
    const {
      route,
      service: issuer,
      caPem,
    } = await standIn(t, (url) => testIssuer(nodeCrypto(), url, Date.now));
    const comparison = peers();
    const { prepare, compare } = comparison;
    const config = { oidc_discovery_url: route.address, oidc_discovery_ca_pem: caPem };
    const role = { role_type: 'jwt', user_claim: 'sub', bound_subject: 'ann' };
    const loginWith = async (claims = {}) =>
      loginAt('jwt/login', {
        role: 'app',
        jwt: await issuer.sign({ sub: 'ann', exp: Math.floor(Date.now() / 1000) + 3600, ...claims }),
      });
    const redirect_uri = 'https://app.test/back';
    const begin: readonly Step[] = [
      `url=data.auth_url ${loginAt('oidc/oidc/auth_url', { role: 'app', redirect_uri })}`,
      ({ kept }) => {
        const { code, state } = issuer.logIn(kept.get('url') ?? '', { sub: 'ann' });
        kept.set('code', code).set('state', state);
        issuer.asked.push('/authorize');
      },
    ];
    const callback = (code = '$code') => `as: GET auth/oidc/oidc/callback?state=$state&code=${code}`;
    await prepare(
      post('sys/auth/jwt', { type: 'jwt' }),
      post('auth/jwt/config', config),
      post('auth/jwt/role/app', { ...role, ...TIMES }),
      post('sys/auth/oidc', { type: 'oidc' }),
      post('auth/oidc/config', { ...config, oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret }),
      post('auth/oidc/role/app', { user_claim: 'sub', allowed_redirect_uris: redirect_uri, ...TIMES }),
    );
    const known = await loginWith();
    await compare(
      ...lifeOfLogin({ mount: 'jwt', login: known, role: ['role/app', role] }),
      await loginWith({ iat: 1000, exp: 2000 }),
      ...[...begin, callback(), callback()],
      ...[...begin, callback('lost')],
      ...begin,
    );
    await issuer.rotate('RS256', 'second');
    await route.set('down');
    await compare(
      known,
      RENEW_SELF,
      [await loginWith(), OUTAGE],
      [callback(), OUTAGE],
      post('auth/jwt/config', config),
    );
    await route.set('slow');
    await compare(...begin, callback(), ...begin);
    await issuer.rotate('RS256', 'third');
    return {
      ...comparison,
      route,
      silent: [await loginWith(), callback()].map((line) => [line, OUTAGE] as const),
    };
  },

  async kubernetes(t, peers) {
    const { route, service: api, caPem } = await standIn(t, testApiServer);
    api.accounts.set('u', { namespace: 'shop', name: 'app' });
    const jwt = await (await signer(nodeCrypto(), 'RS256')).sign({
      'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'app', uid: 'u' } },
    });
    const comparison = peers();
    const role = { bound_service_account_names: 'app', bound_service_account_namespaces: 'shop' };
    const login = loginAt('kubernetes/login', { role: 'app', jwt });
    await comparison.prepare(
      post('sys/auth/kubernetes', { type: 'kubernetes' }),
      post('auth/kubernetes/config', {
        kubernetes_host: route.address,
        kubernetes_ca_cert: caPem,
        disable_local_ca_jwt: true,
      }),
      post('auth/kubernetes/role/app', { ...role, ...TIMES }),
    );
    await comparison.compare(...lifeOfLogin({ mount: 'kubernetes', login, role: ['role/app', role] }));
    await route.set('down');
    await comparison.compare([login, KUBERNETES_OUTAGE], [RENEW_SELF, NO_REVIEW]);
    await route.set('slow');
    await comparison.compare(login, () => api.accounts.clear(), login, [RENEW_SELF, NO_REVIEW]);
    return { ...comparison, route, silent: [[login, KUBERNETES_OUTAGE]] };
  },

  async github(t, peers) {
    const { route, service: github } = await standIn(t, testGitHub, 'http');
    const comparison = peers(['Vault']);
    const config = { organization: 'acme', base_url: `${route.address}/` };
    const login = loginAt('github/login', { token: ANNS_TOKEN });
    await comparison.prepare(
      post('sys/auth/github', { type: 'github' }),
      post('auth/github/config', { ...config, ...TIMES }),
    );
    await comparison.compare(
      ...lifeOfLogin({
        mount: 'github',
        login,
        role: ['config', config],
        policies: [post('auth/github/map/teams/dev', { value: 'other' }), 'DELETE auth/github/map/teams/dev'],
      }),
    );
    await route.set('down');
    await comparison.compare(login, RENEW_SELF);
    await route.set('slow');
    await comparison.compare(login);
    await route.set('up');
    github.ann.organizations = [];
    await comparison.compare(login, [RENEW_SELF, NOT_RENEWED], () => github.users.clear(), login, [
      RENEW_SELF,
      NOT_RENEWED,
    ]);
    return { ...comparison, route, silent: [login, RENEW_SELF] };
  },

  async 'aws login'(t, peers) {
    let reply = sessionReply();
    const { route } = await standIn(t, () => ({ answer: async () => reply }), 'http');
    const comparison = peers(['Vault']);
    const { address } = route;
    const endpoints = {
      endpoint: address,
      iam_endpoint: address,
      sts_endpoint: address,
      sts_region: 'us-east-1',
    };
    const role = {
      auth_type: 'iam',
      bound_iam_principal_arn: arnOf('role/web'),
      resolve_aws_unique_ids: false,
    };
    const login = loginAt('aws/login', { role: 'app', ...(await signedFields()) });
    await comparison.prepare(
      post('sys/auth/aws', { type: 'aws' }),
      post('auth/aws/config/client', {
        access_key: 'AKIATEST',
        secret_key: 'test',
        max_retries: 0,
        ...endpoints,
      }),
      post('auth/aws/role/app', { ...role, ...TIMES }),
    );
    await comparison.compare(...lifeOfLogin({ mount: 'aws', login, role: ['role/app', role] }));
    await route.set('down');
    await comparison.compare([login, OUTAGE], RENEW_SELF);
    await route.set('slow');
    await comparison.compare(login);
    reply = xmlReply('<ErrorResponse><Error><Code>InvalidClientTokenId</Code></Error></ErrorResponse>', 403);
    await comparison.compare(login, RENEW_SELF);
    return { ...comparison, route, silent: [[login, OUTAGE]] };
  },

  async 'aws ec2 login'(t, peers) {
    const { moto, route, config } = await awsAccount(t);
    const comparison = peers(['Vault']);
    const { prepare, compare } = comparison;
    const signer = new DocumentSigner('rsa');
    const { instancesSet } = await moto.call('ec2', 'RunInstances', {
      ImageId: DOCUMENT.imageId,
      MinCount: 1,
      MaxCount: 1,
    });
    const { instanceId } = instancesSet.item;
    const change = (action: string) => moto.call('ec2', action, { 'InstanceId.1': instanceId });
    const loginOf = (document: object, nonce = 'first') =>
      loginAt('ec2/login', {
        role: 'app',
        nonce,
        ...signer.identity({ ...DOCUMENT, region: 'us-east-1', ...document }),
      });
    const login = loginOf({ instanceId });
    const role = { auth_type: 'ec2', bound_ami_id: DOCUMENT.imageId };
    await prepare(
      post('sys/auth/ec2', { type: 'aws' }),
      post('auth/ec2/config/client', { ...config, endpoint: route.address }),
      post('auth/ec2/config/certificate/own', { aws_public_cert: signer.certificate, type: 'identity' }),
      post('auth/ec2/role/app', { ...role, ...TIMES }),
    );
    await compare(
      ...lifeOfLogin({ mount: 'ec2', login, role: ['role/app', role] }),
      loginOf({ instanceId: DOCUMENT.instanceId }),
      loginOf({ instanceId }, 'other'),
      `DELETE auth/ec2/identity-accesslist/${instanceId}`,
      [RENEW_SELF, NOT_RENEWED],
      keep(login),
    );
    await route.set('down');
    await compare([login, OUTAGE], RENEW_SELF);
    await route.set('slow');
    await compare(login, RENEW_SELF);
    await route.set('up');
    for (const action of ['StopInstances', 'StartInstances', 'TerminateInstances']) {
      await change(action);
      await compare(login, action === 'StartInstances' ? RENEW_SELF : [RENEW_SELF, NOT_RENEWED]);
    }
    return { ...comparison, route, silent: [[login, OUTAGE], RENEW_SELF] };
  },
};

test('engines and logins fail as in Vault and OpenBao', async (suite) => {
  const peers = await startPeers(suite);
  const runs = new Map<string, Awaited<ReturnType<Case>>>();
  for (const [name, run] of Object.entries(CASES)) runs.set(name, await run(suite, peers));
  await Promise.all(
    [...runs.values()].map(async ({ route, silent = [], compare }) => {
      await route?.set('silent');
      await Promise.all(silent.map((step) => compare(step)));
    }),
  );
  for (const [name, { finish }] of runs)
    await suite.test(name, (t) => t.diagnostic(`${name}: ${finish()} requests`));
});

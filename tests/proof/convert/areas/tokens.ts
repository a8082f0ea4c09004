/** Tokens of every kind, their roles, cubbyholes, wrapped responses and leases. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { type Area, type Checks, sameReads } from '../area.ts';

const POLICY = 'path "*" { capabilities = ["create", "read", "update", "list", "sudo"] }';
const CALLBACK = 'http://127.0.0.1:9/callback';

const area: Area = async (source, { name, exported }) => {
  const isExport = exported !== undefined;
  await source.must('PUT', 'sys/policy/tokens', { policy: POLICY });
  await source.must('POST', 'sys/auth/tokens-users', { type: 'userpass' });
  await source.must('POST', 'auth/tokens-users/users/ann', {
    password: 'x',
    policies: 'tokens',
    ttl: '1h',
    max_ttl: '4h',
  });
  return {
    ...(await kinds(source, isExport)),
    ...(await wrapping(source)),
    ...(await leases(source)),
    // OpenBao takes no audit device from an export.
    ...(!(isExport && name === 'openbao') && (await audit(source))),
    ...(name !== 'vault-v1.1.3' && (await accessTokens(source, isExport))),
    ...(name === 'openbao' && (await namespaces(source, isExport))),
  };
};
export default area;

async function create(
  site: Site,
  body: object = {},
  token = site.rootToken,
  path = 'auth/token/create',
): Promise<string> {
  return (await site.must('POST', path, { policies: ['tokens'], ttl: '8h', ...body }, { token })).auth
    .client_token;
}

async function login(site: Site): Promise<string> {
  return (await site.logIn('auth/tokens-users/login/ann', { password: 'x' })).client_token;
}

async function works(site: Site, token: string, headers = {}): Promise<boolean> {
  const { status, text } = await site.call('GET', 'auth/token/lookup-self', undefined, { token, headers });
  assert.ok(status === 200 || status === 403, text);
  return status === 200;
}

async function renew(site: Site, token: string, body = {}): Promise<number> {
  return (await site.must('POST', 'auth/token/renew', { token, ...body })).auth.lease_duration;
}

/** Without what passes with time. */
async function lookup(site: Site, token: string) {
  const { data } = await site.must('POST', 'auth/token/lookup', { token });
  const { ttl, external_namespace_policies, ...facts } = data;
  // The source stores nothing of a batch token, and shows its times in the zone of its host.
  const inUtc = (time: string) => new Date(time).toISOString();
  return data.type === 'batch'
    ? { ...facts, issue_time: inUtc(data.issue_time), expire_time: inUtc(data.expire_time) }
    : facts;
}

/** Batch tokens do not survive an export. */
function surviving(tokens: readonly string[], isExport: boolean): readonly string[] {
  return tokens.filter((token) => !isExport || !/^(?:hvb|b)\./.test(token));
}

async function kinds(source: Site, isExport: boolean): Promise<Checks> {
  const role = {
    period: '1h',
    explicit_max_ttl: '5h',
    // Only Holdfast shows the /32 of a token's CIDR.
    bound_cidrs: isExport ? '127.0.0.1,10.0.0.0/8' : '127.0.0.1/32,10.0.0.0/8',
    path_suffix: 'one',
    disallowed_policies: 'admin',
  };
  await source.must('POST', 'auth/token/roles/tokens', role);
  await source.must('POST', 'auth/token/roles/tokens-far', { bound_cidrs: '10.0.0.0/8', orphan: true });
  const ofRole = (name: string, body = {}) =>
    create(source, body, source.rootToken, `auth/token/create/${name}`);
  const parent = await create(source, { meta: { team: 'shop' }, display_name: 'parent' });
  const held = {
    root: source.rootToken,
    secondRoot: await create(source, { policies: ['root'], ttl: '' }),
    parent,
    child: await create(source, {}, parent),
    batchChild: await create(source, { type: 'batch', meta: { job: '7' } }, parent),
    batch: await create(source, { type: 'batch', no_parent: true }),
    chosen: await create(source, { id: 'tokens-chosen' }),
    periodic: await create(source, { period: '2h', no_parent: true }),
    capped: await create(source, { ttl: '1h', explicit_max_ttl: '3h' }),
    fixed: await create(source, { renewable: false }),
    counted: await create(source, { num_uses: 2 }),
    role: await ofRole('tokens'),
    far: await ofRole('tokens-far'),
    farBatch: await ofRole('tokens-far', { type: 'batch' }),
    login: await login(source),
  };
  await works(source, held.counted);
  await renew(source, held.chosen, { increment: '90m' });
  const revoked = await create(source);
  const [orphaned, deadBatch] = [
    await create(source, {}, revoked),
    await create(source, { type: 'batch' }, revoked),
  ];
  await source.must('POST', 'auth/token/revoke-orphan', { token: revoked });
  const owners = [held.chosen, held.login, held.secondRoot];
  for (const [n, token] of owners.entries())
    await source.must('POST', 'cubbyhole/tokens/note', { n }, { token });
  const lookups = (site: Site) =>
    Promise.all(surviving(Object.values(held), isExport).map((token) => lookup(site, token)));
  const before = await lookups(source);
  return {
    roles: await sameReads(source, ['auth/token/roles/tokens', 'auth/token/roles/tokens-far']),
    async 'lookups by token and accessor'(target) {
      assert.deepEqual(await lookups(target), before);
      for (const { accessor } of before)
        if (accessor) await target.must('POST', 'auth/token/lookup-accessor', { accessor });
    },
    async 'renewals keep their limits'(target) {
      const increment = '100h';
      assert.equal(await renew(target, held.chosen), 5400);
      assert.equal(await renew(target, held.login), 3600);
      assert.equal(await renew(target, held.periodic, { increment }), 7200);
      assert.equal(await renew(target, held.role, { increment }), 3600);
      for (const [token, hours] of [
        [held.capped, 3],
        [held.login, 4],
      ] as const) {
        await renew(target, token, { increment });
        const { creation_time, expire_time } = await lookup(target, token);
        assert.equal(Math.floor(Date.parse(expire_time) / 1000) - creation_time, hours * 3600);
      }
      assert.equal((await target.call('POST', 'auth/token/renew', { token: held.fixed })).status, 400);
    },
    async 'restrictions and revocations hold'(target) {
      for (const token of [held.counted, held.child, orphaned]) assert.ok(await works(target, token));
      for (const token of [held.batchChild, held.batch]) assert.equal(await works(target, token), !isExport);
      await target.must('POST', 'auth/token/revoke', { token: parent });
      for (const token of [
        held.counted,
        held.child,
        held.batchChild,
        held.far,
        held.farBatch,
        revoked,
        deadBatch,
      ])
        assert.ok(!(await works(target, token)));
    },
    async cubbyholes(target) {
      for (const [n, token] of owners.entries())
        assert.deepEqual(await target.read('cubbyhole/tokens/note', token), {
          n,
        });
    },
    ...(!isExport && {
      async 'an index header of the source blocks nobody'(target: Site) {
        assert.ok(
          await works(target, held.login, {
            'x-vault-index': btoa(`v1:source:999999999:0:${'0'.repeat(64)}`),
          }),
        );
      },
    }),
  };
}

async function wrapping(source: Site): Promise<Checks> {
  const wrap = async (path: string, body: object, more = {}): Promise<string> =>
    (await source.must('POST', path, body, { headers: { 'x-vault-wrap-ttl': '2h', ...more } })).wrap_info
      .token;
  const unwrap = (site: Site, token: string) => site.must('POST', 'sys/wrapping/unwrap', {}, { token });
  const record = async (site: Site, token: string) =>
    (await site.must('POST', 'sys/wrapping/lookup', { token })).data;
  const plain = await wrap('sys/wrapping/wrap', { a: 'b' });
  const wrappedLogin = await wrap('auth/tokens-users/login/ann', { password: 'x' });
  const jwt = await wrap('auth/token/create', { policies: ['tokens'] }, { 'x-vault-wrap-format': 'jwt' });
  assert.match(jwt, /^eyJ/);
  await source.must('POST', 'sys/auth/tokens-apps', { type: 'approle' });
  await source.must('POST', 'auth/tokens-apps/role/web', { role_id: 'web' });
  const secretId = await wrap('auth/tokens-apps/role/web/secret-id', {});
  const before = await record(source, plain);
  return {
    async 'wrapped responses'(target) {
      assert.deepEqual(await record(target, plain), before);
      const { wrap_info } = await target.must('POST', 'sys/wrapping/rewrap', { token: plain });
      assert.equal(wrap_info.ttl, 7200);
      assert.deepEqual((await unwrap(target, wrap_info.token)).data, { a: 'b' });
      for (const token of [wrappedLogin, jwt])
        assert.ok(await works(target, (await unwrap(target, token)).auth.client_token));
      const { secret_id } = (await target.must('POST', 'sys/wrapping/unwrap', { token: secretId })).data;
      await target.must('POST', 'auth/tokens-apps/login', { role_id: 'web', secret_id });
      for (const token of [plain, wrappedLogin, jwt, secretId])
        assert.equal((await target.call('POST', 'sys/wrapping/unwrap', { token })).status, 400);
    },
  };
}

async function leases(source: Site, namespace = ''): Promise<Checks> {
  const pki = `${namespace}tokens-pki`;
  const key = { key_type: 'ec', key_bits: 256 };
  await source.must('POST', `${namespace}sys/mounts/tokens-pki`, { type: 'pki' });
  await source.must('POST', `${pki}/root/generate/internal`, { ...key, common_name: 'CA', ttl: '99h' });
  await source.must('POST', `${pki}/roles/web`, {
    ...key,
    allow_any_name: true,
    generate_lease: true,
    ttl: '2h',
  });
  const holder = await create(source);
  const expiry = async (site: Site, lease_id: string) =>
    Date.parse((await site.must('PUT', `${namespace}sys/leases/lookup`, { lease_id })).data.expire_time);
  const issue = async (token: string) => {
    const { lease_id, data } = await source.must(
      'POST',
      `${pki}/issue/web`,
      { common_name: 'web' },
      { token },
    );
    return { id: lease_id, serial: data.serial_number, expires: await expiry(source, lease_id) };
  };
  const issued = [
    await issue(holder),
    await issue(await create(source, { type: 'batch', ttl: '1h' }, holder)),
  ];
  return {
    async [`the leases of ${pki} keep their IDs, and end with their token`](target: Site) {
      for (const { id, expires } of issued) assert.equal(await expiry(target, id), expires);
      await target.must('POST', 'auth/token/revoke', { token: holder });
      for (const { serial } of issued)
        await until(
          'the certificate is revoked',
          async () => (await target.read(`${pki}/cert/${serial}`)).revocation_time > 0,
        );
    },
  };
}

async function audit(source: Site): Promise<Checks> {
  const file_path = join(source.node.folder, 'tokens-audit.log');
  await source.must('PUT', 'sys/audit/tokens', { type: 'file', options: { file_path } });
  const token = await create(source);
  const hashes = async (site: Site) => {
    const { request_id } = await site.must('GET', 'auth/token/lookup-self', undefined, { token });
    const line = readFileSync(file_path, 'utf8')
      .split('\n')
      .find((one) => one.includes(request_id));
    const { auth, request } = JSON.parse(line ?? assert.fail('the request is not in the audit log'));
    return [auth.client_token, auth.accessor, request.client_token];
  };
  const before = await hashes(source);
  return {
    'the audit log has the same hashes': async (target) => assert.deepEqual(await hashes(target), before),
  };
}

async function accessTokens(source: Site, isExport: boolean): Promise<Checks> {
  const provider = 'identity/oidc/provider/tokens';
  await source.must('POST', 'identity/oidc/scope/tokens', { template: '{"who": {{identity.entity.name}}}' });
  await source.must('POST', 'identity/oidc/client/tokens', {
    redirect_uris: [CALLBACK],
    assignments: ['allow_all'],
  });
  await source.must('POST', provider, { allowed_client_ids: ['*'], scopes_supported: ['tokens'] });
  const { client_id, client_secret } = await source.read('identity/oidc/client/tokens');
  const client = { client_id, redirect_uri: CALLBACK };
  const asked = { ...client, response_type: 'code', scope: 'openid tokens', state: 's' };
  const { code } = await source.must('POST', `${provider}/authorize`, asked, { token: await login(source) });
  const grant = { ...client, client_secret, code, grant_type: 'authorization_code' };
  const { access_token } = await source.must('POST', `${provider}/token`, grant, { token: '' });
  const bearer = { token: '', headers: { authorization: `Bearer ${access_token}` } };
  const before = await source.must('GET', `${provider}/userinfo`, undefined, bearer);
  if (isExport)
    return {
      async 'an OIDC access token is refused'(target) {
        assert.equal((await target.call('GET', `${provider}/userinfo`, undefined, bearer)).status, 401);
      },
    };
  return {
    async 'an OIDC access token works at its provider only'(target) {
      assert.deepEqual(await target.must('GET', `${provider}/userinfo`, undefined, bearer), before);
      assert.equal(
        (await target.call('GET', 'identity/oidc/provider/default/userinfo', undefined, bearer)).status,
        401,
      );
      assert.ok(!(await works(target, access_token)));
    },
  };
}

async function namespaces(source: Site, isExport: boolean): Promise<Checks> {
  await source.must('POST', 'sys/namespaces/tokens-team', {});
  await source.must('PUT', 'tokens-team/sys/policy/tokens', { policy: POLICY });
  await source.must('POST', 'tokens-team/auth/token/roles/web', { token_period: '1h' });
  const parent = await create(source);
  const child = await create(source, {}, parent, 'tokens-team/auth/token/create/web');
  const batch = await create(source, { type: 'batch' }, child, 'tokens-team/auth/token/create');
  const owners = [parent, child];
  for (const [n, token] of owners.entries())
    await source.must('POST', 'tokens-team/cubbyhole/note', { n }, { token });
  const held = surviving([child, batch], isExport);
  const lookups = (site: Site) => Promise.all(held.map((token) => lookup(site, token)));
  const before = await lookups(source);
  return {
    ...(await leases(source, 'tokens-team/')),
    async 'the tokens of a namespace stay in it, and end with their parent above it'(target) {
      assert.deepEqual(await lookups(target), before);
      assert.equal(await renew(target, child), 3600);
      for (const [n, token] of owners.entries()) {
        // An export puts a cubbyhole into the namespace of its token.
        const path = `${isExport && token === parent ? '' : 'tokens-team/'}cubbyhole/note`;
        assert.deepEqual(await target.read(path, token), { n });
      }
      for (const token of held) {
        await target.must('GET', 'tokens-team/sys/mounts', undefined, { token });
        assert.equal(await target.statusOf('sys/mounts', token), 403);
      }
      await target.must('POST', 'auth/token/revoke', { token: parent });
      for (const token of [child, batch]) assert.ok(!(await works(target, token)));
    },
  };
}

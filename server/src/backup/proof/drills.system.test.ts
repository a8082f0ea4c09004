import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SignedDrill } from '@holdfast/api/drill';
import type { CopyRequest, CopyResponse } from '@holdfast/core/backup/deps';
import { text, utf8 } from '@holdfast/core/base/bytes';
import { OUTAGE_STATUS } from '@holdfast/core/base/outage';
import { unreachableOutside } from '@holdfast/core/base/testing/outside';
import { lastDrill } from '@holdfast/core/replication/operations/facts/last-drill';
import { CachingPlugin, mountAcme } from '@holdfast/core/testing/backends/caching-plugin';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from '../testing/sites.ts';

const order = (site: Site, verb: string, body: object) =>
  site.call('POST', `${DR}/drill/${verb}`, body, OPERATION_TOKEN);

async function recordOf(site: Site, id: string, token = OPERATION_TOKEN): Promise<SignedDrill> {
  await site.vault.core.drills.stopped();
  return site.call('GET', `${DR}/drill/record/${id}`, {}, token);
}

async function held(site: Site): Promise<string> {
  const { id } = await order(site, 'start', { hold: '10m' });
  await until('the copy is held', async () => {
    const { running } = await site.call('GET', `${DR}/drill/status`, {}, OPERATION_TOKEN);
    return running.step === 'hold';
  });
  return id;
}

test('a drill runs the checks on a promoted copy, and signs what it found', async (t) => {
  const { a, b, inSync } = await sites(t).pair();
  await a.call('POST', 'secret/app', { 'db.password': 'tiger' });
  await inSync();
  const checks = [
    { path: '/v1/secret/app', expect: { 'data.db.password': 'tiger' } },
    { path: `${DR}/status`, expect: { 'data.mode': 'primary' } },
    { path: 'secret', method: 'list', expect: { 'data.keys': ['app'] } },
    { path: 'auth/token/create', body: { policies: ['default'] } },
    { path: 'secret/app', status: 403 },
    { path: 'secret/app', token: OPERATION_TOKEN, status: 403 },
  ];
  const signed = await recordOf(b, (await order(b, 'start', { checks, token: a.keys.token })).id);
  const { record } = signed;
  assert.partialDeepStrictEqual(record, { error: '', passed: true, root: a.ledger.head().root, requests: 6 });
  assert.deepEqual(await a.call('POST', `${DR}/drill/verify`, signed), { valid: true });
  assert.deepEqual(await order(b, 'verify', { ...signed, record: { ...record, requests: 7 } }), {
    valid: false,
  });
  assert.partialDeepStrictEqual(await b.vault.core.store.read(lastDrill), {
    passed: true,
    time: Date.parse(record.finished),
  });

  const wrong = [{ path: 'secret/app', expect: { 'data.db.password': 'lion' } }, { path: 'secret/none' }];
  const failed = await recordOf(b, (await order(b, 'start', { checks: wrong, token: a.keys.token })).id);
  assert.equal(failed.record.error, '2 of 2 checks failed');
  assert.doesNotMatch(JSON.stringify(failed.record), /tiger|lion/);
  await assert.rejects(
    order(b, 'start', { checks: [{ path: 'a', exec: 'b' }] }),
    /400 check 1: "exec" is none of/,
  );
  await assert.rejects(b.call('POST', `${DR}/drill/start`), /403/);
  await assert.rejects(order(a, 'start', {}), /400 Not a DR secondary/);
});

test('a drill and a restore test pass with plugin mounts, and set up no plugin', async (t) => {
  const plugin = new CachingPlugin();
  const [ofA, ofB] = [plugin.install(), plugin.install()];
  const { a, b, inSync } = await sites(t).pair(
    { outside: { ...unreachableOutside, plugins: ofA } },
    { outside: { ...unreachableOutside, plugins: ofB } },
  );
  await mountAcme({ write: (path, body) => a.call('POST', path, body) });
  for (const path of ['acme/creds/app', 'auth/acme/state']) await a.call('GET', path);
  const setups = ofA.used.length;
  await a.configure({ increment_interval: '1h' });
  await a.task('run');
  assert.match(JSON.stringify(await a.task('verify')), /"passed":true/);
  await inSync();
  const checks = [{ path: 'acme/creds/other', status: OUTAGE_STATUS }];
  const { record } = await recordOf(b, (await order(b, 'start', { checks, token: a.keys.token })).id);
  assert.deepEqual(
    [record.error, ofA.used.length, ofB.used, [...plugin.live]],
    ['', setups, [], ['creds/app']],
  );
});

test('the copy reaches no cluster, server, database or backup, and replication goes on', async (t) => {
  const world = sites(t);
  const reached: string[] = [];
  const nothing = async () => undefined;
  const device = { write: nothing, reopen: nothing, close: nothing };
  const { a, b, inSync } = await world.pair(
    { openAuditDevice: async () => device },
    {
      openAuditDevice: async () => device,
      outside: {
        ...unreachableOutside,
        databases: { session: (lane) => Promise.reject(reached.push(lane)) },
        http: ({ url }) => Promise.reject(reached.push(url)),
      },
    },
  );
  await a.call('POST', 'sys/audit/file', { type: 'file', options: { file_path: 'audit.log' } });
  await a.call('POST', 'sys/auth/jwt', { type: 'jwt' });
  await a.call('POST', 'sys/mounts/database', { type: 'database' });
  await a.configure({ increment_interval: '1h' });
  await a.task('run');
  await inSync();
  const files = world.files();
  const id = await held(b);
  const ask = async (path: string, body: object) => {
    const headers = { 'X-Vault-Token': a.keys.token };
    const answer = await order(b, 'request', {
      id,
      method: 'POST',
      target: `/v1/${path}`,
      headers,
      body: btoa(JSON.stringify(body)),
    });
    return `${answer.status} ${atob(answer.body)}`;
  };
  assert.match(await ask('secret/of-the-copy', { value: 1 }), /^204/);
  assert.match(await ask('auth/jwt/config', { jwks_url: 'https://issuer.test/keys' }), /^400/);
  const database = { plugin_name: 'postgresql-database-plugin', connection_url: 'postgres://a:b@db.test/c' };
  assert.match(await ask('database/config/app', database), /isolated copy/);
  assert.match(await ask(`${DR}/backup/run/main`, {}), /^404/);
  assert.match(await ask(`${DR}/backup/config/main`, {}), /^400 .*isolated copy/);
  await assert.rejects(order(b, 'start', {}), /is running/);
  await a.call('POST', 'secret/meanwhile', { value: 1 });
  await inSync();
  await order(b, 'finish', { id, results: [{ name: 'smoke', passed: true }] });
  const { record } = await recordOf(b, id);
  assert.partialDeepStrictEqual(record, { passed: true, checks: [{ name: 'smoke', by: 'operator' }] });
  assert.ok(record.blocked_calls >= 3, 'it called the primary, the issuer and the database');
  assert.deepEqual([reached, world.files(), a.vault.core.nodeState()], [[], files, 'active']);
  assert.deepEqual(await a.call('LIST', 'secret'), { keys: ['meanwhile'] });
});

test('a hold that runs out fails the drill, and a real promotion cancels one', async (t) => {
  const { a, b } = await sites(t).pair();
  const late = await recordOf(b, (await order(b, 'start', { hold: '1s' })).id);
  assert.match(late.record.error, /reported nothing within 1s/);
  const id = await held(b);
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  assert.match((await recordOf(b, id, a.keys.token)).record.error, /changed its role/);
  assert.equal((await b.vault.core.store.read(lastDrill))?.time, Date.parse(late.record.finished));
});

test('a token that is revoked during a drill ends in the copy, with the children that it created there', async (t) => {
  const { a, b, inSync } = await sites(t).pair();
  const token = (await a.call('POST', 'auth/token/create')).auth.client_token;
  await inSync();
  const id = await held(b);
  const create = (parent: string) =>
    order(b, 'request', {
      id,
      method: 'POST',
      target: '/v1/auth/token/create',
      headers: { 'X-Vault-Token': parent },
    });
  const child = JSON.parse(atob((await create(token)).body)).auth.client_token;
  assert.equal((await create(child)).status, 200);
  await a.call('POST', 'auth/token/revoke', { token });
  await inSync();
  const statuses = [];
  for (const each of [child, token, a.keys.token]) statuses.push((await create(each)).status);
  assert.deepEqual(statuses, [403, 403, 200]);
});

test('the copy spends nothing that would stay usable on the real cluster, and its own tokens work only there', async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.call('POST', 'sys/auth/approle', { type: 'approle' });
  await a.call('POST', 'auth/approle/role/app', { secret_id_num_uses: 1 });
  const { role_id } = await a.call('GET', 'auth/approle/role/app/role-id');
  for (const type of ['ssh', 'totp']) await a.call('POST', `sys/mounts/${type}`, { type });
  await a.call('POST', 'ssh/roles/otp', { key_type: 'otp', default_user: 'me', cidr_list: '10.0.0.0/8' });
  await a.call('POST', 'totp/keys/app', { key: 'JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP' });
  type Use = readonly [method: string, path: string, body: object, token?: string];
  type Call = (...use: Use) => ReturnType<Site['call']>;
  const credentials = async (call: Call): Promise<readonly Use[]> => {
    const wrapped = async () => (await call('WRAP', 'sys/wrapping/wrap', { a: 1 })).wrap_info.token;
    const { secret_id } = await call('POST', 'auth/approle/role/app/secret-id', {});
    const counted = (await call('POST', 'auth/token/create', { num_uses: 1 })).auth.client_token;
    return [
      ['POST', 'sys/wrapping/unwrap', {}, await wrapped()],
      ['POST', 'sys/wrapping/unwrap', { token: await wrapped() }],
      ['POST', 'sys/wrapping/rewrap', { token: await wrapped() }],
      ['GET', 'cubbyhole/response', {}, await wrapped()],
      ['GET', 'auth/token/lookup-self', {}, counted],
      ['POST', 'auth/approle/login', { role_id, secret_id }],
      ['POST', 'ssh/verify', { otp: (await call('POST', 'ssh/creds/otp', { ip: '10.0.0.1' })).key }],
    ];
  };
  const callOf =
    (ask: (question: CopyRequest) => Promise<CopyResponse>): Call =>
    async (method, path, body, token = a.keys.token) => {
      const wraps = method === 'WRAP';
      const answer = await ask({
        method: wraps ? 'POST' : method,
        target: `/v1/${path}`,
        headers: { 'x-vault-token': token, ...(wraps && { 'x-vault-wrap-ttl': '1h' }) },
        body: utf8(JSON.stringify(body)),
      });
      const json = JSON.parse(text(answer.body));
      if (answer.status >= 300) throw new Error(`${answer.status} ${json.errors}`);
      return json.data ?? json;
    };
  const real = callOf(async (question) => a.vault.handle(await world.edge.readRequest(question, undefined)));
  const live = await credentials(real);
  await inSync();
  const id = await held(b);
  const copy = callOf(async ({ body, ...question }) => {
    const answer = await order(b, 'request', { id, ...question, body: btoa(text(body)) });
    return { ...answer, body: utf8(atob(answer.body)) };
  });
  const code: Use = ['POST', 'totp/code/app', await a.call('GET', 'totp/code/app')];
  for (const use of [...live, code]) {
    await assert.rejects(copy(...use), /403 .*isolated copy/, use[1]);
    await real(...use);
  }
  for (const use of await credentials(copy)) await copy(...use);
  const batch = { type: 'batch', policies: ['default'], no_parent: true };
  const { client_token } = (await copy('POST', 'auth/token/create', batch)).auth;
  await copy('GET', 'auth/token/lookup-self', {}, client_token);
  await assert.rejects(real('GET', 'auth/token/lookup-self', {}, client_token), /403/);
});

test("a request to the copy is audited by the cluster's own devices, and fails without an entry", async (t) => {
  const lines: string[] = [];
  const opened = new Set<string | undefined>();
  let isFull = false;
  const nothing = async () => undefined;
  const device = { write: nothing, reopen: nothing, close: nothing };
  const write = async (line: string) => (isFull ? assert.fail('the disk is full') : void lines.push(line));
  const { a, b, inSync } = await sites(t).pair(
    { openAuditDevice: async () => device },
    {
      async openAuditDevice(_, options) {
        opened.add(options['file_path']);
        return { ...device, write };
      },
    },
  );
  await a.call('POST', 'secret/app', { password: 'tiger' });
  const { auth } = await a.call('POST', 'auth/token/create', { display_name: 'alice' });
  await inSync();
  const id = await held(b);
  await a.call('POST', 'sys/audit/file', { type: 'file', options: { file_path: 'audit.log' } });
  await inSync();
  const headers = { 'X-Vault-Token': auth.client_token };
  const ask = (method: string, path: string, body = {}) =>
    order(b, 'request', { id, method, target: `/v1/${path}`, headers, body: btoa(JSON.stringify(body)) });
  await ask('POST', 'sys/audit/other', { type: 'file', options: { file_path: 'other.log' } });
  await ask('DELETE', 'sys/audit/file');
  assert.equal((await ask('GET', 'secret/app')).status, 200);
  const { hash } = await a.call('POST', 'sys/audit-hash/file', { input: auth.accessor });
  const entry = { auth: { accessor: hash, display_name: 'token-alice' }, request: { drill_id: id } };
  assert.partialDeepStrictEqual(
    lines.filter((line) => line.includes('secret/app')).map((line) => JSON.parse(line)),
    ['request', 'response'].map((type) => ({ type, ...entry })),
  );
  assert.deepEqual([...opened], ['audit.log']);
  assert.doesNotMatch(lines.join(), /tiger|cubbyhole/);
  isFull = true;
  const refused = await ask('GET', 'secret/app');
  assert.equal(refused.status, 500);
  assert.match(atob(refused.body), /no audit device logged the request/);
});

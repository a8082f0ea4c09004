import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { probeWitness } from '@holdfast/core/replication/dr/witness/probe';
import { until } from '../../../../../tools/cluster/node.ts';
import { freePort } from '../../../../../tools/cluster/ports.ts';
import { needEtcd, needEtcdctl } from '../../../../../tools/need.ts';
import { parseConfig } from '../../../config/load.ts';
import { testCertificates } from '../../../http/testing/certificates.ts';
import { migrate } from '../../../migrate/migrate.ts';
import { ServerProcess, serverHome } from '../../../testing/server-process.ts';
import { systemEnv } from '../../../testing/system-env.ts';
import { witnessOf } from '../../../witness/testing/contract.ts';
import { openExternalEtcd } from '../external.ts';
import { startEtcd } from '../testing/etcd-cluster.ts';

const home = serverHome();
const tls = await testCertificates();
const url = `https://127.0.0.1:${await freePort()}`;
const etcd = await startEtcd(needEtcd(), 1, [
  `--listen-client-urls=unix://client:0,${url}`,
  `--advertise-client-urls=${url}`,
  `--cert-file=${tls.certFile}`,
  `--key-file=${tls.keyFile}`,
  '--bcrypt-cost=4',
]);
after(async () => {
  await etcd.stop();
  for (const folder of [home, tls]) folder[Symbol.dispose]();
});
for (const command of [
  'put /vault/core/keyring theirs',
  'user add root:root',
  'user grant-role root root',
  'role add own',
  'role grant-permission own readwrite --prefix /own/',
  'user add user:secret',
  'user grant-role user own',
  'auth enable',
]) {
  execFileSync(needEtcdctl(), [`--endpoints=${url}`, `--cacert=${tls.caFile}`, ...command.split(' ')], {
    stdio: 'pipe',
  });
}

function stanza(name: string, changes: Readonly<Record<string, string>> = {}): string {
  const settings = {
    address: url,
    tls_ca_file: tls.caFile,
    username: 'user',
    password: 'secret',
    path: 'own/a',
    ...(name !== 'witness' && { ha_enabled: 'true' }),
    ...changes,
  };
  return `${name} "etcd" {\n${Object.entries(settings)
    .map(([key, value]) => `${key} = "${value}"\n`)
    .join('')}}\n`;
}

function run(text: string): ReturnType<typeof migrate> {
  const configPath = home.write('migrate.hcl', text);
  return migrate({
    configPath,
    start: '',
    reset: false,
    maxParallel: 10,
    logLevel: 'error',
    environment: {},
  });
}

async function startNode(path: string) {
  const [api, cluster] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const listener = `listener "tcp" {\naddress = "${api}"\ncluster_address = "${cluster}"\ntls_disable = true\n}`;
  const text = `${stanza('storage', { path })}${listener}\napi_addr = "http://${api}"\ncluster_addr = "https://${cluster}"`;
  const server = new ServerProcess(home.path, [`-config=${home.write(`${api}.hcl`, text)}`]);
  after(() => server[Symbol.asyncDispose]());
  await server.says(/server started/);
  /** Repeats the request until a node is active. */
  const call = async (path: string, token: string, body?: object): Promise<Record<string, unknown>> => {
    const init = {
      headers: { 'X-Vault-Token': token },
      ...(body && { method: 'PUT', body: JSON.stringify(body) }),
    };
    return until(`${path} is served`, async () => {
      const response = await fetch(`http://${api}/v1/${path}`, init);
      const answer = await response.text();
      if (response.ok) return JSON.parse(answer || '{}');
      assert.ok(response.status > 500, answer);
      return false;
    });
  };
  return { server, call };
}

test("a wrong password, an unknown CA, a forbidden path and Vault's data are each named", async () => {
  for (const [changes, message] of [
    [{ password: 'wrong' }, /authentication failed/],
    [{ tls_ca_file: '', request_timeout: '1s' }, /certificate/],
    [{ path: 'other' }, /permission denied/],
    [{ path: 'vault', username: 'root', password: 'root' }, /contains data of Vault/],
  ] as const) {
    const text = `${stanza('storage', changes)}listener "tcp" { tls_disable = true }`;
    const { storage } = parseConfig([{ file: 'c.hcl', text }], {});
    assert.ok(storage.kind === 'etcd');
    await assert.rejects(openExternalEtcd(storage, systemEnv()), message);
  }
});

test('two servers fail over on etcd, and their data migrates to a folder and back', async () => {
  const [a, b] = await Promise.all([startNode('own/a'), startNode('own/a')]);
  const init = await a.call('sys/init', '', { secret_shares: 1, secret_threshold: 1 });
  const [token, key] = [String(init['root_token']), (init['keys'] as string[])[0]];
  await a.call('sys/unseal', '', { key });
  await a.call('cubbyhole/x', token, { value: 'kept' });
  await b.call('sys/unseal', '', { key });
  a.server.signal('SIGKILL');
  assert.deepEqual((await b.call('cubbyhole/x', token))['data'], { value: 'kept' });

  const folder = (name: string) => `${name} "raft" { path = "${join(home.path, 'data')}" }\n`;
  const out = stanza('storage_source') + folder('storage_destination');
  await assert.rejects(run(out), /a server is using the etcd path/);
  b.server.signal('SIGTERM');
  assert.equal(await b.server.exited, 0);
  const { root } = await run(out);
  assert.equal(
    (await run(folder('storage_source') + stanza('storage_destination', { path: 'own/b' }))).root,
    root,
  );
  const c = await startNode('own/b');
  await c.call('sys/unseal', '', { key });
  assert.deepEqual((await c.call('cubbyhole/x', token))['data'], { value: 'kept' });
});

test('a witness takes the same TLS files, login and path', async (t) => {
  const probe = async (changes = {}) =>
    probeWitness(await witnessOf(t, stanza('witness', changes)), systemEnv().entropy, t.signal);
  assert.equal(await probe(), undefined);
  await assert.rejects(probe({ password: 'wrong' }), /authentication failed/);
  await assert.rejects(probe({ path: 'vault' }), /permission denied/);
});

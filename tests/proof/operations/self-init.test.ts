/** The `initialize` stanza, with the manual's example, on real servers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { createServer as createHttpServer, request as httpRequest, type ServerResponse } from 'node:http';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { ServerProcess, serverHome } from '../../../server/src/testing/server-process.ts';
import { staticSeal } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { needBundledEtcd } from '../../../tools/need.ts';

const MANUAL = readFileSync(new URL('../../../docs/initialize.md', import.meta.url), 'utf8');
const EXAMPLE = /```hcl\n(.*?)```/s.exec(MANUAL)?.[1] ?? '';
const SEAL = staticSeal();
const LOGIN = { password: 'hunter2' };
const COMPLETE = /self-initialization is complete/;

async function newNode(home: ReturnType<typeof serverHome>, name: string) {
  const [api, cluster] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  return {
    api,
    wipe() {
      // A Raft member outlives its node by a moment. If it deletes a file first, `rmSync` stops early without an error.
      const folder = join(home.path, name);
      while (existsSync(folder)) rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
    },
    start(stanzas: string, retryJoin = '') {
      const config = `storage "raft" {\npath = "${name}"\nnode_id = "${name}"\n${retryJoin}\n}
        listener "tcp" { address = "${api}", cluster_address = "${cluster}", tls_disable = true }
        api_addr = "http://${api}"\ncluster_addr = "https://${cluster}"\n${SEAL}
        ${stanzas.replace('/var/log/holdfast', home.path)}`;
      const environment = {
        ADMIN_PASSWORD: LOGIN.password,
        N: '5',
        HOLDFAST_ETCD: needBundledEtcd(),
      };
      return new ServerProcess(home.path, [`-config=${home.write(`${name}.hcl`, config)}`], environment);
    },
    async call(path: string, token = '', body?: object) {
      const headers = { 'x-vault-token': token, connection: 'close' };
      const response = await fetch(`http://${api}/v1/${path}`, {
        headers,
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      });
      return { ...JSON.parse((await response.text()) || '{}'), status: response.status };
    },
  };
}

const update = (name: string, path: string, fields = '') =>
  `request "${name}" {\noperation = "update"\npath = "${path}"\n${fields}\n}\n`;
const source = (kind: string, fields: string, type = 'string') =>
  `{ eval_source = "${kind}", eval_type = "${type}", ${fields} }`;

test('a node configures itself once, with audit, no root token, and recovery keys on request', async () => {
  using home = serverHome();
  const node = await newNode(home, 'a');
  await using server = node.start(`${EXAMPLE}\ninitialize "more" {
    ${update('kv', '/sys/mounts/kv', 'data = { type = "kv" }')}
    ${update('refused', 'kv/never', 'token = ""\nallow_failure = true\ndata = { a = 1 }')}
    ${update('skipped', 'kv/never', `when = false\ndata = { a = ${source('file', 'path = "none"')} }`)}
    ${update('team', 'sys/namespaces/team')}
    ${update('inner', 'sys/mounts/own', 'data = { type = "kv" }\nheaders = { X-Vault-Namespace = ["team"] }')}
    request "self" { operation = "read", path = "auth/token/lookup-self" }
    ${update(
      'values',
      'kv/values',
      `data = {
      file = ${source('file', `path = "${home.write('value', 'hello\n')}"`)}
      list = [${source('env', 'env_var = "N"', 'int')}, ${source('env', 'env_var = "NONE"')}]
      type = ${source('request', 'initialize_name = "more", request_name = "kv", field_selector = ["data", "type"]')}
      root = ${source('response', 'initialize_name = "more", response_name = "self", field_selector = ["data", "id"]')}
      text = ${source('template', 'template = "{{ .responses.more.self.data.display_name }}-{{ .x | uppercase }}", data = { x = "y" }')}
    }`,
    )}
  }`);
  await server.says(COMPLETE);
  const token = (await node.call('auth/userpass/login/admin', '', LOGIN)).auth.client_token;
  const { root, ...values } = (await node.call('kv/values', token)).data;
  assert.deepEqual(values, { file: 'hello\n', list: [5, ''], type: 'kv', text: 'root-Y' });
  assert.equal((await node.call('kv/never', token)).status, 404);
  assert.equal((await node.call('team/sys/mounts', token)).data['own/'].type, 'kv');
  assert.equal((await node.call('auth/token/accessors?list=true', token)).data.keys.length, 1);
  const audit = readFileSync(join(home.path, 'audit.log'), 'utf8');
  assert.match(audit, /auth\/userpass\/users\/admin.*auth\/token\/revoke-self/s);
  for (const secret of [root, LOGIN.password]) assert.ok(!(audit + server.output).includes(secret));

  const numbers = { secret_shares: 3, secret_threshold: 2 };
  assert.equal((await node.call('sys/rotate/recovery/init', '', numbers)).status, 403);
  assert.match(
    String((await node.call('sys/rekey-recovery-key/init', token, numbers)).errors),
    /no recovery keys yet/,
  );
  const { keys } = (await node.call('sys/rotate/recovery/init', token, numbers)).data;
  const again = (await node.call('sys/rotate/recovery/init', token, numbers)).data;
  assert.deepEqual([again.keys, again.required], [undefined, 2]);
  const { nonce } = await node.call('sys/generate-root/attempt', token, {});
  await node.call('sys/generate-root/update', token, { nonce, key: keys[0] });
  assert.equal((await node.call('sys/generate-root/update', token, { nonce, key: keys[2] })).complete, true);

  await server[Symbol.asyncDispose]();
  await using restarted = node.start(`initialize "x" { ${update('y', 'kv/never', 'data = { a = 1 }')} }`);
  await restarted.says(/server started/);
  await until('the node is active', async () => (await node.call('sys/health')).status === 200);
  assert.equal((await node.call('kv/never', token)).status, 404);
});

test('an interrupted self-initialization serves no client, and does not start again', async () => {
  using home = serverHome();
  const [node, port] = [await newNode(home, 'a'), await freePort()];
  await using silent = createServer((socket) => socket.on('error', () => undefined).resume()).listen(
    port,
    '127.0.0.1',
  );
  const called = once(silent, 'connection');
  await using server = node.start(`${EXAMPLE}\ninitialize "slow" {
    ${update('jwt', 'sys/auth/jwt', 'data = { type = "jwt" }')}
    ${update('config', 'auth/jwt/config', `data = { jwks_url = "http://127.0.0.1:${port}/" }`)}
  }`);
  await Promise.race([called, server.says(COMPLETE)]);
  assert.equal((await node.call('auth/userpass/login/admin', '', LOGIN)).status, 503);
  await server[Symbol.asyncDispose]();
  await using restarted = node.start('');
  await restarted.says(/Error starting the server: .*has not finished/);
  assert.equal(await restarted.exited, 1);
});

test('a Raft founder serves no client before it has finished, on a worker or with a late body', async () => {
  using home = serverHome();
  const [node, port] = [await newNode(home, 'a'), await freePort()];
  let isUp = false;
  const held = Promise.withResolvers<ServerResponse>();
  // An uninitialized node without the stanzas, and a key set that keeps the founder waiting.
  await using _peer = createHttpServer((request, response) => {
    if (request.url === '/keys') held.resolve(response);
    else if (isUp && request.url === '/v1/sys/init') response.end('{"initialized":false}');
    else response.writeHead(503).end('{}');
  }).listen(port, '127.0.0.1');
  await using server = node.start(
    `request_workers = 2\n${EXAMPLE}\ninitialize "slow" {
    ${update('jwt', 'sys/auth/jwt', 'data = { type = "jwt" }')}
    ${update('config', 'auth/jwt/config', `allow_failure = true\ndata = { jwks_url = "http://127.0.0.1:${port}/keys" }`)}
  }`,
    `retry_join { leader_api_addr = "http://127.0.0.1:${port}" }`,
  );
  await server.says(/self-initialization is waiting/);
  const early = httpRequest(`http://${node.api}/v1/auth/userpass/login/admin`, {
    method: 'POST',
    agent: false,
    headers: { expect: '100-continue' },
  });
  await once(early, 'continue');
  isUp = true;
  await Promise.race([held.promise, server.says(COMPLETE)]);
  const [late] = await once(early.end(JSON.stringify(LOGIN)), 'response');
  assert.equal(late.resume().statusCode, 503);
  assert.equal((await node.call('auth/token/lookup-self', 'unknown')).status, 503);
  (await held.promise).end();
  await server.says(/request worker started/);
  assert.match(server.output.split('request worker started')[0] ?? '', COMPLETE);
  assert.equal((await node.call('auth/userpass/login/admin', '', LOGIN)).status, 200);
});

test('three Raft nodes become one cluster, and its founder waits for it with a new disk', async () => {
  using home = serverHome();
  await using running = new AsyncDisposableStack();
  const nodes = await Promise.all(['a', 'b', 'c'].map((name) => newNode(home, name)));
  const retryJoin = nodes.map(({ api }) => `retry_join { leader_api_addr = "http://${api}" }`).join('\n');
  const start = (node: (typeof nodes)[number]) => running.use(node.start(EXAMPLE, retryJoin));
  const servers = nodes.map(start);
  await Promise.all(
    servers.map((server) => server.says(/self-initialization is complete|successfully joined/)),
  );
  const [founder, ...more] = nodes.filter((_, at) => COMPLETE.test(servers[at]?.output ?? ''));
  assert.ok(founder !== undefined && more.length === 0);
  await until('the cluster has three voters', async () => {
    const token = (await founder.call('auth/userpass/login/admin', '', LOGIN)).auth?.client_token;
    return (await founder.call('sys/storage/raft/autopilot/state', token)).data?.failure_tolerance === 1;
  });

  await Promise.all(servers.map((server) => server[Symbol.asyncDispose]()));
  founder.wipe();
  const replaced = start(founder);
  await replaced.says(/self-initialization is waiting.*unknown whether/);
  for (const node of nodes) if (node !== founder) start(node);
  await replaced.says(/self-initialization is complete|successfully joined/);
  assert.doesNotMatch(replaced.output, COMPLETE);
});

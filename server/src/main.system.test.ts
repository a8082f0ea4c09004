import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request as requestTls } from 'node:https';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { testCertificates } from './http/testing/certificates.ts';
import { exchange } from './http/testing/edge.ts';
import { ServerProcess, serverHome } from './testing/server-process.ts';

const STARTED = /==> Holdfast server started!/;

/** A dev server on a free port, in a home of its own, once it has started. */
async function devServer(
  t: TestContext,
  flags: readonly string[],
  environment: Readonly<Record<string, string>> = {},
) {
  const [home, port] = [serverHome(), await freePort()];
  const server = new ServerProcess(
    home.path,
    ['-dev', ...flags, `-dev-listen-address=127.0.0.1:${port}`],
    environment,
  );
  t.after(() => server[Symbol.asyncDispose]().finally(home[Symbol.dispose]));
  await server.says(STARTED);
  return { home, port, server };
}

async function call(
  port: number,
  method: string,
  path: string,
  options: { readonly token?: string; readonly body?: unknown } = {},
): Promise<{ readonly status: number; readonly body: Record<string, unknown> }> {
  const { token, body } = options;
  const answer = await exchange(port, method, `/v1/${path}`, {
    headers: token === undefined ? [] : [`X-Vault-Token: ${token}`],
    body: JSON.stringify(body),
  });
  const text = answer?.body ?? '';
  return { status: answer?.status ?? 0, body: text === '' ? {} : JSON.parse(text) };
}

test('dev mode starts unsealed with its token and secret/, and keeps the token for the command line', async (t) => {
  const { home, port, server } = await devServer(t, ['-dev-root-token-id=root']);
  assert.match(server.output, /^==> Holdfast server configuration:$/m);
  assert.match(server.output, /^Unseal Key: [A-Za-z0-9+/]{43}=$/m);
  assert.match(server.output, /^Root Token: root$/m);
  assert.match(server.output, new RegExp(`^    \\$ export VAULT_ADDR='http://127.0.0.1:${port}'$`, 'm'));
  assert.match(server.output, /WARNING! dev mode is enabled!/);
  const stored = join(home.path, '.vault-token');
  assert.equal(readFileSync(stored, 'utf8'), 'root');
  assert.equal(statSync(stored).mode & 0o777, 0o600);
  const options = { token: 'root', body: { data: { a: 1 } } };
  assert.equal((await call(port, 'PUT', 'secret/data/x', options)).status, 200);
  const read = await call(port, 'GET', 'secret/data/x', { token: 'root' });
  assert.equal(JSON.stringify(read.body['data']).includes('"a":1'), true);
  assert.equal((await call(port, 'GET', 'secret/data/x', { token: 'other' })).status, 403);
  const self = await call(port, 'GET', 'auth/token/lookup-self', { token: 'root' });
  assert.deepEqual(Object(self.body['data'])['policies'], ['root']);
  server.signal('SIGTERM');
  assert.equal(await server.exited, 0);
  assert.match(server.output, /==> Holdfast shutdown triggered/);
});

test('dev mode takes the settings of files, too, and their listeners besides its own', async () => {
  using home = serverHome();
  const [port, other] = [await freePort(), await freePort()];
  const folder = join(home.path, 'config');
  mkdirSync(folder);
  const args = [
    '-dev',
    '-dev-root-token-id=root',
    `-dev-listen-address=127.0.0.1:${port}`,
    `-config=${folder}`,
  ];
  const settings = {
    listener: [{ tcp: { address: `127.0.0.1:${other}`, tls_disable: 'true' } }],
    cluster_name: 'east',
    vault_api_level: '1.18.3',
    disable_clustering: true,
  };
  for (const file of [undefined, JSON.stringify(settings)]) {
    if (file !== undefined) writeFileSync(join(folder, 'local.json'), file);
    await using server = new ServerProcess(home.path, args);
    await server.says(STARTED);
    const { status, body } = await call(file === undefined ? port : other, 'GET', 'sys/health');
    assert.deepEqual([status, body['cluster_name'] === 'east'], [200, file !== undefined]);
    assert.equal(body['version'], file === undefined ? '2.0.1' : '1.18.3');
    assert.equal((await call(port, 'GET', 'secret/config', { token: 'root' })).status, 200);
  }
});

test('headers that operators set for the web interface are sent with it at once, and gone when deleted', async (t) => {
  const { port } = await devServer(t, ['-dev-root-token-id=root', '-dev-no-store-token']);
  const place = 'sys/config/ui/headers/X-Frame-Options';
  const sent = async () => (await exchange(port, 'GET', '/ui/'))?.headers['x-frame-options'];
  assert.equal(await sent(), 'DENY');
  const set = await call(port, 'PUT', place, { token: 'root', body: { values: ['SAMEORIGIN'] } });
  assert.equal(set.status, 204);
  await until('the header has changed', async () => (await sent()) === 'SAMEORIGIN');
  assert.equal((await call(port, 'DELETE', place, { token: 'root' })).status, 204);
  await until('the header has changed', async () => (await sent()) === 'DENY');
});

test('dev mode with TLS prints where its CA is, and stores no token when told so', async () => {
  using home = serverHome();
  const port = await freePort();
  const certificates = join(home.path, 'tls');
  const clusterFile = join(home.path, 'cluster.json');
  await using server = new ServerProcess(home.path, [
    '-dev-tls',
    `-dev-tls-cert-dir=${certificates}`,
    `-dev-cluster-json=${clusterFile}`,
    '-dev-no-store-token',
    `-dev-listen-address=127.0.0.1:${port}`,
  ]);
  await server.says(STARTED);
  const caFile = join(certificates, 'vault-ca.pem');
  assert.match(server.output, new RegExp(`^    \\$ export VAULT_CACERT='${caFile}'$`, 'm'));
  const [, rootToken] = /^Root Token: (hvs\.\w+)$/m.exec(server.output) ?? [];
  assert.deepEqual(JSON.parse(readFileSync(clusterFile, 'utf8')), {
    nodes: [{ api_address: `https://127.0.0.1:${port}` }],
    ca_cert_path: caFile,
    root_token: rootToken,
  });
  assert.equal(statSync(clusterFile).mode & 0o777, 0o600);
  assert.equal(existsSync(join(home.path, '.vault-token')), false);
  assert.equal(statSync(join(certificates, 'vault-key.pem')).mode & 0o777, 0o400);
  assert.equal(await health(port, readFileSync(caFile, 'utf8')), 200);
});

function health(port: number, ca: string): Promise<number | string> {
  return new Promise((resolve) => {
    const path = '/v1/sys/health?sealedcode=200&uninitcode=200';
    requestTls({ port, host: '127.0.0.1', path, ca, agent: false }, (response) =>
      resolve(response.resume().statusCode ?? 0),
    )
      .once('error', (error) => resolve(error.message))
      .end();
  });
}

test('an invalid configuration exits with 1 and reports every position', async () => {
  using home = serverHome();
  const file = home.write(
    'c.hcl',
    'storage "inmem" {}\nlistener "tcp" {\n  adress = "x"\n  tls_disable = true\n}\nlog_levl = 1\n',
  );
  await using server = new ServerProcess(home.path, ['-config', file]);
  assert.equal(await server.exited, 1);
  assert.equal(
    server.output,
    `The configuration has 2 errors:

  ${file}:3:3: unknown setting "adress" in listener "tcp"; did you mean "address"?
  ${file}:6:1: unknown setting "log_levl"; did you mean "log_level"?
`,
  );
});

test('a wrong environment variable is named as it was given', async () => {
  using home = serverHome();
  await using server = new ServerProcess(home.path, ['-dev'], {
    HOLDFAST_REQUEST_WORKERS: 'all',
    VAULT_LOG_FORMAT: 'xml',
  });
  assert.equal(await server.exited, 1);
  assert.match(server.output, /HOLDFAST_REQUEST_WORKERS must be a whole number/);
  assert.match(server.output, /VAULT_LOG_FORMAT must be one of/);
});

test('invalid flags, no configuration and a port in use exit with 1 and a message', async () => {
  using home = serverHome();
  const port = await freePort();
  const file = home.write(
    'c.hcl',
    `storage "inmem" {}\nlistener "tcp" {\n  address = "127.0.0.1:${port}"\n  tls_disable = true\n}\n`,
  );
  await using first = new ServerProcess(home.path, ['-config', file]);
  await first.says(STARTED);
  for (const [args, text] of [
    [[], /^Must specify at least one config path using -config\n$/],
    [['-recovery'], /^-recovery is not supported/],
    [['-config', join(home.path, 'none.hcl')], /cannot read configuration .*none\.hcl: ENOENT/],
    [
      ['-config', file],
      new RegExp(
        `listener 127.0.0.1:${port}: the port is in use by holdfast .process ${first.child.pid}. .EADDRINUSE`,
      ),
    ],
  ] as const) {
    await using server = new ServerProcess(home.path, args);
    assert.equal(await server.exited, 1, String(text));
    assert.match(server.output, text);
  }
});

test('-help lists the flags and ends with 0', async () => {
  using home = serverHome();
  await using server = new ServerProcess(home.path, ['-help']);
  assert.equal(await server.exited, 0);
  assert.match(server.output, /^Usage: holdfast server/);
});

/** A configuration with durable storage in `home`. */
function durable(home: ReturnType<typeof serverHome>, port: number, more = '', listener = ''): string {
  return home.write(
    'c.hcl',
    `storage "raft" {\n  path = "${join(home.path, 'data')}"\n  node_id = "n1"\n}\nlistener "tcp" {\n  address = "127.0.0.1:${port}"\n  cluster_address = "127.0.0.1:0"\n  ${listener === '' ? 'tls_disable = true' : listener}\n}\n${more}\n`,
  );
}

test('what was acknowledged is there after SIGTERM and after SIGKILL, and only for the owner of the server', async () => {
  using home = serverHome();
  const port = await freePort();
  const config = durable(home, port, `pid_file = "${join(home.path, 'server.pid')}"`);
  let keys: readonly string[] = [];
  let token = '';
  {
    await using server = new ServerProcess(home.path, ['-config', config]);
    await server.says(STARTED);
    const init = await call(port, 'PUT', 'sys/init', { body: { secret_shares: 1, secret_threshold: 1 } });
    keys = Object(init.body)['keys_base64'];
    token = String(init.body['root_token']);
    await call(port, 'PUT', 'sys/unseal', { body: { key: keys[0] } });
    assert.equal((await call(port, 'PUT', 'cubbyhole/a', { token, body: { v: '1' } })).status, 204);
    assert.equal(readFileSync(join(home.path, 'server.pid'), 'utf8'), String(server.child.pid));
    server.signal('SIGTERM');
    assert.equal(await server.exited, 0);
    assert.match(server.output, /vault is sealed/);
    assert.equal(existsSync(join(home.path, 'server.pid')), false);
  }
  for (const value of ['1', '2']) {
    await using server = new ServerProcess(home.path, ['-config', config]);
    await server.says(STARTED);
    assert.equal(
      (await call(port, 'GET', 'cubbyhole/a', { token })).status,
      503,
      'a restarted server is sealed',
    );
    await call(port, 'PUT', 'sys/unseal', { body: { key: keys[0] } });
    const read = await call(port, 'GET', 'cubbyhole/a', { token });
    assert.deepEqual(read.body['data'], { v: value });
    assert.equal((await call(port, 'PUT', 'cubbyhole/a', { token, body: { v: '2' } })).status, 204);
    server.signal('SIGKILL');
    await server.exited;
  }
  const data = join(home.path, 'data');
  assert.equal(statSync(data).mode & 0o077, 0);
  for (const entry of readdirSync(data, { recursive: true, withFileTypes: true })) {
    assert.equal(statSync(join(entry.parentPath, entry.name)).mode & 0o077, 0, entry.name);
  }
});

test('responses name the host and the node of raft when the configuration says so', async () => {
  using home = serverHome();
  const port = await freePort();
  const settings = 'enable_response_header_hostname = true\nenable_response_header_raft_node_id = true';
  await using server = new ServerProcess(home.path, ['-config', durable(home, port, settings)]);
  await server.says(STARTED);
  const answer = await exchange(port, 'GET', '/v1/sys/seal-status');
  assert.equal(answer?.headers['x-vault-hostname'], hostname());
  assert.equal(answer?.headers['x-vault-raft-node-id'], 'n1');
});

test('a second signal ends a shutdown that waits for a request', async () => {
  using home = serverHome();
  const port = await freePort();
  await using server = new ServerProcess(home.path, ['-config', durable(home, port)]);
  await server.says(STARTED);
  const client = connect(port, '127.0.0.1');
  client.on('error', () => undefined);
  client.write(
    'POST /v1/sys/unseal HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 10\r\n\r\n',
  );
  await new Promise((resolve) => client.once('data', resolve));
  server.signal('SIGTERM');
  await server.says(/shutdown triggered/);
  server.signal('SIGTERM');
  assert.equal(await server.exited, 1);
});

test('SIGHUP takes the new certificate, log level and groups, and reports what is wrong without stopping', async () => {
  using home = serverHome();
  using files = await testCertificates();
  using renewed = await testCertificates();
  const port = await freePort();
  const listener = `tls_cert_file = "${files.certFile}"\n  tls_key_file = "${files.keyFile}"`;
  const config = durable(home, port, 'log_level = "info"', listener);
  const logFile = join(home.path, 'server.log');
  await using server = new ServerProcess(home.path, ['-config', config, `-log-file=${logFile}`]);
  await server.says(STARTED);
  assert.equal(await health(port, files.ca), 200);
  files.renewFrom(renewed);
  rmSync(logFile);
  durable(home, port, 'log_level = "error"', listener);
  server.signal('SIGHUP');
  await server.says(/==> Holdfast reload triggered/);
  while (!existsSync(logFile)) await new Promise((resolve) => setImmediate(resolve));
  assert.equal(await health(port, renewed.ca), 200);
  assert.match(String(await health(port, files.ca)), /certificate/);

  durable(home, port, 'request_workers = 3', listener);
  server.signal('SIGHUP');
  await server.says(/changing request_workers requires a restart/);

  durable(home, port, 'hook "exec" { command = ["/nonexistent"] }', listener);
  server.signal('SIGHUP');
  await server.says(/could not reload the hooks.*nonexistent/);

  durable(home, port, 'log_level = "loud"', listener);
  server.signal('SIGHUP');
  await server.says(/\[ERROR\] could not reload the configuration.*log_level/);
  assert.equal(await health(port, renewed.ca), 200);
});

test('a debugger cannot be opened with SIGUSR1, and SIGUSR2 does not end the server', async (t) => {
  const { port, server } = await devServer(t, ['-dev-no-store-token'], {
    NODE_OPTIONS: '--throw-deprecation',
  });
  server.signal('SIGUSR1');
  server.signal('SIGUSR2');
  assert.equal((await call(port, 'GET', 'sys/health')).status, 200);
  assert.doesNotMatch(server.output, /Debugger listening/);
  const environment = readFileSync(`/proc/${server.child.pid}/environ`, 'latin1');
  assert.doesNotMatch(environment, /NODE_OPTIONS/);
});

test('secrets of a request are in no output of the server', async (t) => {
  const { port, server } = await devServer(t, [
    '-dev-root-token-id=canary-token',
    '-dev-no-store-token',
    '-log-level=trace',
  ]);
  const start = server.output.length;
  await call(port, 'PUT', 'secret/data/canary-path', {
    token: 'canary-token',
    body: { data: { v: 'canary-value' } },
  });
  await exchange(port, 'POST', '/v1/secret/data/x', {
    headers: ['X-Vault-Token: canary-token'],
    body: '{"canary-value',
  });
  await exchange(port, 'GET', '/v1/secret/../canary-value', { headers: ['X-Vault-Token: canary-wrong'] });
  await exchange(port, 'GET', '/v1/secret/data/x', { headers: ['X-Vault-Token: canary-wrong'] });
  server.signal('SIGTERM');
  await server.exited;
  assert.doesNotMatch(server.output.slice(start), /canary-(?:token|value|wrong)/);
});

test('the process has the name that it was started under, and shows its flags without the token', async (t) => {
  for (const name of ['holdfast', 'vault']) {
    const flags = ['-dev-root-token-id', 'canary-token', '-dev-no-store-token'];
    const { port, server } = await devServer(t, flags, { HOLDFAST_ARGV0: name });
    const facts = `/proc/${server.child.pid}`;
    assert.equal(readFileSync(`${facts}/comm`, 'utf8'), `${name}\n`);
    const line = readFileSync(`${facts}/cmdline`, 'latin1').replace(/\0.*/s, '');
    assert.equal(
      line,
      `${name} server -dev -dev-root-token-id *** -dev-no-store-token -dev-listen-address=127.0.0.1:${port}`,
    );
  }
});

test('the server keeps running when the reader of its output exits', async (t) => {
  const { port, server } = await devServer(t, ['-dev-root-token-id=root']);
  server.child.stdout?.destroy();
  server.child.stderr?.destroy();
  const logFile = { type: 'file', options: { file_path: 'stdout' } };
  // Its test line meets the closed pipe.
  assert.equal((await call(port, 'PUT', 'sys/audit/a', { token: 'root', body: logFile })).status, 400);
  server.signal('SIGHUP');
  assert.equal((await call(port, 'GET', 'sys/health')).status, 200);
});

test('dev mode needs no home that can be written to', async () => {
  const port = await freePort();
  await using server = new ServerProcess('/proc', ['-dev', `-dev-listen-address=127.0.0.1:${port}`]);
  await server.says(/the root token is not in ~\/\.vault-token/);
  assert.equal((await call(port, 'GET', 'sys/health')).status, 200);
});

test('SIGTERM while the server starts ends it, and the next start finds nothing in its way', async () => {
  using home = serverHome();
  const port = await freePort();
  const pidFile = join(home.path, 'server.pid');
  const config = durable(home, port, `pid_file = "${pidFile}"`);
  {
    await using server = new ServerProcess(home.path, ['-config', config]);
    const storage = join(home.path, 'data');
    while (!existsSync(storage)) await new Promise((resolve) => setImmediate(resolve));
    server.signal('SIGTERM');
    assert.equal(await server.exited, 0);
  }
  // A crash leaves a pid file that names a dead process.
  home.write('server.pid', '4194304');
  await using server = new ServerProcess(home.path, ['-config', config]);
  await server.says(STARTED);
  assert.equal(readFileSync(pidFile, 'utf8'), String(server.child.pid));
});

test('the flags for rotation bound the log files', async () => {
  using home = serverHome();
  await using server = new ServerProcess(home.path, [
    '-dev',
    `-dev-listen-address=127.0.0.1:${await freePort()}`,
    `-log-file=${home.path}/logs/`,
    '-log-rotate-bytes=1',
    '-log-rotate-max-files=2',
  ]);
  await server.says(STARTED);
  server.signal('SIGTERM');
  assert.equal(await server.exited, 0);
  assert.equal(readdirSync(join(home.path, 'logs')).length, 3);
});

test('a node does not start with a seal that it cannot give', async () => {
  using home = serverHome();
  const port = await freePort();
  const args = ['-config', durable(home, port, '')];
  const kms = { VAULT_SEAL_TYPE: 'awskms' };
  await using refused = new ServerProcess(home.path, args, kms);
  assert.equal(await refused.exited, 1);
  assert.match(refused.output, /seal "awskms": "kms_key_id" is required/);
});

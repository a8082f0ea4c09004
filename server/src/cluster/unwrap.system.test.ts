import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { UnwrapRefused } from '@holdfast/core/replication/link/enroll/unwrap';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { withoutConnections } from '../outside/testing/no-connections.ts';
import { systemEnv } from '../testing/system-env.ts';
import { unwrapOverHttp } from './unwrap.ts';

const { log } = systemEnv();
const unwrap = unwrapOverHttp(log);
const CALL = { token: 'a.b.c', caFile: '', caPath: '', caCert: '', clientCertPem: '', clientKeyPem: '' };

/** The address of a server that runs until the test ends. */
async function serving(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${await listenLocally(server)}`;
}

test("the token is sent as the client token of one PUT, and the response's data is returned", async (t) => {
  const seen: unknown[] = [];
  const address = await serving(t, (request, response) => {
    seen.push([request.method, request.url, request.headers['x-vault-token']]);
    response.end(JSON.stringify({ data: { id: 'b' } }));
  });
  assert.deepEqual(await unwrap({ ...CALL, apiAddress: `${address}/` }), { id: 'b' });
  assert.deepEqual(seen, [['PUT', '/v1/sys/wrapping/unwrap', 'a.b.c']]);
});

test('every other status, including a redirect, is refused with its code, and the body is not echoed', async (t) => {
  for (const status of [400, 403, 404, 307, 501]) {
    const address = await serving(t, (_request, response) => {
      response.writeHead(status, { location: 'http://127.0.0.1:1/' }).end('{"errors":["secret words"]}');
    });
    await assert.rejects(unwrap({ ...CALL, apiAddress: address }), (error) => {
      assert.ok(error instanceof UnwrapRefused);
      assert.equal(error.status, status);
      assert.doesNotMatch(error.message, /secret words/);
      return true;
    });
  }
});

test('a token that is refused after a lost response is reported with that cause', async (t) => {
  let asked = 0;
  const address = await serving(t, (_request, response) =>
    asked++ === 0 ? response.destroy() : response.writeHead(400).end(),
  );
  await assert.rejects(unwrap({ ...CALL, apiAddress: address }), /that attempt may have used the token/);
});

test('a response without a wrapped token, or an oversized one, is refused', async (t) => {
  const bodies = ['', 'null', '[]', '{"data":7}', '{"data":null}', 'x'.repeat(2 * 1024 * 1024)];
  for (const body of bodies) {
    const address = await serving(t, (_request, response) => response.end(body));
    await assert.rejects(unwrap({ ...CALL, apiAddress: address }));
  }
});

test('anything but a plain API address is refused before dialling', async () => {
  const addresses = [
    '',
    'a:8200',
    'ftp://a:1',
    'file:///etc/passwd',
    'https://user:word@a:8200',
    'https://a:8200/v1',
    'https://a:8200/?x=1',
    'https://a:8200/#x',
    'https://',
  ];
  for (const apiAddress of addresses) {
    await assert.rejects(unwrap({ ...CALL, apiAddress }), /invalid primary_api_addr/, apiAddress);
  }
});

test('link-local and unspecified addresses are refused in every spelling', async (t) => {
  withoutConnections(t);
  const hosts = [
    '169.254.0.1',
    '0xa9fe0001',
    '2851995649',
    '[fe80::1]',
    '[::ffff:169.254.0.1]',
    '0.0.0.0',
    '[::]',
    '224.0.0.1',
    '255.255.255.255',
  ];
  for (const host of hosts) {
    await assert.rejects(unwrap({ ...CALL, apiAddress: `http://${host}:8200` }), /link-local/, host);
  }
});

test('a CA file that cannot be read or holds no certificate is refused without naming what is in it', async () => {
  const apiAddress = 'https://127.0.0.1:1';
  for (const option of [
    { caFile: '/nowhere.pem' },
    { caFile: '/etc/hostname' },
    { caPath: '/nowhere' },
    { caCert: 'not a certificate' },
  ]) {
    await assert.rejects(unwrap({ ...CALL, ...option, apiAddress }), /error loading CA certificates/);
  }
});

test("a folder without certificates is refused, and does not fall back to the system's CAs", async () => {
  const caPath = mkdtempSync(join(tmpdir(), 'holdfast-ca-'));
  await assert.rejects(unwrap({ ...CALL, apiAddress: 'https://127.0.0.1:1', caPath }), /ca_path has no/);
  rmSync(caPath, { recursive: true });
});

test('no variable of the environment switches off the check of certificates', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-tls-'));
  const files = await writeTlsFiles(folder);
  let asked = 0;
  const server = createTlsServer(
    { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) },
    (_, response) => {
      asked += 1;
      response.end('{"data":{}}');
    },
  );
  const port = await listenLocally(server);
  const apiAddress = `https://127.0.0.1:${port}`;
  process.env['NODE_TLS_REJECT_UNAUTHORIZED'] = '0';
  try {
    await assert.rejects(
      unwrap({ ...CALL, apiAddress }),
      /Put "https:.*is not trusted: give its CA certificate as "ca_file"/,
    );
    assert.equal(asked, 0);
    assert.deepEqual(await unwrap({ ...CALL, apiAddress, caFile: files.caFile }), {});
  } finally {
    delete process.env['NODE_TLS_REJECT_UNAUTHORIZED'];
    server.close();
    rmSync(folder, { recursive: true });
  }
});

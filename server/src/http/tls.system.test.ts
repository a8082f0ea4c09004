import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { type ClientRequest, type IncomingMessage, request as plainRequest } from 'node:http';
import { Agent, type RequestOptions, request } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect, TLSSocket } from 'node:tls';
import { certify, chainPem } from '@holdfast/core/base/x509/testing/authority';
import type { TlsConfig } from '../config/tls-settings.ts';
import { testCertificates } from './testing/certificates.ts';
import { listenerConfig, openEdge, openUnixListener, RawClient } from './testing/edge.ts';
import { loadTls } from './tls.ts';

/** For the tests that change no file. */
const files = await testCertificates();
const { ca } = files;
after(() => files[Symbol.dispose]());

function openTlsEdge(settings: Readonly<Record<string, unknown>> = {}) {
  return openEdge({ settings: { ...files.settings, ...settings } });
}

function tlsConfig(files: { certFile: string; keyFile: string }, more: Partial<TlsConfig> = {}): TlsConfig {
  return {
    certFile: files.certFile,
    keyFile: files.keyFile,
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    ciphers: undefined,
    asksClients: true,
    clientCaFile: undefined,
    ...more,
  };
}

/** Handshake with `options`; the negotiated protocol and cipher, or the error's text. */
function handshake(port: number, options: Parameters<typeof connect>[1]): Promise<string> {
  return new Promise((resolve) => {
    const socket: TLSSocket = connect(port, '127.0.0.1', { servername: 'localhost', ...options });
    socket.once('secureConnect', () => {
      resolve(`${socket.getProtocol()} ${socket.getCipher().name}`);
      socket.destroy();
    });
    socket.once('error', (error) => resolve(error.message));
  });
}

test('requests over TLS are served, with Strict-Transport-Security', async () => {
  await using edge = await openTlsEdge();
  using client = new RawClient(edge.port, { ca });
  const got = await client.ask();
  assert.equal(got?.status, 200);
  assert.equal(got?.headers['strict-transport-security'], 'max-age=31536000; includeSubDomains');
});

test('plain HTTP to a TLS port gets an explanation', async () => {
  await using edge = await openTlsEdge();
  for (const line of ['GET /v1/sys/health HTTP/1.1', 'PUT /v1/a HTTP/1.1', 'POST /v1/a HTTP/1.1']) {
    using client = new RawClient(edge.port);
    client.write(`${line}\r\nHost: localhost\r\n\r\n`);
    const answer = await client.answer();
    assert.deepEqual(
      [answer?.status, answer?.body],
      [400, 'Client sent an HTTP request to an HTTPS server.\n'],
    );
    await client.ended();
  }
});

test('only TLS 1.2 and 1.3 with forward secrecy are supported', async () => {
  await using edge = await openTlsEdge();
  assert.match(await handshake(edge.port, { ca }), /^TLSv1\.3 /);
  assert.match(await handshake(edge.port, { ca, maxVersion: 'TLSv1.2' }), /^TLSv1\.2 ECDHE-ECDSA-/);
  const old = {
    ca,
    minVersion: 'TLSv1' as const,
    maxVersion: 'TLSv1.1' as const,
    ciphers: 'ALL:@SECLEVEL=0',
  };
  assert.match(await handshake(edge.port, old), /protocol version|unsupported protocol|no protocols/i);
  const weak = {
    ca,
    maxVersion: 'TLSv1.2' as const,
    ciphers: 'AES128-SHA:ECDHE-ECDSA-AES128-SHA:@SECLEVEL=0',
  };
  assert.match(await handshake(edge.port, weak), /handshake failure/i);
});

test('tls_min_version, tls_max_version and tls_cipher_suites narrow what is offered', async () => {
  await using only13 = await openTlsEdge({ tls_min_version: 'tls13' });
  assert.match(
    await handshake(only13.port, { ca, maxVersion: 'TLSv1.2' }),
    /protocol version|unsupported protocol/i,
  );
  await using only12 = await openTlsEdge({
    tls_max_version: 'tls12',
    tls_cipher_suites: ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305'],
  });
  assert.equal(await handshake(only12.port, { ca }), 'TLSv1.2 ECDHE-ECDSA-CHACHA20-POLY1305');
});

test('a client certificate is asked for and checked when the listener says so', async () => {
  using others = await testCertificates();
  await using edge = await openTlsEdge({
    tls_require_and_verify_client_cert: true,
    tls_client_ca_file: files.caFile,
    tls_max_version: 'tls12',
  });
  const { options: own } = loadTls(tlsConfig(files), Date.now());
  const { options: foreign } = loadTls(tlsConfig(others), Date.now());
  const with12 = { ca, maxVersion: 'TLSv1.2' as const };
  assert.match(await handshake(edge.port, { ...with12, cert: own.cert, key: own.key }), /^TLSv1\.2 /);
  assert.doesNotMatch(
    await handshake(edge.port, { ...with12, cert: foreign.cert, key: foreign.key }),
    /^TLSv1/,
  );
  assert.doesNotMatch(await handshake(edge.port, with12), /^TLSv1/);
  const serial = BigInt(`0x${new X509Certificate(readFileSync(files.certFile)).serialNumber}`).toString();
  for (const method of ['GET', 'LIST']) {
    using client = new RawClient(edge.port, { ca, cert: own.cert, key: own.key });
    assert.equal((await client.ask(method))?.status, 200);
    assert.equal(edge.requests.at(-1)?.clientCertificateSerial, serial, method);
    assert.ok(edge.requests.at(-1)?.clientCertificates?.length, method);
  }
});

test('a client certificate is decoded once for each connection', async (t) => {
  await using edge = await openTlsEdge({
    tls_require_and_verify_client_cert: true,
    tls_client_ca_file: files.caFile,
  });
  const { cert, key } = loadTls(tlsConfig(files), Date.now()).options;
  using client = new RawClient(edge.port, { ca, cert, key });
  const serial = async () => {
    await client.ask();
    return edge.requests.at(-1)?.clientCertificateSerial ?? assert.fail();
  };
  const first = await serial();
  const decode = t.mock.method(TLSSocket.prototype, 'getPeerCertificate');
  assert.deepEqual([await serial(), decode.mock.callCount()], [first, 0]);
});

async function responseTo(sent: ClientRequest): Promise<IncomingMessage> {
  const [response] = await once(sent.end(), 'response');
  return response.resume();
}

/** How many certificates the handler saw of one request. */
async function shownAt(
  edge: Awaited<ReturnType<typeof openEdge>>,
  options: RequestOptions,
): Promise<{ readonly shown: number | undefined; readonly resumed: boolean }> {
  const sent = request({ port: edge.port, host: 'localhost', path: '/v1/a', ...options });
  const { socket } = await responseTo(sent);
  const resumed = socket instanceof TLSSocket && socket.isSessionReused();
  await once(sent, 'close');
  return { shown: edge.requests.at(-1)?.clientCertificates?.length, resumed };
}

test('clients may present a certificate with its chain, also when they reconnect', async () => {
  const [root, middle] = await Promise.all([
    certify('CN=root', { authority: {} }),
    certify('CN=middle', { authority: {} }),
  ]);
  const leaf = await certify('CN=leaf', { issuer: middle });
  await using edge = await openTlsEdge();
  const own = { cert: chainPem(leaf, middle), key: leaf.keyPem };
  assert.equal((await shownAt(edge, { ca })).shown, 0);
  for (const maxVersion of ['TLSv1.3', 'TLSv1.2'] as const) {
    const agent = new Agent({ keepAlive: false, maxCachedSessions: 1 });
    assert.deepEqual(await shownAt(edge, { ca, ...own, agent, maxVersion }), { shown: 2, resumed: false });
    assert.deepEqual(await shownAt(edge, { ca, ...own, agent, maxVersion }), { shown: 2, resumed: true });
    assert.deepEqual(
      edge.requests.at(-1)?.clientCertificates?.map(plainBytes),
      [leaf.der, middle.der].map(plainBytes),
    );
  }
  assert.equal((await shownAt(edge, { ca, cert: root.pem, key: root.keyPem })).shown, 1);
  using client = new RawClient(edge.port, { ca, ...own });
  for (const method of ['GET', 'LIST', 'GET']) {
    assert.equal((await client.ask(method))?.status, 200);
    assert.equal(edge.requests.at(-1)?.clientCertificates?.length, 2, method);
  }
  await using closed = await openTlsEdge({ tls_disable_client_certs: true });
  assert.equal((await shownAt(closed, { ca, ...own })).shown, 0);
});

const plainBytes = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');

test('a reload serves the new certificate to new connections and keeps the old ones', async () => {
  using own = await testCertificates();
  using renewed = await testCertificates();
  const config = own.settings;
  await using edge = await openEdge({ settings: config });
  using old = new RawClient(edge.port, { ca: own.ca });
  assert.equal((await old.ask())?.status, 200);
  own.renewFrom(renewed);
  edge.listener.reload(listenerConfig(config));
  assert.match(await handshake(edge.port, { ca: renewed.ca }), /^TLSv1\.3 /);
  assert.match(await handshake(edge.port, { ca: own.ca }), /certificate/);
  assert.equal((await old.ask('GET', '/v1/b'))?.status, 200);
});

test('a reload with broken files changes nothing', async () => {
  using own = await testCertificates();
  const config = own.settings;
  await using edge = await openEdge({ settings: config });
  rmSync(own.certFile);
  writeFileSync(own.certFile, 'not a certificate');
  assert.throws(() => edge.listener.reload(listenerConfig(config)), /contains no PEM certificate/);
  assert.match(await handshake(edge.port, { ca: own.ca }), /^TLSv1\.3 /);
});

test('a reload changes response headers', async () => {
  await using edge = await openEdge();
  edge.listener.reload(listenerConfig({ custom_response_headers: { default: { 'X-A': ['new'] } } }));
  using client = new RawClient(edge.port);
  assert.equal((await client.ask())?.headers['x-a'], 'new');
});

test('each broken file stops the start with a message that names it', async () => {
  using others = await testCertificates();
  const broken = join(files.folder, 'broken.pem');
  const encrypted = join(files.folder, 'encrypted.pem');
  writeFileSync(broken, 'x');
  writeFileSync(
    encrypted,
    '-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n',
  );
  const missing = join(files.folder, 'missing.pem');
  for (const [config, text] of [
    [tlsConfig({ ...files, certFile: missing }), `cannot read ${missing}: ENOENT`],
    [tlsConfig({ ...files, keyFile: missing }), `cannot read ${missing}: ENOENT`],
    [tlsConfig({ ...files, certFile: broken }), `${broken} contains no PEM certificate`],
    [tlsConfig({ ...files, keyFile: broken }), `${broken} contains no PEM private key`],
    [tlsConfig({ ...files, keyFile: encrypted }), `private key ${encrypted} is encrypted`],
    [
      tlsConfig({ ...files, keyFile: others.keyFile }),
      `private key ${others.keyFile} does not belong to certificate`,
    ],
    [tlsConfig(files, { clientCaFile: broken }), `${broken} contains no PEM certificate`],
  ] as const) {
    assert.throws(
      () => loadTls(config, Date.now()),
      (error) => error instanceof Error && error.message.startsWith(text),
      text,
    );
  }
});

test('a key file with loose permissions and an expiring certificate get a warning', async () => {
  using own = await testCertificates();
  const { warnings } = loadTls(tlsConfig(own), Date.now());
  assert.deepEqual(warnings, []);
  chmodSync(own.keyFile, 0o644);
  assert.deepEqual(loadTls(tlsConfig(own), Date.now()).warnings, [
    `private key ${own.keyFile} can be read by every user of this machine: chmod 600 it`,
  ]);
  chmodSync(own.keyFile, 0o600);
  const year = 365 * 86_400_000;
  assert.match(loadTls(tlsConfig(own), Date.now() + year - 86_400_000).warnings.join(), /expires at/);
  assert.match(loadTls(tlsConfig(own), Date.now() + year + 86_400_000).warnings.join(), /expired at/);
});

test('closing a listener ends connections that are still in their handshake', async () => {
  const edge = await openTlsEdge();
  const silent = connectTcp(edge.port, '127.0.0.1');
  const ended = new Promise<void>((resolve) => silent.once('close', () => resolve()));
  silent.on('error', () => undefined);
  silent.resume();
  await once(silent, 'connect');
  // A request on another connection shows that the server took the silent one before it.
  using client = new RawClient(edge.port, { ca });
  assert.equal((await client.ask())?.status, 200);
  await edge.listener.close(60_000);
  await ended;
});

test('a unix socket serves the same API with its own permissions, and replaces a stale one', async () => {
  const path = join(files.folder, 'api.sock');
  await using edge = await openEdge();
  const listen = () => openUnixListener(edge, { address: path, socket_mode: '600', tls_disable: true });
  const first = await listen();
  assert.equal(statSync(path).mode & 0o777, 0o600);
  const ask = async () => (await responseTo(plainRequest({ socketPath: path, path: '/v1/a' }))).statusCode;
  assert.equal(await ask(), 200);
  const second = await listen();
  assert.equal(await ask(), 200);
  await first.close(0);
  await second.close(0);
});

test('an address that is taken stops the start with its name', async () => {
  await using edge = await openEdge();
  await assert.rejects(
    openEdge({ settings: { address: edge.listener.address } }),
    new RegExp(`^Error: listener ${edge.listener.address}: .*EADDRINUSE`),
  );
});

test("Node's keep-alive clients work with it", async () => {
  await using edge = await openTlsEdge();
  const response = await responseTo(request({ port: edge.port, host: 'localhost', path: '/v1/a', ca }));
  assert.equal(response.statusCode, 200);
});

test('a connection that does not finish its handshake in time is ended, whatever it sent', async () => {
  await using edge = await openEdge({ settings: files.settings, handshakeMsMax: 20 });
  const silent = Buffer.alloc(0);
  const begun = Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00, 0x01]);
  for (const sent of [silent, begun, Buffer.from('GET / HTTP/1.1\r\n\r\n')]) {
    const socket = connectTcp(edge.port, '127.0.0.1');
    socket.on('error', () => undefined);
    socket.resume();
    if (sent.length > 0) socket.write(sent);
    // It may end with a reset: that is an end as well.
    await new Promise((resolve) => socket.once('close', resolve));
  }
});

test('a DER certificate is refused with how to convert it to PEM', async () => {
  const der = join(files.folder, 'cert.der');
  writeFileSync(der, new X509Certificate(readFileSync(files.certFile)).raw);
  for (const named of [{ certFile: der }, { clientCaFile: der }]) {
    assert.throws(
      () => loadTls(tlsConfig(files, named), 0),
      /cert.der contains a DER certificate: convert it to PEM/,
    );
  }
});

test('an intermediate in tls_client_ca_file admits its own clients, and no others of its root', async () => {
  const until = Date.now() + 86_400_000;
  const root = await certify('CN=root', { authority: {}, until });
  const intermediate = await certify('CN=intermediate', { issuer: root, authority: {}, until });
  const tls_client_ca_file = join(files.folder, 'clients.pem');
  writeFileSync(tls_client_ca_file, intermediate.pem);
  await using edge = await openTlsEdge({ tls_require_and_verify_client_cert: true, tls_client_ca_file });
  for (const [issuer, status] of [
    [intermediate, 200],
    [root, undefined],
  ] as const) {
    const user = await certify('CN=user', { issuer, until });
    using client = new RawClient(edge.port, {
      ca,
      cert: `${user.pem}\n${issuer.pem}`,
      key: user.keyPem,
    });
    assert.equal((await client.ask())?.status, status);
  }
});

/** The cluster port accepts only clusters of the replication set. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { createConnection } from 'node:net';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { activate, follow, type Site, startPair, startSite } from '../../tools/cluster/builder.ts';
import { runCli } from '../../tools/cluster/cli.ts';
import { until } from '../../tools/cluster/node.ts';
import { listenLocally } from '../../tools/cluster/ports.ts';
import { settled } from '../../tools/cluster/settled.ts';

/** Resolves with what ended the attempt: an error, the end, or bytes. */
function knock(site: Site, options: ConnectionOptions): Promise<'closed' | 'spoken'> {
  return new Promise((resolve) => {
    const socket: TLSSocket = connect({
      host: '127.0.0.1',
      port: site.node.clusterPort,
      rejectUnauthorized: false,
      ALPNProtocols: ['replication_dr_v1'],
      ...options,
    });
    socket.once('error', () => resolve('closed'));
    socket.once('close', () => resolve('closed'));
    socket.once('data', () => {
      socket.destroy();
      resolve('spoken');
    });
    socket.once('secureConnect', () => socket.write(Buffer.from([0, 0, 0, 4, 1, 2, 3, 4])));
  });
}

test('a revoked secondary is cut at once, and the others are not', async (t) => {
  const { a, b } = await startPair(t);
  const c = await startSite(t, 'c');
  await follow(a, c, 'third');
  assert.equal(
    (await a.call('POST', 'sys/replication/dr/primary/revoke-secondary', { id: 'secondary' })).status,
    204,
  );
  await until('the secondary is cut', async () => {
    const status = await b.drStatus();
    return (
      status.connection_state !== 'ready' &&
      ['idle', 'transient_failure', 'shutdown', 'connecting'].includes(status.connection_state)
    );
  });
  const status = await a.drStatus();
  assert.deepEqual(status.known_secondaries, ['third']);
  await a.put('x', 1);
  await settled(a, c);
  assert.notEqual((await b.drStatus()).merkle_root, (await a.drStatus()).merkle_root);
  await b.restart();
  await a.put('y', 1);
  await settled(a, c);
  assert.notEqual((await b.drStatus()).connection_state, 'ready');
  assert.equal((await a.call('POST', 'sys/replication/dr/primary/revoke-secondary', {})).status, 400);
});

test('outsiders cannot use the cluster port, and a certificate is valid for one id', async (t) => {
  const { a } = await startPair(t);
  assert.equal(await knock(a, {}), 'closed');
  const foreign = await startSite(t, 'foreign');
  const token = await foreign.activationToken('secondary');
  const payload = (await foreign.must('PUT', 'sys/wrapping/unwrap', { token }, { token: '' })).data;
  const pem = (label: string, der: Buffer) =>
    `-----BEGIN ${label}-----\n${der.toString('base64')}\n-----END ${label}-----\n`;
  const { createPrivateKey } = await import('node:crypto');
  const jwk = { kty: 'EC', crv: 'P-521' };
  const url = (member: unknown): string =>
    typeof member === 'string' && /^[A-Za-z0-9_-]+$/.test(member) && !/^\d+$/.test(member)
      ? member
      : Buffer.from(BigInt(String(member)).toString(16).padStart(132, '0'), 'hex').toString('base64url');
  const key = createPrivateKey({
    format: 'jwk',
    key: { ...jwk, d: url(payload.client_key.d), x: url(payload.client_key.x), y: url(payload.client_key.y) },
  });
  const credentials = {
    cert: pem('CERTIFICATE', Buffer.from(payload.client_cert, 'base64')),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
  };
  assert.equal(await knock(a, credentials), 'closed', 'a certificate of another set');
  assert.equal(await knock(a, { maxVersion: 'TLSv1.2' }), 'closed', 'TLS 1.2 on the cluster port');
});

test('an activation token that was used cannot bring in a second cluster', async (t) => {
  const [a, b, c] = await Promise.all([startSite(t, 'a'), startSite(t, 'b'), startSite(t, 'c')]);
  const token = await a.activationToken('one');
  await activate(a, b, token);
  const again = await c.call('POST', 'sys/replication/dr/secondary/enable', {
    token,
    ca_file: a.node.tls.caFile,
  });
  assert.equal(again.status, 400);
  assert.deepEqual(await c.drStatus(), { mode: 'disabled' });
});

test('public-key mode needs no call to the API of the primary', async (t) => {
  const [a, b] = await Promise.all([startSite(t, 'a'), startSite(t, 'b')]);
  await a.must('POST', 'sys/replication/dr/primary/enable', {});
  const key = (await b.must('POST', 'sys/replication/dr/secondary/generate-public-key', {})).data
    .secondary_public_key;
  const answer = await a.must('POST', 'sys/replication/dr/primary/secondary-token', {
    id: 'by-key',
    secondary_public_key: key,
  });
  assert.equal(answer.wrap_info, null);
  await b.must('POST', 'sys/replication/dr/secondary/enable', { token: answer.data.token });
  b.useKeysOf(a);
  await settled(a, b);
  // The token is useless to another cluster.
  const c = await startSite(t, 'c');
  await c.must('POST', 'sys/replication/dr/secondary/generate-public-key', {});
  assert.equal(
    (await c.call('POST', 'sys/replication/dr/secondary/enable', { token: answer.data.token })).status,
    400,
  );
});

test('CAs that the machine trusts need no ca_file, and no VAULT_CACERT', async (t) => {
  const a = await startSite(t, 'a');
  const trusting = { SSL_CERT_FILE: a.node.tls.caFile };
  const b = await startSite(t, 'b', { launch: { env: trusting } });
  const stranger = await startSite(t, 'stranger');
  const enable = async (site: Site, id: string) =>
    site.call('POST', 'sys/replication/dr/secondary/enable', { token: await a.activationToken(id) });
  assert.match((await enable(stranger, 'stranger')).text, /the certificate of the primary is not trusted/);
  assert.equal((await enable(b, 'b')).status, 200);
  await settled(a, b);
  // A file in the folder counts under any name, as for Vault; OpenSSL by itself finds only hashed names.
  const c = await startSite(t, 'c', { launch: { env: { SSL_CERT_DIR: dirname(a.node.tls.caFile) } } });
  assert.equal((await enable(c, 'c')).status, 200);
  const env = { VAULT_ADDR: a.node.address, HOME: a.node.folder };
  assert.match((await runCli(['status'], { env })).stderr, /certificate/);
  assert.match((await runCli(['status'], { env: { ...env, ...trusting } })).stdout, /Sealed +false/);
});

test("the machine's CAs verify a proxy, also when VAULT_CACERT is set", async (t) => {
  const { node } = await startSite(t, 'a');
  const proxy = createServer({ cert: readFileSync(node.tls.certFile), key: readFileSync(node.tls.keyFile) });
  const tunnels: unknown[] = [];
  proxy.on('connect', ({ url }, socket) => {
    tunnels.push(url);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, createConnection(Number(new URL(node.address).port), '127.0.0.1'), socket, () => {});
  });
  const port = await listenLocally(proxy);
  t.after(() => proxy.close());
  const env = {
    HOME: node.folder,
    SSL_CERT_DIR: dirname(node.tls.caFile),
    VAULT_ADDR: node.address,
    VAULT_CACERT: node.tls.caFile,
    VAULT_PROXY_ADDR: `https://127.0.0.1:${port}`,
  };
  assert.match((await runCli(['status'], { env })).stdout, /Sealed +false/);
  assert.equal(tunnels[0], new URL(node.address).host);
});

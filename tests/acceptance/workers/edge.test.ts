/** What a client sees of TLS, proxies, streams and the shutdown is the same on a request worker. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type IncomingMessage, request as plainRequest } from 'node:http';
import { request } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { subscriberAt } from '../../../server/src/http/testing/events.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { until } from '../../../tools/cluster/node.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { auditLines, connectClients, startWithWorkers } from './server.ts';

const folder = scratchFolder({ after }, 'holdfast-socket-');
const socketPath = join(folder, 'api');
const statsd = createSocket('udp4').bind(0, '127.0.0.1');
await once(statsd, 'listening');
let pushed = '';
statsd.on('message', (packet) => {
  pushed += packet;
});
after(() => statsd.close());

const site = await startWithWorkers(
  { after },
  {
    listenerConfig: 'proxy_protocol_behavior = "use_always"',
    extraConfig: `
      enable_response_header_raft_node_id = true
      listener "unix" {
        address     = "${socketPath}"
        tls_disable = true
      }
      telemetry { statsd_address = "127.0.0.1:${statsd.address().port}" }`,
  },
);
const { node } = site;
const ca = readFileSync(node.tls.caFile);
const headers = { 'x-vault-token': site.rootToken };
await site.put('a', 1);

/** One request on a new connection. */
async function overTls(options: ConnectionOptions, path = 'secret/data/a', body = '') {
  const socket = connectTls({ host: node.host, port: node.apiPort, ca, ...options });
  let session: Buffer | undefined;
  socket.on('session', (ticket) => {
    session = ticket;
  });
  await once(socket, 'secureConnect');
  const facts = { isResumed: socket.isSessionReused(), serial: socket.getPeerCertificate().serialNumber };
  const head = `Host: x\r\nX-Vault-Token: ${site.rootToken}\r\nContent-Length: ${body.length}\r\nConnection: close`;
  socket.write(`${body === '' ? 'GET' : 'POST'} /v1/${path} HTTP/1.1\r\n${head}\r\n\r\n${body}`);
  return { ...facts, answer: await text(socket), session };
}

async function streamed(
  method: string,
  path: string,
  chunks: readonly Uint8Array[] = [],
): Promise<IncomingMessage> {
  const sent = request(`${node.address}/v1/${path}`, { method, ca, headers, agent: false });
  for (const chunk of chunks) sent.write(chunk);
  return (await once(sent.end(), 'response'))[0];
}

test('a TLS session resumes on every worker, with the chain of its client', async () => {
  await site.must('POST', 'sys/mounts/pki', { type: 'pki' });
  await site.must('POST', 'sys/mounts/sub', { type: 'pki' });
  const key = { key_type: 'ec' };
  const root = (
    await site.must('POST', 'pki/root/generate/internal', { ...key, common_name: 'root', ttl: '9h' })
  ).data;
  const { csr } = (
    await site.must('POST', 'sub/intermediate/generate/internal', { ...key, common_name: 'sub' })
  ).data;
  const { certificate } = (await site.must('POST', 'pki/root/sign-intermediate', { csr, ttl: '8h' })).data;
  await site.must('POST', 'sub/intermediate/set-signed', { certificate });
  await site.must('POST', 'sub/roles/any', { ...key, allow_any_name: true });
  const leaf = (await site.must('POST', 'sub/issue/any', { common_name: 'client', ttl: '1h' })).data;
  await site.must('POST', 'sys/auth/cert', { type: 'cert' });
  await site.must('POST', 'auth/cert/certs/any', { certificate: root.certificate });
  const shows = { cert: `${leaf.certificate}\n${certificate}`, key: leaf.private_key };
  const { session } = await overTls(shows);
  const logins = await Promise.all(
    [1, 2, 3, 4].map(() => overTls({ ...shows, session }, 'auth/cert/login', '{}')),
  );
  for (const { isResumed, answer } of logins) {
    assert.equal(isResumed, true);
    assert.match(answer, /^HTTP\/1.1 200 /);
  }
});

test('after SIGHUP every worker shows the new certificate', async () => {
  const { certFile } = await writeTlsFiles(node.folder, { authority: node.tls.authority });
  const { serialNumber } = new X509Certificate(readFileSync(certFile));
  node.signal('SIGHUP');
  await until('the reload', async () => (await overTls({})).serial === serialNumber);
  for (const { serial } of await Promise.all([1, 2, 3, 4].map(() => overTls({}))))
    assert.equal(serial, serialNumber);
});

test('the address of a PROXY header is audited, whichever thread runs the request', async () => {
  for (const path of ['secret/data/a', 'sys/mounts']) {
    const socket = connect(node.apiPort, node.host);
    await new Promise((sent) => socket.write('PROXY TCP4 192.0.2.7 192.0.2.1 4711 8200\r\n', sent));
    assert.match(
      (await overTls({ socket }, path)).answer,
      /^HTTP\/1.1 200 .*X-Vault-Raft-Node-Id: workers/is,
    );
    assert.equal(auditLines(site).at(-1).request.remote_address, '192.0.2.7');
  }
});

test('a worker serves a unix socket', async () => {
  const [answer] = await once(
    plainRequest({ socketPath, path: '/v1/secret/data/a', headers, agent: false }).end(),
    'response',
  );
  assert.equal(JSON.parse(await text(answer)).data.data.value, 1);
});

test('statsd gets each measurement of a worker once', async () => {
  await site.must('POST', 'sys/mounts/counted', { type: 'kv' });
  await Promise.all([1, 2, 3, 4, 5, 6].map(() => site.call('GET', 'counted/a')));
  const count = () => pushed.match(/route\.read\.counted/g)?.length ?? 0;
  await until('the measurements arrive', async () => count() >= 6);
  assert.equal(count(), 6);
});

test('large bodies, snapshots and the web interface pass through a worker', async () => {
  const large = crypto.getRandomValues(Buffer.alloc(60_000)).toString('hex').repeat(7);
  assert.equal((await site.put('large', large)).status, 200);
  const snapshot = await buffer(await streamed('GET', 'sys/storage/raft/snapshot'));
  await site.put('large', 'changed');
  const loaded = await streamed('POST', 'sys/storage/raft/snapshot-load', [snapshot]);
  const id = JSON.parse(await text(loaded)).data.snapshot_id;
  assert.equal(await site.get(`large?read_snapshot_id=${id}`), large);
  await site.must('RECOVER', `secret/data/large?recover_snapshot_id=${id}`);
  assert.equal(await site.get('large'), large);
  await site.put('large', 'changed');
  const restored = await streamed('POST', 'sys/storage/raft/snapshot', [
    snapshot.subarray(0, 999),
    snapshot.subarray(999),
  ]);
  assert.equal(restored.resume().statusCode, 204);
  assert.equal(await until('the restore', () => site.get('large').catch(() => undefined)), large);
  assert.equal(await site.statusOf('/ui/'), 200);
});

const subscribe = (token = site.rootToken) =>
  subscriberAt(`${node.address}/v1/sys/events/subscribe/kv*?json=true`, {
    ca,
    headers: { 'x-vault-token': token },
  });

test('subscribers on the workers get every write in order', async () => {
  await assert.rejects(subscribe('wrong'), /403/);
  const subscribers = await Promise.all([subscribe(), subscribe(), subscribe()]);
  const names = ['one', 'two', 'three'];
  for (const name of names) await site.put(name, 1);
  for (const { socket, messages } of subscribers) {
    while (messages.length < names.length) await once(socket, 'message');
    assert.deepEqual(
      messages.map((message) => JSON.parse(message).data.event.metadata.path),
      names.map((name) => `secret/data/${name}`),
    );
    socket.close();
  }
});

test('a shutdown lets a request finish, ends streams and closes idle connections', async (t) => {
  await connectClients(t, site);
  const { closed } = await subscribe();
  const monitor = text(await streamed('GET', 'sys/monitor'));
  const body = JSON.stringify({ data: { value: 'last' } });
  const slow = request(`${node.address}/v1/secret/data/last`, {
    method: 'POST',
    ca,
    agent: false,
    headers: { ...headers, expect: '100-continue', 'content-length': body.length },
  });
  await once(slow, 'continue');
  const stopped = node.stop();
  await monitor;
  assert.equal(await closed, '1001 the server is shutting down');
  const [answer] = await once(slow.end(body), 'response');
  assert.equal(answer.resume().statusCode, 200);
  assert.equal(await stopped, 0);
  assert.doesNotMatch(readFileSync(node.logFile, 'utf8'), /\[ERROR\]/);
});

/** Tests the doctor against real faults: servers on loopback, and a private name server. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as httpServer, type RequestListener } from 'node:http';
import { createServer as httpsServer } from 'node:https';
import { connect, createServer, isIP, type Server } from 'node:net';
import { after, test } from 'node:test';
import { createServer as tlsServer } from 'node:tls';
import { ALPN_DR, PROTOCOL_VERSION } from '@holdfast/core/replication/dr/protocol/frames';
import { createSetCa } from '@holdfast/core/replication/link/enroll/ca';
import { checkApiPort } from '@holdfast/core/replication/operations/doctor/api-port';
import {
  type ClusterCheckInput,
  checkClusterPort,
} from '@holdfast/core/replication/operations/doctor/cluster-port';
import type { Findings } from '@holdfast/core/replication/operations/doctor/hops';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { testCertificates } from '../http/testing/certificates.ts';
import { systemClock } from '../process/system-env.ts';
import { systemEnv } from '../testing/system-env.ts';
import { credentials } from './credentials.ts';
import { networkProber } from './prober.ts';

const clock = systemClock();
const files = await testCertificates();
const apiTls = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
const set = await createSetCa(systemEnv(), 'set');
const primaryTls = {
  ...credentials({ identity: set.server, authority: set.authority.certificate }),
  requestCert: true,
};

/** Answers every query with "no such name". */
const names = createSocket('udp4', (question, { port, address }) => {
  question.writeUInt16BE(0x8183, 2);
  names.send(question, port, address);
});
await once(names.bind(0, '127.0.0.1'), 'listening');
const resolver = new Resolver();
resolver.setServers([`127.0.0.1:${names.address().port}`]);

async function resolve(host: string) {
  return isIP(host) > 0 || host === 'alias.test' ? ['127.0.0.1'] : await resolver.resolve4(host);
}

const prober = networkProber({ resolve, hopMs: 60_000 });
const servers: Server[] = [];

after(() => {
  for (const server of [names, ...servers]) server.close();
  files[Symbol.dispose]();
});

async function listening(server: Server): Promise<string> {
  servers.push(server.on('connection', (socket) => socket.on('error', () => undefined)));
  return `127.0.0.1:${await listenLocally(server)}`;
}

function answering(health: object = {}, status: object = {}): RequestListener {
  const data = { mode: 'primary', epoch: {}, protocol_version: PROTOCOL_VERSION, ...status };
  return (_request, response) =>
    response.end(JSON.stringify({ server_time_utc: Math.floor(Date.now() / 1000), ...health, data }));
}

function complaints(findings: Findings): string {
  const bad = Object.entries(findings).filter(([, { state }]) => state === 'stop' || state === 'warn');
  return bad.map(([hop, { state, reason }]) => `${state} ${hop}: ${reason}`).join('\n');
}

async function api(apiAddress: string, caCert = files.ca, by = clock): Promise<string> {
  const access = { apiAddress, caCert, caFile: '', caPath: '', clientCertPem: '', clientKeyPem: '' };
  return complaints(
    (await checkApiPort({ mode: 'dr', prober, clock: by, access, token: undefined, ownClusterId: 'own' }))
      .findings,
  );
}

async function cluster(address: string, more: Partial<ClusterCheckInput> = {}): Promise<string> {
  return complaints(
    await checkClusterPort({
      prober,
      now: Date.now(),
      address,
      alpn: ALPN_DR,
      setId: 'set',
      pin: undefined,
      apiPin: undefined,
      ...more,
    }),
  );
}

const https = async (listener: RequestListener, more = {}) =>
  `https://${await listening(httpsServer({ ...apiTls, ...more }, listener))}`;

test('the connection to the API', async () => {
  const good = await https(answering());
  assert.equal(await api(good), '');
  assert.match(await api(`${good}/ui`), /^stop address/);
  assert.match(
    await api(`https://${await listening(tlsServer(primaryTls))}`),
    /^stop address: .*cluster port/,
  );
  assert.match(await api('https://frankfurt.test:8200'), /^stop dns: .*no such host/);
  assert.match(await api(`https://${await listening(httpServer())}`), /^stop tls: .*without TLS/);
  assert.match(await api(good.replace('https', 'http')), /^stop tls: .*plain HTTP/);
  assert.match(await api(await https(answering(), { requestCert: true })), /^stop tls: .*client certificate/);
  assert.match(await api(good, primaryTls.ca), /^stop certificate: .*issuer/);
  assert.match(await api(good.replace('127.0.0.1', 'alias.test')), /^stop certificate: .*localhost/);
  assert.match(
    await api(good, files.ca, { ...clock, now: () => Date.UTC(2200) }),
    /^stop certificate: .*expired/,
  );
  const gateway = await https((_request, response) =>
    response.writeHead(502, { server: 'nginx' }).end('<html>'),
  );
  assert.match(await api(gateway), /^stop proxy: The proxy "nginx" answers with status 502/);
});

test('role, version and clock of the server that answers', async () => {
  const cases: readonly (readonly [object, object, RegExp])[] = [
    [{ sealed: true }, {}, /^stop role: .*sealed/],
    [{}, { mode: 'secondary' }, /^stop role: .*DR secondary/],
    [{}, { fenced: {} }, /^stop role: .*replaced/],
    [{}, { epoch: undefined }, /^stop version: .*not a Holdfast/],
    [{}, { protocol_version: undefined }, /^stop version: .*before 0.5.0/],
    [{}, { version: '0.4.0' }, /^stop version: .*before 0.5.0/],
    [{}, { version: '0.5.0' }, /^$/],
    [{}, { protocol_version: PROTOCOL_VERSION + 2 }, /^stop version/],
    [{ server_time_utc: Date.now() / 1000 - 30 }, {}, /^warn clock: .*behind/],
    [{ server_time_utc: Date.now() / 1000 + 3600 }, {}, /^stop clock: .*ahead/],
  ];
  for (const [health, status, expected] of cases)
    assert.match(await api(await https(answering(health, status))), expected);
});

test('the connection to the cluster port', async () => {
  const good = await listening(tlsServer({ ...primaryTls, ALPNProtocols: [ALPN_DR] }));
  assert.equal(await cluster(good), '');
  assert.match(await cluster('a b'), /^stop address/);
  assert.match(await cluster(good, { setId: 'other' }), /^stop certificate: .*another replication set/);
  assert.match(await cluster(good, { pin: '00' }), /^stop certificate: Another primary/);
  assert.match(await cluster(await listening(httpsServer(apiTls))), /^stop proxy: .*terminates TLS/);
  assert.match(
    await cluster(await listening(tlsServer({ ...apiTls, ALPNProtocols: ['other'] }))),
    /^stop alpn/,
  );
  assert.match(await cluster(await listening(tlsServer(primaryTls))), /^stop alpn/);
  assert.match(await cluster(await listening(createServer((socket) => socket.resume().end()))), /^stop tls/);
  const silent = await listening(createServer((socket) => socket.resume()));
  assert.match(await cluster(silent, { prober: networkProber({ resolve, hopMs: 200 }) }), /timed out/);
  servers.pop()?.close();
  assert.match(await cluster(silent), /stop route: .*refuses/);

  let connections = 0;
  const balancer = createServer((socket) => {
    if (connections++ % 2 === 0) socket.destroy();
    else
      socket
        .pipe(connect(Number(good.split(':')[1]), '127.0.0.1').on('error', () => socket.destroy()))
        .pipe(socket);
  });
  assert.match(await cluster(await listening(balancer)), /^warn proxy: Only 2 of 4/);
});

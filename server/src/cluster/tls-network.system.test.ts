import assert from 'node:assert/strict';
import { connect as connectTcp } from 'node:net';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import type { Certificate } from '@holdfast/core/base/crypto';
import { HANDSHAKES_MAX, REQUEST_FRAME_BYTES_MAX } from '@holdfast/core/base/limits';
import { createScope } from '@holdfast/core/base/scope';
import { ALPN_DR } from '@holdfast/core/replication/dr/protocol/frames';
import {
  type AlternateIdentity,
  type Connection,
  NotServing,
  type TlsMaterial,
  UnknownAuthority,
} from '@holdfast/core/replication/link/network';
import { freePort } from '../../../tools/cluster/ports.ts';
import { nodeCrypto } from '../crypto/node-crypto.ts';
import { systemEnv } from '../testing/system-env.ts';
import { clusterPort } from './port.ts';
import { tlsNetwork } from './tls-network.ts';

const crypto = nodeCrypto();
const { log } = systemEnv();
const times = { notBefore: Date.now() - 3_600_000, notAfter: Date.now() + 3_600_000 };

const authority = () => crypto.createAuthority({ commonName: 'set', ...times });
const leaf = (ca: Certificate, name: string) =>
  crypto.createLeaf(ca, { commonName: name, dnsNames: [], ...times });
const signal = createScope().signal;
/** Longer than a handshake takes on any machine. */
const SLOW_MS = 60_000;

async function listening(material: () => TlsMaterial | undefined) {
  const port = await freePort();
  const network = tlsNetwork(clusterPort([{ host: '127.0.0.1', port }], log));
  const accepted: Connection[] = [];
  const waiting: ((connection: Connection) => void)[] = [];
  const listener = await network.listen({
    alpn: ALPN_DR,
    material,
    accept: (connection) => {
      const wake = waiting.shift();
      if (wake === undefined) accepted.push(connection);
      else wake(connection);
    },
  });
  const next = () =>
    new Promise<Connection>((resolve) => {
      const ready = accepted.shift();
      if (ready === undefined) waiting.push(resolve);
      else resolve(ready);
    });
  const dial = (use: TlsMaterial) =>
    network.connect(`127.0.0.1:${port}`, { material: use, alpn: ALPN_DR, timeoutMs: SLOW_MS }, signal);
  return { port, listener, next, dial, accepted };
}

async function material() {
  const ca = await authority();
  const server: TlsMaterial = { identity: await leaf(ca, 'primary'), authority: ca.certificate };
  const client: TlsMaterial = { identity: await leaf(ca, 'secondary'), authority: ca.certificate };
  return { ca, server, client };
}

test('frames of every size arrive whole and in order, and each side sees the key of the other', async () => {
  const { server, client } = await material();
  const { listener, next, dial } = await listening(() => server);
  const ours = await dial(client);
  const theirs = await next();
  assert.deepEqual(
    crypto.spkiFingerprint(theirs.peerCertificate),
    crypto.spkiFingerprint(client.identity.certificate),
  );
  assert.deepEqual(
    crypto.spkiFingerprint(ours.peerCertificate),
    crypto.spkiFingerprint(server.identity.certificate),
  );
  const sizes = [0, 1, 3, 4, 5, 1000, 65_536, 3_000_000];
  const sending = (async () => {
    for (const size of sizes) await ours.send(new Uint8Array(size).fill(size % 251));
  })();
  for (const size of sizes) {
    const frame = await theirs.receive();
    assert.equal(frame?.length, size);
    assert.ok(frame.every((byte) => byte === size % 251));
  }
  await sending;
  ours.close();
  assert.equal(await theirs.receive(), undefined);
  await assert.rejects(ours.send(new Uint8Array(1)));
  await listener.close();
});

test('a sender waits while the receiver does not read', async () => {
  const { server, client } = await material();
  const { listener, next, dial } = await listening(() => server);
  const ours = await dial(client);
  const theirs = await next();
  let sent = 0;
  const sending = (async () => {
    for (; sent < 64; sent++) await ours.send(new Uint8Array(1024 * 1024));
  })();
  const frame = await theirs.receive();
  assert.equal(frame?.length, 1024 * 1024);
  assert.ok(sent < 60, 'the sender ran ahead without bound');
  for (let i = 1; i < 64; i++) await theirs.receive();
  await sending;
  await listener.close();
});

test('a client without a certificate of the replication set is refused everywhere', async () => {
  const { server } = await material();
  const { port, listener, accepted } = await listening(() => server);
  const other = await material();
  const foreign: TlsMaterial = { identity: other.client.identity, authority: server.authority };
  const network = tlsNetwork(clusterPort([], log));
  const options = { material: foreign, alpn: ALPN_DR, timeoutMs: SLOW_MS };
  // TLS 1.3 tells the client of the refusal only after its own side is done.
  const refused = await network.connect(`127.0.0.1:${port}`, options, signal).then(
    (connection) => connection.receive().catch(() => undefined),
    () => undefined,
  );
  assert.equal(refused, undefined);
  const bare = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false, ALPNProtocols: [ALPN_DR] });
  await new Promise<void>((resolve) => {
    bare.on('error', () => resolve());
    bare.on('close', () => resolve());
  });
  assert.equal(accepted.length, 0);
  await listener.close();
});

test('a client does not talk to a server that the CA did not sign', async () => {
  const { server, client } = await material();
  const { listener, dial } = await listening(() => server);
  const other = await material();
  await assert.rejects(dial({ identity: client.identity, authority: other.ca.certificate }), /dial/);
  await listener.close();
});

test('another ALPN protocol and TLS 1.2 are refused', async () => {
  const { server, client } = await material();
  const { port, listener, accepted } = await listening(() => server);
  const network = tlsNetwork(clusterPort([], log));
  const options = { material: client, alpn: 'raft_storage_v1', timeoutMs: SLOW_MS };
  await assert.rejects(network.connect(`127.0.0.1:${port}`, options, signal), NotServing);
  const old = connectTls({ host: '127.0.0.1', port, maxVersion: 'TLSv1.2', rejectUnauthorized: false });
  await new Promise<void>((resolve) => old.on('error', () => resolve()));
  assert.equal(accepted.length, 0);
  await listener.close();
});

test('without TLS material every connection is closed', async () => {
  const { client } = await material();
  const { port, listener, dial } = await listening(() => undefined);
  await assert.rejects(dial(client));
  const raw = connectTcp(port, '127.0.0.1');
  await new Promise<void>((resolve) => {
    raw.on('close', () => resolve());
    raw.on('error', () => undefined);
  });
  await listener.close();
});

test('new TLS material applies to the next connection', async () => {
  const first = await material();
  const second = await material();
  let current = first.server;
  const { listener, next, dial } = await listening(() => current);
  await dial(first.client);
  (await next()).close();
  current = second.server;
  const ours = await dial(second.client);
  const theirs = await next();
  await ours.send(Uint8Array.of(1));
  assert.deepEqual(await theirs.receive(), Uint8Array.of(1));
  await listener.close();
});

test('idle connections without a handshake do not keep a secondary out', async () => {
  const { server, client } = await material();
  const { port, listener, next, dial } = await listening(() => server);
  const silent = await Promise.all(
    Array.from({ length: HANDSHAKES_MAX + 20 }, async () => {
      const socket = connectTcp(port, '127.0.0.1');
      socket.on('error', () => undefined);
      await new Promise((resolve) => socket.once('connect', resolve));
      return socket;
    }),
  );
  const ours = await dial(client);
  const theirs = await next();
  await ours.send(Uint8Array.of(1));
  assert.deepEqual(await theirs.receive(), Uint8Array.of(1));
  for (const socket of silent) socket.destroy();
  await listener.close();
});

test('a frame length beyond any that a secondary sends closes the connection', async () => {
  const { server, client } = await material();
  const { port, listener, next } = await listening(() => server);
  const pem = (label: string, der: Uint8Array) =>
    `-----BEGIN ${label}-----\n${Buffer.from(der).toString('base64')}\n-----END ${label}-----`;
  const hostile = connectTls({
    host: '127.0.0.1',
    port,
    cert: pem('CERTIFICATE', client.identity.certificate),
    key: pem('PRIVATE KEY', client.identity.privateKey),
    ca: pem('CERTIFICATE', client.authority),
    checkServerIdentity: () => undefined,
    ALPNProtocols: [ALPN_DR],
  });
  hostile.on('error', () => undefined);
  const theirs = await next();
  const length = Buffer.alloc(4);
  length.writeUInt32BE(REQUEST_FRAME_BYTES_MAX + 1);
  hostile.write(length);
  await assert.rejects(theirs.receive(), /frame of/);
  await new Promise<void>((resolve) => hostile.on('close', () => resolve()));
  await listener.close();
});

test('dialling where nobody listens is a Fault that names the address', async () => {
  const { client } = await material();
  const port = await freePort();
  const network = tlsNetwork(clusterPort([], log));
  const options = { material: client, alpn: ALPN_DR, timeoutMs: SLOW_MS };
  await assert.rejects(
    network.connect(`127.0.0.1:${port}`, options, signal),
    /127\.0\.0\.1:\d+: connection refused/,
  );
});

test('a call for the successor reaches a cluster that took the place of the caller, and no other', async () => {
  const { ca, server } = await material();
  const port = await freePort();
  const heir = await material();
  const network = tlsNetwork(clusterPort([{ host: '127.0.0.1', port }], log));
  const options = { material: server, alpn: ALPN_DR, timeoutMs: SLOW_MS };
  const connectAlternate = () => network.connectAlternate?.(`127.0.0.1:${port}`, options, signal);
  const others: Connection[] = [];
  const listen = (alternate?: AlternateIdentity) =>
    network.listen({
      alpn: ALPN_DR,
      material: () => heir.server,
      accept: (connection) => others.push(connection),
      alternate,
    });
  const without = await listen();
  await assert.rejects(async () => connectAlternate());
  await without.close();

  const called = Promise.withResolvers<Connection>();
  const identity = await leaf(ca, 'secondary');
  const shown = { identity, authority: ca.certificate };
  const listener = await listen({ material: shown, accept: called.resolve });
  const ours = await connectAlternate();
  const theirs = await called.promise;
  assert.deepEqual(
    ours && crypto.spkiFingerprint(ours.peerCertificate),
    crypto.spkiFingerprint(identity.certificate),
  );
  assert.deepEqual(
    crypto.spkiFingerprint(theirs.peerCertificate),
    crypto.spkiFingerprint(server.identity.certificate),
  );
  const stranger = await material();
  await assert.rejects(async () =>
    network.connectAlternate?.(`127.0.0.1:${port}`, { ...options, material: stranger.server }, signal),
  );
  assert.deepEqual(others, []);
  ours?.close();
  await listener.close();
});

test('a caller meets the retired certificate of the CA that it trusts, and needs a certificate of that CA', async (t) => {
  const [present, retired, other] = [await material(), await material(), await material()];
  const { listener, next, dial, accepted } = await listening(() => ({
    ...present.server,
    retired: [retired.server],
  }));
  t.after(() => listener.close());
  for (const { client, server } of [retired, present, retired]) {
    const connection = await dial(client);
    assert.deepEqual(connection.peerCertificate, server.identity.certificate);
    assert.deepEqual((await next()).peerCertificate, client.identity.certificate);
    connection.close();
  }
  await assert.rejects(dial(other.client), UnknownAuthority);
  const mixed = await dial({ ...present.client, identity: retired.client.identity }).catch(() => undefined);
  assert.equal(await mixed?.receive(), undefined);
  assert.deepEqual(accepted, []);
});

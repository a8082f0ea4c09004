import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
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
import { credentials } from './credentials.ts';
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

function dialAt(port: number, material: TlsMaterial, alpn = ALPN_DR): Promise<Connection> {
  return tlsNetwork(clusterPort([], log)).connect(
    `127.0.0.1:${port}`,
    { material, alpn, timeoutMs: SLOW_MS },
    signal,
  );
}

/** Resolves when the socket has closed, with or without an error. */
function closed(socket: Socket): Promise<unknown> {
  return new Promise((resolve) => socket.on('error', () => undefined).once('close', resolve));
}

/** Listens until the test ends. */
async function listening(t: TestContext, material: () => TlsMaterial | undefined) {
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
  t.after(() => listener.close());
  return { port, next, dial: (use: TlsMaterial) => dialAt(port, use), accepted };
}

async function material() {
  const ca = await authority();
  const server: TlsMaterial = { identity: await leaf(ca, 'primary'), authority: ca.certificate };
  const client: TlsMaterial = { identity: await leaf(ca, 'secondary'), authority: ca.certificate };
  return { ca, server, client };
}

test('frames of every size arrive whole and in order, and each side sees the key of the other', async (t) => {
  const { server, client } = await material();
  const { next, dial } = await listening(t, () => server);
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
});

test('a sender waits while the receiver does not read', async (t) => {
  const { server, client } = await material();
  const { next, dial } = await listening(t, () => server);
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
});

test('a client without a certificate of the replication set is refused everywhere', async (t) => {
  const { server } = await material();
  const { port, accepted } = await listening(t, () => server);
  const other = await material();
  const foreign: TlsMaterial = { identity: other.client.identity, authority: server.authority };
  // TLS 1.3 tells the client of the refusal only after its own side is done.
  const refused = await dialAt(port, foreign).then(
    (connection) => connection.receive().catch(() => undefined),
    () => undefined,
  );
  assert.equal(refused, undefined);
  const bare = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false, ALPNProtocols: [ALPN_DR] });
  await closed(bare);
  assert.equal(accepted.length, 0);
});

test('a client does not talk to a server that the CA did not sign', async (t) => {
  const { server, client } = await material();
  const { dial } = await listening(t, () => server);
  const other = await material();
  await assert.rejects(dial({ identity: client.identity, authority: other.ca.certificate }), /dial/);
});

test('another ALPN protocol and TLS 1.2 are refused', async (t) => {
  const { server, client } = await material();
  const { port, accepted } = await listening(t, () => server);
  await assert.rejects(dialAt(port, client, 'raft_storage_v1'), NotServing);
  const old = connectTls({ host: '127.0.0.1', port, maxVersion: 'TLSv1.2', rejectUnauthorized: false });
  await once(old, 'error');
  assert.equal(accepted.length, 0);
});

test('without TLS material every connection is closed', async (t) => {
  const { client } = await material();
  const { port, dial } = await listening(t, () => undefined);
  await assert.rejects(dial(client));
  await closed(connectTcp(port, '127.0.0.1'));
});

test('new TLS material applies to the next connection', async (t) => {
  const first = await material();
  const second = await material();
  let current = first.server;
  const { next, dial } = await listening(t, () => current);
  await dial(first.client);
  (await next()).close();
  current = second.server;
  const ours = await dial(second.client);
  const theirs = await next();
  await ours.send(Uint8Array.of(1));
  assert.deepEqual(await theirs.receive(), Uint8Array.of(1));
});

test('idle connections without a handshake do not keep a secondary out', async (t) => {
  const { server, client } = await material();
  const { port, next, dial } = await listening(t, () => server);
  const silent = await Promise.all(
    Array.from({ length: HANDSHAKES_MAX + 20 }, async () => {
      const socket = connectTcp(port, '127.0.0.1');
      socket.on('error', () => undefined);
      await once(socket, 'connect');
      return socket;
    }),
  );
  const ours = await dial(client);
  const theirs = await next();
  await ours.send(Uint8Array.of(1));
  assert.deepEqual(await theirs.receive(), Uint8Array.of(1));
  for (const socket of silent) socket.destroy();
});

test('a frame length beyond any that a secondary sends closes the connection', async (t) => {
  const { server, client } = await material();
  const { port, next } = await listening(t, () => server);
  const hostile = connectTls({
    host: '127.0.0.1',
    port,
    ...credentials(client),
    checkServerIdentity: () => undefined,
    ALPNProtocols: [ALPN_DR],
  });
  const ended = closed(hostile);
  const theirs = await next();
  const length = Buffer.alloc(4);
  length.writeUInt32BE(REQUEST_FRAME_BYTES_MAX + 1);
  hostile.write(length);
  await assert.rejects(theirs.receive(), /frame of/);
  await ended;
});

test('dialling where nobody listens is a Fault that names the address', async () => {
  const { client } = await material();
  await assert.rejects(dialAt(await freePort(), client), /127\.0\.0\.1:\d+: connection refused/);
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
  const { next, dial, accepted } = await listening(t, () => ({
    ...present.server,
    retired: [retired.server],
  }));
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

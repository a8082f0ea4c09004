import assert from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Refusal } from '@holdfast/core/base/refusal';
import { eventPolicy } from '@holdfast/core/testing/events';
import { Sites } from '@holdfast/core/testing/sites';
import type { ClientOptions } from 'ws';
import { until } from '../../../../tools/cluster/node.ts';
import { freePort } from '../../../../tools/cluster/ports.ts';
import { clusterPort } from '../../cluster/port.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { predecessorRequests } from '../forwarded.ts';
import { testCertificates } from '../testing/certificates.ts';
import { type Edge, exchange, OK, openEdge, RawClient } from '../testing/edge.ts';
import { EVENT, Publisher, subscriberAt } from '../testing/events.ts';
import { clusterMaterial, openNode, openPair } from '../testing/nodes.ts';
import { encodeEvent } from './streams.ts';

const PATH = '/v1/sys/events/subscribe/kv*';
const UPGRADE = ['Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Version: 13'];
const HANDSHAKE = [...UPGRADE, `Sec-WebSocket-Key: ${'A'.repeat(22)}==`];
const material = await clusterMaterial();

const subscribe = ({ port }: Edge, options?: ClientOptions) =>
  subscriberAt(`ws://127.0.0.1:${port}${PATH}?json=true`, options);

async function publishingPair() {
  const publisher = new Publisher();
  const pair = await openPair(material, {
    active: { handle: publisher.handle },
    standby: { front: { subscribersMax: 2 } },
  });
  return { ...pair, publisher };
}

for (const node of ['active', 'standby'] as const) {
  test(`the ${node} node sends both encodings, and then the reason of the end`, async () => {
    await using pair = await publishingPair();
    const { edge } = pair[node];
    const json = await subscribe(edge);
    const binary = await subscriberAt(`ws://127.0.0.1:${edge.port}${PATH}`);
    assert.equal(edge.front.inFlight(), 0);
    pair.publisher.publish();
    for (const sink of pair.publisher.sinks) sink.end({ kind: 'resync', reason: 'é'.repeat(100) });
    for (const { closed } of [json, binary]) assert.equal(await closed, `1012 ${'é'.repeat(61)}`);
    assert.deepEqual(json.messages, [
      '{"id":"id","source":"vault://node","specversion":"1.0","type":"*","data":{"event":{"id":"id","metadata":{"modified":"true","path":"kv/data/é"}},"event_type":"kv-v2/data-write","plugin_info":{"mount_class":"secret","mount_accessor":"kv_1","mount_path":"kv/","plugin":"kv","version":"2"}},"datacontentype":"application/cloudevents","time":"1970-01-01T00:00:01.500Z"}\n',
    ]);
    const fields = [
      '\n\x30\n\x02id\x12\x2a\n\x12\n\x08modified\x12\x06\x1a\x04true\n\x14\n\x04path\x12\x0c\x1a\x0akv/data/é',
      '\x1a\x10kv-v2/data-write',
      '\x22\x1a\n\x06secret\x12\x04kv_1\x1a\x03kv/\x22\x02kv\x32\x012',
    ];
    assert.deepEqual(binary.messages, [Buffer.from(fields.join('')).toString('hex')]);
    assert.equal(edge.front.inFlight(), 0);
  });

  test(`the ${node} node drops a slow subscriber without a gap, and serves the others`, async () => {
    await using pair = await publishingPair();
    const [slow, quick] = [await subscribe(pair[node].edge), await subscribe(pair[node].edge)];
    slow.socket.pause();
    const ids: string[] = [];
    const [ofSlow] = pair.publisher.sinks;
    assert.equal(ofSlow?.isBehind?.(), false);
    while (pair.publisher.sinks.size === 2) {
      const id = String(ids.length);
      ids.push(id);
      pair.publisher.publish({ ...EVENT, id, metadata: { path: 'a'.repeat(100_000) } });
      await once(quick.socket, 'message');
    }
    assert.equal(ofSlow?.isBehind?.(), true);
    slow.socket.resume();
    assert.equal(await slow.closed, '1013 the subscriber reads too slowly');
    assert.deepEqual(
      slow.messages.map((message) => JSON.parse(message).id),
      ids,
    );
    quick.socket.terminate();
    await pair.publisher.untilSubscribers(0);
  });

  test(`the ${node} node refuses a wrong handshake with an error of the API`, async () => {
    await using pair = await publishingPair();
    for (const [headers, status, message] of [
      [[], 426, /need a WebSocket/],
      [UPGRADE, 400, /Sec-WebSocket-Key/],
      [[...HANDSHAKE, 'Origin: https://other.example'], 403, /origin not allowed/],
      [[...HANDSHAKE, 'Origin: null'], 403, /origin not allowed/],
      [[...HANDSHAKE, 'Host: second'], 400, /too many Host headers/],
    ] as const) {
      const answer = await exchange(pair[node].edge.port, 'GET', PATH, { headers });
      assert.equal(answer?.status, status);
      assert.match(JSON.parse(answer.body).errors[0], message);
    }
    await pair.publisher.untilSubscribers(0);
  });

  test(`the ${node} node takes the newest token of a Vault Proxy that has reconnected often`, async () => {
    await using pair = await publishingPair();
    const headers = [
      ...HANDSHAKE,
      'Origin: http://localhost',
      ...Array(300).fill('X-Vault-Namespace: team/'),
      ...Array(300).fill('X-Vault-Token: expired'),
      'X-Vault-Token: current',
    ];
    assert.equal((await exchange(pair[node].edge.port, 'GET', PATH, { headers }))?.status, 101);
    const [request] = pair.active.edge.requests;
    assert.deepEqual([request?.token, request?.headers['x-vault-namespace']], ['current', 'team/']);
  });

  test(`the ${node} node asks for a catch-up only for a Vault Proxy that reconnects`, async () => {
    await using pair = await publishingPair();
    const [go, token] = ['User-Agent: Go-http-client/1.1', 'X-Vault-Token: t'];
    for (const [headers, catchUp] of [
      [[go, token, token], 'versions'],
      [[go, token, token, 'X-Holdfast-Catch-Up: none'], 'none'],
      [[go, token, 'X-Vault-Namespace: team/', 'X-Vault-Namespace: team/'], undefined],
      [[token, token], undefined],
    ] as const) {
      await exchange(pair[node].edge.port, 'GET', PATH, { headers: [...HANDSHAKE, ...headers] });
      assert.equal(pair.active.edge.requests.at(-1)?.headers['x-holdfast-catch-up'], catchUp);
    }
    await pair.publisher.untilSubscribers(0);
  });

  test(`the ${node} node shuts down without waiting for its subscribers`, async () => {
    await using pair = await publishingPair();
    const { closed } = await subscribe(pair[node].edge);
    await pair[node].edge.listener.close(3_600_000);
    assert.equal(await closed, '1001 the server is shutting down');
    await pair.publisher.untilSubscribers(0);
  });
}

test("a handshake carries the client's certificate and address, which a token's bound CIDRs must allow", async () => {
  const site = await new Sites(systemEnv()).add('a');
  await site.write('sys/mounts/kv', { type: 'kv' });
  await site.write('sys/policies/acl/app', { policy: eventPolicy(['kv/*']) });
  await site.write('auth/token/roles/app', { token_bound_cidrs: '192.0.2.0/24', allowed_policies: 'app' });
  const token = (await site.write('auth/token/create/app')).text('auth.client_token');
  using files = await testCertificates();
  const identity = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
  const { raw, serialNumber } = new X509Certificate(identity.cert);
  const settings = {
    ...files.settings,
    tls_client_ca_file: files.caFile,
    tls_require_and_verify_client_cert: true,
    x_forwarded_for_authorized_addrs: '127.0.0.1',
  };
  await using pair = await openPair(material, {
    active: {
      settings,
      handle: (request) => site.vault.handle(request),
    },
    standby: { settings },
  });
  const { lead, active, standby } = pair;
  await using trustsNoProxy = await openNode(lead, material);
  const from = (address: string) => ({ headers: { 'x-vault-token': token, 'x-forwarded-for': address } });
  for (const { edge } of [active, standby]) {
    const open = (options: ClientOptions) =>
      subscriberAt(`wss://127.0.0.1:${edge.port}${PATH}?json=true`, { ca: files.ca, ...options });
    await assert.rejects(open(from('192.0.2.1')), /certificate required|ECONNRESET|hang up/);
    const { socket, closed } = await open({ ...identity, ...from('192.0.2.1') });
    const request = active.edge.requests.at(-1);
    assert.equal(request?.clientCertificateSerial, BigInt(`0x${serialNumber}`).toString());
    assert.deepEqual(Buffer.from(request.clientCertificates?.[0] ?? []), raw);
    await assert.rejects(open({ ...identity, ...from('198.51.100.1') }), /403/);
    const next = Promise.race([once(socket, 'message'), closed]);
    await site.write('kv/a', { a: 1 });
    assert.match(String(await next), /kv-v1\/write/);
  }
  await assert.rejects(subscribe(trustsNoProxy.edge, from('192.0.2.1')), /403/);
});

test("an event has the bytes that Python's protobuf writes for Vault's event.proto", () => {
  const event = { ...EVENT, namespace: 'team/', metadata: { path: 'é'.repeat(70), empty: '' } };
  assert.equal(
    encodeEvent(event, 'protobuf').toString('hex'),
    `0aaf010a02696412a8010a0b0a05656d70747912021a000a98010a0470617468128f011a8c01${'c3a9'.repeat(70)}12057465616d2f1a106b762d76322f646174612d7772697465221a0a0673656372657412046b765f311a036b762f22026b76320132`,
  );
});

test('subscribers are limited, and one that is refused holds nothing on the active node', async () => {
  await using pair = await publishingPair();
  const first = await subscribe(pair.standby.edge);
  await subscribe(pair.standby.edge);
  await assert.rejects(subscribe(pair.standby.edge), /503/);
  first.socket.close();
  await pair.publisher.untilSubscribers(1);
  await subscribe(pair.standby.edge);
});

test('a relayed subscription ends when the active node goes away', async () => {
  await using pair = await publishingPair();
  const { closed } = await subscribe(pair.standby.edge);
  await pair.active.cut();
  assert.equal(await closed, '1001 the event stream was interrupted');
});

test('a relayed subscription ends when another node becomes active', async () => {
  await using pair = await publishingPair();
  const { closed } = await subscribe(pair.standby.edge);
  pair.lead.active = pair.standby;
  assert.equal(await closed, '1001 the event stream was interrupted');
});

test('an idle connection to the active node ends, and is opened again', async () => {
  await using pair = await publishingPair();
  (await subscribe(pair.standby.edge)).socket.close();
  await until('the connection has ended', () => pair.active.open() === 0);
  await subscribe(pair.standby.edge);
});

test('relayed subscriptions share one connection, and each gets only its own events', async () => {
  const publisher = new Publisher();
  await using pair = await openPair(material, { active: { handle: publisher.handle } });
  const { active, standby } = pair;
  const tokens = Array.from({ length: 50 }, (_, n) => `token-${n}`);
  const all = await Promise.all(
    tokens.map((token) => subscribe(standby.edge, { headers: { 'x-vault-token': token } })),
  );
  assert.equal(active.accepted(), 1);
  for (const [n, sink] of [...publisher.sinks].entries()) {
    sink.take({ ...EVENT, id: active.edge.requests[n]?.token ?? '' });
    sink.end({ kind: 'resync', reason: '' });
  }
  await Promise.all(all.map(({ closed }) => closed));
  assert.deepEqual(
    all.map(({ messages }) => JSON.parse(messages.join()).id),
    tokens,
  );
});

test("after a switchover a standby node's subscription reaches the new primary", async (t) => {
  const [publisher, port] = [new Publisher(), await freePort()];
  await using primary = await openEdge({ handle: publisher.handle });
  const service = predecessorRequests(primary.front, () => ({
    ...primary.handler,
    isPredecessor: async () => true,
  }));
  const served = await clusterPort([{ host: '127.0.0.1', port }], primary.env.log).serve([
    { ...service, material: () => material },
  ]);
  t.after(() => served.close());
  const key = new X509Certificate(material.identity.certificate).publicKey.export({
    type: 'spki',
    format: 'der',
  });
  const successor = {
    apiAddress: '',
    address: `127.0.0.1:${port}`,
    material,
    pin: createHash('sha256').update(key).digest('hex'),
  };
  await using pair = await openPair(material, {
    active: {
      handle: async () => ({ ...OK, status: 503, successor }),
    },
  });
  const { standby } = pair;
  const { socket } = await subscribe(standby.edge);
  publisher.publish();
  await once(socket, 'message');
  socket.close();
  await publisher.untilSubscribers(0);
});

test('a client that sends a message is disconnected', async () => {
  await using edge = await openEdge({ handle: new Publisher().handle });
  for (const [bytes, code] of [
    [1, /^1008/],
    [2000, /^1009/],
  ] as const) {
    const { socket, closed } = await subscribe(edge);
    socket.send('a'.repeat(bytes));
    assert.match(await closed, code);
  }
});

test('a subscriber outlasts the time limits of its listener, and keeps its place in a full pool', async () => {
  const publisher = new Publisher();
  const settings = { http_write_timeout: '1s', http_idle_timeout: '1s', http_read_header_timeout: '1s' };
  const cors = { enabled: true, allowedOrigins: ['https://app.example'], allowedHeaders: [] };
  await using edge = await openEdge({ handle: publisher.handle, settings, cors, connectionsMax: 2 });
  const { socket } = await subscribe(edge, { origin: 'https://app.example' });
  await Promise.all([new RawClient(edge.port).ended(), new RawClient(edge.port).ended()]);
  assert.equal(publisher.sinks.size, 1);
  publisher.publish();
  await once(socket, 'message');
});

test('other requests ignore Upgrade, and their connection can subscribe afterwards', async () => {
  const settings = { proxy_protocol_behavior: 'use_always', chroot_namespace: 'team' };
  await using edge = await openEdge({ handle: new Publisher().handle, settings });
  using client = new RawClient(edge.port);
  client.write('PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n');
  for (const [line, headers, body, status] of [
    ['POST /v1/kv/a', ['Connection: Upgrade', 'Upgrade: h2c', 'Content-Length: 7'], '{"a":1}', 200],
    ['GET /v1/kv/a', HANDSHAKE, '', 200],
    ['LIST /v1/kv', [], '', 200],
    [`GET ${PATH}`, HANDSHAKE, '', 101],
  ] as const) {
    client.send([`${line} HTTP/1.1`, 'Host: localhost', ...headers, ''], body);
    assert.equal((await client.answer())?.status, status, line);
  }
  assert.equal(edge.requests[0]?.body['a'], 1);
  assert.deepEqual(
    [edge.requests[3]?.remoteAddress, edge.requests[3]?.listener.chroot],
    ['192.0.2.1', 'team/'],
  );
});

test('a pipelined handshake is refused in its turn', async () => {
  await using edge = await openEdge({ handle: new Publisher().handle });
  using client = new RawClient(edge.port);
  client.send(['GET /v1/kv/a HTTP/1.1', 'Host: a', '', `GET ${PATH} HTTP/1.1`, 'Host: a', ...HANDSHAKE, '']);
  assert.deepEqual([(await client.answer())?.status, (await client.answer())?.status], [200, 426]);
});

test('a refusal of core comes before the upgrade, and ends the connection', async () => {
  await using edge = await openEdge({ handle: () => Promise.reject(new Refusal(403, 'permission denied')) });
  using client = new RawClient(edge.port);
  client.send([`GET ${PATH} HTTP/1.1`, 'Host: a', ...HANDSHAKE, '']);
  assert.equal((await client.answer())?.body, '{"errors":["permission denied"]}\n');
  await client.ended();
  assert.equal(edge.front.inFlight(), 0);
});

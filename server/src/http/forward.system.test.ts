import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { EMPTY, text, utf8 } from '@holdfast/core/base/bytes';
import { certify } from '@holdfast/core/base/x509/testing/authority';
import type { Feed, Request } from '@holdfast/core/model/logical/request';
import type { HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import { skippedTime } from '../testing/system-env.ts';
import { CONNECTING_MAX } from './forward.ts';
import { NODE_PATH } from './forward-protocol.ts';
import { RETIRED_CERTIFICATE_MS_MAX } from './forwarded.ts';
import { testCertificates } from './testing/certificates.ts';
import { exchange, OK, RawClient } from './testing/edge.ts';
import { clusterMaterial, type Lead, type Node, openNode, openPair } from './testing/nodes.ts';

const material = await clusterMaterial();

/** Returns the request without its own id and the details of its connection. */
function facts({ id, remotePort, headers, ...rest }: Request): unknown {
  assert.match(id, /^[0-9a-f-]{36}$/);
  assert.ok(remotePort > 0);
  const { connection, 'content-length': length, ...others } = headers;
  return JSON.parse(JSON.stringify({ ...rest, headers: others }));
}

function json(body: string | undefined): unknown {
  return JSON.parse(body ?? '');
}

test('a request arrives at the active node as if its client had come there', async () => {
  await using pair = await openPair(material);
  const { active, standby } = pair;
  const requests: readonly (readonly [string, string, string | undefined])[] = [
    ['GET', '/v1/secret/a?version=2', undefined],
    ['LIST', '/v1/secret/a', undefined],
    ['GET', '/v1/secret/a?list=true', undefined],
    ['POST', '/v1/secret/a%2Fb', '{"a":"\u00c3\u00a9"}'],
    ['PUT', '/v1/secret/a', '{}'],
    ['DELETE', '/v1/secret/a', undefined],
    ['POST', '/v1/sys/seal', undefined],
  ];
  const headers = [
    'X-Vault-Token: s.1',
    'X-Vault-Wrap-TTL: 60',
    'X-Forwarded-For: 9.9.9.9',
    'X-Other: 1',
    'X-Other: 2',
  ];
  for (const [method, path, body] of requests) {
    const straight = await exchange(active.edge.port, method, path, { headers, body });
    const forwarded = await exchange(standby.edge.port, method, path, { headers, body });
    assert.equal(forwarded?.status, 200, `${method} ${path}`);
    assert.deepEqual(
      { ...forwarded, headers: { ...forwarded?.headers, date: '' } },
      { ...straight, headers: { ...straight?.headers, date: '' } },
    );
    const [first, second] = active.edge.requests.splice(0);
    assert.ok(first !== undefined && second !== undefined, `${method} ${path}`);
    assert.deepEqual(facts(second), facts(first));
  }
  assert.equal(standby.edge.requests.length, 0);
  const head = await fetch(`${standby.apiAddress}/v1/secret/a`, { method: 'HEAD' });
  assert.equal(head.status, 200);
  assert.equal(head.headers.get('content-length'), String(OK.body.length));
  assert.equal(await head.text(), '');
});

test('a burst of requests opens few connections at a time to a busy active node, and all are served', async (t) => {
  const burst = 3 * CONNECTING_MAX;
  await using pair = await openPair(material);
  const { port } = new URL(pair.active.clusterAddress);
  const held: Socket[] = [];
  const pass = (socket: Socket) => {
    const onward = connect(Number(port), '127.0.0.1');
    for (const end of [socket, onward]) end.on('error', () => undefined);
    socket.pipe(onward).pipe(socket);
  };
  let accept = (socket: Socket): void => void held.push(socket);
  const busy = createServer((socket) => accept(socket)).listen(0, '127.0.0.1');
  t.after(() => busy.close());
  await once(busy, 'listening');
  const clusterAddress = `https://127.0.0.1:${(busy.address() as AddressInfo).port}`;
  Object.assign(pair.active, { clusterAddress });
  const handler = pair.standby.edge.handler as { elsewhere: NonNullable<RequestHandler['elsewhere']> };
  const asked = t.mock.method(handler, 'elsewhere');
  const answers = Array.from({ length: burst }, () => exchange(pair.standby.edge.port, 'GET', '/v1/a'));
  while (asked.mock.callCount() < burst || held.length < CONNECTING_MAX) await setImmediate();
  await exchange(pair.standby.edge.port, 'GET', '/v1/sys/health');
  assert.equal(held.length, CONNECTING_MAX);
  accept = pass;
  held.forEach(pass);
  for (const answer of await Promise.all(answers)) assert.equal(answer?.status, 200);
});

test('requests in a row share one connection to the active node', async (t) => {
  await using pair = await openPair(material);
  const { standby } = pair;
  const reuse = t.mock.method(Agent.prototype, 'reuseSocket');
  for (const method of ['GET', 'DELETE', 'GET'])
    assert.equal((await exchange(standby.edge.port, method, '/v1/a'))?.status, 200);
  assert.equal(reuse.mock.callCount(), 2);
});

test('bodies that never arrive at a standby node hold a bounded number of slots on the active node', async () => {
  await using pair = await openPair(material, { active: { front: { forwardedBodiesMax: 3 } } });
  const { active, standby } = pair;
  using clients = new DisposableStack();
  const ended = Array.from({ length: 4 }, () => {
    const client = clients.use(new RawClient(standby.edge.port));
    client.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Transfer-Encoding: chunked', ''], '1\r\n{\r\n');
    return client.answer();
  });
  await Promise.race(ended);
  assert.equal(active.edge.front.inFlight(), 3);
  assert.equal((await exchange(standby.edge.port, 'POST', '/v1/a', { body: '{}' }))?.status, 200);
});

test('a request that this node serves itself is not forwarded', async () => {
  await using pair = await openPair(material);
  const { active, standby } = pair;
  assert.equal((await exchange(standby.edge.port, 'GET', '/v1/sys/health'))?.status, 200);
  assert.equal(standby.edge.requests.length, 1);
  assert.equal(active.edge.requests.length, 0);
});

test('address, certificates and rules are those of the listener that the client came to', async () => {
  using certificates = await testCertificates();
  await using pair = await openPair(material, {
    standby: {
      settings: {
        ...certificates.settings,
        tls_client_ca_file: certificates.caFile,
        tls_require_and_verify_client_cert: true,
        x_forwarded_for_authorized_addrs: '127.0.0.1',
        redact_addresses: true,
        custom_response_headers: { default: { 'X-House': ['standby'] } },
      },
    },
  });
  const { active, standby } = pair;
  using client = new RawClient(standby.edge.port, {
    ca: certificates.ca,
    cert: readFileSync(certificates.certFile),
    key: readFileSync(certificates.keyFile),
  });
  client.send(['GET /v1/secret/a HTTP/1.1', 'Host: x', 'X-Forwarded-For: 10.1.2.3', '']);
  const answer = await client.answer();
  assert.equal(answer?.status, 200);
  assert.equal(answer.headers['x-house'], 'standby');
  assert.match(answer.headers['strict-transport-security'] ?? '', /max-age/);
  const [request] = active.edge.requests;
  assert.equal(request?.remoteAddress, '10.1.2.3');
  assert.equal(request.headers['x-forwarded-for'], '10.1.2.3');
  assert.deepEqual(request.listener.redacted, ['leader_address', 'leader_cluster_address']);
  assert.match(request.clientCertificateSerial ?? '', /^\d+$/);
  assert.ok((request.clientCertificates?.length ?? 0) > 0);
});

test('the active node learns which certificates a proxy may have appended', async () => {
  await using pair = await openPair(material, {
    standby: {
      settings: {
        x_forwarded_for_authorized_addrs: '127.0.0.1',
        x_forwarded_for_client_cert_header: 'X-Cert',
      },
    },
  });
  const { active, standby } = pair;
  const value = encodeURIComponent((await certify('CN=ca', { authority: {} })).pem);
  const headers = ['X-Forwarded-For: 10.1.2.3', `X-Cert: ${value}${value},${value}`];
  await exchange(standby.edge.port, 'GET', '/v1/secret/a', { headers });
  assert.deepEqual(active.edge.requests[0]?.appendedCertificates, [2]);
});

test('a client cannot set its identity with the forwarding header', async () => {
  await using pair = await openPair(material);
  const { active, standby } = pair;
  await exchange(standby.edge.port, 'GET', '/v1/secret/a');
  const origin = JSON.stringify({
    method: 'DELETE',
    secure: true,
    address: '6.6.6.6',
    port: 1,
    forwarded: true,
    bytesMax: 0,
    statusDisabled: false,
    metricsOpen: true,
    redacted: [],
  });
  for (const node of [active, standby]) {
    await exchange(node.edge.port, 'GET', '/v1/secret/a', { headers: [`X-Holdfast-Origin: ${origin}`] });
    const request = active.edge.requests.pop();
    assert.equal(request?.operation, 'read');
    assert.equal(request.remoteAddress, '127.0.0.1');
    assert.equal(request.headers['x-holdfast-origin'], undefined);
  }
});

test('clients are redirected to the active node on request, and when forwarding is off', async () => {
  await using pair = await openPair(material);
  const { lead, active, standby } = pair;
  await using silent = await openNode(lead, material, { front: { forwards: false } });
  const asked = await exchange(standby.edge.port, 'PUT', '/v1/secret/a%20b?x=1', {
    headers: ['X-Vault-No-Request-Forwarding: true'],
    body: '{}',
  });
  const off = await exchange(silent.edge.port, 'PUT', '/v1/secret/a%20b?x=1', { body: '{}' });
  for (const answer of [asked, off]) {
    assert.equal(answer?.status, 307);
    assert.equal(answer.headers['location'], `${active.apiAddress}/v1/secret/a%20b?x=1`);
  }
  assert.equal(active.edge.requests.length, 0);
});

test('bodies and responses of any size pass, and limits are those of the listener', async () => {
  const echo = async ({ body }: Request): Promise<HttpResult> => ({
    ...OK,
    body: utf8(`${JSON.stringify(body)}\n`),
  });
  await using pair = await openPair(material, {
    active: { handle: echo },
    standby: { settings: { max_request_size: 8_000_000 } },
  });
  const { standby } = pair;
  const parts = Array.from({ length: 40 }, (_, at) => [`part${at}`, randomBytes(50_000).toString('hex')]);
  const body = JSON.stringify(Object.fromEntries(parts));
  const answer = await exchange(standby.edge.port, 'POST', '/v1/secret/a', { body });
  assert.equal(answer?.status, 200);
  assert.equal(answer.body, `${body}\n`);
  using client = new RawClient(standby.edge.port);
  const half = body.slice(0, 1_000_000);
  const rest = body.slice(1_000_000);
  client.send(['POST /v1/secret/a HTTP/1.1', 'Host: x', 'Transfer-Encoding: chunked', '']);
  for (const part of [half, rest]) client.write(`${part.length.toString(16)}\r\n${part}\r\n`);
  client.write('0\r\n\r\n');
  assert.equal((await client.answer())?.body, `${body}\n`);
  const large = `{"a":"${'x'.repeat(9_000_000)}"}`;
  const refused = await exchange(standby.edge.port, 'POST', '/v1/secret/a', { body: large });
  assert.equal(refused?.status, 413);
  const after = await exchange(standby.edge.port, 'POST', '/v1/secret/a', { body: '{"b":1}' });
  assert.equal(after?.body, '{"b":1}\n');
});

/** A node that takes a request and dies before it answers. */
async function openMortal(lead: Lead): Promise<Node> {
  const node: Node = await openNode(lead, material, {
    async handle() {
      lead.active = undefined;
      await node.cut();
      return OK;
    },
  });
  return node;
}

test('a request under way when the active node dies runs once, and its client learns what may have happened', async () => {
  const lead: Lead = { active: undefined };
  await using heir = await openNode(lead, material);
  await using standby = await openNode(lead, material);
  const cases: readonly (readonly [string, string | undefined, number, RegExp])[] = [
    ['GET', undefined, 503, /try again/],
    ['LIST', undefined, 503, /try again/],
    ['POST', '{"a":1}', 502, /may have been carried out/],
    ['DELETE', undefined, 502, /may have been carried out/],
    ['POST', `{"a":"${'x'.repeat(1_000_000)}"}`, 502, /may have been carried out/],
  ];
  for (const [method, body, status, words] of cases) {
    await using active = await openMortal(lead);
    lead.active = active;
    const answer = await exchange(standby.edge.port, method, '/v1/secret/a', { body });
    assert.equal(answer?.status, status, method);
    assert.match(String(json(answer.body)), /object/);
    assert.match(answer.body, words);
    assert.equal(active.edge.requests.length, 1);
    assert.equal(heir.edge.requests.length, 0);
  }
  lead.active = heir;
  assert.equal((await exchange(standby.edge.port, 'GET', '/v1/secret/a'))?.status, 200);
});

test('a truncated response is truncated for the client too', async () => {
  const lines: ((line: string) => void)[] = [];
  const feed: Feed = (take) => {
    lines.push(take);
    return () => undefined;
  };
  await using pair = await openPair(material, { active: { handle: async () => ({ ...OK, feed }) } });
  const { active, standby } = pair;
  const answer = await fetch(`${standby.apiAddress}/v1/sys/monitor`);
  const reader = answer.body?.getReader();
  lines[0]?.('one');
  assert.equal(text((await reader?.read())?.value ?? EMPTY), 'one\n');
  await active.cut();
  await assert.rejects(async () => reader?.read());
});

test('a request that found no connection, or a node that is not active any more, goes to the next one', async () => {
  const lead: Lead = { active: undefined };
  await using heir = await openNode(lead, material);
  await using standby = await openNode(lead, material);
  const bodies = [undefined, '{"a":1}', `{"a":"${'x'.repeat(1_000_000)}"}`];
  for (const body of bodies) {
    await using gone = await openNode(lead, material);
    lead.active = gone;
    await exchange(standby.edge.port, 'GET', '/v1/secret/warm');
    assert.equal(gone.edge.requests.length, 1);
    await gone.cut();
    const answered = exchange(standby.edge.port, 'POST', '/v1/secret/a', { body });
    setTimeout(() => {
      lead.active = heir;
    }, 100);
    assert.equal((await answered)?.status, 200);
    assert.equal(gone.edge.requests.length, 1);
    assert.equal(heir.edge.requests.length, 1);
    heir.edge.requests.splice(0);
  }
});

test('a request that waits long for the next active node leaves nothing behind on its connection', async (t) => {
  const lead: Lead = { active: undefined };
  await using heir = await openNode(lead, material);
  await using gone = await openNode(lead, material);
  await using standby = await openNode(lead, material);
  await gone.cut();
  lead.active = gone;
  const warnings: string[] = [];
  const warned = ({ message }: Error): void => void warnings.push(message);
  process.on('warning', warned);
  t.after(() => process.off('warning', warned));
  const answered = exchange(standby.edge.port, 'GET', '/v1/secret/a');
  setTimeout(() => {
    lead.active = heir;
  }, 1500);
  assert.equal((await answered)?.status, 200);
  assert.deepEqual(warnings, []);
});

test('a standby that cannot reach the cluster port of the active node sends clients to its API', async () => {
  await using pair = await openPair(material);
  const { active, standby } = pair;
  await active.cut();
  for (let turn = 0; turn < 3; turn++) {
    const answer = await exchange(standby.edge.port, 'PUT', '/v1/secret/a', { body: '{"a":1}' });
    assert.equal(answer?.status, 307);
    assert.equal(answer.headers['location'], `${active.apiAddress}/v1/secret/a`);
  }
  assert.equal(active.edge.requests.length, 0);
  const told = standby.edge.env.log.lines.filter(({ message }) => message.includes('is unreachable'));
  assert.equal(told.length, 1);
});

test('a listener that redacts addresses redirects only on request, or when forwarding is off', async () => {
  const settings = { redact_addresses: true };
  await using pair = await openPair(material, { standby: { settings } });
  const { lead, active, standby } = pair;
  await using silent = await openNode(lead, material, { settings, front: { forwards: false } });
  await active.cut();
  const write = (node: Node, ...headers: string[]) =>
    exchange(node.edge.port, 'PUT', '/v1/secret/a', { body: '{}', headers });
  const answer = await write(standby);
  assert.deepEqual([answer?.status, answer?.headers['location']], [503, undefined]);
  assert.equal((await write(standby, 'X-Vault-No-Request-Forwarding: true'))?.status, 307);
  assert.equal((await write(silent))?.status, 307);
  assert.equal(active.edge.requests.length, 0);
});

test('a node that steps down while it has a request forwards it', async () => {
  const lead: Lead = { active: undefined };
  await using heir = await openNode(lead, material);
  await using standby = await openNode(lead, material);
  const stepping = async (): Promise<HttpResult> => {
    lead.active = heir;
    return { ...OK, status: 503, misdirected: true };
  };
  await using old = await openNode(lead, material, { handle: stepping });
  for (const node of [old, standby]) {
    lead.active = old;
    const answer = await exchange(node.edge.port, 'POST', '/v1/secret/a', { body: '{"a":1}' });
    assert.equal(answer?.status, 200);
    assert.deepEqual(
      heir.edge.requests.splice(0).map(({ body }) => ({ ...body })),
      [{ a: 1 }],
    );
  }
});

test('a chroot goes with the request, and its client is never redirected', async () => {
  const settings = { chroot_namespace: '/red/app' };
  await using pair = await openPair(material, { standby: { settings } });
  const { lead, active, standby } = pair;
  const elsewhere = async () => ({ kind: 'redirect', apiAddress: active.apiAddress }) as const;
  await using cutOff = await openNode(lead, material, { settings, node: { elsewhere } });
  const options = { headers: ['X-Vault-No-Request-Forwarding: true'] };
  assert.equal((await exchange(standby.edge.port, 'GET', '/v1/secret/a', options))?.status, 200);
  assert.equal((await exchange(cutOff.edge.port, 'GET', '/v1/secret/a'))?.status, 503);
  assert.deepEqual(
    active.edge.requests.map(({ listener }) => listener.chroot),
    ['red/app/'],
  );
});

test('a standby node accepts the request of the doctor from another node, and no other request', async () => {
  const lead: Lead = { active: undefined };
  const held: { material?: typeof material } = { material };
  await using standby = await openNode(lead, material, { node: { nodeMaterial: () => held.material } });
  const named: (string | undefined)[] = [];
  await using asked = await openNode(lead, material, {
    node: {
      async elsewhere({ node, refused }) {
        if (refused) return undefined;
        named.push(node);
        return { kind: 'forward', to: standby, material, isForNode: true };
      },
    },
  });
  const send = async (path: string) => {
    await exchange(asked.edge.port, 'PUT', path, { body: '{}', headers: ['X-Holdfast-Node: b:8201'] });
    return [standby, asked].map(({ edge }) => edge.requests.splice(0).length);
  };
  assert.deepEqual(await send(NODE_PATH), [1, 0]);
  assert.deepEqual(await send('/v1/sys/seal'), [0, 1]);
  delete held.material;
  assert.deepEqual(await send(NODE_PATH), [0, 1]);
  assert.deepEqual(named, ['b:8201', undefined, 'b:8201']);
});

test('a connection outlasts its certificate only briefly, and a request then waits for the new one', async (t) => {
  const skipped = skippedTime(t);
  const lead: Lead = { active: undefined };
  const held = { active: material, standby: material };
  await using active = await openNode(lead, material, { node: { forwardedBy: () => held.active } });
  await using standby = await openNode(lead, material, {
    node: {
      async elsewhere({ refused }) {
        if (refused) held.standby = held.active;
        return { kind: 'forward', to: active, material: held.standby };
      },
    },
  });
  lead.active = active;
  const write = async () => {
    assert.equal((await exchange(standby.edge.port, 'PUT', '/v1/secret/a', { body: '{}' }))?.status, 200);
    return held.standby;
  };
  await write();
  held.active = await clusterMaterial();
  assert.equal(await write(), material);
  skipped.ms += RETIRED_CERTIFICATE_MS_MAX;
  assert.equal(await write(), held.active);
  // A standby node may also be the first to get a new one. No connection is established then.
  held.standby = await clusterMaterial();
  assert.equal(await write(), held.active);
});

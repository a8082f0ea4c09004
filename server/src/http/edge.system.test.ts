import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { EMPTY, text, utf8 } from '@holdfast/core/base/bytes';
import { slicesOf } from '@holdfast/core/base/pace';
import type { Feed, Request } from '@holdfast/core/model/logical/request';
import type { HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import { until } from '../../../tools/cluster/node.ts';
import { Budget, sharedBudget } from './budget.ts';
import { exchange, OK, openEdge, RawClient } from './testing/edge.ts';

/** A handler that holds the requests for `path` until `finish` is called. `arrived` resolves at the first of them. */
function holding(path: string) {
  const [arrival, end] = [Promise.withResolvers<void>(), Promise.withResolvers<HttpResult>()];
  const handle = async (request: Request) => {
    if (request.path !== path) return OK;
    arrival.resolve();
    return end.promise;
  };
  return { handle, arrived: arrival.promise, finish: () => end.resolve(OK) };
}

function errors(body: string | undefined): unknown {
  return JSON.parse(body ?? '').errors;
}

test('a request reaches the handler, and its response is returned unchanged', async () => {
  const answer: HttpResult = { status: 200, headers: { 'x-custom': 'a' }, body: utf8('{"a":"\u00e9"}\n') };
  await using edge = await openEdge({ handle: async () => answer });
  const got = await exchange(edge.port, 'PUT', '/v1/secret/a?x=1', {
    headers: ['X-Vault-Token: s.1'],
    body: '{"b":2}',
  });
  assert.equal(got?.status, 200);
  assert.equal(Buffer.from(got?.body ?? '', 'latin1').toString(), '{"a":"\u00e9"}\n');
  assert.equal(got?.headers['content-type'], 'application/json');
  assert.equal(got?.headers['cache-control'], 'no-store');
  assert.equal(got?.headers['x-content-type-options'], 'nosniff');
  assert.equal(got?.headers['x-custom'], 'a');
  assert.equal(got?.headers['server'], undefined);
  assert.equal(got?.headers['strict-transport-security'], undefined);
  const [request] = edge.requests;
  assert.equal(request?.path, 'secret/a');
  assert.equal(request?.token, 's.1');
  assert.equal(request?.remoteAddress, '127.0.0.1');
  assert.deepEqual({ ...request?.body }, { b: 2 });
  assert.deepEqual({ ...request?.query }, { x: ['1'] });
});

test('204 has no body and HEAD sends the head of GET', async () => {
  await using edge = await openEdge({
    handle: async (request) =>
      request.path === 'none' ? { status: 204, headers: {}, body: new Uint8Array(0) } : OK,
  });
  using client = new RawClient(edge.port);
  client.send(['HEAD /v1/a HTTP/1.1', 'Host: x', '', 'DELETE /v1/none HTTP/1.1', 'Host: x', '']);
  const text: string[] = [];
  client.socket.on('data', (chunk) => text.push(String(chunk)));
  const head = Promise.withResolvers<void>();
  client.socket.on('data', () => text.join('').includes(' 204 ') && head.resolve());
  await head.promise;
  const both = text.join('');
  assert.match(both, /^HTTP\/1\.1 200 OK\r\n[\s\S]*content-length: 12\r\n[\s\S]*?\r\n\r\nHTTP\/1\.1 204 /i);
});

test('only the API and the web interface are served', async () => {
  await using edge = await openEdge();
  for (const path of [
    '/',
    '/ui/',
    '/v1',
    '/v1/',
    '/v2/sys/health',
    '/favicon.ico',
    '/metrics',
    '/V1/sys/health',
  ]) {
    const got = await exchange(edge.port, 'GET', path);
    assert.deepEqual([got?.status, got?.body], [404, '{"errors":[]}\n'], path);
  }
  assert.equal(edge.requests.length, 0);
});

test('a bad path is refused before the handler', async () => {
  await using edge = await openEdge();
  const got = await exchange(edge.port, 'GET', '/v1/secret/..%2fsys');
  assert.deepEqual([got?.status, errors(got?.body)], [400, ['path cannot contain parent references']]);
  assert.equal(edge.requests.length, 0);
});

test('a probe of the server as a whole is answered', async () => {
  await using edge = await openEdge();
  const got = await exchange(edge.port, 'OPTIONS', '*');
  assert.deepEqual([got?.status, got?.body, edge.requests.length], [200, '', 0]);
});

test('an unclean path is redirected with its method, for every method, before the handler', async () => {
  await using edge = await openEdge();
  for (const method of ['GET', 'HEAD', 'LIST', 'PUT', 'POST', 'PATCH', 'DELETE', 'OPTIONS']) {
    const got = await exchange(edge.port, method, '/v1//secret/./data/x?version=1');
    assert.deepEqual([got?.status, got?.headers['location']], [307, '/v1/secret/data/x?version=1'], method);
  }
  assert.equal(edge.requests.length, 0);
});

test('HTTP/1.1 needs one Host header, for each method alike; HTTP/1.0 none', async () => {
  await using edge = await openEdge();
  const rows: readonly (readonly [string, readonly string[], string | undefined])[] = [
    ['GET /v1/a HTTP/1.1', [], 'missing required Host header'],
    ['LIST /v1/a HTTP/1.1', [], 'missing required Host header'],
    ['GET /ui/ HTTP/1.1', [], 'missing required Host header'],
    ['GET /v1/a HTTP/1.1', ['Host: a', 'Host: b'], 'too many Host headers'],
    ['GET /v1/a HTTP/1.1', ['Host: a'], undefined],
    ['GET /v1/a HTTP/1.0', [], undefined],
  ];
  for (const [line, headers, refusal] of rows) {
    using client = new RawClient(edge.port);
    client.send([line, ...headers], '\r\n');
    const answer = await client.answer();
    if (refusal === undefined) assert.equal(answer?.status, OK.status, line);
    else {
      assert.equal(answer?.status, 400, line);
      assert.deepEqual(JSON.parse(answer?.body ?? ''), { errors: [refusal] }, line);
      await client.ended();
    }
  }
});

test('malformed JSON is refused with 400 and the connection stays open', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  client.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Content-Length: 5', ''], '{"a":');
  const refused = await client.answer();
  assert.equal(refused?.status, 400);
  assert.match(String(errors(refused?.body)), /^failed to parse JSON input/);
  assert.equal((await client.ask('GET', '/v1/b'))?.status, 200);
});

test('a body whose declared length is too large is refused unread', async () => {
  await using edge = await openEdge({ settings: { max_request_size: 100 } });
  using client = new RawClient(edge.port);
  client.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Content-Length: 101', '']);
  const got = await client.answer();
  assert.deepEqual([got?.status, errors(got?.body)], [413, ['http: request body too large']]);
  assert.equal(got?.headers['connection'], 'close');
  await client.ended();
  assert.equal(edge.requests.length, 0);
});

test('a body that exceeds the limit while streaming is refused midway', async () => {
  await using edge = await openEdge({ settings: { max_request_size: '1kib' } });
  using client = new RawClient(edge.port);
  client.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Transfer-Encoding: chunked', '']);
  for (let i = 0; i < 20; i++) client.write(`64\r\n${'x'.repeat(100)}\r\n`);
  const got = await client.answer();
  assert.equal(got?.status, 413);
  await client.ended();
  assert.equal(edge.requests.length, 0);
});

test('a body of exactly the limit passes', async () => {
  await using edge = await openEdge({ settings: { max_request_size: 9 } });
  const body = '{"a":100}';
  assert.equal((await exchange(edge.port, 'POST', '/v1/a', { body }))?.status, 200);
  assert.equal((await exchange(edge.port, 'POST', '/v1/a', { body: `${body} ` }))?.status, 413);
});

test('a body of megabytes arrives whole, with a length or in chunks', async () => {
  await using edge = await openEdge();
  const value = randomBytes(1_600_000).toString('hex');
  const body = JSON.stringify({ value });
  assert.equal((await exchange(edge.port, 'POST', '/v1/a', { body }))?.status, 200);
  using client = new RawClient(edge.port);
  client.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Transfer-Encoding: chunked', '']);
  for (const part of [...slicesOf(body, 70_001), ''])
    client.write(`${part.length.toString(16)}\r\n${part}\r\n`);
  assert.equal((await client.answer())?.status, 200);
  assert.deepEqual(
    edge.requests.map((got) => got.body['value'] === value),
    [true, true],
  );
});

test('a refused request with Expect: 100-continue gets no 100 Continue', async () => {
  await using edge = await openEdge({ settings: { max_request_size: 10 } });
  using large = new RawClient(edge.port);
  large.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Expect: 100-continue', 'Content-Length: 11', '']);
  assert.equal((await large.answer())?.status, 413);
  using small = new RawClient(edge.port);
  small.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Expect: 100-continue', 'Content-Length: 2', '']);
  assert.equal((await small.answer())?.status, 100);
  small.write('{}');
  assert.equal((await small.answer())?.status, 200);
});

test('headers that arrive too slowly get 408', async () => {
  await using edge = await openEdge({ settings: { http_read_header_timeout: '100ms' } });
  using client = new RawClient(edge.port);
  client.write('GET /v1/a HTTP/1.1\r\nHost: x\r\nX-Slow: ');
  assert.equal((await client.answer())?.status, 408);
  await client.ended();
  assert.equal(edge.requests.length, 0);
});

test('a body that arrives too slowly is cut off', async () => {
  await using edge = await openEdge({ settings: { http_read_timeout: '200ms' } });
  using client = new RawClient(edge.port);
  client.send(['POST /v1/a HTTP/1.1', 'Host: x', 'Content-Length: 10', ''], '{');
  assert.equal((await client.answer())?.status ?? 408, 408);
  await client.ended();
  assert.equal(edge.requests.length, 0);
});

for (const [late, setting, begin, rest] of [
  ['head', 'http_read_header_timeout', 'POST /v1/a HTTP/1.1\r\nHost: x\r\n', 'Content-Length: 2\r\n\r\n{}'],
  ['body', 'http_read_timeout', 'POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{', '}'],
] as const) {
  test(`a request that got 408 is not carried out when the rest of its ${late} comes`, async () => {
    await using edge = await openEdge({ settings: { [setting]: '100ms' } });
    const client = connect({ port: edge.port, host: '127.0.0.1', allowHalfOpen: true });
    client.on('error', () => undefined).write(begin);
    assert.match(String(await once(client, 'data')), /^HTTP.1.1 408 /);
    await new Promise((sent) => client.write(rest, sent));
    assert.equal((await exchange(edge.port, 'GET', '/v1/later'))?.status, 200);
    client.destroy();
    assert.deepEqual(
      edge.requests.map(({ path }) => path),
      ['later'],
    );
  });
}

test('oversized headers are refused with 431', async () => {
  await using edge = await openEdge();
  const got = await exchange(edge.port, 'GET', '/v1/a', { headers: [`X-Big: ${'x'.repeat(70_000)}`] });
  assert.deepEqual([got?.status, errors(got?.body)], [431, ['request header fields too large']]);
  assert.equal(edge.requests.length, 0);
});

test('malformed HTTP is refused with 400 and the connection ends', async () => {
  await using edge = await openEdge();
  for (const text of [
    'hello\r\n\r\n',
    'GET /v1/a HTTP/1.1\r\n\r\n',
    'GET /v1/a HTTP/9.9\r\nHost: x\r\n\r\n',
    'GET /v1/a HTTP/1.1\r\nHost: x\r\nBad Header: y\r\n\r\n',
    'POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n',
    'POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab',
    'POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
    'POST /v1/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n',
    'GET /v1/a HTTP/1.1\r\nHost: x\r\nX: a\u0000b\r\n\r\n',
  ]) {
    using client = new RawClient(edge.port);
    client.write(text);
    assert.equal((await client.answer())?.status, 400, JSON.stringify(text));
    await client.ended();
  }
  assert.equal(edge.requests.length, 0);
});

test('pipelined requests are answered in their order', async () => {
  const slow = Promise.withResolvers<void>();
  await using edge = await openEdge({
    handle: async (request) => {
      if (request.path === 'first') await slow.promise;
      return { ...OK, body: utf8(request.path) };
    },
  });
  using client = new RawClient(edge.port);
  client.send(['first', 'second', 'third'].flatMap((name) => [`GET /v1/${name} HTTP/1.1`, 'Host: x', '']));
  slow.resolve();
  const bodies = [];
  for (let i = 0; i < 3; i++) bodies.push((await client.answer())?.body);
  assert.deepEqual(bodies, ['first', 'second', 'third']);
});

test('a full node serves only probes and operators, and a client that disconnects frees its slot', async () => {
  const { handle, arrived, finish } = holding('slow');
  await using edge = await openEdge({ front: { requestsInFlight: new Budget(sharedBudget(1)) }, handle });
  {
    using client = new RawClient(edge.port);
    client.send(['GET /v1/slow HTTP/1.1', 'Host: x', '']);
    await arrived;
    const refused = await exchange(edge.port, 'GET', '/v1/b');
    assert.equal(refused?.status, 503);
    assert.equal(refused?.headers['retry-after'], '1');
    for (const [method, path, status] of [
      ['GET', 'sys/health?standbyok=true', 200],
      ['POST', 'sys/namespaces/api-lock/lock/a', 200],
      ['POST', 'sys/leases/renew', 503],
      ['GET', 'a/sys/mounts', 503],
    ] as const)
      assert.equal((await exchange(edge.port, method, `/v1/${path}`))?.status, status, path);
  }
  finish();
  while (edge.front.inFlight() > 0) await yieldToEventLoop();
  assert.equal((await exchange(edge.port, 'GET', '/v1/b'))?.status, 200);
});

test('a connection beyond the limit evicts a silent one, then one that has long been idle', async () => {
  await using edge = await openEdge({ connectionsMax: 2 });
  using served = new RawClient(edge.port);
  assert.equal((await served.ask())?.status, 200);
  using silent = new RawClient(edge.port);
  using third = new RawClient(edge.port);
  assert.equal((await third.ask())?.status, 200);
  assert.equal(await silent.answer(), undefined);
  assert.equal((await served.ask())?.status, 200);
  using early = new RawClient(edge.port);
  assert.equal(await early.answer(), undefined, 'both others were just used');
  edge.env.clock.skip(10_000);
  using fourth = new RawClient(edge.port);
  assert.equal((await fourth.ask())?.status, 200);
  assert.equal(await third.answer(), undefined, 'it was idle for longer');
  assert.equal((await served.ask())?.status, 200);
  const told = edge.env.log.lines.filter(({ message }) => message.startsWith('too many connections'));
  assert.equal(told.length, 1);
});

test('a connection that carries a request is never ended for a new one', async () => {
  const { handle, arrived, finish } = holding('a');
  await using edge = await openEdge({ connectionsMax: 1, handle });
  using busy = new RawClient(edge.port);
  busy.send(['GET /v1/a HTTP/1.1', 'Host: x', '']);
  await arrived;
  using late = new RawClient(edge.port);
  assert.equal(await late.answer(), undefined);
  finish();
  assert.equal((await busy.answer())?.status, 200);
});

test('a request that takes too long times out with 500', async () => {
  const { handle, finish } = holding('a');
  await using edge = await openEdge({ settings: { max_request_duration: '50ms' }, handle });
  const got = await exchange(edge.port, 'GET', '/v1/a');
  assert.deepEqual([got?.status, errors(got?.body)], [500, ['context deadline exceeded']]);
  finish();
});

test('a handler that throws gives 500 without detail, and the detail goes to the log', async () => {
  await using edge = await openEdge({
    handle: async () => {
      throw new Error('disk /data is on fire');
    },
  });
  const got = await exchange(edge.port, 'GET', '/v1/a');
  assert.deepEqual([got?.status, got?.body], [500, '{"errors":["internal error"]}\n']);
  assert.match(JSON.stringify(edge.env.log.lines), /disk \/data is on fire/);
});

test('a request that comes while the server starts is answered when it has started', async () => {
  const start = Promise.withResolvers<void>();
  let vault: RequestHandler | undefined;
  await using edge = await openEdge({ front: { handler: () => vault, started: start.promise } });
  const early = exchange(edge.port, 'GET', '/v1/sys/health');
  // The request is with the server once its counter says so.
  while (edge.front.inFlight() === 0) await yieldToEventLoop();
  vault = edge.handler;
  start.resolve();
  assert.equal((await early)?.status, 200);
});

test('a request gets 503 when the server did not start, and when that takes long', async () => {
  for (const started of [Promise.resolve(), new Promise<void>(() => undefined)]) {
    await using edge = await openEdge({ front: { handler: () => undefined, started, startMsMax: 1 } });
    const got = await exchange(edge.port, 'GET', '/v1/sys/health');
    assert.deepEqual([got?.status, errors(got?.body)], [503, ['server is starting, try again']]);
    assert.equal((await exchange(edge.port, 'GET', '/v1/sys/health?sealedcode=200'))?.status, 200);
  }
});

test('during a conversion of the storage a probe finds a sealed node', async () => {
  const start = { started: new Promise<void>(() => undefined), startMsMax: 1, isConverting: () => true };
  await using edge = await openEdge({ front: { handler: () => undefined, ...start } });
  const get = (path: string) => exchange(edge.port, 'GET', `/v1/sys/${path}`);
  const live = await get('health?sealedcode=200');
  assert.equal(live?.status, 200);
  assert.partialDeepStrictEqual(JSON.parse(String(live?.body)), { initialized: true, sealed: true });
  for (const path of ['health', 'health?sealedcode=x', 'seal-status?sealedcode=200'])
    assert.equal((await get(path))?.status, 503, path);
});

test('require_request_header refuses requests without it', async () => {
  await using edge = await openEdge({ settings: { require_request_header: true } });
  const got = await exchange(edge.port, 'GET', '/v1/a');
  assert.deepEqual([got?.status, errors(got?.body)], [412, ["missing 'X-Vault-Request' header"]]);
  assert.equal(
    (await exchange(edge.port, 'GET', '/v1/a', { headers: ['X-Vault-Request: true'] }))?.status,
    200,
  );
});

test('a listener for metrics serves nothing else, and another one may hide them', async () => {
  await using only = await openEdge({ settings: { telemetry: { metrics_only: true } } });
  await using none = await openEdge({ settings: { telemetry: { disallow_metrics: true } } });
  for (const [edge, path, status] of [
    [only, '/v1/sys/metrics?format=prometheus', 200],
    [only, '/v1/sys/health', 404],
    [only, '/ui/', 404],
    [none, '/v1/sys/metrics', 404],
    [none, '/v1/sys/health', 200],
  ] as const) {
    assert.equal((await exchange(edge.port, 'GET', path))?.status, status, path);
  }
});

test('custom response headers by status override those by class, which override the default', async () => {
  await using edge = await openEdge({
    settings: {
      custom_response_headers: {
        default: { 'X-A': ['default'], 'X-B': ['default'], 'X-C': ['one', 'two'] },
        '4xx': { 'X-A': ['class'], 'X-B': ['class'] },
        '404': { 'X-A': ['exact'] },
      },
    },
  });
  const found = await exchange(edge.port, 'GET', '/v1/a');
  assert.deepEqual(
    [found?.headers['x-a'], found?.headers['x-b'], found?.headers['x-c']],
    ['default', 'default', 'one; two'],
  );
  const missing = await exchange(edge.port, 'GET', '/nothing');
  assert.deepEqual([missing?.headers['x-a'], missing?.headers['x-b']], ['exact', 'class']);
});

test("the namespace and the node's identity are returned in headers", async () => {
  await using edge = await openEdge({ front: { nodeHeaders: () => ({ 'x-vault-hostname': 'node-1' }) } });
  const got = await exchange(edge.port, 'GET', '/v1/a', { headers: ['X-Vault-Namespace: ns1/'] });
  assert.equal(got?.headers['x-vault-namespace'], 'ns1/');
  assert.equal(got?.headers['x-vault-hostname'], 'node-1');
});

test("the listener's flags are passed with each request", async () => {
  await using edge = await openEdge({
    settings: {
      disable_replication_status_endpoints: true,
      telemetry: { unauthenticated_metrics_access: true },
    },
  });
  await exchange(edge.port, 'GET', '/v1/a');
  assert.deepEqual(edge.requests[0]?.listener, {
    statusEndpointsDisabled: true,
    unauthenticatedMetrics: true,
    redacted: [],
  });
});

test('CORS: off without rules, then only for allowed origins', async () => {
  await using off = await openEdge();
  const plain = await exchange(off.port, 'GET', '/v1/a', { headers: ['Origin: https://evil.example'] });
  assert.deepEqual([plain?.status, plain?.headers['access-control-allow-origin']], [200, undefined]);
  const options = await exchange(off.port, 'OPTIONS', '/v1/a', { headers: ['Origin: https://a.example'] });
  assert.deepEqual([options?.status, errors(options?.body)], [405, []]);

  const cors = { enabled: true, allowedOrigins: ['https://a.example'], allowedHeaders: ['X-Vault-Token'] };
  await using on = await openEdge({ cors });
  const ask = (method: string, ...headers: string[]) => exchange(on.port, method, '/v1/a', { headers });
  const refused = await ask('GET', 'Origin: https://evil.example');
  assert.deepEqual([refused?.status, errors(refused?.body)], [403, ['origin not allowed']]);
  const allowed = await ask('GET', 'Origin: https://a.example');
  assert.equal(allowed?.headers['access-control-allow-origin'], 'https://a.example');
  assert.equal(allowed?.headers['vary'], 'Origin');
  assert.equal((await ask('GET'))?.headers['access-control-allow-origin'], undefined);
  const preflight = await ask('OPTIONS', 'Origin: https://a.example', 'Access-Control-Request-Method: PUT');
  assert.equal(preflight?.status, 200);
  assert.equal(preflight?.headers['access-control-allow-headers'], 'X-Vault-Token');
  assert.match(preflight?.headers['access-control-allow-methods'] ?? '', /\bLIST\b/);
  const wrong = await ask('OPTIONS', 'Origin: https://a.example', 'Access-Control-Request-Method: TRACE');
  assert.equal(wrong?.status, 405);
  assert.equal(on.requests.length, 2);
});

test('lines are streamed until the client disconnects, the lines end or the server stops', async () => {
  const takers: ((line: string) => void)[] = [];
  const ends: (() => void)[] = [];
  let stopped = 0;
  const feed: Feed = (take, end) => {
    takers.push(take);
    ends.push(end);
    return () => void stopped++;
  };
  await using edge = await openEdge({
    handle: async () => ({ status: 200, headers: {}, body: EMPTY, feed }),
  });
  const follow = async (method = 'GET') => {
    const answer = await fetch(`http://127.0.0.1:${edge.port}/v1/sys/monitor`, { method });
    assert.equal(answer.status, 200);
    return { answer, reader: answer.body?.getReader() };
  };
  const stops = (count: number) => until(`${count} feeds have stopped`, () => stopped >= count);
  const next = async ({ reader }: Awaited<ReturnType<typeof follow>>) =>
    text((await reader?.read())?.value ?? EMPTY);

  const first = await follow();
  takers[0]?.('one');
  assert.equal(await next(first), 'one\n');
  takers[0]?.('two');
  assert.equal(await next(first), 'two\n');
  await first.reader?.cancel();
  await stops(1);

  const second = await follow();
  ends[1]?.();
  assert.equal(await next(second), '');
  await stops(2);

  const third = await follow();
  edge.front.closeConnections();
  assert.equal(await next(third), '');
  await stops(3);

  assert.equal(await (await follow('HEAD')).answer.text(), '');
  assert.equal(takers.length, 3);
});

test('closing a listener ends idle connections at once and lets requests finish', async () => {
  const { handle, arrived, finish } = holding('a');
  const edge = await openEdge({ handle });
  using silent = new RawClient(edge.port);
  silent.write('GET /v1/x HT');
  using idle = new RawClient(edge.port);
  using busy = new RawClient(edge.port);
  busy.send(['GET /v1/a HTTP/1.1', 'Host: x', '']);
  await arrived;
  edge.front.closeConnections();
  const closed = edge.listener.close(60_000);
  await idle.ended();
  await silent.ended();
  finish();
  const got = await busy.answer();
  assert.equal(got?.status, 200);
  assert.equal(got?.headers['connection'], 'close');
  await closed;
  await busy.ended();
});

test('closing a listener cuts requests that do not finish in time', async () => {
  const { handle, arrived, finish } = holding('a');
  const edge = await openEdge({ handle });
  using busy = new RawClient(edge.port);
  busy.send(['GET /v1/a HTTP/1.1', 'Host: x', '']);
  await arrived;
  await edge.listener.close(1);
  assert.equal(await busy.answer(), undefined);
  finish();
});

test('a large response arrives complete, and a client that disconnects during it affects no other', async () => {
  const body = randomBytes(20 * 1024 * 1024);
  await using edge = await openEdge({ handle: async () => ({ status: 200, headers: {}, body }) });
  const get = () =>
    new Promise<IncomingMessage>((resolve, reject) => {
      request({ port: edge.port, path: '/v1/a' }, resolve).once('error', reject).end();
    });
  const left = await get();
  left.once('error', () => undefined).destroy();
  assert.ok((await buffer(await get())).equals(body));
});

test('a request beyond a limit of its listener is refused, and one at the limit passes', async () => {
  const rows = {
    max_json_depth: 3,
    max_json_string_value_length: 4,
    max_json_object_entry_count: 2,
    max_json_array_element_count: 3,
    max_json_token: 13,
    max_request_json_strings: 4,
    max_token_header_size: 5,
  };
  const request = { body: '{"a":{"b":["\\u00e9\\u00e9",1,null]},"c":1}', headers: ['X-Vault-Token: 12345'] };
  await using exact = await openEdge({ settings: rows });
  assert.equal((await exchange(exact.port, 'POST', '/v1/a', request))?.status, 200);
  for (const [name, max] of Object.entries(rows)) {
    await using edge = await openEdge({ settings: { [name]: max - 1 } });
    assert.match(
      (await exchange(edge.port, 'POST', '/v1/a', request))?.body ?? '',
      new RegExp(`exceeds ${name} `),
    );
    assert.equal(edge.requests.length, 0);
  }
});

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { continueWithList, HTTP_LISTENER, restoreMethod } from './list-method.ts';
import { testCertificates } from './testing/certificates.ts';
import { openEdge, RawClient } from './testing/edge.ts';

const head = (method: string, path: string, body = '') => [
  `${method} /v1/${path} HTTP/1.1`,
  'Host: localhost',
  ...(body === '' ? [] : [`Content-Length: ${body.length}`]),
  '',
];

test('LIST in either case is a list, on a connection that stays open', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  for (const [method, path] of [
    ['GET', 'a'],
    ['LIST', 'b'],
    ['list', 'c/'],
    ['GET', 'd'],
    ['LIST', 'e'],
  ] as const) {
    assert.equal((await client.ask(method, `/v1/${path}`))?.status, 200, `${method} ${path}`);
  }
  assert.deepEqual(
    edge.requests.map((request) => [request.operation, request.path]),
    [
      ['read', 'a'],
      ['list', 'b/'],
      ['list', 'c/'],
      ['read', 'd'],
      ['list', 'e/'],
    ],
  );
  assert.equal(edge.requests[1]?.remoteAddress, '127.0.0.1');
});

test('SCAN and GET with scan=true are recursive lists, and LIST never is', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  for (const [method, path, status] of [
    ['SCAN', 'a?scan=false', 200],
    ['GET', 'a?scan=1', 200],
    ['LIST', 'a?scan=true', 200],
    ['GET', 'a?scan=false', 200],
    ['GET', 'a?scan=true&list=true', 200],
    ['GET', 'a?scan=x', 200],
    ['BIND', 'a', 405],
  ] as const) {
    assert.equal((await client.ask(method, `/v1/${path}`))?.status, status);
  }
  assert.deepEqual(
    edge.requests.map(({ operation, query }) => `${operation} ${query['scan']}`),
    ['list true', 'list true', 'list undefined', 'read false', 'list undefined', 'read x'],
  );
});

test('RECOVER is a write, and its stand-in is no method', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  for (const method of ['RECOVER', 'LIST', 'RECOVER', 'REBIND']) {
    assert.equal((await client.ask(method))?.status, method === 'REBIND' ? 405 : 200);
  }
  assert.deepEqual(
    edge.requests.map(({ method, operation }) => `${method} ${operation}`),
    ['RECOVER update', 'LIST list', 'RECOVER update'],
  );
});

test('LIST stays LIST when the client sends again before the server has finished the response', async (t) => {
  const methods: unknown[] = [];
  let finish = (): unknown => undefined;
  const server = createServer((request, response) => {
    restoreMethod(request);
    methods.push(request.method);
    finish();
    finish = () => response.end();
    response.writeHead(200, { 'content-length': 2 }).write('{}');
  });
  server.on('clientError', (error, socket) => continueWithList(server, error, socket as Socket));
  let parsers = 0;
  server.on('connection', () => parsers++);
  const port = await listenLocally(server);
  t.after(() => server.close().closeAllConnections());
  using client = new RawClient(port);
  for (const path of ['a', 'b', 'c', 'd']) {
    await client.ask('LIST', `/v1/${path}`);
  }
  assert.deepEqual({ methods, parsers }, { methods: ['LIST', 'LIST', 'LIST', 'LIST'], parsers: 2 });
});

test('a first LIST keeps its connection when it comes before the last response counts as written', async () => {
  const methods: unknown[] = [];
  const server = createServer((request, response) => {
    restoreMethod(request);
    methods.push(request.method);
    response.end('{}');
  });
  server.on('clientError', (error, socket) => continueWithList(server, error, socket as Socket));
  const ask = (method: string) => connection.push(`${head(method, 'a').join('\r\n')}\r\n`);
  const ended = Promise.withResolvers<void>();
  let hasAsked = false;
  // Like TLS, this connection confirms a write after the client has read it.
  const connection: Duplex = new Duplex({
    read: () => undefined,
    write(_chunk, _encoding, done) {
      if (methods.length === 2) ended.resolve();
      setImmediate(() => {
        if (!hasAsked) ask('LIST');
        hasAsked = true;
        setImmediate(done);
      });
    },
  });
  Object.assign(connection, { setTimeout: () => connection }).once('close', ended.resolve);
  server.emit('connection', connection);
  ask('GET');
  await ended.promise;
  assert.deepEqual([methods, connection.destroyed], [['GET', 'LIST'], false]);
  connection.destroy();
});

test('a body that begins like a request stays a body', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  await client.ask('LIST', '/v1/first');
  const body = JSON.stringify({ a: 'LIST /v1/x' });
  const part = body.indexOf('LIST');
  client.send(head('POST', 'second', body), body.slice(0, part));
  await new Promise((resolve) => setImmediate(resolve));
  client.write(body.slice(part));
  assert.equal((await client.answer())?.status, 200);
  assert.deepEqual({ ...edge.requests[1]?.body }, { a: 'LIST /v1/x' });
});

test('the stand-in method is refused from clients', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  assert.equal((await client.ask('LINK'))?.status, 405);
  using other = new RawClient(edge.port);
  assert.equal((await other.ask('LIST'))?.status, 200);
  assert.equal((await other.ask('LINK'))?.status, 405);
});

test('other unknown methods are refused as such, and bytes that are no request as malformed', async () => {
  await using edge = await openEdge();
  for (const method of ['LISTS', 'LIS', 'BREW', 'get', 'SCANS']) {
    using client = new RawClient(edge.port);
    const answer = await client.ask(method);
    assert.deepEqual([answer?.status, answer?.body], [405, '{"errors":[]}\n'], method);
  }
  using client = new RawClient(edge.port);
  client.write('\u0016\u0003\u0001 / HTTP/1.1\r\n\r\n');
  assert.equal((await client.answer())?.status, 400);
});

test('closing the listener ends connections that sent LIST', async () => {
  const edge = await openEdge();
  using client = new RawClient(edge.port);
  await client.ask('LIST');
  await edge[Symbol.asyncDispose]();
  await client.ended();
});

test('LIST works over TLS', async () => {
  using files = await testCertificates();
  await using edge = await openEdge({ settings: files.settings });
  using client = new RawClient(edge.port, { ca: files.ca });
  for (const path of ['a', 'b']) {
    assert.equal((await client.ask('LIST', `/v1/${path}`))?.status, 200);
  }
  assert.deepEqual(
    edge.requests.map((request) => request.operation),
    ['list', 'list'],
  );
});

test("every listener that Node's HTTP server puts on a connection is known by its name", () => {
  const socket = new Duplex({ read() {} });
  createServer().emit('connection', socket);
  const names = socket.eventNames().flatMap((event) => socket.rawListeners(event).map(({ name }) => name));
  socket.destroy();
  assert.ok(names.length > 0);
  assert.deepEqual(
    names.filter((name) => !HTTP_LISTENER.test(name)),
    [],
  );
});

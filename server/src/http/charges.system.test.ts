/** What the front end charges a caller for: bodies, their values, unsent responses and pipelined requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { Charges } from '@holdfast/core/base/charge';
import { type EdgeOptions, exchange, OK, openEdge, RawClient } from './testing/edge.ts';

const MIB = 1024 * 1024;
/** Only decides how late a test notices a hang. */
const NEVER_MS = 60_000;
const VALID = 'X-Vault-Token: valid';
/** More than the kernel buffers for a client that does not read. */
const LARGE = { ...OK, body: new Uint8Array(16 * MIB) };

async function chargedEdge(bytes: number, options: EdgeOptions = {}) {
  const charges = new Charges({ monotonic: () => 0 }, bytes);
  const ownerOf = async (token: string) => (token === 'valid' ? ['app'] : undefined);
  return { ...(await openEdge({ ...options, front: { charges, ownerOf } })), memory: charges.memory };
}

async function until(condition: () => boolean): Promise<void> {
  const never = AbortSignal.timeout(NEVER_MS);
  while (!condition()) await pause(5, undefined, { signal: never });
}

function post(port: number, body: string, ...headers: string[]) {
  return exchange(port, 'POST', '/v1/a', { body, headers });
}

function beginBody(port: number, length: number, ...headers: string[]): RawClient {
  const client = new RawClient(port);
  client.send(['POST /v1/a HTTP/1.1', 'Host: x', ...headers, `Content-Length: ${length}`, ''], '{');
  return client;
}

test('callers without a valid token share one part of the memory, which returns when they leave', async () => {
  await using edge = await chargedEdge(16 * MIB);
  const body = JSON.stringify({ a: 'x'.repeat(900_000) });
  {
    using _first = beginBody(edge.port, 800_000);
    using _second = beginBody(edge.port, 800_000, 'X-Vault-Token: invented');
    await until(() => edge.memory.held() > 5 * MIB);
    const refused = await post(edge.port, body, 'X-Vault-Token: another');
    assert.deepEqual([refused?.status, refused?.headers['retry-after']], [503, '1']);
    assert.match(refused?.body ?? '', /has used its share of memory/);
    assert.equal((await post(edge.port, body, VALID))?.status, 200);
    assert.equal((await post(edge.port, '{"small":true}'))?.status, 200);
  }
  await until(() => edge.memory.held() === 0);
  assert.equal((await post(edge.port, body))?.status, 200);
  assert.equal(edge.requests.length, 3);
});

test('a body is charged for its values, also when it is chunked', async () => {
  await using edge = await chargedEdge(16 * MIB);
  const objects = `{"a":[${Array.from({ length: 20_000 }, () => '{}')}]}`;
  assert.equal((await post(edge.port, JSON.stringify({ a: 'x'.repeat(objects.length) })))?.status, 200);
  const refused = await post(edge.port, objects, VALID);
  assert.equal(refused?.status, 413);
  assert.match(refused?.body ?? '', /more than the 4 MiB of memory/);
  using chunked = new RawClient(edge.port);
  chunked.send(
    ['POST /v1/a HTTP/1.1', 'Host: x', 'Transfer-Encoding: chunked', ''],
    `${objects.length.toString(16)}\r\n${objects}\r\n0\r\n\r\n`,
  );
  assert.equal((await chunked.answer())?.status, 413);
  assert.equal(edge.requests.length, 1);
});

test('a body of a few kilobytes needs a share if it has many values', async () => {
  await using edge = await chargedEdge(MIB);
  assert.equal((await post(edge.port, `{"a":[${Array.from({ length: 2000 }, () => '{}')}]}`))?.status, 413);
  assert.equal(edge.requests.length, 0);
});

test('a request stays charged while it runs, although its client has left', async () => {
  const finish = Promise.withResolvers<typeof OK>();
  await using edge = await chargedEdge(16 * MIB, { handle: () => finish.promise });
  {
    using client = beginBody(edge.port, 100_002, VALID);
    client.write(`${' '.repeat(100_000)}}`);
    await until(() => edge.requests.length === 1);
  }
  await until(() => edge.front.inFlight() === 0);
  assert.ok(edge.memory.held(['app']) > 100_000);
  finish.resolve(OK);
  await until(() => edge.memory.held() === 0);
});

test('a response is charged until it is sent, and a pipelined request waits for that', async () => {
  await using edge = await chargedEdge(256 * MIB, {
    handle: async ({ path }) => (path === 'large' ? LARGE : OK),
  });
  using client = new RawClient(edge.port);
  client.socket.pause();
  client.write('GET /v1/large HTTP/1.1\r\nHost: x\r\n\r\nGET /v1/next HTTP/1.1\r\nHost: x\r\n\r\n');
  await until(() => edge.memory.held() > 15 * MIB);
  await exchange(edge.port, 'GET', '/v1/other');
  assert.deepEqual(
    edge.requests.map(({ path }) => path),
    ['large', 'other'],
  );
  client.socket.resume();
  await until(() => edge.requests.length === 3 && edge.memory.held() === 0);
});

test('a connection is not read while its requests wait, so a client may pipeline more than fit into its share', async () => {
  await using edge = await chargedEdge(64 * MIB);
  const count = 12_000;
  using client = new RawClient(edge.port);
  client.write('GET /v1/a HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(count));
  for (let n = 0; n < count; n++) assert.equal((await client.answer())?.status, 200);
  await until(() => edge.memory.held() === 0);
});

test('a connection whose waiting requests exceed the share is closed', async () => {
  await using edge = await chargedEdge(MIB);
  using client = new RawClient(edge.port);
  client.write('GET /v1/a HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(1000));
  await client.ended();
  await until(() => edge.memory.held() === 0 && edge.front.inFlight() === 0);
  assert.ok(edge.requests.length <= 1);
});

test('a full listener closes a connection whose client neither sends nor reads, and none that waits for the server', async () => {
  const finish = Promise.withResolvers<typeof OK>();
  await using edge = await chargedEdge(256 * MIB, {
    connectionsMax: 3,
    handle: async ({ path }) => (path === 'slow' ? finish.promise : path === 'large' ? LARGE : OK),
  });
  using waiting = new RawClient(edge.port);
  waiting.send(['GET /v1/slow HTTP/1.1', 'Host: x', '']);
  using _sending = beginBody(edge.port, 100);
  using reading = new RawClient(edge.port);
  reading.socket.pause();
  reading.send(['GET /v1/large HTTP/1.1', 'Host: x', '']);
  await until(() => edge.front.inFlight() === 3);
  using admitted = new DisposableStack();
  for (let count = 0; count < 2; await pause(100)) {
    const client = admitted.use(new RawClient(edge.port));
    if ((await client.ask()) !== undefined) count += 1;
  }
  await until(() => edge.front.inFlight() === 1);
  finish.resolve(OK);
  assert.equal((await waiting.answer())?.status, 200);
});

test('a caller that uses all connections gives way to others, however many tokens it has', async () => {
  const connectionsMax = 40;
  await using edge = await chargedEdge(256 * MIB, {
    connectionsMax,
    handle: async ({ path, charge }) => {
      charge?.identify(path.split('/'));
      return OK;
    },
  });
  using clients = new DisposableStack();
  const ask = async (client: RawClient, owner: string) => (await client.ask('GET', `/v1/${owner}`))?.status;
  const connect = async (owner: string) => {
    const client = clients.use(new RawClient(edge.port));
    return { client, status: await ask(client, owner) };
  };
  const earlier = await connect('small/a');
  for (let count = 1; count < connectionsMax; count++)
    assert.equal((await connect(`large/${count}`)).status, 200);
  const later = await connect('small/b');
  assert.equal(later.status, 200);
  for (let count = 0; count < 2 * connectionsMax; count++) await connect(`large/${count}`);
  assert.deepEqual([await ask(earlier.client, 'small/a'), await ask(later.client, 'small/b')], [200, 200]);
});

test('a full listener ends neither a slow upload nor a running request while a larger caller has connections to spare', async () => {
  const finish = Promise.withResolvers<typeof OK>();
  await using edge = await chargedEdge(256 * MIB, {
    connectionsMax: 40,
    handle: async ({ path }) => (path === 'slow' ? finish.promise : OK),
  });
  using clients = new DisposableStack();
  const running = clients.use(new RawClient(edge.port));
  running.send(['GET /v1/slow HTTP/1.1', 'Host: x', '']);
  const uploading = clients.use(beginBody(edge.port, 100_000, VALID));
  await until(() => edge.front.inFlight() === 2);
  for (let count = 0; count < 38; count++) clients.use(beginBody(edge.port, 100));
  await until(() => edge.front.inFlight() === 40);
  await pause(2100);
  assert.equal((await post(edge.port, '{}'))?.status, 200);
  finish.resolve(OK);
  uploading.socket.write(`${' '.repeat(99_998)}}`);
  assert.deepEqual([(await running.answer())?.status, (await uploading.answer())?.status], [200, 200]);
});

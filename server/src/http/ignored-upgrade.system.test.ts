import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HTTP_HEAD_BYTES_MAX, HTTP_HEADERS_MAX } from '@holdfast/core/base/limits';
import { testCertificates } from './testing/certificates.ts';
import { openEdge, RawClient } from './testing/edge.ts';

const H2C = ['Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c', 'HTTP2-Settings: AAEAAEAA'];
const head = (method: string, ...headers: string[]) => [
  `${method} /v1/a HTTP/1.1`,
  'Host: a',
  ...headers,
  '',
];

for (const isSecure of [false, true])
  test(`a client that offers h2c with each request keeps its connection, ${isSecure ? 'with' : 'without'} TLS`, async (t) => {
    const leakWarnings = t.mock.method(process, 'emitWarning');
    using files = await testCertificates();
    await using edge = await openEdge({ settings: isSecure ? files.settings : {} });
    using client = new RawClient(edge.port, isSecure ? { ca: files.ca } : undefined);
    const large = JSON.stringify({ a: 'a'.repeat(200_000) });
    for (const method of [...Array(12).fill('GET'), 'POST', ...Array(12).fill('LIST'), 'POST', 'RECOVER']) {
      const body = method === 'POST' ? large : '';
      client.send(head(method, ...H2C, `Content-Length: ${body.length}`), body);
      assert.equal((await client.answer())?.status, 200, method);
      const [request, ...others] = edge.requests.splice(0);
      assert.deepEqual([request?.method, JSON.stringify(request?.body), others], [method, body || '{}', []]);
    }
    assert.equal(leakWarnings.mock.callCount(), 0);
  });

test('what follows an ignored Upgrade gets the response that it would get alone', async () => {
  await using edge = await openEdge();
  for (const [lines, status] of [
    [head('LIST'), 200],
    [head('BREW'), 405],
    [head('GET', 'no colon'), 400],
    [head('GET', `A: ${'a'.repeat(HTTP_HEAD_BYTES_MAX)}`), 431],
    [[...head('POST', ...H2C, 'Transfer-Encoding: chunked'), '2', '{}', '0', ''], 200],
    [[...head('POST', ...H2C, 'Transfer-Encoding: chunked'), 'no length'], 400],
    [head('POST', ...H2C, 'Content-Length: 2', 'Expect: 100-continue'), 100],
  ] as const) {
    using client = new RawClient(edge.port);
    client.send(head('GET', ...H2C));
    await client.answer();
    client.send(lines);
    assert.equal((await client.answer())?.status, status);
  }
});

test('pipelined requests are served up to an Upgrade that has to wait, which ends the connection', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  client.send([...head('GET', ...H2C), ...head('GET'), ...head('GET', ...H2C)]);
  for (const expected of ['keep-alive', 'keep-alive', 'close'])
    assert.equal((await client.answer())?.headers['connection'], expected);
});

test('a body stays a body when its length follows too many headers', async () => {
  await using edge = await openEdge();
  using client = new RawClient(edge.port);
  const body = `${head('DELETE', 'Connection: close').join('\r\n')}\r\n`;
  client.send(
    head('GET', ...H2C, ...Array(HTTP_HEADERS_MAX + 100).fill('A: b'), `Content-Length: ${body.length}`),
    body,
  );
  await client.ended();
  assert.ok(edge.requests.every(({ method }) => method === 'GET'));
});

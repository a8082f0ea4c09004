import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { text } from '@holdfast/core/base/bytes';
import { HTTP_REPLY_BYTES_MAX } from '@holdfast/core/base/outside';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { nodeCrypto } from '../crypto/node-crypto.ts';
import { httpOutside } from './http.ts';
import { withoutConnections } from './testing/no-connections.ts';

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

async function serve(t: TestContext, handler: Handler): Promise<string> {
  const server = createServer(handler);
  const port = await listenLocally(server);
  t.after(() => server.closeAllConnections());
  t.after(() => void server.close());
  return `http://127.0.0.1:${port}`;
}

const never = new AbortController().signal;

test('a POST sends its headers and body, and returns status, headers and body', async (t) => {
  const base = await serve(t, async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    response.writeHead(201, { 'x-was': String(request.headers.authorization) });
    response.end(`${request.method} ${request.url} ${body}`);
  });
  const question = { method: 'POST', url: `${base}/a?b=c`, headers: { authorization: 'Bearer x' } } as const;
  const reply = await httpOutside.http({ ...question, body: '{"é":1}' }, never);
  assert.deepEqual(
    [reply.status, reply.headers['x-was'], text(reply.body)],
    [201, 'Bearer x', 'POST /a?b=c {"é":1}'],
  );
});

test('a GET follows a bounded number of redirects, and sends its token to no other server', async (t) => {
  const other = await serve(t, ({ headers }, response) => response.end(headers.authorization ?? 'other'));
  const base = await serve(t, (request, response) => {
    const location = { '/one': '/two', '/away': `${other}/x`, '/round': '/round' }[request.url ?? ''];
    if (location === undefined) response.end('here');
    else response.writeHead(302, { location }).end();
  });
  const get = (path: string, headers = {}) =>
    httpOutside.http({ method: 'GET', url: base + path, headers }, never);
  assert.equal(text((await get('/one')).body), 'here');
  assert.equal(text((await get('/away')).body), 'other');
  assert.equal(text((await get('/away', { authorization: 'Bearer x' })).body), 'other');
  const stays = { method: 'GET', url: `${base}/away`, followsNoRedirect: true } as const;
  assert.equal((await httpOutside.http(stays, never)).status, 302);
  await assert.rejects(get('/round'), /more than 10 times/);
});

test('a call names its program, and sends the user and password of its URL to that server alone', async (t) => {
  const echo: Handler = ({ headers }, response) =>
    response.end(`${headers['user-agent']} ${headers.authorization}`);
  const other = await serve(t, echo);
  const base = await serve(t, (request, response) => {
    const location = { '/near': '/keys', '/away': other }[request.url ?? ''];
    if (location === undefined) echo(request, response);
    else response.writeHead(302, { location }).end();
  });
  const get = async (login: string, path: string) =>
    text(
      (await httpOutside.http({ method: 'GET', url: base.replace('//', `//${login}@`) + path }, never)).body,
    );
  assert.match(await get('me:p%40ss', '/near'), new RegExp(`^Holdfast/\\d\\S* Basic ${btoa('me:p@ss')}$`));
  assert.match(await get('me:p%40ss', '/away'), / undefined$/);
  for (const login of ['me:ti/ger', 'me:12#tiger', 'me:t@localhost/ger', 'me:t@localhost#ger'])
    await assert.rejects(get(login, '/'), /percent-encode/);
});

test('a POST is repeated after a 307, and becomes a GET after a 302', async (t) => {
  const base = await serve(t, async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    if (request.url === '/end') response.end(`${request.method} ${body}`);
    else response.writeHead(Number(request.url?.slice(1)), { location: '/end' }).end();
  });
  const post = async (status: number) =>
    text((await httpOutside.http({ method: 'POST', url: `${base}/${status}`, body: 'x' }, never)).body);
  assert.deepEqual([await post(307), await post(302)], ['POST x', 'GET ']);
});

test('a body with a stored secret follows no redirect to another server', async (t) => {
  const other = await serve(t, (_request, response) => response.end());
  const url = await serve(t, (_request, response) => response.writeHead(307, { location: other }).end());
  await assert.rejects(
    httpOutside.http({ method: 'POST', url, body: 'x', hasSecretBody: true }, never),
    /stored secret is not sent/,
  );
});

test('a gzip response is decompressed, up to the limit of a plain one', async (t) => {
  const base = await serve(t, ({ url = '', headers }, response) => {
    const packed = gzipSync(
      url === '/large' ? Buffer.alloc(HTTP_REPLY_BYTES_MAX + 1) : `${headers['accept-encoding']}`,
    );
    response
      .writeHead(200, { 'content-encoding': 'gzip' })
      .end(url === '/cut' ? packed.subarray(0, 12) : packed);
  });
  const get = (path: string) => httpOutside.http({ method: 'GET', url: base + path }, never);
  assert.equal(text((await get('/')).body), 'gzip');
  await assert.rejects(get('/large'), /too large/);
  await assert.rejects(get('/cut'), /not valid gzip/);
});

test('an endless response is cut off, and an aborted call ends', async (t) => {
  const base = await serve(t, (request, response) => {
    if (request.url === '/large') response.end(Buffer.alloc(HTTP_REPLY_BYTES_MAX + 1));
  });
  const get = (path: string, signal = never) => httpOutside.http({ method: 'GET', url: base + path }, signal);
  await assert.rejects(get('/large'), /too large/);
  const ending = new AbortController();
  const silent = get('/silent', ending.signal);
  ending.abort();
  await assert.rejects(silent, /the request was cancelled/);
});

test('a server is verified against the given CAs and the requested name', async (t) => {
  const crypto = nodeCrypto();
  const times = { notBefore: Date.now() - 1000, notAfter: Date.now() + 600_000, curve: 'P-256' } as const;
  const authority = await crypto.createAuthority({ commonName: 'test', ...times });
  const leaf = await crypto.createLeaf(authority, {
    commonName: 'localhost',
    dnsNames: ['localhost'],
    ...times,
  });
  const pem = (kind: string, der: Uint8Array) =>
    `-----BEGIN ${kind}-----\n${Buffer.from(der).toString('base64')}\n-----END ${kind}-----\n`;
  const server = createTlsServer(
    { cert: pem('CERTIFICATE', leaf.certificate), key: pem('PRIVATE KEY', leaf.privateKey) },
    (_request, response) => response.end('hello'),
  );
  const port = await listenLocally(server);
  t.after(() => void server.close());
  const caPem = pem('CERTIFICATE', authority.certificate);
  const get = (host: string, ca: object) =>
    httpOutside.http({ method: 'GET', url: `https://${host}:${port}/`, ...ca }, never);
  assert.equal(text((await get('localhost', { caPem })).body), 'hello');
  assert.equal((await get('localhost', { caPem: pem('CERTIFICATE', leaf.certificate) })).status, 200);
  const sibling = await crypto.createLeaf(authority, {
    commonName: 'localhost',
    dnsNames: ['localhost'],
    ...times,
  });
  await assert.rejects(
    get('localhost', { caPem: pem('CERTIFICATE', sibling.certificate) }),
    /is not responding: /,
  );
  await assert.rejects(get('localhost', {}), /localhost:\d+ is not responding: /);
  await assert.rejects(get('127.0.0.1', { caPem }), /is not responding: /);
  await assert.rejects(get('127.0.0.1', { caPem, headers: { host: 'localhost' } }), /is not responding: /);
  assert.equal((await get('localhost', { caPem, headers: { host: 'other.test' } })).status, 200);
});

test('an invalid server address is refused before dialling', async (t) => {
  withoutConnections(t);
  for (const url of ['', 'file:///etc/passwd', 'issuer.test/keys', 'http://0.0.0.0/', 'http://[fe80::1]/']) {
    await assert.rejects(httpOutside.http({ method: 'GET', url }, never), /not a URL|link-local/, url);
  }
});

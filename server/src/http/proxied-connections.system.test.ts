import assert from 'node:assert/strict';
import { request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { testCertificates } from './testing/certificates.ts';
import { type Edge, listenerConfig, openEdge, RawClient } from './testing/edge.ts';

const LINE = 'PROXY TCP4 198.51.100.1 10.0.0.1 50010 8200\r\n';
const BINARY = Buffer.from('0d0a0d0a000d0a515549540a2111000cc63364010a000001c35a2008', 'hex');
const ALWAYS = { proxy_protocol_behavior: 'use_always' };
/** Authorizes no address of this machine. */
const ELSEWHERE = { proxy_protocol_authorized_addrs: '192.0.2.0/24' };

type Ask = { readonly method?: string; readonly ca?: string | undefined; readonly body?: string };

/** Sends `header`, then a request. Gives its status, or that the connection was cut. */
function ask(port: number, header: string | Buffer, { method = 'GET', ca, body }: Ask = {}) {
  const open = (): Socket => {
    const socket = connect(port, '127.0.0.1');
    if (header.length > 0) socket.write(header);
    return ca === undefined ? socket : connectTls({ socket, ca, servername: 'localhost' });
  };
  return new Promise<number | string | undefined>((resolve) => {
    const asked = request({ host: 'localhost', path: '/v1/a', method, createConnection: open });
    asked.once('response', (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    asked.once('error', () => resolve('cut'));
    asked.end(body);
  });
}

function clientOf({ requests }: Edge): string {
  const last = requests.at(-1);
  return `${last?.remoteAddress} ${last?.remotePort}`;
}

test('the client of a proxied connection is the one that its header names, with TLS and without', async () => {
  using files = await testCertificates();
  for (const [settings, ca] of [
    [{}, undefined],
    [files.settings, files.ca],
  ] as const) {
    await using edge = await openEdge({ settings: { ...settings, ...ALWAYS } });
    for (const header of [LINE, BINARY]) {
      for (const asked of [
        {},
        { method: 'LIST' },
        { method: 'PUT', body: `{"a":"${'b'.repeat(100_000)}"}` },
      ]) {
        assert.equal(await ask(edge.port, header, { ca, ...asked }), 200);
        assert.equal(clientOf(edge), '198.51.100.1 50010');
      }
    }
    assert.equal(await ask(edge.port, '', { ca }), 200);
    assert.match(clientOf(edge), /^127\.0\.0\.1 /, 'a client without a proxy is itself');
    assert.equal(await ask(edge.port, 'PROXY UNKNOWN\r\n', { ca }), 200);
    assert.match(clientOf(edge), /^127\.0\.0\.1 /, 'so is a proxy that speaks for itself');
  }
});

test('only authorized proxies are trusted; others are direct clients, or refused', async () => {
  const allow = { proxy_protocol_behavior: 'allow_authorized' };
  const deny = { proxy_protocol_behavior: 'deny_unauthorized' };
  const here = { proxy_protocol_authorized_addrs: ['192.0.2.1', '127.0.0.1'] };
  for (const behavior of [allow, deny]) {
    await using edge = await openEdge({ settings: { ...behavior, ...here } });
    assert.equal(await ask(edge.port, LINE), 200);
    assert.equal(clientOf(edge), '198.51.100.1 50010');
  }
  await using lenient = await openEdge({ settings: { ...allow, ...ELSEWHERE } });
  assert.equal(await ask(lenient.port, LINE), 200);
  assert.match(clientOf(lenient), /^127\.0\.0\.1 /);

  await using strict = await openEdge({ settings: { ...deny, ...ELSEWHERE } });
  assert.equal(await ask(strict.port, LINE), 'cut');
  assert.equal(await ask(strict.port, ''), 'cut');
  assert.equal(strict.requests.length, 0);
  const told = strict.env.log.lines.filter(({ level }) => level === 'warn');
  assert.equal(told.length, 1, 'a balancer that tries again and again is told of once');
});

test('a listener without proxy settings accepts no header, until a reload adds them', async () => {
  await using edge = await openEdge();
  assert.equal(await ask(edge.port, LINE), 400);
  edge.listener.reload(listenerConfig(ALWAYS));
  assert.equal(await ask(edge.port, LINE), 200);
  assert.equal(clientOf(edge), '198.51.100.1 50010');
});

test('a header may come in pieces; a malformed one, or half of one, ends its connection and no other', async () => {
  await using edge = await openEdge({ settings: ALWAYS });
  using slow = new RawClient(edge.port);
  using half = new RawClient(edge.port);
  half.write(LINE.slice(0, 20));
  for (const piece of LINE.match(/.{1,9}\r?\n?/g) ?? []) {
    slow.write(piece);
    assert.equal(await ask(edge.port, 'PROXY TCP4 nobody\r\n'), 'cut');
  }
  assert.equal((await slow.ask())?.status, 200);
  assert.equal(clientOf(edge), '198.51.100.1 50010');
  half.socket.end();
  await half.ended();
});

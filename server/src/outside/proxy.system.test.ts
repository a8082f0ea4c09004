import assert from 'node:assert/strict';
import dns from 'node:dns';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import { text } from '@holdfast/core/base/bytes';
import { until } from '../../../tools/cluster/node.ts';
import { networkProber } from '../cluster/prober.ts';
import { httpOutside } from './http.ts';
import { proxyFor } from './proxy.ts';
import { certificateFor, httpProxy, listening, socksProxy, withVariables } from './testing/proxies.ts';

const never = new AbortController().signal;
const tls = await certificateFor('issuer.test', 'localhost');
const echo: RequestListener = ({ headers }, response) => response.end(JSON.stringify({ host: headers.host }));
const get = async (url: string, signal = never) =>
  JSON.parse(text((await httpOutside.http({ method: 'GET', url, caPem: tls.ca }, signal)).body)).host;
const ONLY = { NO_PROXY: 'other.test' };

test("NO_PROXY has Go's meaning, and loopback needs no entry", () => {
  for (const [entries, direct, proxied] of [
    ['', ['localhost:8200', '127.0.0.1', '127.8.9.1', '[::1]'], ['a.test', 'a.localhost', '10.0.0.1']],
    ['*', ['a.test', '10.0.0.1'], []],
    ['10.0.0.0/8, fd00::/8', ['10.9.8.7:8200', '[fd00::1]', '[::ffff:10.0.0.1]'], ['11.0.0.1', '[fe00::1]']],
    ['Example.COM', ['example.com', 'a.b.example.com:1'], ['badexample.com', 'example.com.test']],
    ['.example.com,*.example.org', ['a.example.com', 'a.example.org'], ['example.com', 'example.org']],
    ['example.com:443,10.0.0.1:8200', ['a.example.com', '10.0.0.1:8200'], ['example.com:8200', '10.0.0.1']],
    ['fd00::1,[fd00::2]:8200', ['[fd00:0::1]:1', '[fd00::2]:8200'], ['[fd00::2]']],
    ['bücher.test', ['xn--bcher-kva.test'], []],
    [',:443,.,10.0.0.0/33,0.1,a.test b.test,/8', [], ['10.0.0.1', 'a.test']],
  ] as const) {
    const env = { HTTPS_PROXY: 'proxy.test:3128', no_proxy: entries };
    const isProxied = (host: string) => proxyFor(new URL(`https://${host}`), env) !== undefined;
    assert.deepEqual([...direct, ...proxied].filter(isProxied), proxied, entries);
  }
});

test('each scheme has its variable, and a malformed proxy is refused without its password', () => {
  const proxy = (url: string, env: Record<string, string>) => proxyFor(new URL(url), env)?.href;
  assert.equal(
    proxy('https://a.test', { HTTPS_PROXY: 'p.test:3128', https_proxy: 'q.test' }),
    'http://p.test:3128/',
  );
  assert.equal(proxy('http://a.test', { HTTP_PROXY: '', http_proxy: 'u:p@q.test' }), 'http://u:p@q.test/');
  assert.equal(proxy('https://a.test', { HTTP_PROXY: 'p.test' }), undefined);
  for (const HTTPS_PROXY of ['ftp://u:tiger@p.test', 'http://u:tiger#1@p.test', 'u:a@tiger/1@p.test']) {
    assert.throws(
      () => proxy('https://a.test', { HTTPS_PROXY }),
      /^(?!.*tiger).*invalid proxy address in HTTPS_PROXY/,
    );
  }
});

for (const scheme of ['', 'https://', 'socks5://']) {
  test(`calls go through a proxy at ${scheme}user:password@host:port`, async (t) => {
    const proxy = await (scheme === 'socks5://'
      ? socksProxy(t)
      : httpProxy(t, scheme === '' ? undefined : tls));
    const address = `${scheme}me:p%40ss@${proxy.address}`;
    withVariables(t, {
      ...ONLY,
      HTTPS_PROXY: address,
      HTTP_PROXY: scheme === 'https://' ? `me:p%40ss@${(await httpProxy(t)).address}` : address,
    });
    const secure = `issuer.test:${await listening(t, createTlsServer(tls, echo))}`;
    const plain = `issuer.test:${await listening(t, createServer(echo))}`;
    assert.deepEqual([await get(`https://${secure}/`), await get(`http://${plain}/a`)], [secure, plain]);
    const seen = {
      '': [`CONNECT ${secure}`, `GET http://${plain}/a`],
      'https://': [`CONNECT ${secure}`],
      'socks5://': [`SOCKS ${secure}`, `SOCKS ${plain}`],
    }[scheme];
    assert.deepEqual(
      proxy.seen,
      seen?.map((line) => `${line} me:p@ss`),
    );
    await assert.rejects(get(`https://${secure.replace('issuer', 'stranger')}/`), /altnames/);
  });
}

test('a proxy that refuses, is silent or is not trusted fails the call', async (t) => {
  const proxy = await httpProxy(t);
  withVariables(t, { ...ONLY, HTTPS_PROXY: proxy.address });
  await assert.rejects(get('https://issuer.test:407'), /proxyconnect .* 407 Proxy Authentication Required/);
  const ending = new AbortController();
  const silent = get('https://issuer.test:408', ending.signal);
  await until('the proxy is asked', async () => proxy.seen.length === 2);
  ending.abort();
  await assert.rejects(silent, /the request was cancelled/);
  const stranger = await httpProxy(t, await certificateFor('localhost'));
  process.env['HTTPS_PROXY'] = `https://${stranger.address}`;
  await assert.rejects(get('https://issuer.test:407'), /proxyconnect .*(certificate|signature)/);
  assert.deepEqual(stranger.seen, []);
});

test("the calls to a primary's API take no proxy", async (t) => {
  const proxy = await httpProxy(t);
  withVariables(t, { ...ONLY, HTTP_PROXY: proxy.address });
  const port = await listening(t, createServer(echo));
  // A loopback address needs no proxy anyway, so the primary gets a name that resolves to one.
  const lookup = t.mock.method(
    dns,
    'lookup',
    (_host: string, _options: unknown, done: (...found: unknown[]) => void) =>
      done(null, [{ address: '127.0.0.1', family: 4 }]),
  );
  syncBuiltinESMExports();
  t.after(() => {
    lookup.mock.restore();
    syncBuiltinESMExports();
  });
  const host = `primary.test:${port}`;
  assert.notEqual(proxyFor(new URL(`http://${host}`), process.env), undefined);
  const none = { caFile: '', caPath: '', caCert: '', clientCertPem: '', clientKeyPem: '' };
  const reply = await networkProber().read({ ...none, apiAddress: `http://${host}` }, 'sys/health');
  assert.partialDeepStrictEqual(reply, { status: 200, body: { host } });
  assert.deepEqual(proxy.seen, []);
});

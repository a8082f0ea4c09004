import assert from 'node:assert/strict';
import { createServer } from 'node:https';
import { type TestContext, test } from 'node:test';
import { createScope } from '@holdfast/core/base/scope';
import { cachedTlsOptions } from './keep-alive.ts';
import { keptService } from './testing/kept-service.ts';
import { certificateFor, httpProxy, listening, withVariables } from './testing/proxies.ts';

const { ca, cert, key } = await certificateFor('api.test');
const tls = { ca, serverName: 'api.test' };

async function service(t: TestContext) {
  const server = createServer({ cert, key });
  return keptService(t, server, { url: new URL(`https://127.0.0.1:${await listening(t, server)}`), tls });
}

test('a connection is reused only by its owner, with the same trust and client certificate', async (t) => {
  const { ask, keeper } = await service(t);
  const routes = [
    {},
    { keeper: { ...keeper, owner: ['b'] } },
    { keeper: { ...keeper, until: createScope(keeper.until).signal } },
    { tls: { ...tls, cert, key } },
    { tls: { ...tls, skipVerify: true } },
  ];
  for (const [at, route] of [...routes.entries(), ...routes.entries()]) assert.equal(await ask(route), at);
  await assert.rejects(ask({ tls: { ...tls, ca: '' } }), /certificate/);
  await assert.rejects(ask({ tls: { ...tls, serverName: 'other.test' } }), /altnames/);
});

test('a tunnel is reused only for its proxy and login', async (t) => {
  const { ask, url } = await service(t);
  const proxy = await httpProxy(t);
  withVariables(t, { HTTPS_PROXY: proxy.address, NO_PROXY: 'other.test' });
  const named = { url: new URL(`https://api.test:${url.port}`) };
  assert.deepEqual([await ask(named), await ask(named)], [0, 0]);
  process.env['HTTPS_PROXY'] = `http://user:password@${proxy.address}`;
  assert.equal(await ask(named), 1);
});

test('a TLS context is kept until its owner ends', async () => {
  const role = createScope();
  const context = async () =>
    (await cachedTlsOptions(tls, { owner: ['a'], until: role.signal })).secureContext;
  assert.equal(await context(), await context());
  await role.end();
  assert.notEqual(await context(), await context());
});

test('idle connections do not keep the process alive', async (t) => {
  const { askTogether, sockets } = await service(t);
  const held = () => process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length;
  const before = held();
  await askTogether(2);
  for (const socket of sockets) socket.unref();
  assert.ok(held() <= before && sockets.every(({ closed }) => !closed));
});

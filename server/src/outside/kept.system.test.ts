import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { text } from '@holdfast/core/base/bytes';
import { createScope } from '@holdfast/core/base/scope';
import { type Exchange, exchange } from './exchange.ts';
import { AGE_MS_MAX, IDLE_MAX, IDLE_MS_MAX, keptTlsOptions, SILENT_MS_MAX } from './kept.ts';
import { Faults } from './testing/faults.ts';
import { certificateFor, httpProxy, listening, withVariables } from './testing/proxies.ts';

const { ca, cert, key } = await certificateFor('api.test');
const tls = { ca, serverName: 'api.test' };

/** It responds with the number of the connection, once `together` requests have arrived. */
async function service(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const state = { together: 1, now: 0 };
  t.mock.method(performance, 'now', () => state.now);
  const [faults, role] = [new Faults(), createScope()];
  t.after(() => role.end());
  const sockets: Socket[] = [];
  const waiting: ServerResponse[] = [];
  const respond = () => {
    for (const one of waiting.splice(0)) one.end(String(sockets.indexOf(one.req.socket)));
  };
  const server = createServer(
    { cert, key, keepAliveTimeout: 0 },
    faults.http((_, response) => waiting.push(response) >= state.together && respond()),
  ).on('secureConnection', (socket) => sockets.push(socket));
  const url = new URL(`https://127.0.0.1:${await listening(t, server)}`);
  const keeper = { owner: ['a'], until: role.signal };
  const question = { method: 'POST', url, headers: {}, tls, keeper, isRepeatable: true, replyBytesMax: 99 };
  const ask = async (more: Partial<Exchange> = {}, signal?: AbortSignal) => {
    const { status, body } = await exchange({ ...question, ...more }, signal);
    await turn();
    return status === 200 ? Number(text(body)) : status;
  };
  const askTogether = async (count: number) => {
    state.together = count;
    await Promise.all(Array.from({ length: count }, () => ask()));
    state.together = 1;
  };
  const closed = (at: number) =>
    new Promise((done) => (sockets[at]?.closed ? done(at) : sockets[at]?.on('close', done)));
  const arrived = () => once(server, 'request');
  return { state, faults, role, sockets, url, keeper, ask, askTogether, respond, closed, arrived };
}

test('a connection is reused only by its keeper, with the same trust and client certificate', async (t) => {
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

test('requests that must not share a connection neither take nor leave one', async (t) => {
  const { ask } = await service(t);
  await ask();
  const apart: readonly Partial<Exchange>[] = [
    { isRepeatable: false },
    { keeper: undefined },
    { isConfigured: true },
    { method: 'GET', body: 'x' },
    { headers: { 'Content-Length': '5' } },
    { headers: { 'transfer-encoding': 'chunked' } },
  ];
  for (const [at, one] of apart.entries()) assert.deepEqual([await ask(one), await ask()], [at + 1, 0]);
});

test('after a stale connection, a request is repeated once on a new one', async (t) => {
  const { ask, askTogether, faults, sockets } = await service(t);
  for (const fault of ['reset', { status: 408 }] as const) {
    await askTogether(2);
    const next = sockets.length;
    faults.plan([fault]);
    assert.deepEqual([await ask(), faults.seen], [next, 2]);
  }
  for (const isRepeatable of [false, true]) {
    faults.plan([], 'reset');
    await assert.rejects(ask({ isRepeatable }), /is not responding/);
    assert.equal(faults.seen, isRepeatable ? 2 : 1);
  }
});

test('a silent connection is replaced, and a slow server gets later requests once', async (t) => {
  const { ask, faults, arrived, closed, state, respond } = await service(t);
  await ask();
  faults.plan(['hang']);
  state.together = 2;
  const reply = ask();
  for (let attempt = 0; attempt < 2; attempt++) {
    await arrived();
    t.mock.timers.tick(SILENT_MS_MAX);
  }
  respond();
  assert.deepEqual([await reply, faults.seen], [1, 2]);
  await Promise.all([closed(0), closed(1)]);
});

test('a cancelled request, a server error and an unread response end their connection', async (t) => {
  const { ask, faults, arrived } = await service(t);
  await ask();
  faults.plan(['hang', 'pass', 'fail', 'pass', { status: 200, body: 'x'.repeat(1 << 20) }]);
  const stop = new AbortController();
  void arrived().then(() => stop.abort());
  await assert.rejects(ask({}, stop.signal), /cancelled/);
  assert.deepEqual([await ask(), await ask(), await ask()], [1, 503, 2]);
  await assert.rejects(ask(), /too large/);
  assert.equal(await ask(), 3);
});

test('a connection ends when it is idle or old, and with its keeper', async (t) => {
  const { ask, askTogether, closed, state, role } = await service(t);
  await ask();
  t.mock.timers.tick(IDLE_MS_MAX);
  await closed(0);
  await ask();
  state.now += AGE_MS_MAX;
  await ask();
  await closed(1);
  await askTogether(2);
  await Promise.all([ask(), role.end(), closed(2), closed(3)]);
  assert.deepEqual([await ask(), await ask()], [4, 5]);
});

test('a tenant keeps at most its share, and idle connections do not keep the process alive', async (t) => {
  const { ask, askTogether, sockets, keeper } = await service(t);
  const held = () => process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length;
  const before = held();
  const share = Math.ceil(IDLE_MAX / 2);
  await askTogether(share);
  for (const socket of sockets) socket.unref();
  assert.ok(held() <= before);
  await askTogether(share + 1);
  await askTogether(share + 1);
  assert.equal(sockets.length, share + 2);
  const other = { keeper: { ...keeper, owner: ['b'] } };
  assert.equal(await ask(other), await ask(other));
});

test('a TLS context is kept until its keeper ends', async () => {
  const role = createScope();
  const context = async () => (await keptTlsOptions(tls, { owner: ['a'], until: role.signal })).secureContext;
  assert.equal(await context(), await context());
  await role.end();
  assert.notEqual(await context(), await context());
});

test('a request with an invalid header leaves no connection behind', async (t) => {
  const { ask, closed, role } = await service(t);
  await ask();
  await assert.rejects(ask({ headers: { authorization: 'Bearer pasted\n' } }), /Invalid character/);
  await role.end();
  await closed(0);
});

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import { dialInMemory } from '../testing/memory-sockets.ts';
import type { Exchange } from './exchange.ts';
import { AGE_MS_MAX, IDLE_MAX, IDLE_MS_MAX, SILENT_MS_MAX } from './keep-alive.ts';
import { keptService } from './testing/kept-service.ts';

function service(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const clock = { now: 0 };
  t.mock.method(performance, 'now', () => clock.now);
  const server = createServer();
  dialInMemory(t, server);
  return { ...keptService(t, server, { url: new URL('http://127.0.0.1') }), clock };
}

test('requests that must not share a connection neither take nor leave one', async (t) => {
  const { ask } = service(t);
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
  const { ask, askTogether, faults, sockets } = service(t);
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
  const { ask, faults, arrived, closed, state, respond } = service(t);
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
  const { ask, faults, arrived } = service(t);
  await ask();
  faults.plan(['hang', 'pass', 'fail', 'pass', { status: 200, body: 'x'.repeat(1 << 20) }]);
  const stop = new AbortController();
  void arrived().then(() => stop.abort());
  await assert.rejects(ask({}, stop.signal), /cancelled/);
  assert.deepEqual([await ask(), await ask(), await ask()], [1, 503, 2]);
  await assert.rejects(ask(), /too large/);
  assert.equal(await ask(), 3);
});

test('a connection ends when it is idle or old, and with its owner', async (t) => {
  const { ask, askTogether, closed, clock, role } = service(t);
  await ask();
  t.mock.timers.tick(IDLE_MS_MAX);
  await closed(0);
  await ask();
  clock.now += AGE_MS_MAX;
  await ask();
  await closed(1);
  await askTogether(2);
  await Promise.all([ask(), role.end(), closed(2), closed(3)]);
  assert.deepEqual([await ask(), await ask()], [4, 5]);
});

test('a tenant keeps at most its share', async (t) => {
  const { ask, askTogether, sockets, keeper } = service(t);
  const share = Math.ceil(IDLE_MAX / 2);
  await askTogether(share);
  await askTogether(share + 1);
  await askTogether(share + 1);
  assert.equal(sockets.length, share + 2);
  const other = { keeper: { ...keeper, owner: ['b'] } };
  assert.equal(await ask(other), await ask(other));
});

test('a request with an invalid header leaves no connection behind', async (t) => {
  const { ask, closed, role } = service(t);
  await ask();
  await assert.rejects(ask({ headers: { authorization: 'Bearer pasted\n' } }), /Invalid character/);
  await role.end();
  await closed(0);
});

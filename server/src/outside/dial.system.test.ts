import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import dns from 'node:dns';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { until } from '../../../tools/cluster/node.ts';
import { dial, dialTls, isTransientNetworkError, racingLookup } from './dial.ts';
import { listening } from './testing/proxies.ts';

const [NEAR, FAR, CLOSED] = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];

const BLOCKED_LISTENER = `
const { parentPort, workerData: { host, port, gate } } = require('node:worker_threads');
require('node:net').createServer((socket) => socket.on('error', () => {})).listen({ host, port, backlog: 1 }, () => {
  parentPort.postMessage('listening');
  Atomics.wait(gate, 0, 0);
});`;

/** NEAR accepts at once. FAR has a full backlog, so the kernel answers no connection to it until `release`. */
async function hosts(t: TestContext) {
  const port = await listening(t, createServer());
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const far = new Worker(BLOCKED_LISTENER, { eval: true, workerData: { host: FAR, port, gate } });
  await once(far, 'message');
  const backlog = [await dial({ host: FAR, port }), await dial({ host: FAR, port })];
  const sockets: Socket[] = [];
  const note = (opened: unknown) => void sockets.push((opened as { socket: Socket }).socket);
  subscribe('net.client.socket', note);
  t.after(async () => {
    unsubscribe('net.client.socket', note);
    for (const socket of [...backlog, ...sockets]) socket.destroy();
    await far.terminate();
  });
  return {
    port,
    sockets,
    at: (...addresses: string[]) => ({ host: 'two.test', port, resolve: async () => addresses }),
    release: () => Atomics.store(gate, 0, 1) && Atomics.notify(gate, 0),
  };
}

test('a slow first address is not abandoned for a second one that fails', async (t) => {
  const { at, sockets, release } = await hosts(t);
  const dialled = dial(at(FAR, CLOSED));
  await until('the second attempt has failed', async () => sockets[1]?.destroyed === true);
  release();
  assert.equal((await dialled).remoteAddress, FAR);
});

test('a silent address loses to the next, also for a pool, and concurrent lookups are one', async (t) => {
  const { port, sockets } = await hosts(t);
  const found = [FAR, CLOSED, NEAR].map((address) => ({ address }));
  const lookup = t.mock.method(dns, 'lookup', (_host: string, _options: unknown, done: () => void) =>
    setImmediate<unknown[]>(done, null, found),
  );
  const pooled = connect({ host: 'two.test', port, lookup: racingLookup(port, {}) });
  await Promise.all([dial({ host: 'two.test', port }), once(pooled, 'connect')]);
  const open = sockets.filter(({ destroyed }) => !destroyed).map(({ remoteAddress }) => remoteAddress);
  assert.deepEqual([open, lookup.mock.callCount()], [[NEAR, NEAR], 1]);
});

test('a failure names each address, and a deadline or a signal leaves no socket open', async (t) => {
  const { at, port, sockets } = await hosts(t);
  await assert.rejects(dial(at(CLOSED, '127.0.0.4')), {
    code: 'ECONNREFUSED',
    message: `connect ECONNREFUSED ${CLOSED}:${port}; connect ECONNREFUSED 127.0.0.4:${port}`,
  });
  await assert.rejects(dial(at(FAR), { msMax: 20 }), isTransientNetworkError);
  await assert.rejects(dialTls(at(NEAR), { ca: [] }, { msMax: 20 }), { message: 'timed out' });
  for (const signal of [AbortSignal.abort(), AbortSignal.timeout(20)])
    await assert.rejects(dial(at(FAR), { signal }), { code: 'ABORT_ERR' });
  const silentResolver = { ...at(), resolve: () => new Promise<never>(() => undefined) };
  await assert.rejects(dial(silentResolver, { msMax: 20 }), { code: 'ETIMEDOUT' });
  assert.ok(sockets.every(({ destroyed }) => destroyed));
});

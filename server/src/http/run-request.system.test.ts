import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RequestHandler } from '@holdfast/core/requests/kernel/answer';
import { skippedTime } from '../testing/system-env.ts';
import type { ForwardDestination, Forwarder, Outgoing } from './forward.ts';
import { redirect, runRequest } from './run-request.ts';

test('a read that a standby node declines after a long wait still goes to the active node', async (t) => {
  const skipped = skippedTime(t);
  const apiAddress = 'https://active.test:8200';
  const elsewhere: RequestHandler['elsewhere'] = async ({ declined }) =>
    declined ? { kind: 'redirect', apiAddress } : undefined;
  const answer = await runRequest({
    handler: { elsewhere } as RequestHandler,
    forwarder: { multiplier: 1 } as Forwarder,
    head: { method: 'GET', path: 'kv/a', noForwarding: true },
    url: '/v1/kv/a',
    hidesAddresses: true,
    here: async () => {
      skipped.ms += 6000;
      return { status: 503, headers: {}, body: new Uint8Array(0), misdirected: true };
    },
    outgoing: () => assert.fail('it is redirected'),
  });
  assert.deepEqual(answer, redirect(apiAddress, '/v1/kv/a'));
});

test('a request outlasts the longer lease of a dead node under a performance_multiplier', async (t) => {
  const skipped = skippedTime(t);
  const to = { apiAddress: 'https://dead.test:8200', clusterAddress: 'https://dead.test:8201' };
  const served = { status: 200, headers: {}, body: new Uint8Array(0) };
  const send = async () => {
    skipped.ms += 7000;
    return undefined;
  };
  const answer = await runRequest({
    handler: {
      handle: async () => served,
      elsewhere: async () =>
        skipped.ms < 12_500 ? ({ kind: 'forward', to } as ForwardDestination) : undefined,
    },
    forwarder: { multiplier: 5, send, isCutOff: () => false },
    head: { method: 'GET', path: 'kv/a', noForwarding: false },
    url: '/v1/kv/a',
    hidesAddresses: true,
    here: async () => served,
    outgoing: async () => ({}) as Outgoing,
  });
  assert.equal(answer, served);
});

test('a listener that redacts addresses answers 503 when forwarding fails, however it fails', async (t) => {
  const skipped = skippedTime(t);
  const to = { apiAddress: 'https://dead.test:8200', clusterAddress: 'https://dead.test:8201' };
  const send = async () => {
    skipped.ms += 7000;
    return undefined;
  };
  for (const isCutOff of [true, false]) {
    const run = (hidesAddresses: boolean) =>
      runRequest({
        handler: {
          handle: () => assert.fail('it is a standby node'),
          elsewhere: async () => ({ kind: 'forward', to }) as ForwardDestination,
        },
        forwarder: { multiplier: 1, send, isCutOff: () => isCutOff },
        head: { method: 'PUT', path: 'kv/a', noForwarding: false },
        url: '/v1/kv/a',
        hidesAddresses,
        here: () => assert.fail('it is a standby node'),
        outgoing: async () => ({}) as Outgoing,
      });
    await assert.rejects(run(true), { status: 503, message: /did not run/ });
    assert.deepEqual(await run(false), redirect(to.apiAddress, '/v1/kv/a'));
  }
});

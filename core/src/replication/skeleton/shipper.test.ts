import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../base/scope.ts';
import { open, write } from '../../storage/ledger/testing/world.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import { type Feed, Shipper } from './shipper.ts';

test('a secondary can acknowledge only what was sent to it, and cannot take that back', async () => {
  const { ledger, env } = await open();
  await write(ledger, { 'shared/a': '1' });
  const start = ledger.head().index;
  await write(ledger, { 'shared/a': '2' });
  const sent = Promise.withResolvers<void>();
  const scope = createScope();
  const feed: Feed<undefined> = {
    lastIndex: () => ledger.head().index,
    advanced: (index, signal) => ledger.advanced(index, signal),
    batchOf: (_, index) => ({ frame: undefined, index }),
    send: async () => sent.resolve(),
  };
  const shipper = new Shipper(env, ledger, feed, scope.signal);
  assert.throws(() => shipper.acknowledge(0), MalformedFrame);
  shipper.startAfter(start);
  shipper.acknowledge(start);
  assert.throws(() => shipper.acknowledge(start + 1), MalformedFrame);
  scope.run(() => shipper.stream(), sent.reject);
  await sent.promise;
  assert.equal(shipper.acknowledged, start);
  shipper.acknowledge(start + 1);
  assert.throws(() => shipper.acknowledge(start), MalformedFrame);
  assert.equal(shipper.acknowledged, start + 1);
  await scope.end();
});

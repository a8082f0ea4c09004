import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../../base/scope.ts';
import { open, write } from '../../../storage/ledger/testing/world.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { Shipper } from './shipper.ts';

test('a secondary can acknowledge only what was sent to it, and cannot take that back', async () => {
  const { ledger, env } = await open();
  await write(ledger, { 'shared/a': '1' });
  const start = ledger.head().index;
  await write(ledger, { 'shared/a': '2' });
  const sent = Promise.withResolvers<void>();
  const shipper = new Shipper(
    { ledger, metrics: env.metrics, send: async () => sent.resolve() },
    start,
    start + 1,
  );
  assert.throws(() => shipper.acknowledge(start + 1), MalformedFrame);
  const scope = createScope();
  scope.run((signal) => shipper.run(signal), sent.reject);
  await sent.promise;
  assert.equal(shipper.acknowledged, start);
  shipper.acknowledge(start + 1);
  assert.throws(() => shipper.acknowledge(start), MalformedFrame);
  assert.equal(shipper.acknowledged, start + 1);
  await scope.end();
});

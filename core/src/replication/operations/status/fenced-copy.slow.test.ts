import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR, Sites } from '../../../testing/sites.ts';
import { fileOf, snapshotOf } from '../../testing/snapshot.ts';

test('a copy that is fenced beside its original is shown as a copy, and nothing advises a rejoin', async () => {
  const { sites, a, clock } = await Sites.pair();
  const file = fileOf(await snapshotOf(a.vault.core));
  const spare = await sites.add('c');
  const { replication, seal } = spare.vault.core;
  await sites.settle(replication.restore({ file, force: true, seal: (swap) => seal.seal(swap) }));
  await sites.settle(spare.write('sys/unseal', { key: a.keys.unseal }));
  await clock.advance(3000);
  const sealStatus = await spare.read('sys/seal-status');
  assert.equal(sealStatus.at('copy'), 'cluster');
  assert.match(JSON.stringify(sealStatus.at('warnings')), /is a copy/);
  const status = await sites.settle(spare.read(`${DR}/status`));
  assert.equal(status.at('data.fenced.copy'), true);
  const plan = await sites.settle(spare.read(`${DR}/failover`));
  for (const advice of [status.at('data.verdict'), plan.at('data.summary')]) {
    assert.match(JSON.stringify(advice), /restored copy/);
    assert.doesNotMatch(JSON.stringify(advice), /took over|follow/);
  }
  spare.keys = a.keys;
  const detached = await sites.settle(spare.write(`${DR}/primary/disable`, { force: true }));
  assert.match(JSON.stringify(detached.at('warnings')), /is a copy/);
  assert.doesNotMatch(JSON.stringify(detached.at('warnings')), /split brain/);
});

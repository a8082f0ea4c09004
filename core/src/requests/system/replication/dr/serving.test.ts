import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR, Sites } from '../../../../testing/sites.ts';

test('a cluster reports only its state, and only under its own id', async () => {
  const { sites, a, b } = await Sites.pair();
  const path = `${DR}/serving/${b.vault.core.identity()?.clusterId}`;
  const said = async () => (await b.send('read', path, {}, '')).at('data');
  const set_id = (await a.read(`${DR}/status`)).text('data.cluster_id');
  assert.equal((await a.read(path)).status, 404);
  assert.deepEqual(await said(), { state: 'standby', epoch: 1, set_id });
  await sites.part(a, b);
  await b.operate('promote');
  assert.deepEqual(await said(), { state: 'serving', epoch: 2, set_id });
  await b.vault.close();
  assert.partialDeepStrictEqual(await said(), { state: 'sealed', epoch: null });
});

test('sys/health names the replication set and the epoch of the DR status', async () => {
  const { sites, a, b } = await Sites.pair();
  await sites.part(a, b);
  await b.operate('promote');
  for (const [site, counter] of [
    [a, 1],
    [b, 2],
  ] as const) {
    const [health, status] = [await site.read('sys/health'), await site.read(`${DR}/status`)];
    assert.equal(health.at('replication_dr_set_id'), status.at('data.cluster_id'));
    assert.deepEqual(health.at('replication_dr_epoch'), { counter, id: status.at('data.epoch.id') });
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR, OPERATION_TOKEN, Sites } from '../../../testing/sites.ts';

test('a primary that is fenced just before it stops its writes refuses the switchover', async (t) => {
  const { sites, a, b } = await Sites.pair();
  await sites.settle(a.send('delete', 'sys/mounts/accounts'));
  const c = await sites.add('c');
  await sites.enable(a, c);
  const { ledger } = a.vault.core.barrier;
  const fenced = Promise.withResolvers<void>();
  let isWaiting = false;
  const freezeLate: typeof ledger.freeze = async (refusal) => {
    isWaiting = true;
    await fenced.promise;
    return ledger.freeze(refusal);
  };
  t.mock.method(ledger, 'freeze', freezeLate, { times: 1 });
  await b.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  const switchover = b.send('update', `${DR}/switchover`, {}, OPERATION_TOKEN);
  await sites.until('a is about to stop its writes', () => isWaiting);
  await sites.settle(c.operate('promote'));
  await sites.until('a is fenced', () => a.vault.core.replication.fenced());
  fenced.resolve();
  const { status } = await sites.settle(switchover);
  const writes: string[] = [];
  for (const site of [a, b, c])
    if ((await sites.settle(site.send('update', 'kv/data/late', { data: {} }))).status === 200)
      writes.push(site.name);
  assert.deepEqual({ writes, status }, { writes: ['c'], status: 400 });
});

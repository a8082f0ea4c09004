import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { DR, OPERATION_TOKEN, type Site, Sites } from '../../../testing/sites.ts';

test('a primary that is fenced just before it stops its writes refuses the switchover', async (t) => {
  const { sites, a, b } = await Sites.pair();
  await sites.settle(a.send('delete', 'sys/mounts/accounts'));
  const c = await sites.addSecondary(a, 'c');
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

/** Kills `a` while `command` waits for its secondary to confirm the last write, and starts it again. */
async function killDuringDrain(
  sites: Sites,
  a: Site,
  b: Site,
  command: () => Promise<unknown>,
): Promise<void> {
  const { ledger } = a.vault.core.barrier;
  const { freeze } = ledger;
  ledger.freeze = async (reason) => {
    ledger.freeze = freeze;
    sites.network.hold(a.address, b.address);
    await a.vault.core.barrier.transact(async (tx) => tx.put('local/core/wal-purge', utf8('{"through":0}')));
    return freeze(reason);
  };
  const ended = command();
  await sites.until('writes have stopped', () => ledger.frozen());
  await sites.env.clock.advance(100);
  assert.equal(a.vault.core.replication.drMode(), 'primary');
  const image = a.volume.crashed();
  await sites.settle(a.restart(image));
  sites.network.cut(a.address, b.address);
  sites.network.release(a.address, b.address);
  sites.network.heal(a.address, b.address);
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await sites.settle(ended);
}

test('a primary that is killed while its demotion drains returns as a secondary, and either site can be promoted', async () => {
  for (const promoted of ['a', 'b']) {
    const { sites, a, b } = await Sites.pair();
    await a.write('kv/data/kept', { data: { v: 1 } });
    await killDuringDrain(sites, a, b, () => a.send('update', `${DR}/primary/demote`));
    assert.equal((await sites.settle(a.send('update', 'kv/data/late', { data: {} }))).status, 400);
    assert.deepEqual([await a.status('mode'), await a.status('state')], ['secondary', 'idle']);
    assert.match(JSON.stringify(sites.env.log.lines), /An interrupted demotion was completed/);
    const [primary, other] = promoted === 'a' ? [a, b] : [b, a];
    await sites.settle(primary.operate('promote'));
    await sites.rejoin(primary, other);
    assert.equal((await primary.read('kv/data/kept')).at('data.data.v'), 1);
  }
});

test('a primary that is killed while a switchover drains is the only one that serves afterwards', async () => {
  const { sites, a, b } = await Sites.pair();
  await sites.settle(a.send('delete', 'sys/mounts/accounts'));
  await sites.inSync(a, b);
  await b.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  await killDuringDrain(sites, a, b, () => b.send('update', `${DR}/switchover`, {}, OPERATION_TOKEN));
  await sites.env.clock.advance(60_000);
  const writes: string[] = [];
  for (const site of [a, b])
    if ((await sites.settle(site.send('update', 'kv/data/late', { data: {} }))).status === 200)
      writes.push(site.name);
  assert.equal(writes.length, 1);
});

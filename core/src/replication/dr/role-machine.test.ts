/** The order of a role change, and what runs after one that fails. scenarios/ has the crashes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Refusal } from '../../base/refusal.ts';
import { activate, pairInSync, promote } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

function stepsOf(cluster: Cluster, transition: string): readonly string[] {
  const prefix = `${transition}: `;
  return cluster.log.lines.flatMap(({ message }) =>
    message.startsWith(prefix) ? [message.slice(prefix.length)] : [],
  );
}

test('a promotion stops the old role before its commit; a demotion and a bootstrap stop it afterwards', async () => {
  const { a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await promote(b);
  assert.deepEqual(stepsOf(b, 'finish-bootstrap'), ['prepare', 'commit', 'stop', 'reopen', 'start']);
  assert.deepEqual(stepsOf(a, 'demote'), ['prepare', 'commit', 'stop', 'start']);
  assert.deepEqual(stepsOf(b, 'promote'), ['stop', 'prepare', 'commit', 'start']);
});

test('a role that cannot start after its commit is logged, and recover starts it', async (t) => {
  const { b } = await pairInSync();
  t.mock.method(b.replication.keys, 'begin', () => Promise.reject(new Error('read error')), { times: 1 });
  await promote(b);
  assert.ok(b.log.lines.some(({ message }) => message === 'promote: could not start the new role'));
  await assert.rejects(b.write('early', 'x'), Refusal);
  await b.command((replication) => replication.recover());
  await b.write('late', 'x');
});

test('a bootstrap whose swap fails keeps its staged data and tries again', async (t) => {
  const { world, a } = await pairInSync();
  const c = await world.cluster('c');
  const stage = t.mock.method(c.ledger, 'stage');
  t.mock.method(c.ledger, 'adopt', () => Promise.reject(new Refusal(503, 'not now')), { times: 1 });
  const token = await a.token('c');
  await activate(c, token);
  await world.until('c follows', () => c.inSync(a));
  assert.equal(stepsOf(c, 'finish-bootstrap').filter((step) => step === 'commit').length, 2);
  assert.equal(stage.mock.callCount(), 1);
});

test('a command that comes after the stop changes nothing', async () => {
  const { world, a } = await pairInSync();
  await world.settle(a.replication.stop());
  await assert.rejects(
    a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' })),
    /Vault is sealed/,
  );
  await a.unseal(a.rootKey);
  assert.deepEqual((await a.status())['known_secondaries'], ['b']);
});

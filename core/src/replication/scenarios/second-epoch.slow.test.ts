/** A former primary that is promoted again: beside its successor by mistake, or in its place. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TEXT } from '../dr/texts.ts';
import { follow, pairInSync, promote } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

const demote = (cluster: Cluster) => cluster.command((replication) => replication.demote());

const refused = (cluster: Cluster, text: string, successor = '') =>
  assert.rejects(promote(cluster), (error) => {
    assert.ok(error instanceof Error);
    assert.equal(error.message.slice(0, text.length), text);
    assert.ok(error.message.slice(text.length).startsWith(successor), error.message);
    return true;
  });

test('a cluster that knows of its successor is not promoted beside it, and follows it without a wipe', async () => {
  const { world, a, b } = await pairInSync();
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
  await demote(a);
  assert.equal((await a.status())['role'], 'replaced');
  await refused(a, TEXT.replaced, '. "b" (https://b.test:8200) ');
  await a.crash();
  await a.restart();
  await refused(a, TEXT.replaced, '. "b" (https://b.test:8200) ');
  assert.equal(a.ledger.epochs().length, 1);
  await follow(b, a, 'a');
  await demote(b);
  await promote(a);
  assert.equal((await a.status())['role'], 'primary', 'who has followed since is a secondary like any other');
});

test('a cluster that does not know of its successor is fenced by it before it serves', async () => {
  const { world, a, b } = await pairInSync();
  await demote(a);
  await world.until('b knows', async () => (await b.status())['primary_sealed'] === true);
  await promote(b);
  assert.equal((await a.status())['role'], 'idle');
  await refused(a, TEXT.fenced);
  assert.equal((await a.status())['role'], 'fenced');
  assert.equal((await b.status())['role'], 'primary');
  await b.write('only here', 'x');
  await demote(a);
  await follow(b, a, 'a');
  assert.equal(await a.read('only here'), 'x');
});

test('a lost successor is replaced with force, and stops when it returns', async () => {
  const { world, a, b } = await pairInSync();
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
  await b.crash();
  await demote(a);
  await promote(a, true);
  const [, second] = a.ledger.epochs();
  assert.equal(second?.counter, 3, 'above the epoch of b, which a has only heard of');
  await a.write('after', 'x');
  await b.restart();
  await world.until('b is fenced', () => b.replication.fenced());
  assert.equal((await a.status())['role'], 'primary');
  await demote(b);
  await follow(a, b, 'b-again');
});

test('the secondaries of an earlier epoch report at once that they know of no other primary, and need new tokens', async () => {
  const { world, a, b } = await pairInSync();
  await demote(a);
  await promote(a);
  const status = await a.status();
  assert.equal(status['role'], 'primary');
  assert.deepEqual(status['known_secondaries'], []);
  await a.write('second epoch', 'x');
  await world.until('b is told', async () => (await b.status())['last_error'] === TEXT.ofEarlierEpoch);
  await follow(a, b, 'b');
});

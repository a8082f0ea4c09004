import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LEASE_MS } from '@holdfast/core/base/limits';
import { etcdLeaser } from './leaser.ts';
import { EtcdProblem, statusProblem } from './problem.ts';
import { EtcdWorld, HEALTHY } from './testing/world.ts';

const info = (id: string) => ({ id, hostname: id, apiAddress: '', clusterAddress: '', version: '1' });

function nodes() {
  const world = new EtcdWorld();
  const leaser = () => etcdLeaser(world.client(), { clock: world.clock });
  return { world, a: leaser(), b: leaser() };
}

test('a lease is taken only after it was seen unchanged for its whole duration', async () => {
  const { world, a, b } = nodes();
  const lease = await a.acquire(info('a'));
  await world.pass(10 * LEASE_MS);
  assert.equal(await b.acquire(info('b')), undefined);
  await world.pass(LEASE_MS - 1);
  assert.equal(await lease?.renew(), true);
  await world.pass(LEASE_MS - 1);
  assert.equal(await b.acquire(info('b')), undefined);
  await world.pass(LEASE_MS);
  assert.equal(await b.holder(), undefined);
  assert.ok(await b.acquire(info('b')));
  assert.equal(await lease?.renew(), false);
  assert.equal((await a.holder())?.id, 'b');
});

test('a released lease is free at once', async () => {
  const { a, b } = nodes();
  await (await a.acquire(info('a')))?.release();
  assert.ok(await b.acquire(info('b')));
});

test('a lease is won even if the response is lost', async () => {
  const { world, a } = nodes();
  world.behavior = ({ method, answer }) => {
    if (method !== 'txn') return answer();
    world.behavior = HEALTHY;
    answer();
    throw new EtcdProblem('lost', 'connection reset');
  };
  assert.ok(await world.run(a.acquire(info('a'))));
});

test('the holder keeps its lease through an election that outlasts it', async () => {
  const { world, a, b } = nodes();
  const lease = await a.acquire(info('a'));
  await b.holder();
  world.behavior = () => Promise.reject(statusProblem(14, 'etcdserver: no leader'));
  const renewed = lease?.renew();
  await world.pass(LEASE_MS + 500);
  world.model.term += 1;
  world.behavior = HEALTHY;
  assert.equal(await b.acquire(info('b')), undefined);
  assert.equal(await world.run(Promise.resolve(renewed)), true);
});

test('a node is listed once its heartbeat is seen to change, and forgotten after a minute of silence', async () => {
  const { world, a, b } = nodes();
  const ages = async () => (await a.members()).map(({ id, lastEchoAgoMs }) => [id, lastEchoAgoMs]);
  await b.echo(info('b'));
  assert.deepEqual(await ages(), []);
  await b.echo(info('b'));
  assert.deepEqual(await ages(), [['b', 0]]);
  await world.pass(5000);
  assert.deepEqual(await ages(), [['b', 5000]]);
  await world.pass(60_000);
  await a.echo(info('a'));
  assert.deepEqual(await ages(), [['a', 0]]);
  assert.equal(world.model.range({ key: Buffer.from('holdfast/node/b') }).count, 0);
});

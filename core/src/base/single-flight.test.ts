/** Calls that outlast their callers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SingleFlight } from './single-flight.ts';

test('an abandoned call keeps its key until it ends', async () => {
  const [flights, hang] = [new SingleFlight<string>(), Promise.withResolvers<string>()];
  const [giveUp, next] = [async () => 'given up', async () => 'next'];
  await flights.share('a', () => hang.promise, giveUp);
  assert.deepEqual([await flights.share('a', next), await flights.share('b', next)], ['given up', 'next']);
  hang.resolve('late');
  await hang.promise;
  assert.equal(await flights.share('a', next), 'next');
});

test('queued calls run in order, even after a failure, and each has its own result', async () => {
  const [flights, hang] = [new SingleFlight<number>(), Promise.withResolvers<number>()];
  let calls = 0;
  const count = async () => ++calls;
  const first = flights.queue('a', () => Promise.reject(new Error('failed')));
  const second = flights.queue('a', () => hang.promise.then(count));
  await assert.rejects(first);
  const third = flights.queue('a', count);
  hang.resolve(0);
  assert.deepEqual([await second, await third], [1, 2]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FairQueue, RoundRobinQueue } from './fair-queue.ts';

test('owners are served round-robin, and the items of each in order', () => {
  const turns = new RoundRobinQueue<string>();
  for (const item of ['a1', 'a2', 'a3', 'b1', 'c1', 'c2']) turns.add([item.charAt(0)], item);
  assert.deepEqual([turns.length, turns.lengthOf(['a']), turns.lengthOf(['x'])], [6, 3, 0]);
  const order = [turns.next(), turns.next()];
  turns.add(['b'], 'b2');
  for (let item = turns.next(); item !== undefined; item = turns.next()) order.push(item);
  assert.deepEqual(order, ['a1', 'b1', 'c1', 'a2', 'b2', 'c2', 'a3']);
  assert.equal(turns.length, 0);
});

test('a tenant gets no more throughput and no more capacity by having more mounts', () => {
  const turns = new RoundRobinQueue<string>();
  for (const mount of ['1', '2', '3']) turns.add(['a/', mount], `a${mount}`);
  assert.deepEqual(
    [turns.hasCapacityFor(['a/', '4'], 6), turns.hasCapacityFor(['b/', '1'], 6)],
    [false, true],
  );
  for (const item of ['b1', 'b2']) turns.add(['b/', '1'], item);
  assert.deepEqual(
    Array.from({ length: 5 }, () => turns.next()),
    ['a1', 'b1', 'a2', 'b2', 'a3'],
  );
});

test('a task that fails or steps aside releases its slot once', async () => {
  const queue = new FairQueue(1);
  const events: string[] = [];
  await Promise.allSettled(
    ['a1', 'a2', 'a3', 'b1'].map((name) =>
      queue.run([name.charAt(0)], async (stepAside) => {
        await null;
        if (name === 'a1') return stepAside();
        events.push(name);
        for (let n = 0; n < 10; n++) await null;
        events.push('end');
        throw new Error(name);
      }),
    ),
  );
  assert.deepEqual(events, ['a2', 'end', 'b1', 'end', 'a3', 'end']);
});

test('an aborted item leaves the queue, and a dequeued one ignores the abort', () => {
  const turns = new RoundRobinQueue<string>();
  const gone: string[] = [];
  const signals = ['a1', 'a2', 'b1'].map((item) => {
    const stop = new AbortController();
    turns.add([item.charAt(0)], item, stop.signal, () => gone.push(item));
    return stop;
  });
  assert.equal(turns.next(), 'a1');
  for (const stop of signals.slice(0, 2)) stop.abort();
  assert.deepEqual([gone, turns.length, turns.lengthOf(['a'])], [['a2'], 1, 0]);
  assert.deepEqual([turns.next(), turns.next()], ['b1', undefined]);
});

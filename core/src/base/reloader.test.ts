import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { NeedsWriter, needsWriter } from './refusal.ts';
import { Reloader } from './reloader.ts';

function world() {
  const loads: PromiseWithResolvers<void>[] = [];
  const failures: unknown[] = [];
  const load = () => {
    const next = Promise.withResolvers<void>();
    loads.push(next);
    return next.promise;
  };
  return { loads, failures, reloader: new Reloader(load, (error) => failures.push(error)) };
}

test('changes during a load share one more load, and nothing is current before it ends', async () => {
  const { loads, reloader } = world();
  reloader.invalidate();
  await turn();
  reloader.invalidate();
  reloader.invalidate();
  loads[0]?.resolve();
  await turn();
  assert.notEqual(reloader.current(), undefined);
  loads[1]?.resolve();
  await turn();
  assert.deepEqual([reloader.current(), loads.length], [undefined, 2]);
});

test('a failed load is reported, and tried again for the next reader', async () => {
  const { loads, failures, reloader } = world();
  reloader.invalidate();
  await turn();
  loads[0]?.reject('unreadable');
  await turn();
  assert.deepEqual(failures, ['unreadable']);
  const waiting = reloader.current();
  await turn();
  loads[1]?.resolve();
  await waiting;
  assert.deepEqual([reloader.current(), loads.length], [undefined, 2]);
});

test("the end of a worker's session fails the waiting requests, and is not reported", async () => {
  const reported: unknown[] = [];
  const reloader = new Reloader(
    async () => needsWriter(),
    (error) => reported.push(error),
  );
  reloader.invalidate();
  await assert.rejects(async () => reloader.current(), NeedsWriter);
  assert.deepEqual(reported, []);
});

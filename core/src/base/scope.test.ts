import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope, orAborted, ScopeEnded } from './scope.ts';

test('a scope ends after its last task, including one that was started during the end', async () => {
  const scope = createScope();
  const events: string[] = [];
  const gate = Promise.withResolvers<void>();
  const failed = (error: unknown) => events.push(`failed ${String(error)}`);
  scope.run(async (signal) => {
    await orAborted(new Promise(() => undefined), signal).catch(() => undefined);
    scope.run(async () => {
      await gate.promise;
      events.push('last task');
    }, failed);
  }, failed);
  const end = scope.end().then(() => events.push('ended'));
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(events, []);
  gate.resolve();
  await end;
  assert.deepEqual(events, ['last task', 'ended']);
});

test('a scope ends with its parent, and that is not a failure', async () => {
  const parent = createScope();
  const child = createScope(parent.signal);
  const failures: unknown[] = [];
  child.run(
    (signal) => orAborted(new Promise(() => undefined), signal),
    (error) => failures.push(error),
  );
  child.run(
    () => Promise.reject(new Error('really')),
    (error) => failures.push(error),
  );
  await parent.end();
  assert.equal(child.signal.aborted, true);
  await child.end();
  assert.deepEqual(failures.map(String), ['Error: really']);
  await assert.rejects(orAborted(Promise.resolve(), child.signal), ScopeEnded);
  assert.equal(createScope(parent.signal).signal.aborted, true);
});

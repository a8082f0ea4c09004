import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RoleRunner } from './role-runner.ts';

const done = async () => undefined;
const role = (kind: string, stop: () => Promise<void> = done) => ({ kind, stop });
const createRunner = () => new RoleRunner<ReturnType<typeof role>, string>(({ kind }) => kind);

test('a role starts only in an open runner, after the last one has stopped', async () => {
  const runner = createRunner();
  const startSecond = () => runner.start(role('second'), done);
  await assert.rejects(startSecond(), /from closed to running/);
  runner.open();
  const stopped = Promise.withResolvers<void>();
  await runner.start(
    role('first', () => stopped.promise),
    done,
  );
  await assert.rejects(startSecond(), /from running to running/);
  const stopping = runner.stop();
  await assert.rejects(startSecond(), /from stopping to running/);
  stopped.resolve();
  await stopping;
  assert.deepEqual(runner.state, { kind: 'idle', last: 'first' });
  runner.abort();
  await assert.rejects(startSecond(), /after an abort/);
});

test('a role whose start and stop both fail leaves a runner that opens again', async () => {
  const runner = createRunner();
  const fail = (step: string) => () => Promise.reject(new Error(step));
  runner.open();
  await assert.rejects(runner.start(role('broken', fail('stop')), fail('start')), /start/);
  await assert.rejects(runner.close(), /stop/);
  assert.ok(runner.scope.signal.aborted);
  runner.open();
  await runner.start(role('next'), done);
  assert.equal(runner.state.role?.kind, 'next');
});

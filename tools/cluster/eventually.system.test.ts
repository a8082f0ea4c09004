import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { successOf } from './api.ts';
import { eventually } from './eventually.ts';
import { freePort } from './ports.ts';

/** Each call answers with the next of `statuses`. */
function answering(...statuses: readonly number[]): () => Promise<{ readonly call: number }> {
  let call = 0;
  return async () => {
    const status = statuses[call++] ?? 200;
    return successOf('GET secret', { status, headers: {}, text: '', json: { call } });
  };
}

test('an assertion that fails once fails the wait', async () => {
  let attempts = 0;
  const attempt = async () => assert.ok(++attempts > 1, 'an acknowledged write is lost');
  await assert.rejects(eventually(attempt), /an acknowledged write is lost/);
  assert.equal(attempts, 1);
});

test('a refusal is final, and so is a mistake of the test', async () => {
  for (const status of [400, 403, 404])
    await assert.rejects(eventually(answering(status)), assert.AssertionError);
  const bodies = ['{', '{}'];
  await assert.rejects(
    eventually(async () => JSON.parse(bodies.shift() ?? '')),
    SyntaxError,
  );
});

test('a server that is not available yet is retried', async () => {
  assert.deepEqual(await eventually(answering(503, 307, 502)), { call: 4 });
  const port = await freePort();
  let attempts = 0;
  await eventually(async () => ++attempts > 1 || once(connect(port, '127.0.0.1'), 'connect'));
  assert.equal(attempts, 2);
});

test('a wait returns the first result that is expected', async () => {
  assert.deepEqual(await eventually(answering(200, 503), ({ call }) => call > 1), { call: 3 });
});

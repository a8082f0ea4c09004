import assert from 'node:assert/strict';
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { HTTP_BODIES_BYTES_MAX } from '@holdfast/core/base/limits';
import { runSync, UNPACED } from '@holdfast/core/base/pace';
import { bodiesBytesMaxFor, readBody, release } from './body.ts';
import { Budget, sharedBudget } from './budget.ts';

const MIB = 1024 * 1024;

test('a process with little memory holds few bodies, and a large one as many as the limit allows', () => {
  assert.equal(bodiesBytesMaxFor(256 * MIB), 8 * MIB);
  assert.equal(bodiesBytesMaxFor(64 * MIB), 4 * MIB);
  assert.equal(bodiesBytesMaxFor(64 * 1024 * MIB), HTTP_BODIES_BYTES_MAX);
  // Without a control group it is not known, and some kernels say a huge number instead.
  assert.equal(bodiesBytesMaxFor(0), HTTP_BODIES_BYTES_MAX);
  assert.equal(bodiesBytesMaxFor(2 ** 63), HTTP_BODIES_BYTES_MAX);
});

test('a large body gives its memory back when it is released, and a small one stays as it is', async () => {
  for (const [chunks, left] of [
    [50, 0],
    [2, 2 * 65_536],
  ] as const) {
    const request = new IncomingMessage(new Socket());
    for (let n = 0; n < chunks; n++) request.push(Buffer.alloc(65_536, n));
    request.push(null);
    const body = await readBody(request, 0, new Budget(sharedBudget(8 * MIB)), UNPACED);
    assert.deepEqual([body.length, body.at(-1)], [chunks * 65_536, chunks - 1]);
    runSync(release(body));
    assert.equal(body.buffer.byteLength, left);
  }
});

test('a body for which the system has no memory is refused, and leaves the budget as it was', async (t) => {
  t.mock.method(ArrayBuffer.prototype, 'resize', () => {
    throw new RangeError('Array buffer allocation failed');
  });
  const request = new IncomingMessage(new Socket());
  for (let n = 0; n < 50; n++) request.push(Buffer.alloc(65_536));
  const budget = new Budget(sharedBudget(8 * MIB));
  await assert.rejects(readBody(request, 0, budget, UNPACED), { status: 503 });
  assert.deepEqual([budget.take(8 * MIB), budget.take(1)], [true, false]);
});

import assert from 'node:assert/strict';
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { Charge, Charges } from '@holdfast/core/base/charge';
import { runSync, UNPACED } from '@holdfast/core/base/pace';
import { readBody, release } from './body.ts';

const MIB = 1024 * 1024;

function heldCharge(charges = new Charges({ monotonic: () => 0 }, 1024 * MIB)): Charge {
  const charge = new Charge(charges, '127.0.0.1');
  charge.hold();
  return charge;
}

test('a large body gives its memory back when it is released, and a small one stays as it is', async () => {
  for (const [chunks, left] of [
    [50, 0],
    [2, 2 * 65_536],
  ] as const) {
    const request = new IncomingMessage(new Socket());
    for (let n = 0; n < chunks; n++) request.push(Buffer.alloc(65_536, n));
    request.push(null);
    const body = await readBody(request, 0, heldCharge(), UNPACED);
    assert.deepEqual([body.length, body.at(-1)], [chunks * 65_536, chunks - 1]);
    runSync(release(body));
    assert.equal(body.buffer.byteLength, left);
  }
});

test('a body for which the system has no memory is refused', async (t) => {
  t.mock.method(ArrayBuffer.prototype, 'resize', () => {
    throw new RangeError('Array buffer allocation failed');
  });
  const request = new IncomingMessage(new Socket());
  for (let n = 0; n < 50; n++) request.push(Buffer.alloc(65_536));
  await assert.rejects(readBody(request, 0, heldCharge(), UNPACED), { status: 503 });
});

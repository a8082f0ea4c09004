import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { EMPTY } from '@holdfast/core/base/bytes';
import { SHIP_BYTES_MAX } from '@holdfast/core/base/limits';
import { LENGTH_BYTES } from './frame-assembler.ts';
import { FrameSocket } from './frame-socket.ts';

test('each frame that is taken from a backlog makes room for the next', async () => {
  const stream = Object.assign(new PassThrough(), {
    setNoDelay: () => undefined,
    setKeepAlive: () => undefined,
  });
  // It has all that a FrameSocket uses.
  const connection = new FrameSocket(stream as unknown as TLSSocket, 'primary', EMPTY);
  const frame = Buffer.alloc(LENGTH_BYTES + SHIP_BYTES_MAX);
  frame.writeUInt32BE(SHIP_BYTES_MAX);
  for (let n = 0; n < 30; n++) stream.write(frame);
  for (let taken = 0; taken < 20; taken++) {
    await nextTurn();
    assert.equal(connection.bytesReceived / frame.length - taken, 8);
    await connection.receive();
  }
});

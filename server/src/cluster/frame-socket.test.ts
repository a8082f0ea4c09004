import assert from 'node:assert/strict';
import { Duplex, PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { EMPTY } from '@holdfast/core/base/bytes';
import { SHIP_BYTES_MAX } from '@holdfast/core/base/limits';
import { LENGTH_BYTES } from './frame-assembler.ts';
import { FrameSocket } from './frame-socket.ts';

function connectionOn(stream: Duplex): FrameSocket {
  const socket = Object.assign(stream, { setNoDelay: () => undefined, setKeepAlive: () => undefined });
  // It has all that a FrameSocket uses.
  return new FrameSocket(socket as unknown as TLSSocket, 'primary', EMPTY);
}

test('a large frame counts as sent while the socket takes it, and later frames keep their order', async () => {
  const taking: (() => void)[] = [];
  const peer = connectionOn(new PassThrough());
  const connection = connectionOn(
    new Duplex({
      read: () => undefined,
      write(chunk: Buffer, _encoding, done) {
        peer.feed(chunk);
        taking.push(done);
      },
    }),
  );
  const frames = [900_000, 3, 0, 256 * 1024].map((length) => new Uint8Array(length).map((_, at) => at % 251));
  const sent = Promise.all(frames.map((frame) => connection.send(frame.slice())));
  const counts = new Set<number>();
  for (let done = taking.shift(); done !== undefined; done = taking.shift()) {
    if (!peer.hasFrame()) counts.add(connection.bytesSent);
    done();
    await nextTurn();
  }
  await sent;
  assert.ok(counts.size > 5, `${[...counts]}`);
  assert.equal(connection.bytesSent, peer.bytesReceived);
  for (const frame of frames)
    assert.equal(Buffer.compare((await peer.receive()) ?? Uint8Array.of(1), frame), 0);
});

test('each frame that is taken from a backlog frees buffer space for the next', async () => {
  const stream = new PassThrough();
  const connection = connectionOn(stream);
  const frame = Buffer.alloc(LENGTH_BYTES + SHIP_BYTES_MAX);
  frame.writeUInt32BE(SHIP_BYTES_MAX);
  for (let n = 0; n < 30; n++) stream.write(frame);
  for (let taken = 0; taken < 20; taken++) {
    await nextTurn();
    assert.equal(connection.bytesReceived / frame.length - taken, 8);
    await connection.receive();
  }
});

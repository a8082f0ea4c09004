import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import { FrameChannel } from './channel.ts';
import { FrameCodec } from './codec.ts';
import { frame, type Of } from './fields.ts';

const FRAMES = [frame(1, 'any', {})] as const;

for (const [bound, closedAtMs] of [
  ['frame', 4000],
  ['silence', 24_000],
] as const)
  test(`a frame whose bytes arrive for 20 s and then stop ends a wait for 4 s of ${bound} after ${closedAtMs} ms`, async () => {
    const env = testEnv('channel');
    const begun = env.clock.monotonic();
    const closed = Promise.withResolvers<undefined>();
    const connection = {
      remoteAddress: '',
      peerCertificate: new Uint8Array(),
      bytesSent: 0,
      get bytesReceived() {
        return Math.min(env.clock.monotonic() - begun, 20_000);
      },
      send: async () => undefined,
      receive: () => closed.promise,
      hasFrame: () => false,
      close: () => closed.resolve(undefined),
    };
    const channel = new FrameChannel(connection, new FrameCodec<Of<(typeof FRAMES)[number]>>(FRAMES), env);
    const ended = assert
      .rejects(channel.receiveWithin(4000, bound), /the peer sent nothing for 4000 ms/)
      .then(() => env.clock.monotonic() - begun);
    await env.clock.advance(30_000);
    assert.equal(await ended, closedAtMs);
  });

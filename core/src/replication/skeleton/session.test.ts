import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../base/scope.ts';
import { testEnv } from '../../base/testing/env.ts';
import type { FrameChannel } from '../link/frames/channel.ts';
import type { AnyFrame } from '../link/frames/codec.ts';
import { Session, SILENT_MS } from './session.ts';

test('a peer is not silent while the bytes of a large frame arrive', async () => {
  const env = testEnv();
  const connection = { bytesReceived: 0 };
  const closed = Promise.withResolvers<undefined>();
  const channel = { connection, receiveWithin: () => closed.promise, close: () => closed.resolve(undefined) };
  // The session uses nothing else of a channel that completes no frame.
  const session = new Session(
    env,
    channel as unknown as FrameChannel<AnyFrame>,
    new Set(),
    'primary',
    createScope().signal,
  );
  const running = session.run(
    () => undefined,
    () => session.heartbeat(async () => undefined),
  );
  for (let second = 0; second < 12; second++) {
    connection.bytesReceived += 75_000;
    await env.clock.advance(1000);
    assert.equal(session.isSilent, false);
  }
  connection.bytesReceived += 1;
  await env.clock.advance(SILENT_MS + 1001);
  assert.equal(session.isSilent, true);
  session.close();
  await running;
});

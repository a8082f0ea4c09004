import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Bytes } from '../../../base/bytes.ts';
import { createScope } from '../../../base/scope.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { FOREVER, Wakeup } from '../../../base/wakeup.ts';
import { Session } from '../../skeleton/session.ts';
import type { Connection } from '../network.ts';
import { LANE_FRAMES } from './bulk-lane.ts';
import { FrameChannel } from './channel.ts';
import { FrameCodec } from './codec.ts';
import { bytes, frame, number, type Of } from './fields.ts';

const FRAMES = [frame(1, 'bulk', { bytes }), frame(2, 'beat', { sent: number }), ...LANE_FRAMES] as const;
type Frame = Of<(typeof FRAMES)[number]>;

/** Two sessions over a link whose buffers take any amount, as those of TCP nearly do. */
function linked(bytesPerSecond: number, roundTripMs: number) {
  const env = testEnv('lane');
  const { clock, timers } = env;
  const arrivals = new Wakeup(timers);
  const inboxes: Bytes[][] = [[], []];
  const [sender, receiver] = inboxes.map((inbox, side) => {
    let freeAt = 0;
    const connection: Connection = {
      remoteAddress: '',
      peerCertificate: new Uint8Array(),
      bytesSent: 0,
      bytesReceived: 0,
      async send(sent) {
        freeAt = Math.max(freeAt, clock.monotonic()) + (1000 * sent.length) / bytesPerSecond;
        void timers.sleep(freeAt - clock.monotonic() + roundTripMs / 2).then(() => {
          inboxes[1 - side]?.push(sent);
          arrivals.wake();
        });
      },
      receive: () => arrivals.until(() => inbox.length > 0, FOREVER).then(() => inbox.shift()),
      hasFrame: () => inbox.length > 0,
      close: () => undefined,
    };
    const channel = new FrameChannel<Frame>(connection, new FrameCodec<Frame>(FRAMES), env);
    return new Session(
      env,
      channel,
      new Set(['bulk'] as const),
      side === 0 ? 'secondary' : 'primary',
      createScope().signal,
    );
  });
  assert.ok(sender && receiver);
  const received: { bytes: Bytes; time: number }[] = [];
  const delays: number[] = [];
  void sender.run(() => undefined);
  const ended = receiver.run((taken) => {
    if (taken.kind === 'bulk') received.push({ bytes: taken.bytes, time: clock.monotonic() });
    if (taken.kind === 'beat') delays.push(clock.monotonic() - taken.sent);
  });
  return { clock, sender, received, delays, ended };
}

for (const [bytesPerSecond, roundTripMs] of [
  [75_000, 150],
  [250_000, 600],
] as const)
  test(`heartbeats pass bulk frames, which fill a link of ${bytesPerSecond} B/s and ${roundTripMs} ms`, async () => {
    const { clock, sender, received, delays } = linked(bytesPerSecond, roundTripMs);
    const begun = clock.monotonic();
    const frames = [20 * bytesPerSecond, 3, 40_000].map((length) =>
      new Uint8Array(length).map((_, at) => at % 251),
    );
    for (const each of frames) void sender.send({ kind: 'bulk', bytes: each });
    sender.heartbeat(() => sender.send({ kind: 'beat', sent: Math.floor(clock.monotonic()) }));
    assert.deepEqual(sender.throughput(), { capacity: undefined, isSaturated: false });
    await clock.advance(15_000);
    const { capacity = 0, isSaturated } = sender.throughput();
    assert.ok(isSaturated && Math.abs(capacity / bytesPerSecond - 1) < 0.1, `${capacity}`);
    await clock.advance(15_000);
    assert.equal(sender.throughput().isSaturated, false);
    assert.deepEqual(
      received.map((each, at) => Buffer.compare(each.bytes, frames[at] ?? new Uint8Array())),
      [0, 0, 0],
    );
    assert.ok((received.at(-1)?.time ?? 0) - begun < 24_000, `${(received.at(-1)?.time ?? 0) - begun} ms`);
    assert.ok(Math.max(...delays) < roundTripMs / 2 + 800, `${Math.max(...delays)} ms`);
  });

for (const [problem, part] of [
  [/too small/, { bytes: new Uint8Array(10), isLast: false }],
  [/too large/, { bytes: new Uint8Array(33 * 1024 * 1024), isLast: false }],
  [/checksum/, { bytes: new Uint8Array(10), isLast: true }],
] as const)
  test(`a malformed part ends the session: ${problem.source}`, async () => {
    const { clock, sender, ended } = linked(1e12, 0);
    const refused = assert.rejects(ended, problem);
    void sender.send({ kind: 'part', ...part });
    await clock.advance(10);
    await refused;
  });

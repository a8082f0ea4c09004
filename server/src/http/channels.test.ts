import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { socketPair } from '../testing/memory-sockets.ts';
import { Channels, HEARTBEAT_MS, MISSED_HEARTBEATS_MAX } from './channels.ts';

function connection(t: TestContext) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const [near, far] = socketPair();
  const opening = new Channels(near, Buffer.alloc(0));
  const beat = async (count: number) => {
    for (let done = 0; done < count; done++) {
      t.mock.timers.tick(HEARTBEAT_MS);
      await turn();
    }
  };
  return { opening, far, beat };
}

test('the channels end when the other node is silent', async (t) => {
  const { opening, far, beat } = connection(t);
  far.resume();
  const ended = once(opening.open().resume(), 'end');
  await beat(MISSED_HEARTBEATS_MAX - 1);
  assert.equal(opening.isClosed(), false);
  await beat(1);
  await ended;
});

test('heartbeats keep a quiet channel open, and a connection without channels ends', async (t) => {
  const { opening, far, beat } = connection(t);
  const accepting = new Channels(far, Buffer.alloc(0), (channel) => channel.resume());
  const channel = opening.open();
  await beat(2 * MISSED_HEARTBEATS_MAX);
  assert.deepEqual([opening.isClosed(), accepting.isClosed()], [false, false]);
  await once(channel.destroy(), 'close');
  await beat(1);
  assert.equal(opening.isClosed(), true);
});

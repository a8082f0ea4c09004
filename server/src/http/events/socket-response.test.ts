import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { connectTo } from '../../testing/memory-sockets.ts';
import { subscriberAt } from '../testing/events.ts';
import { FRAMES_HEADER } from './frames.ts';
import { PING_MS, SocketResponse, UNANSWERED_PINGS_MAX } from './socket-response.ts';

test('only a client that answers pings stays subscribed', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
  const server = createServer().on('upgrade', (request, _socket, early) =>
    new SocketResponse(request, early).writeHead(200, undefined, [FRAMES_HEADER, '1']),
  );
  const subscribe = (autoPong: boolean) =>
    subscriberAt('ws://node', { autoPong, createConnection: () => connectTo(server) });
  const [dead, { socket }] = [await subscribe(false), await subscribe(true)];
  for (let ping = 0; ping <= UNANSWERED_PINGS_MAX + 1; ping++) {
    const pinged = once(socket, 'ping');
    t.mock.timers.tick(PING_MS);
    await pinged;
    await turn();
  }
  assert.equal(await dead.closed, '1001 the subscriber does not answer pings');
});

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { connectTo } from '../testing/memory-sockets.ts';
import { FILE_SILENCE_MS_MAX, Upload } from './upload.ts';

test('a client that falls silent in the middle of its snapshot gets 408', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const server = createServer();
  const arrived = once(server, 'request');
  const client = connectTo(server);
  client.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nhalf');
  const [request, response] = await arrived;
  using upload = new Upload(request);
  const parts = upload[Symbol.asyncIterator]();
  assert.equal(String((await parts.next()).value), 'half');
  const rest = parts.next();
  t.mock.timers.tick(FILE_SILENCE_MS_MAX);
  await assert.rejects(rest, { status: 408 });

  // The connection can still carry the refusal.
  response.writeHead(408).end();
  assert.match(String(await once(client, 'data')), /^HTTP\/1.1 408/);
});

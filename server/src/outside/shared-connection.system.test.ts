import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { streamed } from './exchange.ts';

test('streamed requests share a connection by its signal, which closes it', async (t) => {
  const closed: Promise<unknown>[] = [];
  const server = createServer((_request, response) => response.writeHead(429).end(String(closed.length)));
  server.keepAliveTimeout = 0;
  server.on('connection', (socket) => closed.push(new Promise((done) => socket.on('close', done))));
  const port = await listenLocally(server);
  t.after(() => server.close());
  const question = {
    method: 'GET',
    url: new URL(`http://127.0.0.1:${port}`),
    headers: {},
    isDirect: true,
  };
  const [first, second] = [new AbortController(), new AbortController()];
  const counts: string[] = [];
  for (const { signal: connection } of [first, first, second, first]) {
    const request = new AbortController();
    counts.push(await text((await streamed({ ...question, connection }, request.signal)).body));
    request.abort();
  }
  first.abort();
  second.abort();
  assert.deepEqual(counts, ['1', '1', '2', '2']);
  await Promise.all(closed);
});

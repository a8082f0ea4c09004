import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type TestContext, test } from 'node:test';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { streamed } from './exchange.ts';

/** A response of which the first part has arrived. */
async function begun(t: TestContext, signal = new AbortController().signal) {
  const served = Promise.withResolvers<ServerResponse>();
  const server = createServer((_request, response) =>
    response.write('first', () => served.resolve(response)),
  );
  const port = await listenLocally(server);
  t.after(() => server.close().closeAllConnections());
  const url = new URL(`http://127.0.0.1:${port}`);
  const { body } = await streamed(
    { method: 'GET', url, headers: {}, isDirect: true, msMax: 120_000 },
    signal,
  );
  const parts = body[Symbol.asyncIterator]();
  assert.equal(String((await parts.next()).value), 'first');
  return { parts, response: await served.promise };
}

test('a streamed response that is cut off fails', async (t) => {
  const { parts, response } = await begun(t);
  response.destroy();
  await assert.rejects(parts.next(), /was truncated/);
});

test('the signal closes a streamed response that nobody reads', async (t) => {
  const ending = new AbortController();
  const { response } = await begun(t, ending.signal);
  ending.abort();
  await once(response, 'close');
});

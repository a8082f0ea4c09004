import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { callConfigured } from './configured.ts';
import { Faults } from './testing/faults.ts';
import { listening } from './testing/proxies.ts';

test('a refusal, a wrong protocol and a long Retry-After are not retried, and lost connections three times', async (t) => {
  const faults = new Faults();
  const server = createServer(faults.http((_, response) => response.end()));
  const port = await listening(t, server);
  let connections = 0;
  server.on('connection', () => connections++);
  const ask = (scheme = 'http') =>
    callConfigured({
      method: 'GET',
      url: new URL(`${scheme}://127.0.0.1:${port}`),
      headers: {},
      tls: { ca: '' },
    });
  for (const reply of [{ status: 403 }, { status: 501 }, { status: 429, headers: { 'retry-after': '60' } }]) {
    faults.plan([reply]);
    assert.equal((await ask()).status, reply.status);
  }
  await assert.rejects(ask('https'), /wrong version number|packet length too long/);
  assert.equal(connections, 4);
  faults.plan([], 'reset');
  await assert.rejects(ask(), /is not responding: \w/);
  assert.equal(faults.seen, 4);
});

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { dialInMemory } from '../testing/memory-sockets.ts';
import { streamed } from './exchange.ts';

test('a streamed response fails when the server falls silent', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  dialInMemory(
    t,
    createServer((_request, response) => response.write('first')),
  );
  const question = { method: 'GET', url: new URL('http://127.0.0.1'), headers: {}, isDirect: true };
  const { body } = await streamed({ ...question, msMax: 120_000 }, new AbortController().signal);
  const parts = body[Symbol.asyncIterator]();
  assert.equal(String((await parts.next()).value), 'first');
  t.mock.timers.tick(120_000);
  await assert.rejects(parts.next(), /timed out/);
});

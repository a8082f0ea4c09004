import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { freePort, HELD_AT } from './ports.ts';

test("an allocated port is free for its owner's server, and reserved against other processes", async () => {
  const port = await freePort();
  for (let starts = 0; starts < 2; starts++) {
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening');
    server.close();
    await once(server, 'close');
  }
  if (process.platform !== 'linux') return;
  const other = createServer().listen(port, HELD_AT);
  const [error] = await once(other, 'error');
  assert.equal(error.code, 'EADDRINUSE');
});

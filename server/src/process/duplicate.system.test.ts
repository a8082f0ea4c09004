import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { openDuplicate } from './duplicate.ts';

test('the duplicate of a socket continues its connection', async (t) => {
  if (process.platform !== 'linux') return assert.throws(openDuplicate, /need Linux/);
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const received = text(connect((server.address() as AddressInfo).port, '127.0.0.1'));
  const [accepted] = await once(server, 'connection');
  const fd = openDuplicate()(accepted);
  accepted.destroy();
  assert.ok(fd !== undefined, 'Node.js no longer has the descriptor in socket._handle.fd');
  new Socket({ fd }).end('from the duplicate').resume();
  assert.equal(await received, 'from the duplicate');
});

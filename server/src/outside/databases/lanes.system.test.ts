import assert from 'node:assert/strict';
import { createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import type { DatabaseTarget } from '@holdfast/core/base/databases';
import { listenLocally } from '../../../../tools/cluster/ports.ts';
import { createDatabases } from './lanes.ts';

test('requests that wait for a silent database fail with one attempt to connect', async (t) => {
  const held: Socket[] = [];
  const silent = createServer((socket) => held.push(socket.on('error', () => undefined)));
  t.after(() => {
    silent.close();
    for (const socket of held) socket.destroy();
  });
  const port = await listenLocally(silent);
  const target: DatabaseTarget = {
    kind: 'postgresql',
    url: `postgresql://u:p@127.0.0.1:${port}/d?sslmode=disable&connect_timeout=1`,
    ...{ username: '', password: '', overridesUrl: false, lifetimeMs: 0 },
    tls: { isRequired: false, ca: '', certificate: '', key: '', serverName: '', skipsVerify: false },
  };
  const { session } = createDatabases();
  const fails = () =>
    assert.rejects(
      session('lane', target, t.signal, async () => undefined),
      { kind: 'unreached' },
    );
  await Promise.all([fails(), fails(), fails()]);
  assert.equal(held.length, 1);
});

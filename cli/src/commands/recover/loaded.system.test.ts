import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { run } from '../../run.ts';
import { type FakeServer, fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

const ARGS = ['recover', '-time=10m ago', 'secret/app'];
const SNAPSHOT = '/v1/sys/storage/raft/snapshot-load/s';
const DENIED = { status: 403, body: '{"errors":["permission denied"]}' };

const shown = (status: string) => ({
  status: 200,
  body: JSON.stringify({ data: { snapshot_id: 's', status } }),
});
const unloads = (server: FakeServer) =>
  server.takeAsked().flatMap(({ method, path }) => (method === 'DELETE' ? [path] : []));

test('a failure cancels the load, but does not force the end of a recovery', async () => {
  await using server = await fakeServer();
  server.answer('POST /v1/sys/replication/dr/backup/load', shown('loading'));
  server.answer(`GET ${SNAPSHOT}`, DENIED, shown('ready'));
  for (const unload of [`${SNAPSHOT}?force=true`, SNAPSHOT]) {
    assert.equal(await run(pretendedHost({ env: { VAULT_ADDR: server.address } }), 'holdfast', ARGS), 2);
    assert.deepEqual(unloads(server), [unload]);
  }
});

test('the requests that list a destination ask for interim responses, which keep a load balancer from closing them', async () => {
  await using server = await fakeServer();
  for (const args of [ARGS, ['operator', 'dr', 'backup', 'list', 'main']])
    await run(pretendedHost({ env: { VAULT_ADDR: server.address } }), 'holdfast', args);
  assert.deepEqual(
    server.takeAsked().flatMap(({ path, headers }) => (headers['prefer'] === 'processing' ? path : [])),
    ['/v1/sys/replication/dr/backup/load', '/v1/sys/replication/dr/backup/files'],
  );
});

test('Ctrl-C cancels the load', async () => {
  await using server = await fakeServer();
  const child = spawn(process.execPath, [`${import.meta.dirname}/../../../../bin/holdfast.cjs`, ...ARGS], {
    env: { VAULT_ADDR: server.address, VAULT_TOKEN: 't' },
    stdio: 'ignore',
  });
  const interrupt = () => {
    child.kill('SIGINT');
    return shown('loading');
  };
  server.answer('POST /v1/sys/replication/dr/backup/load', shown('loading'));
  server.answer(`GET ${SNAPSHOT}`, interrupt, shown('loading'));
  assert.deepEqual(await once(child, 'exit'), [null, 'SIGINT']);
  assert.deepEqual(unloads(server), [`${SNAPSHOT}?force=true`]);
});

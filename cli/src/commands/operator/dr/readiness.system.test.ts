import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../run.ts';
import { fakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';

test('readiness prints each check, and exits with 2 if one fails', async () => {
  await using server = await fakeServer();
  const check = { name: 'lag', subject: '', state: 'stop', reason: 'It is syncing.', remedy: 'Wait.' };
  const body = JSON.stringify({ data: { state: 'stop', summary: 'Not ready.', checks: [check] } });
  server.answer('GET /v1/sys/replication/dr/verdict', { status: 200, body });
  const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
  assert.equal(await run(host, 'holdfast', ['operator', 'dr', 'readiness']), 2);
  assert.equal(host.out(), 'Not ready.\n\n  stop  lag           It is syncing. Wait.\n');
  assert.equal(host.err(), '');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../run.ts';
import { fakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';

test('only a refusal of the batch token leads to key shares', async () => {
  for (const status of [403, 412, 429, 503]) {
    await using server = await fakeServer();
    server.answer('GET /v1/sys/replication/dr/status', {
      status: 200,
      body: '{"data":{"mode":"secondary"}}',
    });
    server.answer('PUT /v1/sys/replication/dr/failover', { status, body: '{"errors":["not now"]}' });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address, VAULT_TOKEN: 'hvb.on-call' } });
    assert.equal(await run(host, 'holdfast', ['operator', 'dr', 'promote']), 2);
    assert.match(host.err(), status === 403 ? /generate-operation-token/ : /not now/);
  }
});

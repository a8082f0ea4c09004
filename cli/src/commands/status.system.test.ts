import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { fakeServer } from '../testing/fake-server.ts';
import { pretendedHost } from '../testing/pretended-host.ts';

test("status names the cluster that serves in place of a fenced one, after Vault's rows", async () => {
  await using server = await fakeServer();
  const answer = (path: string, body: unknown) =>
    server.answer(`GET /v1/sys/${path}`, { status: 200, body: JSON.stringify(body) });
  answer('seal-status', { type: 'shamir', initialized: true, sealed: false, n: 5, t: 3 });
  answer('leader', { ha_enabled: false });
  const shown = async (...options: readonly string[]) => {
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    assert.equal(await run(host, 'vault', ['status', ...options]), 0, host.err());
    return host.out();
  };
  const serving = { cluster_name: 'site-b', api_address: 'https://b:8200' };
  answer('replication/dr/status', { data: { mode: 'primary', role: 'fenced', serving } });
  const fenced = await shown();
  assert.match(fenced, /^HA Enabled +false\nFenced +true: .*\nServes Now +site-b at https:\/\/b:8200$/m);
  assert.doesNotMatch(await shown('-format=json'), /fenced/i);
  answer('replication/dr/status', { data: { mode: 'primary', role: 'primary', serving } });
  assert.doesNotMatch(await shown(), /Fenced|Serves/);
});

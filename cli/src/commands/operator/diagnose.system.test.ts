import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverHome } from '@holdfast/server/testing/server-process';
import { run } from '../../run.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

test('diagnose names each setting that would stop the next start', async () => {
  using home = serverHome();
  const config = `storage "inmem" {}
listener "tcp" { address = "127.0.0.1:0", tls_disable = true }
unsafe_allow_api_audit_creation = false
telemetry { prefix_filter = ["vault.token"] }`;
  const host = pretendedHost({});
  const code = await run(host, 'holdfast', [
    'operator',
    'diagnose',
    `-config=${home.write('c.hcl', config)}`,
  ]);
  assert.equal(code, 4, host.out());
  assert.match(host.out(), /failure \] Parse Configuration/);
  for (const setting of ['unsafe_allow_api_audit_creation', 'prefix_filter'])
    assert.match(host.out(), new RegExp(`c\\.hcl:\\d+:\\d+.*${setting}`));
});

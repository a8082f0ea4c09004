import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../run.ts';
import { fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

for (const [line, path] of [
  ['generate-root', 'sys/generate-root/attempt'],
  ['generate-root -dr-token', 'sys/replication/dr/secondary/generate-operation-token/attempt'],
  ['rekey', 'sys/rekey/init'],
] as const) {
  test(`"operator ${line} -cancel" names the attempt to cancel`, async () => {
    await using server = await fakeServer();
    server.answer(`GET /v1/${path}`, { status: 200, body: '{"started":true,"nonce":"present"}' });
    server.answer(`DELETE /v1/${path}`, { status: 204, body: '' });
    const cancel = async (...more: string[]) => {
      const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
      assert.equal(await run(host, 'vault', ['operator', ...line.split(' '), '-cancel', ...more]), 0);
      const deletion = server.takeAsked().find(({ method }) => method === 'DELETE');
      return deletion?.body;
    };
    assert.equal(await cancel('-nonce=given'), '{"nonce":"given"}');
    assert.equal(await cancel(), '{"nonce":"present"}');
    server.answer(`GET /v1/${path}`, { status: 200, body: '{"started":false,"nonce":""}' });
    assert.equal(await cancel(), '');
  });
}

for (const [line, path, kind] of [
  ['generate-root', 'sys/generate-root/attempt', 'root generation'],
  ['rekey', 'sys/rekey/init', 'rekey'],
] as const) {
  test(`"operator ${line}" tells a key holder who comes too late that the cluster changed its role`, async () => {
    await using server = await fakeServer();
    const last_attempt = { nonce: 'n', outcome: 'cancelled', reason: 'this cluster changed its role' };
    server.answer(`GET /v1/${path}`, { status: 200, body: JSON.stringify({ started: false, last_attempt }) });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    assert.equal(await run(host, 'vault', ['operator', line, '-nonce=n', 'share']), 1);
    const said = host.err().replace(/\s+/g, ' ');
    assert.ok(
      said.includes(`The last attempt ended when this cluster changed its role. No ${kind} is in progress.`),
      said,
    );
  });
}

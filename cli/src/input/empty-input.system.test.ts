import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { fakeServer } from '../testing/fake-server.ts';
import { pretendedHost } from '../testing/pretended-host.ts';

for (const line of [
  'operator init -root-token-pgp-key=/dev/null',
  'operator init -root-token-pgp-key=',
  'operator init -pgp-keys=',
  'operator rekey -init -pgp-keys=/dev/null',
  'operator generate-root -init -pgp-key=/dev/null',
  'write sys/init root_token_pgp_key=@/dev/null',
  'write auth/approle/role/app token_bound_cidrs=@/dev/null',
]) {
  test(`"${line}" is refused, and nothing is written`, async () => {
    await using server = await fakeServer();
    server.answer('GET /v1/sys/seal-status', { status: 200, body: '{}' });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    assert.equal(await run(host, 'vault', line.split(' ')), 1);
    assert.match(host.err(), /is\s+empty/);
    assert.deepEqual(
      server.takeAsked().filter(({ method }) => method !== 'GET'),
      [],
    );
  });
}

test('an empty file is a value for a secret', async () => {
  await using server = await fakeServer();
  server.answer('PUT /v1/kv/a', { status: 204, body: '' });
  const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
  assert.equal(await run(host, 'vault', ['write', 'kv/a', 'note=@/dev/null']), 0);
  assert.equal(server.takeAsked().at(-1)?.body, '{"note":""}');
});

/** The commands that print only a line of success still show that the server has revoked nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WARNINGS_HEADER } from '@holdfast/api/warnings-header';
import { run } from '../run.ts';
import { fakeServer } from '../testing/fake-server.ts';
import { pretendedHost } from '../testing/pretended-host.ts';

const WARNINGS = ['Nothing was revoked.'];

for (const [line, route, status] of [
  ['token revoke hvs.typo', 'PUT /v1/auth/token/revoke', 204],
  ['token revoke -accessor typo', 'POST /v1/auth/token/revoke-accessor', 200],
  ['lease revoke db/typo', 'PUT /v1/sys/leases/revoke/db/typo', 202],
  ['lease revoke -sync db/typo', 'PUT /v1/sys/leases/revoke/db/typo', 204],
  ['lease revoke -prefix typo', 'PUT /v1/sys/leases/revoke-prefix/typo', 202],
] as const)
  test(`"${line}" shows the warning of a ${status}`, async () => {
    await using server = await fakeServer();
    server.answer(
      route,
      status === 204
        ? { status, body: '', headers: { [WARNINGS_HEADER]: JSON.stringify(WARNINGS) } }
        : { status, body: JSON.stringify({ warnings: WARNINGS }) },
    );
    const host = pretendedHost({ env: { VAULT_ADDR: server.address, VAULT_TOKEN: 'hvs.t' } });
    assert.equal(await run(host, 'holdfast', line.split(' ')), 0);
    assert.match(host.err(), /^WARNING!.*\* Nothing was revoked\./s);
    assert.doesNotMatch(host.out(), /Nothing was revoked/);
  });

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../../run.ts';
import { fakeServer } from '../../../../testing/fake-server.ts';
import { pretendedHost } from '../../../../testing/pretended-host.ts';

test('an empty source, time or file restores nothing', async () => {
  await using server = await fakeServer();
  for (const flag of ['-from', '-time', '-file']) {
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    const code = await run(host, 'holdfast', ['operator', 'dr', 'backup', 'restore', `${flag}=`]);
    assert.deepEqual(
      [code, host.err()],
      [1, `invalid value "" for flag ${flag}: it is empty; give a value or leave the flag out\n`],
    );
  }
});

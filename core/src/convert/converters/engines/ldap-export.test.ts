import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../../../backends/directory/testing/memory-directory.ts';
import { engineSource, HOUR } from '../../../testing/convert/engine.ts';
import { exported, roundTrip } from '../../../testing/convert/exported.ts';
import { entries } from '../../../testing/convert/exported-entries.ts';

/** `free` has the password that its source gave it, and the lease of `lent` is missing. */
async function directoryCluster(t: TestContext) {
  const { put, at, convert, intent } = engineSource(t, 'ldap');
  const directories = new MemoryDirectory('app', 'free', 'lent', 'own');
  const account = {
    rotation_period: 3 * HOUR,
    last_vault_rotation: at(-1),
    username: 'app',
    password: 'app-pw',
  };
  put('config', { LDAP: CONFIG });
  put('static-role/app', { static_account: account });
  put('library/pool', { service_account_names: ['free', 'lent'], max_ttl: 2 * HOUR });
  put('password/lent', '"lent-pw"');
  put('checkout/lent', { is_available: false, borrower_entity_id: 'ann' });
  return { at, intent, directories, start: () => convert({ directories }) };
}

test('the configuration, passwords and loans return, and a lease that outlived its check-in ends no loan', async (t) => {
  const cluster = await (await directoryCluster(t)).start();
  const { site } = cluster;
  await site.write('ldap/library/own', { service_account_names: 'own' });
  for (const path of [
    'rotate-root',
    'library/own/check-out',
    'library/own/check-in',
    'library/own/check-out',
  ])
    await site.write(`ldap/${path}`);
  const result = await roundTrip(t, cluster);
  assert.deepEqual(result.losses, []);
  for (const path of ['config', 'static-role/app', 'static-cred/app', 'library/pool', 'library/own'])
    assert.deepEqual(
      (await result.back.site.read(`ldap/${path}`)).at('data'),
      (await site.read(`ldap/${path}`)).at('data'),
    );
  const types = (await entries(result, /expire\/id\/ldap\/library\/own/)).map(
    ({ secret }) => secret.internal_data.secret_type,
  );
  assert.deepEqual(types.sort(), ['checkout-creds', 'creds']);
});

test('an account without a known password or a lease is checked in by the target', async (t) => {
  const { at, start } = await directoryCluster(t);
  const result = await exported((await start()).site);
  assert.deepEqual(
    (await entries(result, /checkout\//)).map((one) => [one.is_available, one.borrower_entity_id]),
    [
      [false, undefined],
      [false, 'ann'],
    ],
  );
  const ends = (await entries(result, /expire\/id\/ldap/)).map((one) => [
    one.data.service_account_name,
    one.expire_time,
  ]);
  assert.deepEqual(Object.fromEntries(ends), { free: at(0), lent: at(2) });
});

test('an unfinished rotation of a static role becomes an intent', async (t) => {
  const { at, intent, start } = await directoryCluster(t);
  intent('a', 'staticRotationKey', { role_name: 'app', new_password: 'next', last_vault_rotation: at(-1) });
  const [wal] = await entries(await exported((await start()).site), /\/wal\//);
  assert.deepEqual(
    [wal.data.new_password, Date.parse(wal.data.last_vault_rotation)],
    ['next', Date.parse(at(-1))],
  );
});

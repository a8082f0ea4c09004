/** The recovery of single items in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startSite } from '../../tests/acceptance/site.ts';
import { violations } from './accessibility.ts';
import { openChromium } from './chromium.ts';
import { logIn } from './pair.ts';
import { Visitor } from './visitor.ts';

test('an operator recovers a disabled mount and a secret, and a tenant its own secret', async (t) => {
  const site = await startSite(t, 'frankfurt');
  const put = (path: string, password: string) => site.must('POST', path, { data: { password } });
  const get = async (path: string) => (await site.must('GET', path)).data.data.password;
  await site.must('POST', 'sys/namespaces/team', {});
  for (const mount of ['sys/mounts/secret', 'sys/mounts/payments', 'team/sys/mounts/kv'])
    await site.must('POST', mount, { type: 'kv-v2' });
  await site.must('POST', 'sys/replication/dr/backup/config/nightly', {
    storage_type: 'local',
    path_prefix: `${site.node.folder}/backups`,
  });
  await site.cli(['operator', 'dr', 'backup', 'run']);
  for (const mount of ['secret', 'payments', 'team/kv']) await put(`${mount}/data/db`, 'original');
  const before = new Date().toISOString();
  const browser = await openChromium();
  t.after(() => browser.close());
  await site.must('DELETE', 'sys/mounts/payments');
  await site.must('DELETE', 'team/kv/metadata/db');
  await put('secret/data/db', 'later');

  const visitor = await Visitor.open(browser, site.node.address, '/secrets');
  await logIn(visitor, site.rootToken);
  await visitor.follow('Recover');
  await visitor.press('Load the time before payments/ was deleted');
  await visitor.see('Will be created');
  assert.deepEqual(await violations(visitor), []);
  assert.equal((await site.call('GET', 'payments/data/db')).status, 404);
  await visitor.press('Recover');
  await visitor.confirm('Recover');
  await visitor.see('Recovered payments/');
  assert.equal(await get('payments/data/db'), 'original');
  let unloads = 0;
  await visitor.page.route(/snapshot-load\//, (route) =>
    route.request().method() === 'DELETE' && ++unloads === 1
      ? route.fulfill({ status: 400, json: { errors: ['the snapshot is still loading or in use'] } })
      : route.continue(),
  );
  await visitor.press('Unload');

  await visitor.fill('Point in time', before.slice(11, -1));
  assert.equal(unloads, 2);
  await visitor.see(new RegExp(`${before.slice(11, 19)} UTC, .* ago`));
  await visitor.press('Load the backup');
  await visitor.press('View secret/data/db');
  await visitor.press('Show values');
  await visitor.see('original');
  await visitor.press('Close');
  await visitor.press('Select secret/data/db');
  await visitor.see('Will be updated');
  await visitor.fill(/^New path/, 'secret/data/db-old');
  await visitor.button('Recover').waitFor({ state: 'detached' });
  await visitor.press('Dry run');
  await visitor.press('Recover');
  await visitor.confirm('Recover');
  await visitor.see('Recovered secret/data/db-old');
  assert.deepEqual([await get('secret/data/db-old'), await get('secret/data/db')], ['original', 'later']);

  const policy = 'path "*" { capabilities = ["read", "update", "recover"] }';
  await site.must('POST', 'team/sys/policies/acl/admin', { policy });
  const { auth } = await site.must('POST', 'team/auth/token/create', { policies: ['admin'] });
  const tenant = await Visitor.open(browser, site.node.address, '/secrets/recover?namespace=team');
  await logIn(tenant, auth.client_token);
  await tenant.fill('Snapshot ID', new URL(visitor.page.url()).searchParams.get('snapshot') ?? '');
  await tenant.press('Use this snapshot');
  await tenant.press('Select kv/data/db');
  await tenant.press('Recover');
  await tenant.confirm('Recover');
  await tenant.see('No changes were found');
  assert.equal(await get('team/kv/data/db'), 'original');
  assert.deepEqual([...visitor.complaints, ...tenant.complaints], []);
});

/** The recovery of single items in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { openLoggedIn } from '../pair.ts';

test('an operator recovers a disabled mount and a secret, and a tenant its own secret', async (t) => {
  const site = await startSite(t, 'frankfurt');
  const put = (path: string, password: string) => site.must('POST', path, { data: { password } });
  const get = async (path: string) => (await site.read(path)).data.password;
  await site.must('POST', 'sys/namespaces/team', {});
  for (const mount of ['sys/mounts/secret', 'sys/mounts/payments', 'team/sys/mounts/kv'])
    await site.must('POST', mount, { type: 'kv-v2' });
  await site.must('POST', 'sys/replication/dr/backup/config/nightly', {
    storage_type: 'local',
    path_prefix: `${site.node.folder}/backups`,
  });
  await site.cli(['operator', 'dr', 'backup', 'run']);
  for (const mount of ['secret', 'payments', 'team/kv']) await put(`${mount}/data/db`, 'original');
  await site.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  const user = (name: string, token_ttl: number) =>
    site.must('POST', `auth/userpass/users/${name}`, { password: 'password', token_ttl });
  for (const name of ['deleted', 'changed']) await user(name, 60);
  const before = new Date().toISOString();
  await using browser = await openChromium();
  await site.must('DELETE', 'sys/mounts/payments');
  await site.must('DELETE', 'team/kv/metadata/db');
  await put('secret/data/db', 'later');

  const visitor = await openLoggedIn(browser, site.node.address, site.rootToken, { path: '/secrets' });
  await visitor.follow('Recover');
  await visitor.press('Load the time before payments/ was deleted');
  await visitor.see('Will be created');
  assert.deepEqual(await violations(visitor), []);
  assert.equal(await site.statusOf('payments/data/db'), 404);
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

  await visitor.fill('Point in time', 'a while ago');
  await visitor.see(/Invalid time. Examples/);
  await visitor.fill('Point in time', before.slice(11, -1));
  assert.ok(unloads >= 2, 'the refused unload was repeated');
  await visitor.see(new RegExp(`${before.slice(11, 19)} UTC, .* ago`));
  await visitor.press('Load the backup');
  await visitor.page.getByRole('row', { name: /^team\/kv\/data\/db secret Deleted \d{4}-.* UTC/ }).waitFor();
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

  await site.must('DELETE', 'auth/userpass/users/deleted');
  for (const name of ['changed', 'newer']) await user(name, 120);
  await visitor.fill(/^New path/, '');
  await visitor.fill('Path in the backup', 'auth/userpass/');
  await visitor.press('Dry run');
  await visitor.see(/Its deletion revoked it/);
  await visitor.page.getByLabel('Revive deleted users and removed members').check();
  await visitor.press('Dry run');
  for (const text of ['1 item will regain access.', 'Later change kept', 'Created later'])
    await visitor.see(text);
  assert.deepEqual(await violations(visitor), []);
  await visitor.press('Recover');
  await visitor.confirm('Recover');
  await visitor.see('Recovered auth/userpass/');
  const ttlOf = async (name: string) => (await site.read(`auth/userpass/users/${name}`)).token_ttl;
  assert.deepEqual([await ttlOf('deleted'), await ttlOf('changed')], [60, 120]);

  const policy = 'path "*" { capabilities = ["read", "update", "recover"] }';
  await site.must('POST', 'team/sys/policies/acl/admin', { policy });
  const { auth } = await site.must('POST', 'team/auth/token/create', { policies: ['admin'] });
  const tenant = await openLoggedIn(browser, site.node.address, auth.client_token, {
    path: '/secrets/recover?namespace=team',
  });
  await tenant.fill('Snapshot ID', new URL(visitor.page.url()).searchParams.get('snapshot') ?? '');
  await tenant.press('Use this snapshot');
  await tenant.press('Select kv/data/db');
  await tenant.press('Recover');
  await tenant.confirm('Recover');
  await tenant.see('No changes were found');
  assert.equal(await get('team/kv/data/db'), 'original');
  await tenant.page.close();

  for (const path of ['team/sys/mounts/kv', 'sys/namespaces/team']) await site.must('DELETE', path);
  await visitor.press('Choose another time');
  await visitor.press('Load the time before team/ was deleted');
  await visitor.see(/just before team\/kv\/ was deleted/);
  await visitor.press('Recover');
  await visitor.confirm('Recover');
  await visitor.see('Recovered team/ without what was deleted earlier');
  await visitor.press('Choose another time');
  await visitor.press('Load the time before team/kv/ was deleted');
  await visitor.press('Recover');
  await visitor.confirm('Recover');
  await visitor.see('Recovered team/kv/');
  assert.equal(await get('team/kv/data/db'), 'original');
  assert.deepEqual([...visitor.complaints, ...tenant.complaints], []);
});

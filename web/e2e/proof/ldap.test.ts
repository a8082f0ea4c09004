/** The LDAP auth method and engine in a real browser, against OpenLDAP. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PASSWORD, startOpenLdap } from '../../../tests/proof/ldap/servers.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { logIn, submitPassword } from '../pair.ts';
import { Visitor } from '../visitor.ts';

test('the engine and the auth method are set up in forms, and their credentials work', async (t) => {
  await using server = await DevServer.start();
  const [directory, browser] = await Promise.all([startOpenLdap(t), openChromium()]);
  t.after(() => browser.close());
  const admin = await Visitor.open(browser, server.address, '/');
  const { page } = admin;
  await logIn(admin, server.rootToken, { stay: true });
  async function fill({ starttls: _on, ...fields }: Readonly<Record<string, unknown>>): Promise<void> {
    for (const [name, value] of Object.entries(fields))
      await page.locator(`[name="${name}"]`).fill(String(value));
  }
  const copied = async () => ({
    username: await admin.copy('Copy username'),
    password: await admin.copy('Copy password'),
  });
  async function rotate(): Promise<void> {
    await admin.press('Rotate bind password');
    await admin.confirm('Rotate');
    await admin.see('The bind password is rotated.');
  }

  await admin.go('/secrets/enable');
  await page.getByRole('radio', { name: /^LDAP/ }).check();
  await admin.fill('Path', 'ldap');
  await admin.press('Enable engine');
  await admin.follow('Configuration');
  await fill({ ...directory.engine, url: directory.tlsUrl });
  await admin.press('Save');
  await admin.see('Saved');
  await rotate();

  await admin.follow('Static roles');
  await admin.follow('Create static role');
  await admin.fill('Name', 'shop/app');
  await fill({ username: 'app' });
  await admin.press('Create static role');
  await admin.press('Get credentials');
  assert.ok(await directory.letsIn(await copied()));
  await admin.press('Edit');
  await admin.press('Save');
  await admin.see('Saved.');
  await admin.go('/secrets/ldap/ldap/static-roles');
  await admin.follow('shop/');
  await admin.follow('app');
  await admin.heading('shop/app');

  await admin.go('/secrets/ldap/ldap/roles/create');
  await admin.fill('Name', 'reader');
  await admin.press('Insert LDIF for a plain user');
  await admin.press('Create dynamic role');
  await admin.press('Generate credentials');
  assert.ok(await directory.letsIn(await copied()));
  await admin.press('Done');

  await admin.go('/secrets/ldap/ldap/libraries/create');
  await admin.fill('Name', 'pool');
  await fill({ service_account_names: 'lent1\nlent2' });
  await admin.press('Create library set');
  await admin.press('Check out an account');
  const loan = await copied();
  assert.ok(await directory.letsIn(loan));
  await admin.see('Checked out');
  assert.deepEqual(await violations(admin), []);
  await admin.press('Check in');
  await admin.confirm('Check in');
  await page.getByRole('button', { name: 'Check out an account' }).waitFor();
  assert.equal(await directory.letsIn(loan), false);

  await server.call('POST', 'sys/auth/ldap', { type: 'ldap' });
  await admin.go('/auth/mount/ldap/config?edit=configuration');
  await fill({ ...directory.logins, url: directory.tlsUrl });
  await admin.press('Save');
  await admin.see('Saved. The next login uses it.');
  await rotate();
  await admin.follow('Groups');
  await admin.follow('Create group');
  await admin.fill('Name', 'Ops');
  await admin.fill(/^Policies/, 'deploy');
  await admin.press('Create group');
  await admin.see('Later logins do not get its policies.');
  assert.deepEqual([await violations(admin), admin.complaints], [[], []]);

  const visitor = await Visitor.open(browser, server.address, '/');
  await submitPassword(visitor, 'Ann', 'wrong', 'LDAP');
  await visitor.alert.getByText('invalid credentials').waitFor();
  await visitor.fill('Password', PASSWORD);
  await visitor.press('Log in');
  await visitor.see('ldap-ann');
  assert.deepEqual(visitor.complaints, []);
});

/** Login MFA in a real browser: an administrator sets it up, and users log in with it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { passcodeOf } from '../../../core/src/backends/engines/identity/mfa/testing/passcode.ts';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { logIn, submitPassword } from '../pair.ts';
import { Visitor } from '../visitor.ts';

const { server, browser } = await startDevSuite();

await server.call('POST', 'sys/auth/userpass', { type: 'userpass' });
const policy = 'path "identity/mfa/method/totp/generate" { capabilities = ["update"] }';
await server.call('POST', 'sys/policies/acl/enroll', { policy });
for (const name of ['ann', 'bob', 'cem'])
  await server.call('POST', `auth/userpass/users/${name}`, { password: 'p', token_policies: 'enroll' });
await server.call('POST', 'auth/userpass/login/ann', { password: 'p' });
const admin = await Visitor.open(browser, server.address, '/');
const user = await Visitor.open(browser, server.address, '/');
await logIn(admin, server.rootToken);

describe('login MFA', () => {
  let annUrl: string;

  async function withPassword(name: string): Promise<void> {
    await user.go('/login');
    await submitPassword(user, name, 'p');
  }

  async function verify(passcode: string): Promise<void> {
    await user.fill('Passcode', passcode);
    await user.press('Verify');
  }

  async function shownUrl(visitor: Visitor): Promise<string> {
    await visitor.page.getByRole('img', { name: 'QR code of the key' }).waitFor();
    assert.deepEqual(await violations(visitor), []);
    return visitor.copy('Copy');
  }

  test('an administrator creates a method and the secret of a user, and another user generates their own', async () => {
    await admin.follow('Login MFA');
    await admin.follow('Create method');
    await admin.fill(/^Name/, 'phone');
    await admin.fill('Issuer', 'Acme');
    await admin.press('Create method');
    await admin.heading('phone');
    await admin.page.getByLabel('Entity').selectOption({ index: 1 });
    await admin.press('Generate secret');
    annUrl = await shownUrl(admin);
    await admin.press('Done');

    await withPassword('cem');
    await user.press(/^userpass-cem/);
    await user.follow('Set up MFA');
    await user.fill('Method ID', admin.path.split('/').at(-1) ?? '');
    await user.press('Generate secret');
    assert.match(await shownUrl(user), /^otpauth:\/\/totp\/Acme:/);
  });

  test('with an enforcement, a login asks for the passcode', async () => {
    await admin.follow('Login MFA');
    await admin.follow('Create enforcement');
    await admin.fill('Name', 'people');
    await admin.page.getByLabel('Add a method').selectOption({ label: 'phone' });
    await admin.page.getByLabel('Add an auth mount').selectOption({ label: 'userpass/' });
    await admin.press('Create enforcement');
    await admin.see('1 auth mount');

    await withPassword('ann');
    await verify('1');
    await user.see('The passcode is wrong, has expired or was already used.');
    assert.deepEqual(await violations(user), []);
    await verify(passcodeOf(annUrl, Date.now()));
    await user.button(/^userpass-ann/).waitFor();
  });

  test('a user without a secret enrolls at login, once the method allows it', async () => {
    await withPassword('bob');
    await verify('1');
    await user.see('You have no secret for this method.');
    await admin.follow('phone');
    await admin.press('Edit');
    await admin.page.getByLabel('Self-enrollment').check();
    await admin.press('Save');
    await admin.see('Saved.');
    await user.press('Cancel');
    await user.press('Log in');
    await user.press('Show QR code');
    await verify(passcodeOf(await shownUrl(user), Date.now()));
    await user.button(/^userpass-bob/).waitFor();
    const again = await server.call('POST', 'auth/userpass/login/bob', { password: 'p' });
    assert.doesNotMatch(JSON.stringify(again), /self_enrollment_enabled/);
  });

  test('after the enforcement is deleted, the password is enough', async () => {
    await admin.follow('Login MFA');
    await admin.follow('people');
    await admin.press('Delete enforcement');
    await admin.confirm('Delete', 'people');
    await admin.see('No login requires MFA');
    await withPassword('ann');
    await user.button(/^userpass-ann/).waitFor();
    assert.deepEqual([...admin.complaints, ...user.complaints], []);
  });
});

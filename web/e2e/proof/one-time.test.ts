/** The engines for SSH and TOTP in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';

const { server, browser } = await startDevSuite();
const visitor = await openLoggedIn(browser, server.address, server.rootToken, { stay: true });

async function enable(type: string): Promise<void> {
  await visitor.go('/secrets/enable');
  await visitor.page.getByRole('radio', { name: new RegExp(`^${type}`, 'i') }).check();
  await visitor.fill('Path', type);
  await visitor.press('Enable engine');
  await visitor.see(/^There are no \w+ yet/);
}

/** Returns the value with that label once it matches `pattern`, and audits the page's accessibility. */
async function shown(name: string, pattern = /./): Promise<string> {
  const value = visitor.page.locator('.secret-value').filter({ hasText: name }).locator('code');
  await expect(value).toHaveText(pattern);
  const text = await value.textContent();
  assert.deepEqual(await violations(visitor), []);
  return text ?? '';
}

test('a CA and roles are created, and issue a certificate and a password', async () => {
  await enable('ssh');
  await visitor.follow('CA keys');
  await visitor.press('Add key');
  const publicKey = await shown('Public key');
  await visitor.go('/secrets/ssh/ssh/create');
  await visitor.fill('Name', 'admins');
  await visitor.fill(/^Default user( |$)(?!template)/, 'alice');
  await visitor.fill(/^Allowed users( |$)(?!template)/, 'alice');
  await visitor.press('Create role');
  await visitor.fill('Public key', `${publicKey.trim()} alice@home\n`);
  await visitor.press('Sign key');
  await shown('Certificate', /^ssh-ed25519-cert-v01@openssh\.com /);
  await server.call('POST', 'ssh/roles/otp', {
    key_type: 'otp',
    default_user: 'bob',
    cidr_list: '10.0.0.0/8',
  });
  await visitor.go('/secrets/ssh/ssh/role/otp');
  await visitor.fill('IP address', '10.0.0.7');
  await visitor.press('Generate password');
  await visitor.press('Show Password');
  assert.equal(
    (await server.call('POST', 'ssh/verify', { otp: await shown('Password') })).data.username,
    'bob',
  );
});

test('saving a role keeps the settings that were left alone', async () => {
  const role = {
    key_type: 'ca',
    allow_host_certificates: true,
    not_before_duration: 0,
    allow_commas_in_identity_templates: true,
    default_extensions: { a: '' },
  };
  await server.call('POST', 'ssh/roles/strict', role);
  const before = await server.read('ssh/roles/strict');
  await visitor.go('/secrets/ssh/ssh/role/strict/settings');
  await visitor.press('Edit');
  await visitor.fill(/^Default extensions( |$)(?!template)/, '');
  await visitor.press('Save');
  await visitor.see('Saved');
  assert.deepEqual(await server.read('ssh/roles/strict'), {
    ...Object(before),
    default_extensions: {},
  });
});

test('a TOTP key shows its QR code, gives a code, and validates it once', async () => {
  await enable('totp');
  await visitor.follow('Create key');
  for (const label of ['Name', 'Issuer', 'Account name']) await visitor.fill(label, 'shop');
  await visitor.press('Create key');
  const corner = "document.querySelector('canvas')?.getContext('2d')?.getImageData(0, 0, 1, 1).data[0]";
  await expect.poll(() => visitor.page.evaluate(corner), 'the code is drawn').toBe(255);
  await visitor.press('Done');
  await visitor.press('Get code');
  await visitor.fill('Code', await shown('Current code'));
  await visitor.press('Validate');
  await visitor.see(/^The code is valid/);
  await visitor.press('Validate');
  await visitor.see(/code already used/);
});

/** A certificate authority in a real browser: from an empty mount to a revoked certificate. */
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { openLoggedIn } from '../pair.ts';

test('an operator creates a root, an intermediate and a role, then issues, revokes and tidies', async () => {
  await using server = await DevServer.start();
  await using browser = await openChromium();
  const visitor = await openLoggedIn(browser, server.address, server.rootToken);
  const order = async (title: string, fields: Readonly<Record<string, string>> = {}) => {
    await visitor.follow(title);
    await visitor.heading(title);
    for (const [name, value] of Object.entries(fields))
      await visitor.page.locator(`main [name="${name}"]`).fill(value);
    await visitor.press(title);
  };
  const taken = async (noun: string) => {
    const text = await visitor.copy(`Copy ${noun}`);
    await visitor.follow('Done');
    return text;
  };
  await visitor.walk('/secrets/enable');
  await visitor.page.getByRole('radio', { name: /^PKI/ }).check();
  await visitor.fill('Path', 'pki');
  await visitor.press('Enable engine');
  await order('Generate root', { common_name: 'Root CA' });
  await visitor.follow('Done');
  await order('Request intermediate', { common_name: 'Issuing CA' });
  const csr = await taken('request');
  await visitor.follow('Root CA');
  await order('Sign intermediate', { csr });
  await order('Import issuers', { pem_bundle: await taken('chain') });
  await visitor.follow('Issuing CA');
  await visitor.press('Make default');
  await visitor.confirm('Make default');

  await visitor.follow('Roles');
  await order('Create role', { name: 'web', allowed_domains: 'example.com', ttl: '1h' });
  await visitor.follow('web');
  await visitor.press('Edit');
  await visitor.page.getByLabel('Allow subdomains').check();
  await visitor.press('Save');
  await visitor.see('Saved');
  await order('Issue certificate', { common_name: 'a.example.com' });
  const key = createPrivateKey(await visitor.copy('Copy key'));
  assert.deepEqual(await violations(visitor), []);
  const certificate = new X509Certificate(await taken('certificate'));
  assert.deepEqual([certificate.issuer, certificate.checkPrivateKey(key)], ['CN=Issuing CA', true]);
  await visitor.follow('a.example.com');
  await visitor.press('Revoke certificate');
  await visitor.confirm('Revoke');
  await visitor.see('Revoked at');

  await visitor.walk('/secrets/pki/pki/acme');
  await order('Create account key');
  assert.match(await taken('key'), /^vault-eab-0-/);
  await visitor.press('Delete key');
  await visitor.confirm('Delete');
  await visitor.see('There are no keys');
  await visitor.follow('Tidy');
  await order('Start tidy');
  await visitor.see('Finished');
});

/** Keys of a transit engine in a real browser: created, used, rotated and deleted. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, test } from 'node:test';
import { assertEmpty } from '../absence.ts';
import { violations, violationsEverywhere } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';

const { server, browser } = await startDevSuite();

const visitor = await openLoggedIn(browser, server.address, server.rootToken, { stay: true });

describe('transit', () => {
  /** Reveals the result with that label, and returns its text once it matches `expected`. */
  async function result(name: string, expected: string | RegExp): Promise<string> {
    const shown = visitor.page.locator('.secret-value').filter({ hasText: name });
    await shown.waitFor();
    const show = shown.getByRole('button', { name: `Show ${name}` });
    if (await show.isVisible()) await show.click();
    await expect(shown.locator('code')).toHaveText(expected, { useInnerText: true });
    return shown.locator('code').innerText();
  }

  async function createKey(name: string, type: string): Promise<void> {
    await visitor.go('/secrets/transit/transit/create');
    await visitor.fill('Name', name);
    await visitor.page.getByLabel('Type', { exact: true }).selectOption(type);
    await visitor.press('Create key');
    await visitor.heading(name);
  }

  test('a text is encrypted, decrypted and rewrapped, and does not stay on the page', async () => {
    await visitor.go('/secrets/enable');
    await visitor.page.getByRole('radio', { name: /^Transit/ }).check();
    await visitor.fill('Path', 'transit');
    await visitor.press('Enable engine');
    await visitor.see('There are no keys yet');
    await createKey('orders', 'aes256-gcm96');
    await visitor.follow('Use the key');
    await visitor.fill('Plaintext', 'zwölf Äpfel\n');
    await visitor.press('Encrypt');
    const ciphertext = await result('Ciphertext', /^vault:v1:/);
    await assertEmpty(visitor.page.getByLabel('Plaintext', { exact: true }));
    const { data } = await server.call('POST', 'transit/decrypt/orders', { ciphertext });
    assert.equal(Buffer.from(data.plaintext, 'base64').toString(), 'zwölf Äpfel\n');

    await visitor.follow('orders');
    await visitor.press('Rotate');
    await visitor.confirm('Rotate');
    await visitor.see('Reads old data');
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await visitor.follow('Use the key');
    await visitor.follow('Rewrap');
    await visitor.fill('Ciphertext', ciphertext);
    await visitor.press('Rewrap');
    const newer = await result('Ciphertext', /^vault:v2:/);
    await visitor.follow('Decrypt');
    await visitor.fill('Ciphertext', `${newer}x`);
    await visitor.press('Decrypt');
    await visitor.alert.waitFor();
    await visitor.fill('Ciphertext', newer);
    await visitor.press('Decrypt');
    await result('Plaintext', /^zwölf Äpfel\n$/);
    await visitor.follow('Data key');
    await visitor.press('Generate a data key');
    // 32 bytes.
    await result('Plaintext (base64)', /^[A-Za-z0-9+/]{43}=$/);
  });

  test('data is signed and verified, and other data is not taken for it', async () => {
    await createKey('receipts', 'ed25519');
    await visitor.follow('Use the key');
    await visitor.fill('Data', 'one coffee');
    await visitor.press('Sign');
    const signature = await result('Signature', /^vault:v1:/);
    await visitor.follow('Verify');
    await visitor.fill('Data', 'one coffee');
    await visitor.fill('Signature', signature);
    await visitor.press('Verify');
    await visitor.see('Valid: it matches this data and this key.');
    await visitor.fill('Data', 'two coffees');
    await visitor.press('Verify');
    await visitor.see('Not valid.');
    await visitor.follow('HMAC');
    await visitor.button('Generate an HMAC').waitFor();
    await visitor.page.evaluate("navigator.clipboard.writeText('one\\r\\ncoffee')");
    await visitor.page.getByLabel('Data', { exact: true }).press('Control+V');
    await visitor.press('Generate an HMAC');
    const { data } = await server.call('POST', 'transit/hmac/receipts', { input: btoa('one\r\ncoffee') });
    // The CR is part of the data.
    await result('HMAC', data.hmac);
  });

  test('random bytes and hashes need no key', async () => {
    await visitor.go('/secrets/transit/transit');
    await visitor.follow('Random bytes');
    await visitor.fill('Bytes', '12');
    await visitor.page.getByLabel('Format', { exact: true }).selectOption('hex');
    await visitor.press('Generate random bytes');
    await result('Random bytes', /^[0-9a-f]{24}$/);
    await visitor.follow('Hash');
    await visitor.fill('Data', 'zwölf');
    await visitor.page.getByLabel('Algorithm', { exact: true }).selectOption('sha3-256');
    await visitor.press('Hash');
    await result('Hash', createHash('sha3-256').update('zwölf').digest('hex'));
    assert.deepEqual(await violations(visitor), []);
  });

  test('a key is exported, backed up, deleted and restored, each once it is allowed', async () => {
    await visitor.go('/secrets/transit/transit/key/orders');
    await visitor.see('Allow export in the settings first. That cannot be undone.');
    await visitor.see('Tick “Deletion allowed” in the settings first.');
    await visitor.press('Edit');
    await visitor.page.getByText('More options').click();
    for (const label of ['Exportable', 'Allow plaintext backup', 'Deletion allowed']) {
      await visitor.page.getByLabel(label, { exact: true }).check();
    }
    await visitor.press('Save');
    await visitor.press('Export key');
    await visitor.dialog.getByRole('button', { name: 'Show it' }).click();
    await visitor.dialog.getByText('Version 2').waitFor();
    await visitor.dialog.getByRole('button', { name: 'Close' }).click();
    const downloads = visitor.page.waitForEvent('download');
    await visitor.press('Download backup');
    await visitor.confirm('Download');
    const chunks: Buffer[] = [];
    for await (const chunk of await (await downloads).createReadStream()) chunks.push(Buffer.from(chunk));
    await visitor.press('Delete key');
    await visitor.confirm('Delete', 'orders');
    await visitor.heading('transit/');
    await visitor.follow('Create key');
    await visitor.page.getByRole('radio', { name: /^A backup/ }).check();
    await visitor.fill('Name', 'brought-back');
    await visitor.fill('Backup', Buffer.concat(chunks).toString());
    await visitor.press('Restore key');
    await visitor.heading('brought-back');
    await visitor.see('Reads old data');
    assert.deepEqual(visitor.complaints, []);
  });

  test('a result does not stay on the page of another key', async () => {
    for (const name of ['one', 'two']) await createKey(name, 'aes256-gcm96');
    await visitor.go('/secrets/transit/transit/use/one/datakey');
    await visitor.page.locator('main button[type=submit]').click();
    const results = visitor.page.locator('.secret-value');
    await results.first().waitFor();
    await visitor.page.evaluate(
      "history.pushState({ at: history.state.at + 1 }, '', '../two/datakey'); dispatchEvent(new PopStateEvent('popstate', { state: history.state }))",
    );
    await results.first().waitFor({ state: 'detached' });
    await expect(visitor.page).toHaveURL(/two\/datakey$/);
  });
});

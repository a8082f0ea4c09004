/** Auth methods, lockout and identity in a real browser, as an administrator sets them up. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { assertNotInMarkup } from '../absence.ts';
import { violationsEverywhere } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';
import { settled } from '../pending.ts';

const plugins = scratchFolder({ after }, 'holdfast-web-plugins-');
const { server, browser } = await startDevSuite(`plugin_directory = "${plugins}"`);

const visitor = await openLoggedIn(browser, server.address, server.rootToken, { stay: true });

describe('access', () => {
  const read = async (path: string, method = 'GET') => (await server.call(method, path)).data;

  const login = (name: string, password: string) =>
    fetch(`${server.address}/v1/auth/userpass/login/${name}`, {
      method: 'POST',
      body: JSON.stringify({ password }),
    });

  test('every type that the server can mount is offered by a name of its own', async () => {
    const { auth, secret } = (await read('sys/plugins/catalog')) as { auth: string[]; secret: string[] };
    for (const [path, types] of [
      ['/auth/enable', auth],
      ['/secrets/enable', secret],
    ] as const) {
      await visitor.go(path);
      const cards = visitor.page.locator('.radio-card');
      // KV has a card for each of its versions, and openldap is an alias of ldap.
      const count =
        new Set(types.map((type) => (type === 'openldap' ? 'ldap' : type))).size + (types === secret ? 1 : 0);
      await settled(visitor);
      await expect(cards).toHaveCount(count);
      await expect(cards.locator('.help').filter({ hasNotText: /./s }), path).toHaveCount(0);
    }
  });

  test('an external plugin is listed with its state, and offered with its version', async () => {
    writeFileSync(join(plugins, 'badge'), '', { mode: 0o700 });
    await server.call('PUT', 'sys/plugins/catalog/auth/badge', {
      command: 'badge',
      sha256: '0'.repeat(64),
      version: '1.2',
    });
    await visitor.go('/secrets/plugins');
    await visitor.see('Not installed');
    await visitor.see(/checksums did not match/);
    await visitor.follow('Enable an auth method');
    await visitor.page.getByRole('radio', { name: /^badge.*v1\.2\.0/ }).check();
    await expect(visitor.page.getByLabel('Path', { exact: true })).toHaveValue('badge');
    await visitor.press('Enable method');
    await visitor.see(/plugin "badge" failed to start/);
    await visitor.page.getByRole('radio', { name: /^Username/ }).check();
  });

  test('AppRole: enabled, a role created by its declared fields, and a secret id that is shown once', async () => {
    await visitor.go('/auth/enable');
    await visitor.page.getByRole('radio', { name: /^AppRole/ }).check();
    await expect(visitor.page.getByLabel('Path', { exact: true })).toHaveValue('approle');
    await visitor.press('Enable method');
    await visitor.heading('approle/');
    await visitor.follow('Create role');
    await visitor.fill('Name', 'Billing');
    await visitor.fill(/^Policies/, 'default, billing');
    await visitor.fill(/^Secret ID TTL/, 'soon');
    await visitor.press('Create role');
    await visitor.see('Enter a duration, such as 30m, 8h or 90s.');
    await visitor.fill(/^Secret ID TTL/, '24h');
    await visitor.press('Create role');
    await visitor.heading('billing');
    const role = await read('auth/approle/role/billing');
    assert.deepEqual(
      [role['token_policies'], role['secret_id_ttl'], role['bind_secret_id']],
      [['default', 'billing'], 86_400, true],
    );
    await visitor.press('New secret ID');
    await visitor.fill('Logins (optional)', '3');
    await visitor.press('Generate secret ID');
    const secretId = await visitor.copy('Copy secret ID');
    const found = await server.call('POST', 'auth/approle/role/billing/secret-id/lookup', {
      secret_id: secretId,
    });
    assert.equal(found.data.secret_id_num_uses, 3);
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await visitor.press('Done');
    await expect(visitor.button('New secret ID')).toBeVisible();
    await assertNotInMarkup(visitor.page, secretId);
    await visitor.press('Destroy');
    await visitor.confirm('Destroy');
    await visitor.see('There are no valid secret IDs.');
  });

  test('a secret id can be handed over wrapped', async () => {
    await visitor.press('New secret ID');
    await visitor.page.getByLabel('Use response wrapping').check();
    await visitor.press('Generate secret ID');
    const token = await visitor.copy('Copy wrapping token');
    const { data } = await server.call('POST', 'sys/wrapping/unwrap', { token });
    assert.equal(typeof data.secret_id, 'string');
  });

  test('a configuration keeps what was saved, and keys are taken with their lines', async () => {
    await server.call('POST', 'sys/auth/jwt', { type: 'jwt' });
    await visitor.go('/auth/mount/jwt/config');
    await visitor.see(`${server.address}/ui/vault/auth/jwt/oidc/callback`);
    const { data } = await server.call('POST', 'sys/mounts/keys', { type: 'transit' }).then(async () => {
      await server.call('POST', 'keys/keys/signer', { type: 'ecdsa-p256' });
      return server.call('GET', 'keys/keys/signer');
    });
    const pem = String(data.keys['1'].public_key).trim();
    await visitor.fill(/^Public keys/, `${pem}\n${pem}`);
    await visitor.fill(/^Default role/, 'ci');
    await visitor.press('Save');
    await visitor.see('Saved. The next login uses it.');
    const config = await read('auth/jwt/config');
    assert.deepEqual([config['jwt_validation_pubkeys'], config['default_role']], [[pem, pem], 'ci']);
    assert.equal(config['namespace_in_state'], true);
  });

  test('a locked-out user is unlocked', async () => {
    await server.call('POST', 'sys/auth/userpass', { type: 'userpass' });
    await server.call('POST', 'auth/userpass/users/ann', { password: 'right' });
    await visitor.go('/auth/mount/userpass/settings?edit=lockout');
    await visitor.fill(/^Lockout threshold/, '2');
    await visitor.page.getByRole('region', { name: 'Lockout' }).getByRole('button', { name: 'Save' }).click();
    await visitor.see('Saved');
    for (const status of [400, 400, 403]) assert.equal((await login('ann', 'wrong')).status, status);
    await visitor.go('/auth/locked');
    await visitor.press('Unlock ann');
    await visitor.see('No users are locked out');
    assert.equal((await login('ann', 'right')).status, 200);
  });

  test('identity: a user who logged in gets a name, a group and its policies, and is merged with a second login', async () => {
    await server.call('POST', 'auth/userpass/users/ann2', { password: 'right' });
    await login('ann2', 'right');
    await visitor.follow('Identity');
    const row = visitor.page.getByRole('row').filter({ hasText: 'ann (userpass/)' });
    await row.getByRole('link').click();
    await visitor.press('Edit');
    await visitor.page.getByLabel('Name', { exact: true }).fill('ann miller');
    await visitor.press('Save');
    await visitor.heading('ann miller');
    await visitor.press('Merge another entity into this');
    const other = visitor.dialog.getByLabel('Entity to merge and delete');
    const label = (await other.locator('option', { hasText: '(ann2)' }).textContent()) ?? '';
    await other.selectOption({ label });
    await visitor.dialog.getByLabel('Alias to keep on userpass/').selectOption({ label: 'ann2' });
    await visitor.confirm('Merge');
    await visitor.page.getByRole('table').getByText('ann2', { exact: true }).waitFor();
    assert.deepEqual(await violationsEverywhere(visitor), []);

    await visitor.follow('Identity');
    await visitor.follow('Groups');
    await visitor.follow('Create group');
    await visitor.fill('Name', 'platform');
    await visitor.fill(/^Policies/, 'default');
    await visitor.page.getByLabel('Add an entity').selectOption({ label: 'ann miller (ann2)' });
    await visitor.press('Create group');
    await visitor.heading('platform');
    const group = await read('identity/group/name/platform');
    const entity = await read(`identity/entity/id/${String(group['member_entity_ids'][0])}`);
    assert.deepEqual([entity['name'], group['policies']], ['ann miller', ['default']]);
    await visitor.press('Edit');
    await visitor.press('Remove ann miller (ann2)');
    await visitor.press('Save');
    await visitor.see('Saved. It applies from the next request.');
    assert.equal((await read('identity/group/name/platform'))['member_entity_ids'], null);
  });

  test('the menu shows what the token may do', async () => {
    await server.call('PUT', 'sys/policies/acl/helpdesk', {
      policy: 'path "auth/userpass/users/*" { capabilities = ["read", "list"] }',
    });
    const made = await server.call('POST', 'auth/token/create', { policies: ['helpdesk'] });
    const other = await openLoggedIn(browser, server.address, String(made.auth.client_token));
    const entries = other.page.getByRole('navigation', { name: 'Areas' }).getByRole('link');
    await settled(other);
    await expect(entries).toHaveText([
      'Overview',
      'Secrets',
      'Auth methods',
      'Console',
      'Wrapping',
      'Cubbyhole',
    ]);
    await other.follow('Auth methods');
    await other.heading('Auth methods');
    await settled(other);
    await expect(other.page.getByRole('link', { name: 'Enable a method' })).toHaveCount(0);
    await other.follow('userpass/');
    await other.follow('ann');
    await other.see('Your token lacks the capability "update" on auth/userpass/users/ann.');
    await settled(other);
    await expect(other.button('Edit')).toHaveCount(0);
    assert.deepEqual(other.complaints, []);
    await other.close();
    assert.deepEqual(visitor.complaints, []);
  });
});

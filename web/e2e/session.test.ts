/** What a browser keeps of a session, how long, and that everything can be done by keyboard. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { disposeWith } from '../../tools/cluster/workspace.ts';
import { assertAbsent, assertEmpty } from './absence.ts';
import { violations } from './accessibility.ts';
import { expect, withParameter, withPath } from './expect.ts';
import { initialise, logIn, unseal } from './pair.ts';
import { SitePair } from './site-pair.ts';

const pair = disposeWith({ after }, await SitePair.uninitialized());
const visitor = await pair.visit(pair.a);
const keys = await initialise(visitor);
await unseal(visitor, keys);
await visitor.heading('Log in');
const write = (path: string, body: object) => pair.a.call('POST', path, body, { token: keys.rootToken });
await write('sys/auth/userpass', { type: 'userpass' });
await write('sys/auth/userpass/tune', { listing_visibility: 'unauth', default_lease_ttl: '1h' });
await write('auth/userpass/users/ann', { password: ' two words ', token_policies: 'default' });

describe('a session', () => {
  test('in memory only, unless the visitor ticks otherwise: a reload ends it', async () => {
    await visitor.page.reload();
    await visitor.page.getByLabel('Username', { exact: true }).waitFor();
    await logIn(visitor, keys.rootToken);
    assert.deepEqual(await visitor.page.evaluate('({ ...sessionStorage, ...localStorage })'), {
      'holdfast-login': 'token auth/token/',
    });
    assert.equal(await visitor.page.evaluate('document.cookie'), '');
    await visitor.page.reload();
    await visitor.heading('Log in');
  });

  test('kept on request: a reload continues it, logging out ends it', async () => {
    await logIn(visitor, keys.rootToken, { stay: true });
    await visitor.page.reload();
    await visitor.heading('Overview');
    await visitor.press(/root ·/);
    await visitor.press('Log out');
    await visitor.see('You are logged out.');
    assert.equal(await visitor.page.evaluate('sessionStorage.length'), 0);
    await visitor.page.reload();
    await visitor.heading('Log in');
  });

  test('while a kept token is looked up the frame of the page is there', async () => {
    await logIn(visitor, keys.rootToken, { stay: true });
    const told = Promise.withResolvers<void>();
    await visitor.page.route(/lookup-self/, async (route) => {
      await told.promise;
      await route.continue();
    });
    await visitor.page.reload();
    await visitor.page.getByRole('link', { name: 'Holdfast' }).waitFor();
    told.resolve();
    await visitor.heading('Overview');
    await visitor.press(/root ·/);
    await visitor.press('Log out');
    await visitor.see('You are logged out.');
  });

  test('a page that cannot be fetched comes by itself later; without its menu one can log out', async () => {
    const other = await pair.visit(pair.a);
    const { page } = other;
    await page.route(/assets\/session-menu-/, (route) => route.fulfill({ status: 404 }));
    await page.route(/assets\/audit-/, (route) => route.abort('connectionrefused'));
    await logIn(other, keys.rootToken);
    const asked = page.waitForRequest(/assets\/audit-/);
    await other.follow('Audit devices');
    await asked;
    await page.unroute(/assets\/audit-/);
    await other.heading('Audit devices');
    await other.press('Log out');
    await other.see('You are logged out.');
    await expect(other.page).toHaveURL(withPath('/login'));
    await other.close();
  });

  test('a stylesheet that cannot be fetched comes by itself later', async () => {
    const other = await pair.visit(pair.a);
    const { page } = other;
    await logIn(other, keys.rootToken);
    const sheet = /assets\/tools-.*\.css/;
    await page.route(sheet, (route) => route.abort('connectionrefused'), { times: 1 });
    const [, second] = await Promise.all([
      page.waitForEvent('requestfailed', (request) => sheet.test(request.url())),
      page.waitForResponse(sheet),
      other.walk('/tools/wrap'),
    ]);
    assert.equal(second.status(), 200);
    await other.close();
  });

  test('a listed userpass method is offered; its token shows the time left and can be renewed', async () => {
    const listing = Promise.withResolvers<void>();
    await visitor.page.route(/internal\/ui\/mounts/, async (route) => {
      await listing.promise;
      await route.continue();
    });
    await visitor.page.reload();
    await visitor.page.getByLabel('Method').selectOption({ label: 'Username' });
    await visitor.fill('Username', 'ann');
    await visitor.page.getByLabel('Mount path').waitFor();
    listing.resolve();
    // The listing names the mount, and does not overwrite the input of a visitor who was faster.
    await visitor.page.getByLabel('Mount path').waitFor({ state: 'detached' });
    await expect(visitor.page.getByLabel('Username', { exact: true })).toHaveValue('ann');
    await expect(visitor.page.getByLabel('Username', { exact: true }), 'the focus stays').toBeFocused();
    await visitor.fill('Password', ' two words ');
    await visitor.press('Log in');
    await visitor.heading('Overview');
    await visitor.press(/userpass-ann · .* left/);
    const renewed = visitor.page.waitForResponse(/auth\/token\/renew-self/);
    await visitor.press('Renew');
    assert.equal((await renewed).status(), 200);
    await visitor.see('Your session');
    await visitor.page.locator('button[aria-busy]').waitFor({ state: 'detached' });
    await assertAbsent(visitor.alert);
    assert.deepEqual(await violations(visitor), []);
    await visitor.page.keyboard.press('Escape');
  });

  test('what the token may not do is said beside the button', async () => {
    await visitor.walk('/replication/enable');
    await visitor.see('The token you are using is not authorized to enable primary replication.');
    await expect(visitor.button('Enable replication')).toHaveAttribute('aria-disabled', 'true');
  });

  test('a token that is revoked elsewhere ends the session at the next call', async () => {
    await pair.a.call(
      'POST',
      'sys/leases/revoke-prefix/auth/userpass/login/ann',
      {},
      { token: keys.rootToken },
    );
    await visitor.follow('Overview');
    await visitor.see('Your token has expired or was revoked.');
    // The next login begins where the last one did.
    await visitor.page.getByLabel('Password', { exact: true }).waitFor();
    await assertEmpty(visitor.page.getByLabel('Username', { exact: true }));
  });

  test('so it does on the engines page, whose listing needs no token', async () => {
    const made = await pair.a.call(
      'POST',
      'auth/token/create',
      { policies: ['default'] },
      { token: keys.rootToken },
    );
    const token = String(made.json.auth.client_token);
    await logIn(visitor, token);
    await visitor.see('No secrets are shared with you yet');
    await pair.a.call('POST', 'auth/token/revoke', { token }, { token: keys.rootToken });
    await visitor.follow('Secrets');
    await visitor.see('Your token has expired or was revoked.');
  });

  test('a seal shows on every open page by itself, and nobody is logged in afterwards', async () => {
    await logIn(visitor, keys.rootToken);
    await visitor.walk('/secrets');
    await pair.a.call('POST', 'sys/seal', {}, { token: keys.rootToken });
    await visitor.heading('Unseal');
    await unseal(visitor, keys);
    await visitor.heading('Log in');
    await expect(visitor.page).toHaveURL(withParameter('next', '/secrets'));
  });

  test('by keyboard alone: log in, go to a page, open a dialog, and leave it', async () => {
    const { keyboard } = visitor.page;
    const focused = (): Promise<unknown> =>
      visitor.page.evaluate(
        `(document.activeElement?.getAttribute('aria-label') ?? document.activeElement?.labels?.[0]?.textContent ?? document.activeElement?.textContent ?? '').trim()`,
      );
    const tabTo = async (name: RegExp): Promise<void> => {
      // An element that is not rendered yet cannot be reached by keyboard.
      await visitor.page
        .getByRole('link', { name })
        .or(visitor.page.getByRole('button', { name }))
        .or(visitor.page.getByLabel(name))
        .first()
        .waitFor({ state: 'attached' });
      for (let presses = 0; presses < 60; presses += 1) {
        await keyboard.press('Tab');
        if (name.test(String(await focused()))) return;
      }
      assert.fail(`no Tab leads to ${name}`);
    };
    await visitor.go('/login');
    await visitor.heading('Log in');
    await tabTo(/^Skip to the page$/);
    await tabTo(/^Token$/);
    await keyboard.type(keys.rootToken);
    await keyboard.press('Enter');
    await visitor.heading('Overview');
    await tabTo(/^Replication$/);
    await keyboard.press('Enter');
    await visitor.heading('Replication');
    await tabTo(/^Enable$/);
    await keyboard.press('Enter');
    await tabTo(/^Enable replication$/);
    await keyboard.press('Enter');
    await visitor.see('No known dr secondary clusters');
    await tabTo(/^Manage$/);
    await keyboard.press('Enter');
    await visitor.see('Role of this cluster');
    await tabTo(/^Demote cluster$/);
    await keyboard.press('Enter');
    await visitor.see(/^Demote .* to a secondary\?$/);
    await expect(visitor.dialog.getByLabel(/^Type "\w+"/)).toBeFocused();
    await keyboard.press('Escape');
    await visitor.dialog.waitFor({ state: 'detached' });
    await expect(visitor.button('Demote cluster')).toBeFocused();
  });

  test("copying works without the browser's clipboard API, as without TLS", async () => {
    const { page } = visitor;
    await page
      .context()
      .addInitScript(`if (location.search === '?plain') delete Navigator.prototype.clipboard`);
    await visitor.go('/tokens/create?plain');
    await logIn(visitor, keys.rootToken);
    await visitor.press('Create token');
    await visitor.press('Copy token');
    await visitor.see('Copied!');
    await visitor.press('Show Token');
    await expect(page.locator('.secret-text')).toHaveText(/^hvs\./);
    const shown = await page.locator('.secret-text').textContent();
    await visitor.go('/');
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), shown);
  });

  test('the browser reported no errors', () => {
    assert.deepEqual(pair.complaints, []);
  });
});

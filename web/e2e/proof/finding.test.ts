/** Finding a secret, taking it to a terminal, and opening it in another tab. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { assertLacks, assertNotInMarkup } from '../absence.ts';
import { openChromium } from '../chromium.ts';
import { expect } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';
import { runLine } from '../terminal.ts';

const PATH = "-team/it's $HOME/Stripe key";
const VALUE = 'a\'b"c $(false)\nEND\n\\';

test('daily work across folders, terminals and tabs', async (t) => {
  const [site, browser] = await Promise.all([startSite(t, 'frankfurt'), openChromium()]);
  t.after(() => browser.close());
  await site.mountSecrets();
  await site.put(encodeURI(PATH), VALUE);
  const visitor = await openLoggedIn(browser, site.node.address, site.rootToken, { path: '/secrets' });

  await t.test('the search opens pages, mounts, policies and secrets by keyboard alone', async () => {
    await site.putPolicy('auditors', '# nothing');
    const { keyboard } = visitor.page;
    const find = async (shortcut: string, typed: string, first: RegExp): Promise<void> => {
      await keyboard.press(shortcut);
      await visitor.dialog.locator('input:focus').waitFor();
      await keyboard.type(typed);
      await visitor.dialog.locator('[role=option][data-highlighted]', { hasText: first }).waitFor();
      await keyboard.press('Enter');
      await visitor.dialog.waitFor({ state: 'detached' });
    };
    await find('/', 'rekey', /^Seal/);
    await visitor.heading('Seal');
    await find('Control+k', 'auditors', /^auditors/);
    await visitor.heading('auditors');
    await find('Control+k', 'stripe TEAM', /Stripe key/);
    await visitor.heading('Stripe key');
    await find('/', 'secret/', /^secret\/KV/);
    await visitor.see('-team/');
    await find('/', 'secrets', /^Secrets/);
    await visitor.heading('Secrets');
  });

  await t.test("the user's menu copies the token and keeps the theme", async () => {
    await visitor.press(/^root/);
    assert.equal(await visitor.copy('Copy my token'), site.rootToken);
    await assertNotInMarkup(visitor.page, site.rootToken);
    await visitor.press('Dark');
    await expect(visitor.page.locator('html')).toHaveAttribute('data-theme', 'dark');
    await visitor.press('System');
    await visitor.page.keyboard.press('Escape');
    await visitor.dialog.waitFor({ state: 'detached' });
    await visitor.button(/^root/).and(visitor.page.locator(':focus')).waitFor();
  });

  await t.test('the page and the command line find a secret by words of its path', async () => {
    assert.equal(await runLine('holdfast kv search stripe TEAM', site), `secret/${PATH}\n`);
    await visitor.follow('Find a secret');
    await visitor.fill('Name', 'stripe TEAM');
    await visitor.press('Search');
    await visitor.follow('Stripe key');
  });

  await t.test('the copied calls read and write the very same secret in a real shell', async () => {
    await visitor.press('Copy as CLI or API call');
    const run = async (button: string) =>
      runLine(`CURL_CA_BUNDLE=${site.node.tls.caFile} ${await visitor.copy(button)}`, site);
    for (const button of ['Copy CLI command', 'Copy API call']) {
      await visitor.press('Read');
      assert.match(await run(button), /c \$\(false\)/);
      await site.put(encodeURI(PATH), 'changed');
      await visitor.press('Write');
      await assertLacks(visitor.dialog, /\$\(false\)/);
      await run(button);
      assert.equal(await site.get(encodeURI(PATH)), VALUE);
    }
    await visitor.press('Close');
  });

  await t.test(
    'tabs share a login only on request, never through the disk, and log out together',
    async () => {
      const open = async (heading: string) => {
        const tab = await visitor.page.context().newPage();
        await tab.goto(visitor.page.url());
        await tab.getByRole('heading', { name: heading }).waitFor();
        return tab;
      };
      const early = await open('Log in');
      await visitor.press(/^root/);
      await visitor.page.getByLabel('Share this login').check();
      await early.getByRole('button', { name: /^root/ }).waitFor();
      const late = await open('Stripe key');
      assert.ok(!String(await late.evaluate('JSON.stringify({ ...localStorage })')).includes(site.rootToken));
      // This tab misses the logout, with the token in its session storage.
      await early.goto('about:blank');
      await late.getByRole('button', { name: /^root/ }).click();
      await late.getByRole('button', { name: 'Log out', exact: true }).click();
      await visitor.see('You are logged out.');
      await early.goBack();
      await early.getByRole('heading', { name: 'Log in' }).waitFor();
      assert.equal(await early.evaluate('sessionStorage.length + localStorage.length'), 0);
      assert.deepEqual(visitor.complaints, []);
    },
  );
});

/** Token roles in a real browser, and what a page does when it is arrived at. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';

const { server, browser } = await startDevSuite();

const visitor = await openLoggedIn(browser, server.address, server.rootToken);

describe('token roles', () => {
  async function role(name: string): Promise<Readonly<Record<string, unknown>>> {
    const { data } = await server.call('GET', `auth/token/roles/${encodeURIComponent(name)}`);
    assert.ok(typeof data === 'object' && data !== null);
    return { ...data };
  }

  test('a role is created; what is wrong with a field is said there, and the field gets the focus', async () => {
    await visitor.follow('Tokens');
    await visitor.follow('Roles');
    await visitor.see('There is no role');
    await visitor.follow('Create role');
    await visitor.fill('Name', 'build & ship');
    await visitor.fill(/^Allowed policies \(/, 'default');
    await visitor.fill(/^Period/, 'soon');
    await visitor.press('Create role');
    await visitor.see('Enter a duration');
    await expect(visitor.page.locator('[name=token_period]')).toBeFocused();
    await visitor.fill(/^Period/, '2h');
    await visitor.press('Create role');
    await visitor.heading('build & ship');
    const made = await role('build & ship');
    assert.deepEqual([made['allowed_policies'], made['token_period']], [['default'], 7_200]);
    await visitor.see("holdfast token create -role='build & ship'");
    assert.deepEqual(await violations(visitor), []);
  });

  test('it is changed and deleted', async () => {
    await visitor.press('Edit');
    await visitor.page.getByLabel('Renewable tokens').uncheck();
    await visitor.press('Save');
    await visitor.see('It applies to tokens created from now on.');
    assert.equal((await role('build & ship'))['renewable'], false);
    await visitor.press('Delete role');
    await visitor.confirm('Delete', 'build & ship');
    await visitor.see('There is no role');
  });

  test('the same command is given for both command lines', async () => {
    await server.call('POST', 'auth/token/roles/ci', {});
    await visitor.follow('Create');
    await visitor.follow('Roles');
    await visitor.follow('ci');
    await visitor.press('vault');
    assert.equal(await visitor.copy('Copy CLI command'), 'vault token create -role=ci');
  });

  test('arriving at a page begins at its top, names it, and leaves the focus on the page', async () => {
    // A page that is longer than its window, in which one went to the main part.
    await visitor.page.setViewportSize({ width: 1280, height: 400 });
    await visitor.page.evaluate("document.querySelector('.skip').click()");
    await visitor.page.evaluate('scrollTo(0, document.body.scrollHeight)');
    assert.ok(Number(await visitor.page.evaluate('scrollY')) > 0);
    await visitor.page.getByRole('link', { name: 'Roles', exact: true }).press('Enter');
    await visitor.see('A role lets users create tokens');
    await expect(visitor.page).toHaveTitle('Roles · Tokens · Holdfast');
    await expect(visitor.page.locator('#main')).toBeFocused();
    await expect.poll(() => visitor.page.evaluate('scrollY')).toBe(0);
    await visitor.page.locator('[aria-live]', { hasText: 'Roles · Tokens' }).waitFor({ state: 'attached' });
  });

  test('the browser reported no errors', () => {
    assert.deepEqual(visitor.complaints, []);
  });
});

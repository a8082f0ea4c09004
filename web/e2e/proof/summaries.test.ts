/** A role opens as a summary, is edited by keyboard, and its policies are chosen from those that exist. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Locator } from 'playwright';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';
import { settled } from '../pending.ts';

const ROLE = 'auth/approle/role/shop';
const PLACE = '/auth/mount/approle/role/edit/shop';

const { server, browser } = await startDevSuite();

const policy = `path "${ROLE}" { capabilities = ["read", "update"] }`;
await server.call('PUT', 'sys/policies/acl/shop', { policy });
await server.call('POST', 'sys/auth/approle', { type: 'approle' });
await server.call('POST', ROLE, { token_ttl: '90m', token_policies: 'gone' });
const visitor = await openLoggedIn(browser, server.address, server.rootToken);

describe('summaries and pickers', () => {
  const settings = (): Locator => visitor.page.getByRole('region', { name: 'Settings' });
  const policies = (at = visitor): Locator => at.page.getByLabel(/^Policies/);
  const stored = async (): Promise<unknown> => (await server.read(ROLE)).token_policies;

  test('a role opens as values, with defaults folded and a missing policy marked', async () => {
    await visitor.walk(PLACE);
    await visitor.see('1 h 30 min');
    await visitor.see('gone does not exist');
    await settled(visitor);
    await expect(settings().locator('input')).toHaveCount(0);
    await expect(settings().getByText('Token period')).toBeHidden();
    assert.deepEqual(await violations(visitor), []);
  });

  test('by keyboard: a typo is warned of, and saving returns to the summary', async () => {
    const { page } = visitor;
    await visitor.button('Edit').press('Enter');
    await settings().locator('input:focus').waitFor();
    await expect(page).toHaveURL((url) => url.search === '?edit=settings');
    await policies().fill('default, shpo');
    await visitor.see('There is no policy named "shpo".');
    await expect(settings().locator('datalist option')).toHaveAttribute('value', 'default, shop');
    assert.deepEqual(await violations(visitor), []);
    for (const key of ['Backspace', 'Backspace', 'o', 'p', 'Enter']) await page.keyboard.press(key);
    await settings().getByRole('link', { name: 'shop' }).waitFor();
    await page.locator('button:focus', { hasText: 'Edit' }).waitFor();
    assert.deepEqual(await stored(), ['default', 'shop']);
    await expect(page).toHaveURL((url) => url.search === '');
  });

  test('Cancel asks before it drops a change', async () => {
    await visitor.press('Edit');
    await policies().fill('');
    await visitor.press('Choose shop');
    await expect(policies()).toHaveValue('shop');
    await visitor.press('Cancel');
    await visitor.confirm('Leave');
    await settings().getByRole('link', { name: 'default' }).waitFor();
    assert.deepEqual(visitor.complaints, []);
  });

  test('a token that cannot list policies types their names, and is not warned', async () => {
    const made = await server.call('POST', 'auth/token/create', { policies: ['shop'] });
    const other = await openLoggedIn(browser, server.address, String(made.auth.client_token));
    const refused = other.page.waitForResponse(/sys\/policies\/acl/);
    await other.walk(`${PLACE}?edit=settings`);
    assert.equal((await refused).status(), 403);
    await policies(other).fill('later, shop');
    await settled(other);
    await expect(other.page.getByText('There is no policy')).toHaveCount(0);
    await other.press('Save');
    await other.see('Saved.');
    assert.deepEqual(await stored(), ['later', 'shop']);
    await other.close();
  });
});

/** Finding one name among a thousand, by keyboard alone; and what the overview says of the versions. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { violationsEverywhere } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect, withPath } from '../expect.ts';
import { HOSTILE } from '../hostile-texts.ts';
import { intact } from '../intact.ts';
import { openLoggedIn } from '../pair.ts';
import { settled } from '../pending.ts';

const SECRETS = 1_000;

const { server, browser } = await startDevSuite();

const all = Array.from({ length: SECRETS }, (_, at) => `service-${String(at).padStart(4, '0')}`);
for (let at = 0; at < SECRETS; at += 50) {
  await Promise.all(
    all.slice(at, at + 50).map((name) => server.call('POST', `secret/data/many/${name}`, { data: { name } })),
  );
}
await server.call('POST', 'sys/auth/userpass', { type: 'userpass' });
for (let at = 0; at < 25; at += 1) {
  await server.call('PUT', `sys/policies/acl/team-${at}`, { policy: '# nothing' });
  await server.call('POST', `auth/userpass/users/person-${at}`, { password: 'x' });
  await server.call('POST', `sys/mounts/store-${at}`, { type: 'kv', description: `of team ${at}` });
  await server.call('POST', `sys/auth/people-${at}`, { type: 'userpass' });
}
const visitor = await openLoggedIn(browser, server.address, server.rootToken, { stay: true });

describe('a filter for long lists', () => {
  const links = (list: string) => visitor.page.getByRole('list', { name: list }).getByRole('link');
  const focused = () => visitor.page.locator(':focus');

  test('a short list has none', async () => {
    await visitor.go('/secrets/kv/secret/list');
    await visitor.see('many/');
    await settled(visitor);
    await expect(visitor.page.getByLabel('Filter')).toHaveCount(0);
  });

  test('one of a thousand secrets is found, also on a page that was not read yet', async () => {
    await visitor.follow('many/');
    await visitor.see('500 loaded so far');
    await visitor.fill('Filter', 'SERVICE 099');
    await visitor.see(`11 of ${SECRETS.toLocaleString('en-US')}`);
    await expect(links('Contents')).toHaveCount(11);
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await visitor.fill('Filter', 'no such thing');
    await visitor.see('Nothing in Contents matches the filter.');
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await visitor.press('Show all');
    await visitor.see(/^1,000$/);
  });

  test('by keyboard: the arrows walk the list and back, Escape empties, Enter opens the only one', async () => {
    const { keyboard } = visitor.page;
    const box = visitor.page.getByLabel('Filter');
    await box.focus();
    await keyboard.type('service-00');
    await visitor.see('100 of 1,000');
    await keyboard.press('ArrowDown');
    await expect(focused()).toHaveText('service-0000');
    await keyboard.press('ArrowDown');
    await expect(focused()).toHaveText('service-0001');
    await keyboard.press('ArrowUp');
    await keyboard.press('ArrowUp');
    await expect(focused()).toHaveJSProperty('type', 'search');
    await keyboard.press('Escape');
    await visitor.see(/^1,000$/);
    await expect(box).toHaveValue('');
    await keyboard.type('service-0777');
    await visitor.see('1 of 1,000');
    await expect(visitor.page).toHaveURL(/\?filter=service-0777$/);
    await keyboard.press('Enter');
    await visitor.heading('service-0777');
    await visitor.page.goBack();
    await visitor.see('1 of 1,000');
    await expect(box, 'who comes back finds the list as it was').toHaveValue('service-0777');
  });

  test('pages are turned by keyboard, appear in the URL, and reset with a filter', async () => {
    const { page } = visitor;
    await visitor.go('/secrets/kv/secret/list/many?page=20');
    await visitor.see('476–500 of 500+');
    await visitor.button('Next').press('Enter');
    await visitor.see('501–525 of 1,000');
    await expect(focused()).toHaveText('Next');
    await expect(links('Contents').first()).toHaveText('service-0500');
    await expect(page).toHaveURL(/\?page=21$/);
    await visitor.press('Previous');
    await visitor.follow('service-0499');
    await visitor.heading('service-0499');
    await page.goBack();
    await visitor.see('476–500 of 500+');
    await visitor.fill('Filter', 'service-01');
    await visitor.see('1–25 of 100');
    await visitor.go('/secrets/kv/secret/list/many?page=999');
    await visitor.see('976–1,000 of 1,000');
    await expect(visitor.button('Next')).toBeDisabled();
  });

  test('the last of 100,000 names is found in few requests, and the list says while it is incomplete', async () => {
    const { page } = visitor;
    const all = Array.from({ length: 100_000 }, (_, at) => `key-${String(at).padStart(6, '0')}`);
    const held = Promise.withResolvers<void>();
    let requests = 0;
    let isRefused = false;
    await page.route(/\/v1\/secret\/metadata\/huge/, async (route) => {
      const query = new URL(route.request().url()).searchParams;
      const start = all.indexOf(query.get('after') ?? '') + 1;
      requests += 1;
      if (start > 0) await held.promise;
      if (start > 0 && isRefused)
        return route.fulfill({ status: 403, json: { errors: ['permission denied'] } });
      await route.fulfill({
        json: { request_id: '1', data: { keys: all.slice(start, start + Number(query.get('limit'))) } },
      });
    });
    await visitor.go('/secrets/kv/secret/list/huge');
    await visitor.see('1–25 of 500+');
    assert.equal(requests, 1);
    await visitor.fill('Filter', 'key-099999');
    await visitor.see('0 of 500 loaded so far. Searching the rest…');
    await expect(page.getByText('Nothing in Contents')).toHaveCount(0);
    held.resolve();
    await visitor.see(/^1 of 100,000$/);
    await expect(links('Contents')).toHaveText(['key-099999']);
    await visitor.fill('Filter', 'key');
    await visitor.see('1–25 of 100,000');
    await expect(links('Contents')).toHaveCount(25);
    assert.equal(requests, 11);
    isRefused = true;
    await visitor.go('/secrets/kv/secret/list/huge?filter=key-099999');
    await visitor.see('0 of 500 loaded so far. The rest was not searched.');
  });

  for (const [path, label, filter, count] of [
    ['/policies', 'Policies', 'team-2', /^6 of \d+$/],
    ['/auth/mount/userpass', 'Users', 'person-2', /^6 of 25$/],
  ] as const) {
    test(`${label} have one, too`, async () => {
      await visitor.go(path);
      await visitor.fill('Filter', filter);
      await visitor.see(count);
      await expect(links(label)).toHaveCount(6);
    });
  }

  test('mounts are found by their path, type and description', async () => {
    await visitor.go('/secrets');
    const rows = visitor.page.locator('tbody tr');
    await visitor.fill('Filter', 'team 24');
    await visitor.see(/^1 of \d+$/);
    await expect(rows.first()).toHaveText(/^store-24\//);
    await visitor.fill('Filter', 'CUBBYHOLE');
    await visitor.see(/^1 of \d+$/);
    await visitor.fill('Filter', 'version secret/');
    await expect(rows).toHaveText([/^secret\//]);
    await visitor.see(/^1 of \d+$/);
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await visitor.go('/auth');
    await visitor.fill('Filter', 'people-1');
    await visitor.see(/^11 of \d+$/);
  });

  test('Enter right after the last character navigates away for good, and Back returns to the list as it was', async () => {
    const { page } = visitor;
    // The next page takes longer to load than the list takes to write its filter into the address.
    await page.route(/\/assets\/folder-/, async (route) => {
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      await route.continue();
    });
    await visitor.go('/secrets');
    await visitor.fill('Filter', 'version secret/');
    await page.getByLabel('Filter').press('Enter');
    await visitor.heading('secret/');
    await expect(visitor.page).toHaveURL(withPath('/secrets/kv/secret/list'));
    await page.unroute(/\/assets\/folder-/);
    await page.goBack();
    await visitor.see(/^1 of \d+$/);
    await expect(page.getByLabel('Filter')).toHaveValue('version secret/');
  });

  test('a hundred hostile texts to look for', async () => {
    await visitor.go('/policies');
    for (const text of HOSTILE) {
      await visitor.fill('Filter', text);
      await intact(visitor);
    }
    await visitor.see('Nothing in Policies matches the filter.');
    await intact(visitor);
  });

  test('the overview distinguishes the Holdfast version from the API level', async () => {
    await visitor.go('/');
    const manifest = readFileSync(new URL('../../../server/package.json', import.meta.url), 'utf8');
    const seal = await server.call('GET', 'sys/seal-status');
    const shown = (term: string) => visitor.page.locator('dl.rows > div', { hasText: term }).locator('dd');
    await expect(shown('Holdfast version')).toHaveText(JSON.parse(manifest).version);
    await expect(shown('Vault API level')).toHaveText(
      new RegExp(`^${RegExp.escape(String(seal['version']))}`),
    );
  });

  test('the browser reported no errors', () => {
    assert.deepEqual(visitor.complaints, []);
  });
});

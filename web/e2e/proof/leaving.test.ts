/** What was typed, and what is shown once, is not lost: by a link, by going back, by closing, by the end of a session. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { assertEmpty, assertNotInMarkup } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect, withPath } from '../expect.ts';
import { logIn, openLoggedIn, submitPassword } from '../pair.ts';
import { Visitor } from '../visitor.ts';

const { server, browser } = await startDevSuite();

await server.call('PUT', 'sys/policies/acl/writer', {
  policy: 'path "secret/*" { capabilities = ["create", "read", "update", "list"] }',
});
await server.call('POST', 'sys/auth/userpass', { type: 'userpass' });
for (const name of ['ann', 'bob']) {
  await server.call('POST', `auth/userpass/users/${name}`, {
    password: 'pass',
    token_policies: 'writer',
  });
}
const visitor = await openLoggedIn(browser, server.address, server.rootToken);

describe('leaving a page', () => {
  const back = (): Promise<unknown> => visitor.page.evaluate('history.back()');
  const field = (label: string, at = visitor) => at.page.getByLabel(label, { exact: true });

  async function stay(): Promise<void> {
    await visitor.dialog.getByRole('button', { name: 'Stay', exact: true }).click();
    await visitor.dialog.waitFor({ state: 'detached' });
  }

  test('the browser goes back only when one agrees; until then the page and its address stay', async () => {
    await visitor.follow('Policies');
    await visitor.heading('Policies');
    await visitor.follow('Create policy');
    await visitor.heading('Create policy');
    await visitor.fill('Name', 'careful');
    for (let attempt = 0; attempt < 3; attempt += 1) {
      await back();
      await visitor.see('Leave without saving?');
      await stay();
      await expect(field('Name')).toHaveValue('careful');
      await expect(visitor.page).toHaveURL(withPath('/policies/create'));
    }
    assert.deepEqual(await violations(visitor), []);
    await back();
    await visitor.confirm('Leave');
    await visitor.heading('Policies');
    await expect(visitor.page).toHaveURL(withPath('/policies'));
    await visitor.page.evaluate('history.forward()');
    await visitor.heading('Create policy');
    await expect(field('Name'), 'what was typed is gone').toHaveValue('');
    await back();
    await visitor.heading('Policies');
  });

  test('input that is typed and deleted again is not an unsaved change', async () => {
    await visitor.follow('Create policy');
    await visitor.fill('Name', 'careful');
    await visitor.fill('Name', '');
    await back();
    await visitor.heading('Policies');
  });

  test('submitted input is not an unsaved change: the next page opens without a prompt', async () => {
    await visitor.follow('Create policy');
    await visitor.fill('Name', 'sent');
    await visitor.press('Create policy');
    await visitor.heading('sent');
    await visitor.follow('Policies');
    await visitor.heading('Policies');
  });

  test('a user who navigated away during a submission stays there when it completes', async () => {
    const { page } = visitor;
    let answer = (): void => undefined;
    const held = new Promise<void>((resolve) => {
      answer = resolve;
    });
    await page.route(/policies\/acl\/slow$/, async (route) => {
      await held;
      await route.continue();
    });
    await visitor.follow('Create policy');
    await visitor.fill('Name', 'slow');
    const done = page.waitForResponse(/policies\/acl\/slow$/);
    await visitor.press('Create policy');
    await visitor.follow('Tokens');
    await visitor.heading('Tokens');
    answer();
    await done;
    await visitor.caughtUp();
    await expect(visitor.page).toHaveURL(withPath('/tokens'));
    await page.unroute(/policies\/acl\/slow$/);
    await visitor.follow('Policies');
    await visitor.see('slow');
  });

  test('input typed while a form is being saved is kept, and saved by the next submission', async () => {
    const { page } = visitor;
    const policies = page.getByLabel(/^Policies/);
    const saveAnd = async (meanwhile: () => Promise<void>): Promise<void> => {
      const answer = Promise.withResolvers<void>();
      await page.route(/userpass\/users\/bob$/, async (route) => {
        if (route.request().method() !== 'GET') await answer.promise;
        await route.continue();
      });
      await visitor.press('Save');
      await meanwhile();
      const readAgain = page.waitForResponse(
        (response) => /users\/bob$/.test(response.url()) && response.request().method() === 'GET',
      );
      answer.resolve();
      await readAgain;
      await visitor.caughtUp();
      await page.unroute(/userpass\/users\/bob$/);
    };
    await visitor.go('/auth/mount/userpass/users/edit/bob');
    await logIn(visitor, server.rootToken);
    await visitor.press('Edit');
    await policies.fill('first');
    await saveAnd(() => policies.fill('writer'));
    await expect(policies).toHaveValue('writer');
    await saveAnd(async () => undefined);
    const { data } = await server.call('GET', 'auth/userpass/users/bob');
    assert.deepEqual(data, { ...Object(data), token_policies: ['writer'] });
    await visitor.follow('Policies');
    await visitor.heading('Policies');
  });

  test('the browser asks before it closes the tab', async () => {
    const other = await openLoggedIn(browser, server.address, server.rootToken);
    await other.follow('Auth methods');
    await other.follow('userpass/');
    await other.follow('Create user');
    await other.page.getByLabel('Username').pressSequentially('carla');
    const asked = new Promise<string>((resolve) =>
      other.page.once('dialog', (dialog) => {
        resolve(dialog.type());
        void dialog.dismiss();
      }),
    );
    await other.page.close({ runBeforeUnload: true });
    assert.equal(await asked, 'beforeunload');
    assert.equal(other.page.isClosed(), false);
    await expect(other.page.getByLabel('Username')).toHaveValue('carla');
    await other.close();
  });

  test('a token that is shown once is not left before it is copied', async () => {
    await visitor.follow('Tokens');
    await visitor.follow('Create');
    await visitor.fill(/^Policies/, 'default');
    await visitor.press('Create token');
    await visitor.see('is shown only now.');
    await visitor.follow('Policies');
    await visitor.see('Leave without the token?');
    assert.deepEqual(await violations(visitor), []);
    await stay();
    await visitor.press('Create another');
    await visitor.see('Leave without the token?');
    await stay();
    await back();
    await visitor.see('Leave without the token?');
    await stay();
    assert.match(await visitor.copy('Copy token'), /^hvs\./);
    await visitor.press('Create another');
    await visitor.press('Create token');
    await visitor.see('is shown only now.');
    await visitor.press('Show Token');
    await visitor.page.locator('code.secret-text').first().selectText();
    await visitor.page.keyboard.press('Control+c');
    await visitor.follow('Policies');
    await visitor.heading('Policies');
  });

  async function logInAs(name: string, at: Visitor): Promise<void> {
    await at.heading('Log in');
    await submitPassword(at, name, 'pass');
    await at.page.locator('main h1').filter({ hasNotText: 'Log in' }).waitFor();
  }

  /** Ann is at the page for a new secret and has typed one when her token ends. */
  async function interrupted(): Promise<Visitor> {
    const ann = await Visitor.open(browser, server.address, '/');
    await logInAs('ann', ann);
    await ann.follow('Secrets');
    await ann.follow('secret/');
    await ann.follow('Create secret');
    await ann.fill('Path', 'half/written');
    await ann.fill('Key 1', 'word');
    await ann.fill('Value 1', 'typed with care');
    await expire(ann);
    return ann;
  }

  /** Her token expires, which the page learns from the next response. */
  async function expire(ann: Visitor): Promise<void> {
    await server.call('POST', 'sys/leases/revoke-prefix/auth/userpass/login/ann', {});
    await ann.press(/^(?:Create|Save)$/);
    await ann.heading('Log in');
    await ann.see('Your unsaved text is still here.');
  }

  test('a secret that is half written when the session expires is there again after the login', async () => {
    const ann = await interrupted();
    assert.deepEqual(await violations(ann), []);
    // The browser keeps the method of the last login, and nothing else.
    assert.deepEqual(await ann.page.evaluate('[{ ...sessionStorage }, { ...localStorage }]'), [
      {},
      { 'holdfast-login': 'userpass auth/userpass/' },
    ]);
    await assertNotInMarkup(ann.page, 'care');
    await logInAs('ann', ann);
    await ann.see('Your text from before the session expired was restored.');
    await expect(ann.page).toHaveURL(withPath('/secrets/kv/secret/create'));
    await expect(field('Path', ann)).toHaveValue('half/written');
    await expect(field('Key 1', ann)).toHaveValue('word');
    await expect(field('Value 1', ann)).toHaveValue('typed with care');
    assert.deepEqual(await violations(ann), []);
    await ann.press('Create');
    await ann.heading('written');
    await ann.follow('Secrets');
    await ann.follow('secret/');
    await ann.follow('Create secret');
    await assertEmpty(field('Path', ann), 'it came back once');
    assert.deepEqual(ann.complaints, []);
    await ann.close();
  });

  test("a restored draft does not overwrite another user's later write", async () => {
    const ann = await Visitor.open(browser, server.address, '/');
    await logInAs('ann', ann);
    await ann.follow('Secrets');
    await ann.follow('secret/');
    await ann.follow('half/');
    await ann.follow('written');
    await ann.follow('Create new version');
    await ann.fill('Value 1', 'the word of ann');
    await expire(ann);
    await server.call('POST', 'secret/data/half/written', { data: { word: 'of another' } });
    await logInAs('ann', ann);
    await ann.see('expired was restored.');
    await expect(field('Value 1', ann)).toHaveValue('the word of ann');
    await ann.press('Save');
    await ann.see('check-and-set parameter did not match the current version');
    await ann.close();
  });

  test('no other user finds the draft, and it can be discarded at once', async () => {
    for (const means of ['another login', 'forget', 'logout'] as const) {
      const ann = await interrupted();
      if (means === 'forget') {
        await ann.press('Discard it');
        await ann.page.getByText('Your unsaved text').waitFor({ state: 'detached' });
      }
      if (means === 'logout') {
        await logInAs('ann', ann);
        await ann.press(/^userpass-ann/);
        await ann.press('Log out');
        await ann.see('You are logged out.');
      }
      await logInAs(means === 'another login' ? 'bob' : 'ann', ann);
      if (ann.path !== '/secrets/kv/secret/create') {
        await ann.follow('Secrets');
        await ann.follow('secret/');
        await ann.follow('Create secret');
      }
      await expect(field('Value 1', ann)).toBeVisible();
      for (const label of ['Path', 'Key 1', 'Value 1']) await assertEmpty(field(label, ann), means);
      await ann.close();
    }
  });

  test('the browser reported no errors', () => {
    assert.deepEqual(visitor.complaints, []);
  });
});

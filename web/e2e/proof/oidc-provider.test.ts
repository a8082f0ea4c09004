/** The OIDC provider in a real browser: an operator sets it up, and a user logs in to an application. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { until } from '../../../tools/cluster/node.ts';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { assertNotInMarkup } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect, withParameter } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

const PROVIDER = 'identity/oidc/provider/default';

const { server, browser } = await startDevSuite();

describe('the OIDC provider', () => {
  const application = createServer((_request, response) => response.end('the application'));
  let user: Visitor;
  let callback = '';
  let client: AnyJson;

  before(async () => {
    const port = await listenLocally(application);
    callback = `http://127.0.0.1:${port}/callback`;
    await server.call('POST', 'sys/auth/userpass', { type: 'userpass' });
    await server.call('POST', 'auth/userpass/users/ann', { password: 'x' });
    const login: AnyJson = await server.call('POST', 'auth/userpass/login/ann', { password: 'x' });
    await server.call('POST', 'identity/group', { name: 'staff', member_entity_ids: login.auth.entity_id });
    user = await Visitor.open(browser, server.address);
  });
  after(() => void application.close());

  function authorize(more: Readonly<Record<string, string>> = {}): Promise<unknown> {
    const usual = { client_id: client.client_id, redirect_uri: callback, response_type: 'code' };
    const query = new URLSearchParams({ ...usual, scope: 'openid groups', state: 'a b*&c', ...more });
    return user.page.goto(`${server.address}/ui/vault/${PROVIDER}/authorize?${query}`, {
      waitUntil: 'commit',
    });
  }

  async function logInAsAnn(): Promise<void> {
    await user.see('Log in to continue to 127.0.0.1');
    await user.page.getByLabel('Method').selectOption('userpass');
    await user.fill('Username', 'ann');
    await user.fill('Password', 'x');
    await user.page.getByLabel('Stay logged in').check();
    await user.press('Log in');
  }

  /** Waits until the browser arrives at the application, and returns that query parameter. */
  async function returned(name: string, pattern = /./): Promise<string> {
    await user.page.waitForURL(`${callback}?*`);
    await expect(user.page).toHaveURL(withParameter('state', 'a b*&c'));
    await expect(user.page).toHaveURL((url) => pattern.test(url.searchParams.get(name) ?? ''));
    return new URL(user.page.url()).searchParams.get(name) ?? '';
  }

  test('an operator creates a scope, an assignment and a client, and changes the provider', async () => {
    const operator = await openLoggedIn(browser, server.address, server.rootToken, { path: '/oidc/scopes' });
    const create = async (kind: string, name: string, fill: () => Promise<unknown>) => {
      await operator.follow(`Create ${kind}`);
      await operator.fill('Name', name);
      await fill();
      await operator.press(`Create ${kind}`);
      await operator.heading(name);
    };
    const open = async (tab: string) => {
      await operator.follow('OIDC provider');
      await operator.page.getByRole('navigation', { name: 'OIDC provider' }).getByText(tab).click();
    };
    const choose = (list: string, label: string) => operator.page.getByLabel(list).selectOption({ label });
    await create('scope', 'groups', () =>
      operator.fill(/^Template/, '{"groups": {{identity.entity.groups.names}}}'),
    );
    await open('Assignments');
    await create('assignment', 'employees', () => choose('Add a group', 'staff'));
    await open('Clients');
    await create('client', 'wiki', async () => {
      await operator.fill(/^Redirect URIs/, 'http://127.0.0.1/callback');
      await choose('Add an assignment', 'employees');
    });
    client = await server.read('identity/oidc/client/wiki');
    await operator.see(`${server.address}/v1/${PROVIDER}`);
    await assertNotInMarkup(operator.page, client.client_secret);
    await operator.press('Show Client secret');
    await operator.see(client.client_secret);
    assert.deepEqual(await violations(operator), []);

    await open('Providers');
    await operator.follow('default');
    await operator.press('Edit');
    await choose('Add a scope', 'groups');
    const saved = operator.page.waitForRequest(
      (sent) => sent.method() === 'POST' && sent.url().endsWith(PROVIDER),
    );
    await operator.press('Save');
    assert.deepEqual((await saved).postDataJSON(), {
      allowed_client_ids: ['*'],
      scopes_supported: ['groups'],
    });
    await operator.see('Saved.');
    await open('Scopes');
    await operator.follow('groups');
    await operator.press('Delete scope');
    await operator.confirm('Delete', 'groups');
    await operator.see('referenced by these providers: default');
    assert.deepEqual(operator.complaints, []);
    await operator.close();
  });

  test('without a session, prompt=none returns login_required, but never to an unregistered address', async () => {
    await authorize({ prompt: 'none' });
    await returned('error', /^login_required$/);
    await authorize({ prompt: 'none', redirect_uri: `${callback}/other` });
    await user.see('redirect_uri is not allowed for the client');
    await server.call('POST', 'identity/oidc/client/script', { redirect_uris: 'javascript:void 0' });
    const { client_id } = await server.read('identity/oidc/client/script');
    await authorize({ prompt: 'none', client_id, redirect_uri: 'javascript:void 0' });
    await user.see('not the absolute URI of an application');
  });

  test('the user logs in and returns with a code, which gives the claims', async () => {
    await authorize();
    await user.heading('Log in');
    assert.deepEqual(await violations(user), []);
    await logInAsAnn();
    const code = await returned('code');
    const { client_id, client_secret } = client;
    const grant = {
      code,
      client_id,
      client_secret,
      grant_type: 'authorization_code',
      redirect_uri: callback,
    };
    const idToken = String((await server.call('POST', `${PROVIDER}/token`, grant))['id_token']);
    assert.deepEqual(JSON.parse(Buffer.from(idToken.split('.')[1] ?? '', 'base64url').toString()).groups, [
      'staff',
    ]);
  });

  test('with a session no form shows, errors go to the application, and a namespace is passed on', async () => {
    const sent = user.page.waitForRequest(`${server.address}/v1/${PROVIDER}/authorize`);
    await authorize({ prompt: 'none', namespace: 'root' });
    assert.equal((await sent).headers()['x-vault-namespace'], 'root');
    await returned('code');
    await authorize({ response_type: 'token' });
    await returned('error', /^unsupported_response_type$/);
  });

  test('prompt=login and an exceeded max_age ask for a new login', async () => {
    await authorize({ prompt: 'login' });
    await user.see('The application needs a new login.');
    await logInAsAnn();
    await returned('code');
    // The session is too old for it as soon as a second has passed.
    await until('the session is too old', async () => {
      await authorize({ prompt: 'none', max_age: '1' });
      await user.page.waitForURL(`${callback}?*`);
      return new URL(user.page.url()).searchParams.has('error');
    });
    await returned('error', /^login_required$/);
    await authorize({ max_age: '1' });
    await user.see('The application needs a new login.');
    assert.deepEqual(
      user.complaints.filter((line) => !line.includes(new URL(callback).origin)),
      [],
    );
  });
});

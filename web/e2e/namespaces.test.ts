/** Namespaces in a real browser. Each test goes on from the one before. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { CLIENT, testIssuer } from '@holdfast/core/auth/jose/testing/issuer';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { serveOutside } from '../../tests/acceptance/outside.ts';
import { violations } from './accessibility.ts';
import { openChromium } from './chromium.ts';
import { DevServer } from './dev-server.ts';
import { logIn } from './pair.ts';
import { Visitor } from './visitor.ts';

const [server, browser] = await Promise.all([DevServer.start(), openChromium()]);
after(async () => {
  await browser.close();
  await server[Symbol.asyncDispose]();
});
const admin = await Visitor.open(browser, server.address, '/?namespace=shop');

function namespaceOf({ page }: Visitor): string | null {
  return new URL(page.url()).searchParams.get('namespace');
}

async function switchTo(visitor: Visitor, typed: string): Promise<void> {
  await visitor.press(/^Namespace /);
  await visitor.fill('Find a namespace', typed);
  await visitor.dialog.getByRole('link', { name: typed }).first().waitFor();
  await visitor.page.keyboard.press('Enter');
  await visitor.dialog.waitFor({ state: 'detached' });
}

test('a cluster without namespaces does not pass off its root as one', async () => {
  await admin.see('This cluster has no such namespace.');
  await logIn(admin, server.rootToken);
  await admin.heading('Namespace not found');
  await admin.follow('Go to root');
  await admin.heading('Overview');
  assert.equal(await admin.button(/^Namespace /).count(), 0);
});

test('a namespace and its child are created, and metadata is edited', async () => {
  for (const name of ['shop', 'pay']) {
    await admin.follow('Namespaces');
    await admin.see('There is no child namespace');
    await admin.follow('Create namespace');
    await admin.fill('Name', name);
    await admin.fill('Key 1', 'owner');
    await admin.fill('Value 1', 'ann');
    await admin.press('Create namespace');
    await admin.heading(name);
    await admin.fill('Value 1', `${name} team`);
    await admin.press('Save custom metadata');
    await admin.see('The custom metadata was saved.');
    await admin.follow('Open namespace');
    await admin.heading('Overview');
  }
  assert.equal(namespaceOf(admin), 'shop/pay');
  assert.partialDeepStrictEqual(await server.call('GET', 'shop/sys/namespaces/pay'), {
    data: { custom_metadata: { owner: 'pay team' } },
  });
});

test('the same address shows the secret of each namespace, also after Back', async () => {
  for (const at of ['shop', 'shop/pay']) {
    await server.call('POST', `${at}/sys/mounts/kv`, { type: 'kv' });
    await server.call('POST', `${at}/kv/app`, { [`key of ${at}.`]: 'value' });
  }
  await admin.walk('/secrets/kv/kv/show/app?namespace=shop');
  await admin.see('key of shop.');
  await admin.walk('/secrets/kv/kv/show/app?namespace=shop/pay');
  await admin.see('key of shop/pay.');
  await admin.press('Copy as CLI or API call');
  await admin.see('holdfast kv get -namespace=shop/pay ');
  await admin.see('/v1/shop/pay/kv/app');
  await admin.press('Close');
  await admin.page.evaluate('history.go(-2)');
  await admin.see('key of shop.');
  assert.equal(await admin.page.getByText('key of shop/pay.').count(), 0);
  const link = admin.page.getByRole('link', { name: 'Policies', exact: true });
  assert.equal(await link.getAttribute('href'), '/ui/policies?namespace=shop');
});

test('an action that is under way ends in its own namespace', async () => {
  await admin.follow('Namespaces');
  await admin.follow('Create namespace');
  await admin.fill('Name', 'slow');
  const held = Promise.withResolvers<void>();
  await admin.page.route('**/v1/sys/namespaces/slow', (route) => held.promise.then(() => route.continue()), {
    times: 1,
  });
  await admin.press('Create namespace');
  await switchTo(admin, 'root');
  held.resolve();
  await admin.see('shop/slow/');
  await admin.press('Delete namespace');
  await admin.confirm('Delete', 'slow');
  await admin.see('Children of shop');
  assert.partialDeepStrictEqual(await server.call('GET', 'sys/namespaces?list=true'), {
    data: { keys: ['shop/'] },
  });
  await assert.rejects(server.call('GET', 'sys/namespaces/slow'), /404/);
  await assert.rejects(server.call('GET', 'shop/sys/namespaces/slow'), /404/);
});

test('a namespace offers nothing of the whole cluster, and none of its pages gets a refusal', async () => {
  const refused: string[] = [];
  admin.page.on('response', (response) => {
    const isEmptyList = response.status() === 404 && response.url().includes('list=true');
    if (response.status() >= 400 && !isEmptyList) refused.push(response.url());
  });
  const areas = await admin.page.getByRole('navigation', { name: 'Areas' }).getByRole('link').allInnerTexts();
  for (const area of ['Replication', 'Readiness', 'Backups', 'Seal', 'Audit devices'])
    assert.ok(!areas.includes(area), area);
  for (const area of areas) {
    await admin.follow(area);
    await admin.page.locator('main:has(h1):not(:has(.loading))').waitFor();
    assert.doesNotMatch(
      await admin.page.locator('main').innerText(),
      /ns_|server refused|cannot be (?:read|listed)/,
      area,
    );
  }
  await admin.walk('/audit?namespace=shop');
  await admin.heading('Only in the root namespace');
  assert.deepEqual(refused, []);
});

test("a user logs in to a namespace, and works in its child with the parent's token", async () => {
  await server.call('POST', 'shop/sys/auth/userpass', { type: 'userpass' });
  await server.call('POST', 'shop/sys/policies/acl/below', {
    policy: 'path "pay/kv/*" { capabilities = ["read", "list"] }',
  });
  await server.call('POST', 'shop/auth/userpass/users/ann', { password: 'of-ann', token_policies: 'below' });
  const ann = await Visitor.open(browser, server.address, '/secrets/kv/kv/show/app?namespace=shop/pay');
  await ann.fill(/^Namespace/, 'shop');
  await ann.page.getByLabel('Method').selectOption({ label: 'Username' });
  await ann.fill('Username', 'ann');
  await ann.fill('Password', 'of-ann');
  await ann.press('Log in');
  await ann.see('key of shop/pay.');
  await ann.see(/Your token lacks the capability "delete"/);
  await ann.page.getByRole('link', { name: 'Policies', exact: true }).waitFor({ state: 'detached' });
  await ann.press(/^Namespace /);
  assert.deepEqual(await ann.dialog.getByRole('link').allInnerTexts(), ['shop', 'shop/pay']);
  assert.deepEqual(await violations(ann), []);
  await ann.page.keyboard.press('Escape');
  await ann.press(/^userpass-ann|-userpass-ann/);
  await ann.press('Log out');
  await ann.heading('Log in');
  assert.equal(namespaceOf(ann), 'shop');

  const { auth } = (await server.call('POST', 'shop/auth/userpass/login/ann', { password: 'of-ann' })) as {
    auth: { client_token: string };
  };
  await ann.go('/');
  await logIn(ann, auth.client_token);
  await ann.see('Logged in to');
  assert.equal(namespaceOf(ann), 'shop');
  assert.deepEqual(ann.complaints, []);
  await ann.close();
});

test('an OIDC login returns to its namespace, by a redirect and by a posted form', async (t) => {
  const { server: issuer, caPem } = await serveOutside(t, (url) => testIssuer(nodeCrypto(), url, Date.now));
  const uri = `${server.address}/ui/vault/auth/oidc/oidc/callback`;
  await server.call('POST', 'shop/sys/auth/oidc', { type: 'oidc', config: { listing_visibility: 'unauth' } });
  await server.call('POST', 'shop/auth/oidc/role/staff', {
    user_claim: 'sub',
    allowed_redirect_uris: [uri, `${uri}?namespace=shop`],
  });
  const visitor = await Visitor.open(browser, server.address, '/login?namespace=shop&with=oidc');
  await visitor.page.context().route(`${issuer.url}/authorize*`, (route) => {
    const address = route.request().url();
    const { code, state, uri: back } = issuer.logIn(address, { sub: 'ann' });
    const fields = `<input name="code" value="${code}"><input name="state" value="${state}">`;
    return route.fulfill(
      address.includes('form_post')
        ? {
            contentType: 'text/html',
            body: `<form method="post" action="${back}">${fields}</form><script>document.forms[0].submit()</script>`,
          }
        : { status: 302, headers: { location: `${back}?${new URLSearchParams({ code, state })}` } },
    );
  });
  for (const [oidc_response_mode, namespace_in_state] of [
    ['query', true],
    ['form_post', true],
    ['form_post', false],
  ]) {
    await server.call('POST', 'shop/auth/oidc/config', {
      oidc_discovery_url: issuer.url,
      oidc_discovery_ca_pem: caPem,
      oidc_client_id: CLIENT.id,
      oidc_client_secret: CLIENT.secret,
      default_role: 'staff',
      oidc_response_mode,
      namespace_in_state,
    });
    await visitor.go('/login?namespace=shop&with=oidc');
    await visitor.press('Log in with OIDC provider');
    await visitor.see('Logged in to');
  }
  await visitor.close();
});

test('a lock shows its key once, and the key unlocks', async () => {
  await switchTo(admin, 'root');
  await admin.follow('Namespaces');
  await admin.follow('shop/');
  await admin.press('Lock namespace');
  await admin.confirm('Lock', 'shop');
  await admin.see('Save the unlock key now.');
  await admin.follow('Secrets');
  await admin.see('Leave without the unlock key?');
  await admin.page.keyboard.press('Escape');
  await admin.dialog.waitFor({ state: 'detached' });
  const key = await admin.copy('Copy key');
  await switchTo(admin, 'shop');
  await admin.heading('Namespace locked');
  await admin.press('Unlock namespace');
  await admin.fill(/^Unlock key/, 'wrong');
  await admin.confirm('Unlock');
  await admin.see('incorrect unlock key');
  await admin.fill(/^Unlock key/, key);
  await admin.confirm('Unlock');
  await admin.see('Children of shop');
  assert.deepEqual(admin.complaints, []);
});

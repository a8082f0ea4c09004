/** Namespaces in a real browser. Each test goes on from the one before. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CLIENT, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { serveOutside } from '../../../tests/acceptance/outside.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { assertAbsent, assertLacks } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect, withParameter } from '../expect.ts';
import { logIn, openLoggedIn, submitPassword } from '../pair.ts';
import { settled } from '../pending.ts';
import { Visitor } from '../visitor.ts';

const chrooted = `127.0.0.1:${await freePort()}`;
const LISTENER = `listener "tcp" {\n address = "${chrooted}"\n tls_disable = true\n chroot_namespace = "kiosk"\n}`;
const { server, browser } = await startDevSuite(LISTENER);
const admin = await Visitor.open(browser, server.address, '/?namespace=shop');

async function switchTo(visitor: Visitor, typed: string): Promise<void> {
  await visitor.press(/^Namespace /);
  await visitor.fill('Find a namespace', typed);
  await visitor.dialog.getByRole('link', { name: typed }).first().waitFor();
  await visitor.page.keyboard.press('Enter');
  await visitor.dialog.waitFor({ state: 'detached' });
}

async function logInByPassword(visitor: Visitor, name: string): Promise<void> {
  await visitor.fill('Username', name);
  await visitor.fill('Password', `of-${name}`);
  await visitor.press('Log in');
}

/** Logged in with a token of the namespace shop. */
async function visitorWith(policy: string, path: string): Promise<Visitor> {
  await server.call('POST', 'shop/sys/policies/acl/visitor', { policy });
  const { auth } = await server.call('POST', 'shop/auth/token/create', { policies: ['visitor'] });
  const visitor = await openLoggedIn(browser, server.address, auth.client_token, { path });
  return visitor;
}

test('a cluster without namespaces does not pass off its root as one', async () => {
  await admin.see('This cluster has no such namespace.');
  await logIn(admin, server.rootToken);
  await admin.heading('Namespace not found');
  await admin.follow('Go to root');
  await admin.heading('Overview');
  await settled(admin);
  await expect(admin.button(/^Namespace /)).toHaveCount(0);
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
  await expect(admin.page).toHaveURL(withParameter('namespace', 'shop/pay'));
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
  await assertAbsent(admin.page.getByText('key of shop/pay.'));
  const link = admin.page.getByRole('link', { name: 'Policies', exact: true });
  await expect(link).toHaveAttribute('href', '/ui/policies?namespace=shop');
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
  const areas = admin.page.getByRole('navigation', { name: 'Areas' });
  await settled(admin);
  for (const area of ['Replication', 'Backups', 'Seal', 'Audit devices'])
    await expect(areas.getByRole('link', { name: area, exact: true })).toHaveCount(0);
  for (const area of await areas.getByRole('link').allInnerTexts()) {
    await admin.follow(area);
    await settled(admin);
    await assertLacks(
      admin.page.locator('main'),
      /ns_|request failed|server refused|cannot be (?:read|listed)/,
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
  await submitPassword(ann, 'ann', 'of-ann');
  await ann.see('key of shop/pay.');
  await ann.see('Keys and values');
  await settled(ann);
  await expect(ann.button(/^Delete/)).toHaveCount(0);
  await ann.page.getByRole('link', { name: 'Policies', exact: true }).waitFor({ state: 'detached' });
  await ann.press(/^Namespace /);
  await expect(ann.dialog.getByRole('link')).toHaveText(['shop', 'shop/pay'], { useInnerText: true });
  assert.deepEqual(await violations(ann), []);
  await ann.page.keyboard.press('Escape');
  await ann.press(/^userpass-ann|-userpass-ann/);
  await ann.press('Log out');
  await ann.heading('Log in');
  await expect(ann.page).toHaveURL(withParameter('namespace', 'shop'));

  const { auth } = await server.call('POST', 'shop/auth/userpass/login/ann', { password: 'of-ann' });
  await ann.go('/');
  await logIn(ann, auth.client_token);
  await ann.see('Logged in to');
  await expect(ann.page).toHaveURL(withParameter('namespace', 'shop'));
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

test('a denied login names the namespace as a possible cause', async () => {
  const visitor = await Visitor.open(browser, server.address, '/login?namespace=shop/pay&with=userpass');
  await logInByPassword(visitor, 'ann');
  await visitor.see('namespace shop/pay may have no auth method at auth/userpass/');
  await visitor.close();
});

test('a group gets members of ancestors by name or by ID, and keeps those that the token cannot read', async () => {
  const create = async (path: string, name: string): Promise<string> =>
    (await server.call('POST', path, { name })).data.id;
  const [staff, clerks, tills] = [
    await create('identity/group', 'staff'),
    await create('shop/identity/group', 'clerks'),
    await create('shop/identity/group', 'tills'),
  ];
  const eve = await create('identity/entity', 'eve');
  await admin.walk('/identity/groups/create?namespace=shop/pay');
  await admin.fill('Name', 'leads');
  await admin.page.getByLabel('Add an entity').selectOption({ label: 'eve in namespace root' });
  await admin.page.getByLabel('Add a group').selectOption({ label: 'staff in namespace root' });
  await admin.page.getByLabel('Add a group').selectOption({ label: 'clerks in namespace shop' });
  await admin.press('Create group');
  await admin.heading('leads');
  const place = `${admin.path}?namespace=shop/pay`;
  await admin.follow('eve in namespace root');
  await admin.heading('eve');

  const lead = await visitorWith(
    `path "pay/identity/*" { capabilities = ["read", "list", "update"] }
     path "identity/group/id/+" { capabilities = ["read"] }`,
    place,
  );
  await lead.see('clerks in namespace shop');
  await lead.see(staff);
  await lead.press('Edit');
  await lead.fill(/^Other group IDs/, tills);
  await lead.press('Save');
  await lead.see('tills in namespace shop');
  const saved = await server.read('shop/pay/identity/group/name/leads');
  assert.deepEqual(saved.member_group_ids.toSorted(), [staff, clerks, tills].toSorted());
  assert.deepEqual(saved.member_entity_ids, [eve]);
  await lead.close();
});

test('a token that cannot list roles reaches their credentials by name', async () => {
  const engines = [
    ['aws', 'creds', 'Generate credentials'],
    ['ldap', 'static-cred', 'Get credentials'],
    ['database', 'creds', 'Generate credentials'],
  ] as const;
  for (const [type] of engines) await server.call('POST', `shop/sys/mounts/${type}`, { type });
  const policy = engines.map(([type, folder]) => `path "${type}/${folder}/*" { capabilities = ["read"] }`);
  const user = await visitorWith(policy.join('\n'), '/?namespace=shop');
  for (const [type, folder, button] of engines) {
    await user.follow('Secrets');
    await user.follow(`${type}/`);
    await user.fill('Name', 'app');
    // The capabilities decide whether AWS credentials are requested by a read or a write.
    const known = user.page.waitForResponse(
      (answer) => answer.request().postData()?.includes(`${type}/${folder}/app`) === true,
    );
    await user.press('Open');
    await (await known).finished();
    const answered = user.page.waitForResponse(`**/v1/${type}/${folder}/app`);
    await user.press(button);
    // The engine answers that it has no such role.
    assert.equal((await answered).status(), 400, type);
  }
  await user.close();
});

test("a provider's login page sends a user of another namespace to its own", async () => {
  const redirect_uri = `${server.address}/v1/sys/health`;
  await server.call('POST', 'shop/identity/oidc/client/wiki', {
    redirect_uris: redirect_uri,
    assignments: 'allow_all',
  });
  const { client_id } = await server.read('shop/identity/oidc/client/wiki');
  const query = new URLSearchParams({
    namespace: 'shop',
    client_id,
    redirect_uri,
    response_type: 'code',
    scope: 'openid',
    state: 's',
  });
  await server.call('POST', 'sys/auth/userpass', { type: 'userpass' });
  await server.call('POST', 'auth/userpass/users/bob', { password: 'of-bob', token_policies: 'wide' });
  const visitor = await Visitor.open(browser, server.address, '/login?with=userpass');
  await visitor.page.getByLabel('Stay logged in').check();
  await logInByPassword(visitor, 'bob');
  await visitor.heading('Overview');
  // A policy makes no difference.
  for (const capability of ['deny', 'update']) {
    await server.call('POST', 'sys/policies/acl/wide', {
      policy: `path "shop/*" { capabilities = ["${capability}"] }`,
    });
    await visitor.go(`/vault/identity/oidc/provider/default/authorize?${query}`);
    await visitor.see('Only users of namespace shop can log in through this provider.');
  }
  assert.deepEqual(await violations(visitor), []);
  await visitor.press('Log in to shop');
  const field = visitor.page.getByLabel('Namespace', { exact: true });
  await expect(field).toHaveValue('shop');
  await expect(field).not.toBeEditable();
  await visitor.page.getByLabel('Method').selectOption('userpass');
  await logInByPassword(visitor, 'ann');
  await visitor.page.waitForURL(`${redirect_uri}?code=*`);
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

test('a listener with a chroot shows that namespace and its children, also to a root token', async () => {
  const visitor = await Visitor.open(browser, `http://${chrooted}`);
  await visitor.see('This cluster has no such namespace.');
  await server.call('POST', 'sys/namespaces/kiosk');
  await server.call('POST', 'kiosk/sys/namespaces/till');
  await server.call('POST', 'kiosk/till/sys/mounts/receipts', { type: 'kv' });
  await logIn(visitor, server.rootToken);
  await visitor.heading('Overview');
  await expect(visitor.page).toHaveURL(withParameter('namespace', 'kiosk'));
  await switchTo(visitor, 'till');
  await expect(visitor.page).toHaveURL(withParameter('namespace', 'kiosk/till'));
  await visitor.walk('/secrets?namespace=kiosk/till');
  await visitor.see('receipts');
  await visitor.close();
});

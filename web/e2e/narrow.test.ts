/** People with narrow policies find what is theirs, and no link that they are offered opens on a refusal. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { CLIENT, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import type { Browser } from 'playwright-core';
import { serveOutside } from '../../tests/acceptance/outside.ts';
import { violationsEverywhere } from './accessibility.ts';
import { openChromium } from './chromium.ts';
import { DevServer } from './dev-server.ts';
import { logIn } from './pair.ts';
import { followEveryLink, settled } from './tour.ts';
import { Visitor } from './visitor.ts';

type Rules = Readonly<Record<string, string>>;

const TEAM: Rules = { 'secret/data/team/*': 'create read update', 'secret/metadata/team/*': 'list' };

/** They are the same for every user, so only one test opens them. */
const TOOLS = /^\/(?:tools|console|cubbyhole)/;

let server: DevServer;
let browser: Browser;
let visitor: Visitor;

const write = (path: string, body: object = {}) => server.call('POST', path, body);

before(async () => {
  [server, browser] = await Promise.all([DevServer.start(), openChromium()]);
  for (const type of ['kv', 'database', 'pki', 'ssh', 'aws', 'ldap', 'transit', 'totp'])
    await write(`sys/mounts/${type}`, { type });
  await write('sys/auth/approle', { type: 'approle' });
  await write('sys/auth/userpass', { type: 'userpass', config: { listing_visibility: 'unauth' } });
  for (const path of [
    'team/ledger',
    'team/root',
    'team/prod/db',
    'shared/smtp',
    'apps/shop/dev/db',
    'other/db',
    'users/ann/smtp-test',
  ])
    await write(`secret/data/${path}`, { data: { password: 'x' } });
  await write('kv/build-eu/cache', { password: 'x' });
  for (const name of ['shop-eu', 'bank']) await write(`pki/roles/${name}`);
  await write('transit/keys/orders');
  visitor = await Visitor.open(browser, server.address);
});

after(async () => {
  await browser.close();
  await server[Symbol.asyncDispose]();
});

async function writePolicy(name: string, rules: Rules, namespace = ''): Promise<void> {
  const lines = Object.entries(rules).map(
    ([path, names]) => `path "${path}" { capabilities = ${JSON.stringify(names.split(' '))} }`,
  );
  await write(`${namespace}sys/policies/acl/${name}`, { policy: ['# narrow', ...lines].join('\n') });
}

/** `prepare` gets the ID of the user's entity. */
async function arrive(
  name: string,
  rules: Rules,
  prepare?: (entity: string) => Promise<unknown>,
): Promise<void> {
  await writePolicy(name, rules);
  await write(`auth/userpass/users/${name}`, { password: 'narrow', token_policies: name });
  const auth = Object((await write(`auth/userpass/login/${name}`, { password: 'narrow' }))['auth']);
  await write(`identity/entity/id/${auth.entity_id}`, { name });
  await prepare?.(auth.entity_id);
  await visitor.go('/');
  await logIn(visitor, auth.client_token);
}

async function arriveWithoutDefault(rules: Rules): Promise<void> {
  await writePolicy('bare', rules);
  const { auth } = await write('auth/token/create', { policies: ['bare'], no_default_policy: true });
  await visitor.go('/');
  await logIn(visitor, Object(auth).client_token);
}

async function links(within: string): Promise<readonly string[]> {
  await settled(visitor);
  return visitor.page.locator(`${within} a`).allInnerTexts();
}

async function assertNoRefusal(): Promise<void> {
  assert.deepEqual([...(await followEveryLink(visitor, TOOLS)), ...visitor.complaints], []);
}

test('a developer finds folders and secrets of own, templated and group policies', async () => {
  await writePolicy('team', {
    ...TEAM,
    'secret/data/team/root': 'deny',
    'secret/data/team/prod/*': 'deny',
    'secret/metadata/team/prod/*': 'deny',
  });
  const rules = {
    'secret/data/shared/smtp': 'read',
    'secret/+/users/{{identity.entity.name}}/*': 'create read update list',
    'secret/data/apps/+/dev/*': 'read',
    'kv/build-*': 'read list',
  };
  await arrive('ann', rules, (id) => write('identity/group', { policies: 'team', member_entity_ids: id }));
  assert.deepEqual(await links('.task-cards'), [
    'kv/build-*',
    'secret/apps/+/dev/',
    'secret/shared/smtp',
    'secret/team/',
    'secret/users/ann/',
  ]);
  assert.deepEqual(await links('#navigation'), ['Overview', 'Secrets', 'Console', 'Wrapping', 'Cubbyhole']);
  assert.doesNotMatch(await visitor.page.locator('body').innerText(), /lost|replicat/i);
  assert.deepEqual(await violationsEverywhere(visitor), []);
  await visitor.follow('secret/team/');
  assert.deepEqual(await links('.names'), ['ledger']);
  await visitor.follow('secret');
  assert.deepEqual(await links('.names'), ['apps/', 'shared/smtp', 'team/', 'users/ann/']);
  for (const [mount, typed, shown] of [
    ['secret', 'team', 'ledger'],
    ['secret', 'team/', 'ledger'],
    ['secret', 'apps/shop/dev/db', 'Keys and values'],
    ['secret', 'other', 'Your policies do not include other.'],
    ['kv', 'build-eu', 'cache'],
  ] as const) {
    await visitor.walk(`/secrets/kv/${mount}/list`);
    await visitor.fill('Path', typed);
    await visitor.press('Open');
    await visitor.see(shown);
  }
  await visitor.walk('/secrets/search?q=smtp');
  assert.deepEqual(await links('td:first-child'), ['smtp-test', 'smtp']);
  await assertNoRefusal();
});

test('roles and keys can be used without listing or reading them', async () => {
  await arrive('bob', {
    'aws/sts/deploy': 'update',
    'database/creds/reader': 'read',
    'database/static-creds/app-*': 'read',
    'ldap/library/testers/check-out': 'update',
    'pki/issue/shop-*': 'update',
    'pki/roles': 'list',
    'ssh/sign/web': 'update',
    'totp/code/registrar': 'read',
    'transit/encrypt/orders': 'update',
    'transit/decrypt/orders': 'update',
  });
  assert.deepEqual(await links('.task-cards'), [
    'aws/deploy',
    'database/reader',
    'database/app-*',
    'ldap/testers',
    'pki/shop-eu',
    'ssh/web',
    'totp/registrar',
    'transit/orders',
  ]);
  await visitor.follow('transit/orders');
  assert.deepEqual(await links('.tabs'), ['Encrypt', 'Decrypt']);
  await visitor.fill('Plaintext', 'card');
  await visitor.press('Encrypt');
  await visitor.see('vault:v1:');
  await assertNoRefusal();
});

test('a few administrative rights lead to the tabs that they open', async () => {
  await write('sys/quotas/lease-count/all', { max_leases: 1000 });
  await write('identity/mfa/method/totp', { issuer: 'shop' });
  await write('identity/oidc/client/wiki');
  await arrive('carla', {
    'auth/token/create': 'update',
    'auth/userpass/users/carla': 'read',
    'identity/group/id/*': 'read list',
    'sys/policies/acl/carla': 'read',
    'sys/quotas/lease-count': 'list',
    'identity/entity/id': 'list',
    'identity/mfa/method/totp': 'list',
    'identity/oidc/client': 'list',
    'secret/metadata/other/*': 'read list',
  });
  await assertNoRefusal();
});

test('a token finds what its policies and groups grant in a child namespace', async () => {
  await write('sys/namespaces/shop');
  await write('shop/sys/mounts/kv', { type: 'kv' });
  await writePolicy('tills', { 'kv/tills/*': 'read list' }, 'shop/');
  await arrive('dora', { 'shop/kv/web/*': 'read list' }, (id) =>
    write('shop/identity/group', { policies: 'tills', member_entity_ids: id }),
  );
  assert.deepEqual(await links('.task-cards'), ['shop']);
  await visitor.follow('shop');
  assert.deepEqual(await links('.task-cards'), ['kv/tills/', 'kv/web/']);
  await assertNoRefusal();
});

test('a token without the default policy logs in, and finds its folder', async () => {
  await arriveWithoutDefault({
    ...TEAM,
    'database/creds/reader': 'read',
    'pki/issue/bank': 'update',
    'transit/encrypt/orders': 'update',
    'sys/leases/renew': 'update',
    'identity/oidc/token/app': 'read',
    'auth/approle/role/app/secret-id': 'update',
  });
  assert.ok((await links('.task-cards')).includes('secret/team/'));
  assert.deepEqual(await links('#navigation'), ['Overview', 'Secrets', 'Console']);
  await assertNoRefusal();
});

test('a token without the default policy gets the administrative pages that it can open', async () => {
  const rules = {
    'auth/token/lookup-self': 'read',
    'auth/approle/role/*': 'read list',
    'sys/quotas/rate-limit': 'list',
    'auth/token/create': 'update',
  };
  await arriveWithoutDefault(rules);
  assert.deepEqual(await links('#navigation'), ['Overview', 'Secrets', 'Auth methods', 'Quotas', 'Console']);
  await assertNoRefusal();
  await arriveWithoutDefault({ ...rules, 'sys/capabilities-self': 'update' });
  assert.deepEqual(await links('#navigation'), [
    'Overview',
    'Secrets',
    'Auth methods',
    'Tokens',
    'Quotas',
    'Console',
  ]);
  await assertNoRefusal();
});

test('a user of a namespace gets the folders that match a +, or fills it in', async () => {
  await write('sys/namespaces/lab');
  await write('lab/sys/mounts/eu/kv', { type: 'kv-v2' });
  await write('lab/sys/auth/userpass', { type: 'userpass', config: { listing_visibility: 'unauth' } });
  await write('lab/auth/userpass/users/finn', { password: 'narrow', token_policies: 'dev' });
  for (const path of ['apps/shop/dev/db', 'apps/bank/dev/db', 'apps/mail/prod/db', 'jobs/night/dev/cron'])
    await write(`lab/eu/kv/data/${path}`, { data: { password: 'x' } });
  await writePolicy(
    'dev',
    {
      'eu/kv/metadata/apps': 'list',
      'eu/kv/data/apps/+/dev/*': 'read',
      'eu/kv/metadata/apps/+/dev/*': 'list',
      'eu/kv/data/apps/bank/*': 'deny',
      'eu/kv/metadata/apps/bank/*': 'deny',
      'eu/kv/+/jobs/+/dev/*': 'read list',
    },
    'lab/',
  );
  await visitor.page.evaluate('localStorage.clear()');
  await visitor.go('/?namespace=lab');
  await visitor.fill('Username', 'finn');
  await visitor.fill('Password', 'narrow');
  await visitor.press('Log in');
  await visitor.heading('Overview');
  assert.deepEqual(await links('.task-cards'), ['eu/kv/apps/shop/dev/', 'eu/kv/jobs/+/dev/']);
  await visitor.follow('eu/kv/jobs/+/dev/');
  await visitor.see('Enter the name that replaces + in eu/kv/jobs/+/dev/');
  await visitor.fill('Path', 'night');
  await visitor.press('Open');
  await visitor.follow('cron');
  await assertNoRefusal();
});

test('a user with nothing is told so, and sees a new grant without another login', async () => {
  await arrive('eve', {});
  await visitor.see('No secrets are shared with you yet');
  assert.deepEqual(await followEveryLink(visitor), []);
  await writePolicy('eve', TEAM);
  await visitor.follow('Overview');
  await visitor.see('secret/team/');
});

test("single sign-on with the manual's redirect URI and policy leads to the group's folder", async (t) => {
  const manual = readFileSync(new URL('../../docs/sso.md', import.meta.url), 'utf8');
  const { server: issuer, caPem } = await serveOutside(t, (url) => testIssuer(nodeCrypto(), url, Date.now));
  await write('sys/auth/oidc', { type: 'oidc', config: { listing_visibility: 'unauth' } });
  await write('auth/oidc/config', {
    oidc_discovery_url: issuer.url,
    oidc_discovery_ca_pem: caPem,
    oidc_client_id: CLIENT.id,
    oidc_client_secret: CLIENT.secret,
    default_role: 'staff',
  });
  await write('auth/oidc/role/staff', {
    user_claim: 'sub',
    groups_claim: 'groups',
    allowed_redirect_uris: server.address + /allowed_redirect_uris=https:\/\/[^/]+(\S+)/.exec(manual)?.[1],
  });
  await write('sys/policies/acl/payments', { policy: manual.match(/^path ".*/gm)?.join('\n') });
  const group = await write('identity/group', { name: 'payments', type: 'external', policies: 'payments' });
  await write('identity/group-alias', {
    name: 'payments',
    canonical_id: Object(group['data']).id,
    mount_accessor: Object((await server.call('GET', 'sys/auth/oidc'))['data']).accessor,
  });
  await write('secret/data/payments/gateway', { data: { password: 'x' } });

  const member = await Visitor.open(browser, server.address);
  t.after(() => member.close());
  await member.page.context().route(`${issuer.url}/authorize*`, (route) => {
    const { code, state, uri } = issuer.logIn(route.request().url(), { sub: 'gus', groups: ['payments'] });
    return route.fulfill({
      status: 302,
      headers: { location: `${uri}?${new URLSearchParams({ code, state })}` },
    });
  });
  await member.press('Log in with OIDC provider');
  await member.see('default, payments');
  await member.follow('secret/payments/');
  await member.follow('gateway');
  assert.deepEqual(await followEveryLink(member, TOOLS), []);
});

test('a token that is being typed stays when the listed methods arrive, and is the method of the next login', async (t) => {
  const late = await Visitor.open(browser, server.address);
  t.after(() => late.close());
  const typed = Promise.withResolvers<void>();
  await late.page.route(/ui\/mounts$/, (route) => typed.promise.then(() => route.continue()));
  const assertTokenChosen = async (): Promise<void> => {
    await late.page.locator('option[value="userpass/"]').waitFor({ state: 'attached' });
    assert.equal(await late.page.getByLabel('Method').inputValue(), 'token');
  };
  await late.go('/');
  await late.fill('Token', server.rootToken);
  typed.resolve();
  await assertTokenChosen();
  await late.press('Log in');
  await late.heading('Overview');
  await late.go('/');
  await assertTokenChosen();
});

test('partial rights on replication lead only to pages that open', async () => {
  const reader = { 'sys/replication/*': 'read' };
  await arrive('hana', reader);
  await visitor.page.getByRole('banner').getByText('Not replicated').waitFor();
  await visitor.follow('Replication');
  assert.deepEqual(await links('main'), ['History']);
  for (const type of ['performance', 'dr']) {
    await write(`sys/replication/${type}/primary/enable`);
    await write(`sys/replication/${type}/primary/secondary-token`, { id: 'far' });
  }
  await arrive('hana', reader);
  await assertNoRefusal();
  await arrive('ivo', {
    'sys/replication/dr/primary/secondary-token': 'update sudo',
    'sys/replication/dr/revived': 'read sudo',
    'sys/replication/performance/primary/revoke-secondary': 'update',
  });
  await assertNoRefusal();
});

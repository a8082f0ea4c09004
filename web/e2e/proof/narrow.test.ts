/** Users with narrow policies find their own items, and no link that they are offered leads to a refusal. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { CLIENT, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import type { Locator } from 'playwright';
import { serveOutside } from '../../../tests/acceptance/outside.ts';
import { FILTER_FROM } from '../../src/components/filter.ts';
import { assertAbsent, assertLacks } from '../absence.ts';
import { DESK, PHONE, violationsEverywhere } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { logIn } from '../pair.ts';
import { settled } from '../pending.ts';
import { followEveryLink } from '../tour.ts';
import { Visitor } from '../visitor.ts';

type Rules = Readonly<Record<string, string>>;

const TEAM: Rules = { 'secret/data/team/*': 'create read update', 'secret/metadata/team/*': 'list' };

/** The tool pages. They are the same for every user, so only one test opens them. */
const TOOLS = /^\/(?:tools|console|cubbyhole)/;

const { server, browser } = await startDevSuite();
let visitor: Visitor;

const write = (path: string, body: object = {}) => server.call('POST', path, body);

before(async () => {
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
  const auth = (await write(`auth/userpass/login/${name}`, { password: 'narrow' })).auth;
  await write(`identity/entity/id/${auth.entity_id}`, { name });
  await prepare?.(auth.entity_id);
  await visitor.go('/');
  await logIn(visitor, auth.client_token);
}

async function arriveWithoutDefault(rules: Rules): Promise<void> {
  await writePolicy('bare', rules);
  const { auth } = await write('auth/token/create', { policies: ['bare'], no_default_policy: true });
  await visitor.go('/');
  await logIn(visitor, auth.client_token);
}

/** A page that is still loading may show the expected links before it shows more. */
async function assertLinks(within: string, names: readonly string[]): Promise<void> {
  await settled(visitor);
  await expect(visitor.page.locator(`${within} a`)).toHaveText(names, { useInnerText: true });
}

const layouts = new Set<string>();

/** The audits of the screen tour. Pages that are built of the same parts get them once. */
async function auditNewLayout({ page }: Visitor): Promise<readonly string[]> {
  const layout = await page.evaluate<string>(
    `[...new Set([...document.querySelectorAll('main .card, main .empty, main .notice, main .tabs, main form, main ul, main table, main dl')]
      .map((part) => part.tagName + part.className))].sort().join()`,
  );
  if (layouts.has(layout)) return [];
  layouts.add(layout);
  return violationsEverywhere(visitor);
}

async function loadedMain(): Promise<Locator> {
  await settled(visitor);
  return visitor.page.locator('main');
}

async function assertNoRefusal(): Promise<void> {
  assert.deepEqual([...(await followEveryLink(visitor, TOOLS, auditNewLayout)), ...visitor.complaints], []);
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
  await assertLinks('.task-cards', [
    'kv/build-*',
    'secret/apps/+/dev/',
    'secret/shared/smtp',
    'secret/team/',
    'secret/users/ann/',
  ]);
  await assertLinks('#navigation', ['Overview', 'Secrets', 'Console', 'Wrapping', 'Cubbyhole']);
  await assertLacks(visitor.page.locator('body'), /lost|replicat/i);
  assert.deepEqual(await violationsEverywhere(visitor), []);
  await visitor.follow('secret/team/');
  await assertLinks('.names', ['ledger']);
  await visitor.follow('secret');
  await assertLinks('.names', ['apps/', 'shared/smtp', 'team/', 'users/ann/']);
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
  await assertLinks('td:first-child', ['smtp-test', 'smtp']);
  await assertNoRefusal();
});

test('a search is not finished before the secrets that only a policy names are known', async (t) => {
  await writePolicy('mailer', { 'secret/data/shared/smtp': 'read' });
  const { auth } = await write('auth/token/create', { policies: ['mailer'] });
  const slow = await Visitor.open(browser, server.address, '/', { delayMs: 300 });
  t.after(() => slow.close());
  await logIn(slow, auth.client_token);
  await settled(slow);
  const status = slow.page.locator('main form [role=status]');
  const mounts = Promise.withResolvers<void>();
  await slow.page.route(/ui\/mounts$/, (route) => mounts.promise.then(() => route.continue()));
  await Promise.all([slow.page.waitForResponse(/sys\/search/), slow.walk('/secrets/search?q=smtp')]);
  await slow.caughtUp();
  await expect(status).toHaveText('Searching, 0 secrets so far', { useInnerText: true });
  mounts.resolve();
  await settled(slow);
  await expect(status).toHaveText('1 secret found', { useInnerText: true });
  await slow.page.route(/ui\/mounts$/, (route) => route.fulfill({ status: 429, json: { errors: [] } }));
  await slow.walk('/secrets/search?q=smtp');
  await slow.see('The search failed');
  await expect(status).toHaveText('', { useInnerText: true });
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
  await assertLinks('.task-cards', [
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
  await assertLinks('.tabs', ['Encrypt', 'Decrypt']);
  await visitor.fill('Plaintext', 'card');
  await visitor.press('Encrypt');
  await visitor.see('vault:v1:');
  await assertNoRefusal();
});

test('a secret ID, a password and a token of a role need no right on the role or user itself', async () => {
  await write('auth/approle/role/ci');
  await write('auth/token/roles/ci', { allowed_policies: 'deploy' });
  await arrive('jo', {
    'auth/approle/role/ci/role-id': 'read',
    'auth/approle/role/ci/secret-id': 'update',
    'auth/userpass/users/jo/password': 'update',
    'auth/token/create/ci': 'update',
  });
  await assertLinks('.task-cards', ['auth/approle/ci', 'auth/token/ci', 'auth/userpass/jo']);
  await visitor.follow('auth/approle/ci');
  await visitor.see((await server.read('auth/approle/role/ci/role-id')).role_id);
  await visitor.press('New secret ID');
  await visitor.press('Generate secret ID');
  await visitor.copy('Copy secret ID');
  await visitor.press('Done');
  await visitor.follow('approle/');
  await assertLinks('.card', ['ci']);
  await visitor.follow('Overview');
  await visitor.follow('auth/userpass/jo');
  await visitor.fill('New password', 'another one');
  await visitor.press('Change password');
  await visitor.see('The password is changed.');
  await write('auth/userpass/login/jo', { password: 'another one' });
  await visitor.follow('Tokens');
  await visitor.press('Create token');
  await visitor.see('default, deploy');
  await visitor.copy('Copy token');
  await assertNoRefusal();
  await arrive('jo', { 'auth/token/create/c*': 'update' });
  await visitor.follow('auth/token/c*');
  await visitor.see('Your token can create tokens only with a role.');
  await visitor.fill('Role', 'ci');
  await visitor.press('Create token');
  await visitor.see('default, deploy');
  await visitor.copy('Copy token');
});

test('a request goes to the path that names the granted issuer, algorithm or kind of data key', async () => {
  await write('pki/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
  await write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  await write('transit/keys/releases', { type: 'ecdsa-p256' });
  await arrive('kim', {
    'pki/issuer/default/issue/web': 'update',
    'transit/sign/releases/sha2-512': 'update',
    'transit/datakey/wrapped/orders': 'update',
  });
  await assertLinks('.task-cards', ['pki/web', 'transit/orders', 'transit/releases']);
  await visitor.follow('transit/releases');
  await visitor.fill('Data', 'v1');
  await visitor.press('Sign');
  await visitor.see('vault:v1:');
  await visitor.walk('/vault/secrets/transit/show/orders?tab=actions');
  await visitor.press('Generate a data key');
  await visitor.see('vault:v1:');
  await assertNoRefusal();
  await visitor.walk('/');
  await visitor.follow('pki/web');
  await visitor.fill(/^Common name/, 'web.example.com');
  await visitor.press('Issue certificate');
  await visitor.see('Download certificate');
  await visitor.copy('Copy key');
});

test('a link that is opened before the rules have loaded leads to the same form', async (t) => {
  await arrive('lou', {
    'pki/issuer/default/issue/web': 'update',
    'transit/sign/releases/sha2-512': 'update',
    'auth/token/create/ci': 'update',
  });
  const { auth } = await write('auth/userpass/login/lou', { password: 'narrow' });
  const late = await Visitor.open(browser, server.address);
  t.after(() => late.close());
  await logIn(late, auth.client_token, { stay: true });
  await late.page.route(/resultant-acl/, async (route) => {
    await late.page.getByText('Loading your permissions').waitFor({ state: 'attached' });
    await route.continue();
  });
  await late.go('/vault/secrets/transit/show/releases');
  await late.fill('Data', 'v1');
  await late.press('Sign');
  await late.see('vault:v1:');
  await late.page.reload();
  await late.fill('Data', 'v1');
  await late.press('Sign');
  await late.see('vault:v1:');
  await late.go('/secrets/pki/pki/new/issue/web');
  await late.page.getByLabel('Issuer', { exact: true }).waitFor();
  await late.go('/tokens/create');
  await expect(late.page.getByLabel('Role').first()).toHaveValue('ci');
});

test('a token that only reads or tunes a part of the cluster gets no warning and no task', async () => {
  const watching = { 'sys/replication/dr/status': 'read', 'sys/key-status': 'read' };
  await arrive('lea', {
    ...TEAM,
    ...watching,
    'sys/mounts/secret/tune': 'read update',
    'sys/policies/acl/crew': 'update',
  });
  await assertLinks('main', ['Find a secret', 'secret/team/']);
  await assertLacks(await loadedMain(), /lost|Protection/);
  await expect(visitor.page.locator('#navigation a', { hasText: 'Tasks' })).toHaveCount(0);
  for (const rules of [watching, { ...TEAM, 'sys/replication/dr/primary/enable': 'update sudo' }]) {
    await arrive('lea', rules);
    await expect(await loadedMain()).toHaveText(/Protection/, { useInnerText: true });
  }
});

test('the settings of a mount open without a rule inside it, and are offered only where they open', async () => {
  for (const [rights, isOffered] of [
    ['read', false],
    ['read sudo', true],
  ] as const) {
    await arrive('max', { 'sys/*': rights });
    await visitor.follow('Auth methods');
    await settled(visitor);
    await expect(visitor.page.locator('main a[href$="/approle/settings"]')).toHaveCount(Number(isOffered));
  }
  for (const place of ['/auth/mount/approle/settings', '/secrets/mount/transit']) {
    await visitor.walk(place);
    await expect(await loadedMain()).toHaveText(/Accessor/, { useInnerText: true });
    await assertAbsent(visitor.alert);
  }
});

test("a refusal in KV names what is missing, and the token's own folder", async () => {
  await arrive('nina', TEAM);
  await visitor.walk('/secrets/kv/secret/show/other/db');
  await visitor.see(
    'lacks the capability "read" on secret/data/other/db. You can read secrets at secret/team/.',
  );
  await visitor.walk('/secrets/kv/secret/create/other');
  await visitor.see(
    'lacks the capability "create" on secret/data/other/*. You can create secrets at secret/team/.',
  );
  await visitor.fill('Path', 'team');
  await assertLacks(await loadedMain(), /lacks/);
  await visitor.press('Create');
  await visitor.alert.getByText('lacks the capability "create" on secret/data/team.').waitFor();
  await visitor.fill('Path', 'other/');

  await arrive('nina', { 'secret/team/*': 'read list' });
  await visitor.follow('secret/');
  await visitor.see(/as for KV version 1.* secret\/data\/team\/\* /);
  await arrive('nina', { 'secret/metadata/team/*': 'read' });
  await visitor.follow('secret/team/');
  await visitor.fill('Path', 'ledger');
  await visitor.press('Open');
  await visitor.see('Version 1');
  await assertNoRefusal();
});

test('the pages of a folder explain what does not show, and lead on from a conflict or an empty filter', async () => {
  for (let number = 0; number <= FILTER_FROM; number++)
    await write(`secret/data/crew/s${number}`, { data: { word: ' x ' } });
  await write('secret/data/crew/deep/mailer', { data: { '': 'x' } });
  await arrive('olga', {
    'secret/data/crew/*': 'read update',
    'secret/metadata/crew/*': 'read list',
    'secret/undelete/crew/*': 'update',
  });
  await visitor.walk('/secrets/kv/secret/list/crew');
  await visitor.fill('Filter', 'mailer');
  await visitor.follow('Search subfolders for “mailer”');
  await visitor.follow('mailer');
  await visitor.follow('Create new version');
  await visitor.see(/opens as JSON.*Show all values/);

  await visitor.walk('/secrets/kv/secret/edit/crew/s0');
  await visitor.see('This value begins with a space and ends with a space.');
  await visitor.fill('Value 1', 'mine');
  await write('secret/data/crew/s0', { data: { word: ' x ', added: 'theirs' } });
  await visitor.press('Save');
  await visitor.press('Compare with the new version');
  await visitor.see('From version 1 to 2');
  await expect(visitor.page.getByLabel('Value 1', { exact: true })).toHaveValue('mine');
  assert.deepEqual(await violationsEverywhere(visitor), []);
  await visitor.page.setViewportSize(PHONE);
  await expect(visitor.page.locator('.pair-head')).toHaveText(/^Key\nType$/, { useInnerText: true });
  await visitor.fill('Value 1', ' x ');
  await visitor.follow('Versions');
  await visitor.see('Compare with 1');
  await expect(visitor.page.locator('td[data-column=Actions]')).toHaveCount(2);
  await expect(visitor.page.locator('td[data-column=Actions]:visible')).toHaveCount(0);
  await visitor.page.setViewportSize(DESK);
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
  await assertLinks('.task-cards', ['shop']);
  await visitor.follow('shop');
  await assertLinks('.task-cards', ['kv/tills/', 'kv/web/']);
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
  await expect(visitor.page.locator('.task-cards a')).toContainText([/^secret\/team\/$/], {
    useInnerText: true,
  });
  await assertLinks('#navigation', ['Overview', 'Secrets', 'Console']);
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
  await assertLinks('#navigation', ['Overview', 'Secrets', 'Auth methods', 'Quotas', 'Console']);
  await assertNoRefusal();
  await arriveWithoutDefault({ ...rules, 'sys/capabilities-self': 'update' });
  await assertLinks('#navigation', ['Overview', 'Secrets', 'Auth methods', 'Tokens', 'Quotas', 'Console']);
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
  await assertLinks('.task-cards', ['eu/kv/apps/shop/dev/', 'eu/kv/jobs/+/dev/']);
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
  const manual = readFileSync(new URL('../../../docs/sso.md', import.meta.url), 'utf8');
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
  const policies = readFileSync(new URL('../../../docs/policies.md', import.meta.url), 'utf8');
  await write('sys/policies/acl/payments', {
    policy: policies.match(/^path "secret\/\w+\/payments\/.*/gm)?.join('\n'),
  });
  const group = await write('identity/group', { name: 'payments', type: 'external', policies: 'payments' });
  await write('identity/group-alias', {
    name: 'payments',
    canonical_id: group.data.id,
    mount_accessor: (await server.read('sys/auth/oidc')).accessor,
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
    await expect(late.page.getByLabel('Method')).toHaveValue('token');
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
  await assertLinks('main', ['History']);
  for (const type of ['performance', 'dr']) {
    await write(`sys/replication/${type}/primary/enable`);
    await write(`sys/replication/${type}/primary/secondary-token`, { id: 'far' });
  }
  await arrive('hana', reader);
  await assertNoRefusal();
  await arrive('ivo', {
    'sys/replication/dr/primary/secondary-token': 'update sudo',
    'sys/replication/dr/put-back': 'read sudo',
    'sys/replication/performance/primary/revoke-secondary': 'update',
  });
  await assertNoRefusal();
});

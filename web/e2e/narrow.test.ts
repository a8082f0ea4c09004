/** People with narrow policies find what is theirs, and no link that they are offered opens on a refusal. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser } from 'playwright-core';
import { violationsEverywhere } from './accessibility.ts';
import { openChromium } from './chromium.ts';
import { DevServer } from './dev-server.ts';
import { logIn } from './pair.ts';
import { followEveryLink, settled } from './tour.ts';
import { Visitor } from './visitor.ts';

type Rules = Readonly<Record<string, string>>;

const TEAM: Rules = { 'secret/data/team/*': 'create read update', 'secret/metadata/team/*': 'list' };

let server: DevServer;
let browser: Browser;
let visitor: Visitor;

const write = (path: string, body: object = {}) => server.call('POST', path, body);

before(async () => {
  [server, browser] = await Promise.all([DevServer.start(), openChromium()]);
  for (const type of ['kv', 'database', 'pki', 'ssh', 'aws', 'ldap', 'transit', 'totp'])
    await write(`sys/mounts/${type}`, { type });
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

async function links(within: string): Promise<readonly string[]> {
  await settled(visitor);
  return visitor.page.locator(`${within} a`).allInnerTexts();
}

/** The tools are the same for every user, so only the last test opens them. */
async function assertNoRefusal(): Promise<void> {
  assert.deepEqual(
    [...(await followEveryLink(visitor, /^\/(?:tools|console|cubbyhole)/)), ...visitor.complaints],
    [],
  );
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
  assert.doesNotMatch(await visitor.page.locator('main').innerText(), /lost|Replication/);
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
  await arrive('carla', {
    'auth/token/create': 'update',
    'auth/userpass/users/carla': 'read',
    'identity/group/id/*': 'read list',
    'sys/policies/acl/carla': 'read',
    'sys/quotas/lease-count': 'list',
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
  await writePolicy('bare', { ...TEAM, 'database/creds/reader': 'read' });
  const { auth } = await write('auth/token/create', { policies: ['bare'], no_default_policy: true });
  await visitor.go('/');
  await logIn(visitor, Object(auth).client_token);
  assert.ok((await links('.task-cards')).includes('secret/team/'));
  assert.deepEqual(await links('#navigation'), ['Overview', 'Secrets', 'Console']);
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

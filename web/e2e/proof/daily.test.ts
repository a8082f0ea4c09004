/** Daily work in a real browser: secrets, auth methods, policies, tokens, leases and audit devices. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { Locator } from 'playwright';
import { Collector } from '../../../server/src/testing/collector.ts';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { until } from '../../../tools/cluster/node.ts';
import { ROWS_PER_PAGE } from '../../src/components/filter.ts';
import { fromUrl } from '../../src/route-paths.ts';
import { assertAbsent } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect, withPath } from '../expect.ts';
import { HOSTILE } from '../hostile-texts.ts';
import { intact } from '../intact.ts';
import { logIn, openLoggedIn } from '../pair.ts';
import { settled } from '../pending.ts';
import { Visitor } from '../visitor.ts';

async function top(part: Locator): Promise<number> {
  return Number((await part.boundingBox())?.y);
}

const { server, browser } = await startDevSuite();

const visitor = await Visitor.open(browser, server.address, '/');
visitor.page.on('dialog', (dialog) => {
  // The browser's own question before a page with unsaved changes is left.
  if (dialog.type() === 'beforeunload') void dialog.accept();
  else visitor.complaints.push('a dialog was opened');
});
await logIn(visitor, server.rootToken, { stay: true });

describe('daily work', () => {
  /** Asserts that the page has no accessibility violation on a desktop or a phone, and does not overflow. */
  async function accessible(): Promise<void> {
    await settled(visitor);
    assert.deepEqual(await violations(visitor), []);
    await visitor.page.setViewportSize({ width: 420, height: 800 });
    const width = await visitor.page.evaluate('document.documentElement.scrollWidth');
    await visitor.page.setViewportSize({ width: 1280, height: 900 });
    assert.equal(width, 420, `${visitor.path} is wider than a phone`);
  }

  test('a secret is created in rows, masked, and shown only when asked', async () => {
    await visitor.follow('Secrets');
    await visitor.heading('Secrets');
    await accessible();
    await visitor.follow('secret/');
    await visitor.see('There are no secrets here yet');
    await accessible();
    await visitor.follow('Create secret');
    await visitor.heading('Create secret');
    await visitor.fill('Path', 'app/db');
    await visitor.fill('Key 1', 'user');
    await visitor.fill('Value 1', 'shop');
    await visitor.press('Add a row');
    await visitor.fill('Key 2', 'user');
    await visitor.fill('Value 2', 'first line\nsecond line');
    await accessible();
    await visitor.press('Create');
    await visitor.see('A row with this key already exists.');
    await visitor.fill('Key 2', 'certificate');
    await visitor.press('Create');
    await visitor.heading('db');
    await visitor.see('Version 1');
    await assertAbsent(visitor.page.getByText('second line'), 'the value is masked');
    await accessible();
    await visitor.press('Show certificate');
    await visitor.see('second line');
    await assertAbsent(visitor.page.getByText('shop', { exact: true }), 'only that one is shown');
    assert.deepEqual((await server.read('secret/data/app/db')).data, {
      user: 'shop',
      certificate: 'first line\nsecond line',
    });
  });

  test('an existing secret is not created again', async () => {
    await visitor.go('/secrets/kv/secret/create/app');
    await visitor.fill('Path', 'app/db');
    await visitor.fill('Key 1', 'other');
    await visitor.press('Create');
    await visitor.see('A secret exists or existed at this path');
    await visitor.see('check-and-set parameter did not match the current version');
    assert.equal(Object.keys((await server.read('secret/data/app/db')).data).length, 2);
  });

  test('a new version is written as JSON, and wrong JSON is refused at its line', async () => {
    await visitor.go('/secrets/kv/secret/show/app/db');
    await visitor.follow('Create new version');
    await visitor.see('New version');
    await visitor.press('JSON');
    await visitor.fill('Secret as JSON', '{\n  "user": "shop",\n  "port": 5432,,\n}');
    await visitor.press('Save');
    await visitor.see('This is not valid JSON: check line 3.');
    await accessible();
    await visitor.fill('Secret as JSON', '{"user": "shop2", "port": 5432, "tls": {"verify": true}}');
    await visitor.press('Rows');
    await expect(visitor.page.getByLabel('Type 2')).toHaveValue('json');
    await visitor.press('Save');
    await visitor.see('Version 2');
    assert.deepEqual((await server.read('secret/data/app/db')).data, {
      user: 'shop2',
      port: 5432,
      tls: { verify: true },
    });
  });

  /** Without `JSON.parse`, which would round. */
  async function rawSecret(path: string, data?: string): Promise<string> {
    const answer = await fetch(`${server.address}/v1/secret/data/${path}`, {
      headers: { 'x-vault-token': server.rootToken },
      ...(data && { method: 'POST', body: `{"data":${data}}` }),
    });
    return /"data":\{"data":(.*),"metadata"/.exec(await answer.text())?.[1] ?? '';
  }

  async function paste(label: string, text: string): Promise<void> {
    await visitor.page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
    await visitor.page.getByLabel(label, { exact: true }).press('Control+V');
  }

  test('copying, editing, restoring and wrapping change no value', async () => {
    const stored = String.raw`{" k":"a\r\nb\rc\u0000 ","__proto__":"x","id":12345678901234567890,"o":{"a":[1.0,1e3,-0,null]},"s":"1"}`;
    await rawSecret('big', stored);
    await visitor.go('/secrets/kv/secret/show/big');
    assert.equal(await visitor.copy('Copy id'), '12345678901234567890');
    assert.equal(await visitor.copy('Copy k'), 'a\r\nb\rc\0 ');
    const json = await visitor.copy('Copy as JSON');
    await visitor.follow('Create new version');
    for (const key of [
      'Control+Home',
      'Delete',
      'Delete',
      'Control+Z',
      'Control+Z',
      'Control+Home',
      'X',
      'Y',
    ])
      await visitor.page.getByLabel('Value 1', { exact: true }).press(key);
    await paste('Value 1', '1\n2\r\n');
    for (const key of ['Z', 'Control+A', 'Control+X', 'Control+End', 'Control+V'])
      await visitor.page.keyboard.press(key);
    await visitor.press('JSON');
    await visitor.press('Rows');
    await visitor.press('Save');
    await visitor.see('Version 2');
    assert.equal(await rawSecret('big'), stored.replace('"a', String.raw`"XY1\n2\r\nZa`));
    await visitor.walk('/secrets/kv/secret/edit/big?version=1');
    await visitor.press('Save');
    await visitor.see('Version 3');
    assert.equal(await rawSecret('big'), stored);

    await visitor.follow('Wrapping');
    await paste('Key 1', json);
    await visitor.press('Wrap');
    const token = await visitor.copy('Copy token');
    await visitor.follow('Unwrap');
    await visitor.fill('Wrapping token', token);
    await visitor.press('Unwrap');
    assert.equal(await visitor.copy('Copy as JSON'), json);
  });

  test('a pasted .env file becomes rows, and what is ambiguous is named', async () => {
    await rawSecret('env', '{"A":"old","KEPT":1.0}');
    await visitor.walk('/secrets/kv/secret/edit/env');
    await paste('Key 1', 'A=1\r\nA=2');
    await visitor.see('Lines 1 and 2 give A different values.');
    await expect(visitor.page.locator('.line-numbers mark')).toHaveText(['1', '2']);
    await accessible();
    await visitor.press('Show the text at line 2');
    await expect(visitor.page.locator(':focus')).toHaveJSProperty('selectionStart', 4);
    await expect(visitor.page.locator('.paste-box .masked')).toHaveCount(0);
    await visitor.page.keyboard.press('Control+A');
    await paste('Text of a .env or JSON file', '\ufeff# app\r\nexport A=007\r\nB="x\r\ny"\r\nC=p #q\r\n');
    await visitor.press('Add keys');
    await visitor.see('Replaced: A.');
    await visitor.press('Keep C as written');
    await visitor.press('Save');
    await visitor.see('Version 2');
    assert.deepEqual(JSON.parse(await rawSecret('env')), { A: '007', B: 'x\r\ny', C: 'p #q', KEPT: 1 });
  });

  test('after a long paste, Save and its refusal are in view, and do not cover the focus', async () => {
    const { page } = visitor;
    await visitor.walk('/secrets/kv/secret/edit/env');
    await paste('Key 1', Array.from({ length: 30 }, (_, at) => `K${at}=v`).join('\n'));
    await visitor.see('Pasted 30 keys.');

    await expect.poll(() => top(visitor.button('Save'))).toBeLessThan(900);
    const key = page.getByLabel('Key 20');
    await page.evaluate(`scrollBy(0, ${await top(key)} - 855)`);
    await key.focus();
    await expect.poll(async () => (await top(page.locator('.pinned'))) - (await top(key))).toBeGreaterThan(0);
    await rawSecret('env', '{}');
    await key.press('Enter');
    await expect.poll(() => top(visitor.alert)).toBeLessThan(900);
  });

  test('the header stays in view, and covers neither the focus nor the menu', async () => {
    const { page } = visitor;
    await visitor.walk('/secrets/kv/secret/edit/big');
    for (const width of [1280, 360]) {
      await page.setViewportSize({ width, height: 400 });
      const key = page.getByLabel('Key 1');
      await visitor.button('Save').focus();
      await page.evaluate(`scrollBy(0, ${await top(key)} - 5)`);
      await key.focus();
      const header = page.getByRole('banner');
      await expect.poll(() => top(header)).toBe(0);
      await expect
        .poll(async () => (await top(key)) - Number((await header.boundingBox())?.height))
        .toBeGreaterThanOrEqual(0);
    }
    await visitor.press('Menu');
    await expect.poll(() => top(page.locator('#navigation'))).toBeGreaterThan(0);
    await visitor.press('Menu');
    await page.setViewportSize({ width: 1280, height: 900 });
  });

  test("Vault's bookmark leads through the login to a secret, which each narrow policy can change", async () => {
    const cases = [
      ['read-update', '{"a":"new","n":1.0,"z":null}'],
      ['read-patch', '{"a":"new","n":1.0,"z":null}'],
      ['patch', '{"a":"new","n":1.0,"z":null}'],
      ['update', '{"a":"new"}'],
    ] as const;
    const rules = cases.map(
      ([name]) => `path "secret/data/é %/${name}" { capabilities = ${JSON.stringify(name.split('-'))} }`,
    );
    await server.call('PUT', 'sys/policies/acl/narrow', { policy: rules.join('\n') });
    const { auth } = await server.call('POST', 'auth/token/create', { policies: ['narrow'] });
    const folder = encodeURIComponent('é %');
    const bookmark = (name: string) => `/vault/secrets/secret/kv/${folder}%2F${name}/details`;
    const user = await Visitor.open(
      browser,
      server.address,
      `/vault/auth?with=userpass%2F&redirect_to=${encodeURIComponent(bookmark('patch'))}`,
    );
    await user.page.getByLabel('Password', { exact: true }).waitFor();
    await logIn(user, auth.client_token);
    await user.see('The values are hidden from you');
    for (const [name, wanted] of cases) {
      await rawSecret(`${folder}/${name}`, '{"a":"old","n":1.0,"z":null}');
      await server.call('POST', `secret/metadata/${folder}/${name}`, { cas_required: name !== 'patch' });
      await user.walk(bookmark(name));
      await user.heading(name);
      await user.follow('Create new version');
      await user.fill('Key 1', 'a');
      await user.fill('Value 1', 'new');
      await user.press('Save');
      if (name === 'update') {
        await user.see('Saving replaces the whole secret.');
        await user.fill('Current version', '1');
        await user.press('Save');
      }
      await user.see(/^(?:Saved|Version 2)$/);
      assert.equal(await rawSecret(`${folder}/${name}`), wanted, name);
    }
    assert.deepEqual(user.complaints, []);
    await user.close();
    await server.call('POST', 'auth/token/revoke', { token: auth.client_token });
  });

  test('after a concurrent write, the stale edit is refused', async () => {
    await visitor.go('/secrets/kv/secret/edit/app/db');
    await visitor.see('New version');
    await server.call('POST', 'secret/data/app/db', { data: { user: 'shop3' } });
    await visitor.press('Save');
    await visitor.see('Another version was written meanwhile.');
    await visitor.see('check-and-set parameter did not match the current version');
    await visitor.follow('Cancel');
    await visitor.see('Version 3');
  });

  test('a version written between the reads of a secret and of its history is not overwritten unseen', async () => {
    await server.call('POST', 'secret/data/between', { data: { word: 'read' } });
    const read = visitor.page.waitForResponse(/secret\/data\/between/);
    await visitor.page.route(
      /secret\/metadata\/between/,
      async (route) => {
        await read;
        await server.call('POST', 'secret/data/between', { data: { word: 'of another' } });
        await route.continue();
      },
      { times: 1 },
    );
    await visitor.go('/secrets/kv/secret/edit/between');
    await visitor.fill('Value 1', 'mine');
    await visitor.press('Save');
    await visitor.see('check-and-set parameter did not match the current version');
    await visitor.go('/secrets/kv/secret/show/app/db');
    await visitor.see('Version 3');
  });

  test('versions are listed, compared, deleted, brought back and destroyed', async () => {
    await visitor.follow('Versions');
    await visitor.see('Current');
    await accessible();
    await visitor.follow('Compare with 1');
    await visitor.see('4 keys differ');
    await visitor.see('Removed');
    await assertAbsent(visitor.page.getByText('shop2'), 'values are masked');
    await visitor.press('Show all values');
    await visitor.see('− shop');
    await visitor.see('+ shop2');
    await accessible();

    await visitor.follow('Versions');
    const row = visitor.page.getByRole('row').filter({ hasText: 'Version 2' });
    await row.getByRole('button', { name: 'Delete', exact: true }).click();
    await accessible();
    await visitor.confirm('Delete');
    await row.getByText('Deleted', { exact: true }).waitFor();
    await row.getByRole('link', { name: 'Version 2' }).click();
    await visitor.see('Version 2 is deleted');
    await accessible();
    await visitor.press('Undelete');
    await visitor.confirm('Undelete');
    await visitor.see('Keys and values');

    await visitor.follow('Versions');
    await row.getByRole('button', { name: 'Destroy' }).click();
    const button = visitor.dialog.getByRole('button', { name: 'Destroy', exact: true });
    await expect(button, 'nothing is typed yet').toHaveAttribute('aria-disabled', 'true');
    await visitor.confirm('Destroy', 'destroy 2');
    await row.getByText('Its data was destroyed').waitFor();
    await settled(visitor);
    await expect(visitor.page.getByRole('link', { name: 'Compare with 2' })).toHaveCount(0);
    await row.getByRole('link', { name: 'Version 2' }).click();
    await visitor.see('Version 2 is destroyed');
    await visitor.page.getByRole('link', { name: 'Show the current version' }).waitFor();
    await settled(visitor);
    await expect(visitor.page.getByRole('link', { name: 'Edit from this version' })).toHaveCount(0);
    await visitor.go('/secrets/kv/secret/diff/app/db?from=2&to=3');
    await visitor.see('Version 2 is destroyed');
    const { versions } = await server.read('secret/metadata/app/db');
    assert.ok(typeof versions === 'object' && versions !== null);
    assert.deepEqual(
      Object.values<AnyJson>(versions).map(({ destroyed }) => destroyed),
      [false, true, false],
    );
  });

  test('what was typed is not lost by a click beside it', async () => {
    await visitor.go('/secrets/kv/secret/edit/app/db');
    await visitor.fill('Value 1', 'typed with care');
    await visitor.follow('Policies');
    await visitor.see('Leave without saving?');
    await accessible();
    await visitor.dialog.getByRole('button', { name: 'Stay' }).click();
    await visitor.dialog.waitFor({ state: 'detached' });
    await expect(visitor.page).toHaveURL(withPath('/secrets/kv/secret/edit/app/db'));
    await expect(visitor.page.getByLabel('Value 1', { exact: true })).toHaveValue('typed with care');
    await visitor.follow('Policies');
    await visitor.confirm('Leave');
    await visitor.heading('Policies');
  });

  test('an older version becomes the newest', async () => {
    await visitor.go('/secrets/kv/secret/show/app/db?version=1');
    await visitor.see('This is version 1. The current one is 3.');
    await visitor.follow('Edit from this version');
    await visitor.see('These are the values of version 1');
    await visitor.press('Save');
    await visitor.see('Version 4');
    assert.deepEqual((await server.read('secret/data/app/db')).data, {
      user: 'shop',
      certificate: 'first line\nsecond line',
    });
  });

  test('metadata of a secret: pairs and settings, set and cleared', async () => {
    await visitor.follow('Metadata');
    await visitor.fill('Key 1', 'owner');
    await visitor.fill('Value 1', 'shop team');
    // What is typed in the other card while this one is saved stays there.
    await visitor.press('Edit');
    await visitor.fill(/^Maximum number of versions/, '5');
    const again = visitor.page.waitForResponse(
      (answer) => answer.url().endsWith('metadata/app/db') && answer.request().method() === 'GET',
    );
    await visitor.press('Save custom metadata');
    await again;
    await visitor.see('Saved');
    await visitor.fill(/^Delete version after/, '30d');
    await visitor.page.getByLabel('Require check-and-set').check();
    await visitor.press('Save');
    const settings = async (): Promise<readonly unknown[]> => {
      const data = await server.read('secret/metadata/app/db');
      return [
        data['max_versions'],
        data['delete_version_after'],
        data['cas_required'],
        data['custom_metadata'],
      ];
    };
    const become = (...wanted: readonly unknown[]): Promise<true> =>
      until(`the settings are ${JSON.stringify(wanted)}`, async () => {
        return JSON.stringify(await settings()) === JSON.stringify(wanted);
      }).then(() => true);
    await become(5, '720h0m0s', true, { owner: 'shop team' });
    await accessible();
    await visitor.page.reload();
    await visitor.press('Edit');
    await expect(visitor.page.getByLabel(/^Delete version after/)).toHaveValue('720h0m0s');
    await visitor.fill(/^Maximum number of versions/, '');
    await visitor.fill(/^Delete version after/, '');
    await visitor.page.getByLabel('Require check-and-set').uncheck();
    await visitor.press('Save');
    await become(0, '0s', false, { owner: 'shop team' });
    await visitor.see('Saved');
    await visitor.press('Remove row 1');
    await visitor.press('Save custom metadata');
    await until('the pairs are gone', async () => {
      const pairs = (await settings())[3];
      return pairs === null || Object.keys({ ...Object(pairs) }).length === 0;
    });
  });

  test('a secret is deleted with all its versions once its path is typed', async () => {
    await visitor.follow('Versions');
    await visitor.press('Delete all versions');
    await visitor.confirm('Delete everything', 'app/db');
    await visitor.see('This folder is empty');
    await assert.rejects(server.call('GET', 'secret/metadata/app/db'), /404/);
  });

  test('KV version 1: enabled, written, its history kept by an upgrade, disabled', async () => {
    await visitor.follow('Secrets');
    await visitor.follow('Enable an engine');
    await visitor.page.getByLabel('KV version 1').check();
    await visitor.fill('Path', 'team/old');
    await accessible();
    await visitor.press('Enable engine');
    await visitor.heading('team/old/');
    await visitor.see('KV version 1');
    await visitor.follow('Create secret');
    await visitor.fill('Path', 'thing');
    // Names that are parameters of the endpoint are keys like others.
    await visitor.fill('Key 1', 'limit');
    await visitor.fill('Value 1', '3');
    await visitor.press('Create');
    await visitor.heading('thing');
    assert.deepEqual(await server.read('team/old/thing'), { limit: '3' });
    await visitor.go('/secrets/kv/team~2Fold/create');
    await visitor.fill('Path', 'thing');
    await visitor.press('Create');
    await visitor.see('A secret already exists at this path.');
    await visitor.go('/secrets/kv/team~2Fold/edit/thing');
    await visitor.fill('Value 1', '4');
    await server.call('POST', 'team/old/thing', { limit: '5' });
    await visitor.press('Save');
    await visitor.see('The secret was changed meanwhile.');
    assert.deepEqual(await server.read('team/old/thing'), { limit: '5' });
    await server.call('POST', 'team/old/thing', { limit: '3' });
    await visitor.press('Save');
    await visitor.heading('thing');
    await until('it is saved', async () => (await server.read('team/old/thing'))['limit'] === '4');

    const policy = 'path "team/old/*" { capabilities = ["create", "update"] }';
    await server.call('PUT', 'sys/policies/acl/writer', { policy });
    const { auth } = await server.call('POST', 'auth/token/create', { policies: ['writer'] });
    const writer = await openLoggedIn(browser, server.address, auth.client_token, {
      path: '/secrets/kv/team~2Fold/create',
    });
    await writer.heading('Create secret');
    await writer.fill('Path', 'thing');
    await writer.fill('Key 1', 'limit');
    await writer.fill('Value 1', '4');
    await writer.press('Create');
    await writer.see('a secret may already exist there');
    await writer.page.getByLabel('Replace any existing secret').check();
    await writer.press('Create');
    await writer.see('The values are hidden from you');
    await writer.close();
    await server.call('POST', 'auth/token/revoke', { token: auth.client_token });
    await server.call('DELETE', 'sys/policies/acl/writer');

    await visitor.go('/secrets/mount/team~2Fold');
    await visitor.press('Edit');
    await visitor.fill(/^Description/, 'an old store');
    await visitor.press('Save');
    await visitor.see('Saved');
    await accessible();
    await visitor.press('Upgrade to version 2');
    await visitor.confirm('Upgrade', 'team/old/');
    await visitor.see('an old store');
    await visitor.go('/secrets/kv/team~2Fold/show/thing');
    await visitor.see('Version 1');
    await visitor.go('/secrets/mount/team~2Fold');
    await visitor.press('Disable engine');
    await visitor.confirm('Disable', 'team/old/');
    await visitor.heading('Secrets');
    await until('the engine is gone', async () => !('team/old/' in (await server.read('sys/mounts'))));
  });

  test('a policy with a fault is refused at its line, then written, read and deleted', async () => {
    await visitor.follow('Policies');
    await visitor.heading('Policies');
    await accessible();
    await visitor.follow('Create policy');
    await visitor.fill('Name', 'Team-Read');
    const policy = '# read only\npath "secret/data/*" {\n  capabilities = ["read", "lsit"]\n}\n';
    await visitor.fill('Policy', policy);
    await visitor.press('Create policy');
    await visitor.see('Line 3:');
    await visitor.see('invalid capability "lsit"');
    const lineOfCursor = () =>
      visitor.page.evaluate(`(() => {
        const { anchorNode: node } = document.activeElement.shadowRoot.getSelection();
        return (node.closest ? node : node.parentElement).closest('.cm-line').textContent;
      })()`);
    await expect.poll(lineOfCursor, 'the cursor is at that line').toMatch(/^ {2}capabilities/);
    await accessible();
    await visitor.fill('Policy', policy.replace('lsit"]', 'list"'));
    await visitor.press('Create policy');
    await visitor.see(/Line [34]:/);
    await visitor.fill('Policy', policy.replace('lsit', 'list'));
    await visitor.press('Create policy');
    await visitor.heading('team-read');
    assert.equal((await server.read('sys/policies/acl/team-read'))['policy'], policy.replace('lsit', 'list'));
    await visitor.press('Delete policy');
    await visitor.confirm('Delete', 'team-read');
    await visitor.heading('Policies');
    await visitor.follow('default');
    await visitor.see('cannot delete default policy');
  });

  test('users: the method is enabled, a user created, changed, and logs in with what its policies allow', async () => {
    await server.call('PUT', 'sys/policies/acl/reader', {
      policy:
        'path "secret/data/shared" { capabilities = ["read"] }\npath "secret/metadata/" { capabilities = ["list"] }',
    });
    await server.call('POST', 'secret/data/shared', { data: { a: 'b' } });
    await visitor.follow('Auth methods');
    await visitor.heading('Auth methods');
    await accessible();
    await visitor.follow('Enable a method');
    await accessible();
    await visitor.press('Enable method');
    await visitor.heading('userpass/');
    await visitor.follow('Create user');
    await visitor.fill('Username', 'bob');
    await visitor.press('Create user');
    await visitor.see('This field is required.');
    await visitor.fill('Password', 'a long enough password');
    await visitor.fill(/^Policies/, 'reader');
    await accessible();
    await visitor.press('Create user');
    await visitor.heading('bob');
    await visitor.press('Edit');
    await visitor.fill(/^Token TTL/, '2h');
    await visitor.press('Save');
    await visitor.see('Saved. The next login uses it.');
    await accessible();
    const user = await server.read('auth/userpass/users/bob');
    assert.deepEqual([user['token_policies'], user['token_ttl']], [['reader'], 7200]);

    const bob = await Visitor.open(browser, server.address, '/login');
    await bob.page.getByLabel('Method').selectOption({ label: 'Username' });
    await bob.fill('Username', 'bob');
    await bob.fill('Password', 'a long enough password');
    await bob.page.getByLabel('Stay logged in').check();
    await bob.press('Log in');
    await bob.heading('Overview');
    await bob.go('/secrets/kv/secret/show/shared');
    await bob.see('Keys and values');
    await settled(bob);
    await expect(bob.page.getByText(/^(?:Delete this version|Create new version|Versions)$/)).toHaveCount(0);
    await bob.go('/secrets/kv/secret/edit/shared');
    await bob.see('Your token lacks the capability "update" on secret/data/shared.');
    await bob.go('/policies');
    await bob.see('No policy is shared with you');
    await bob.go('/audit');
    await bob.see('Your token does not allow this. A policy can grant it.');
    assert.deepEqual(await violations(bob), []);
    assert.deepEqual(bob.complaints, []);
    await bob.close();
  });

  test('leases: found by their prefix, renewed, revoked', async () => {
    await visitor.follow('Leases');
    await visitor.heading('Leases');
    await accessible();
    for (const name of ['auth/', 'userpass/', 'login/', 'bob/']) {
      await visitor.follow(name);
      await visitor.heading(name);
    }
    await visitor.page.getByRole('list', { name: 'Lease IDs' }).getByRole('link').first().click();
    await visitor.heading('Lease');
    await visitor.see(/^(?:2 h|1 h \d+ min)$/);
    await accessible();
    await visitor.press('Renew lease');
    await visitor.confirm('Renew');
    // The lease of a login is renewed as a token; the server says so.
    await visitor.dialog.getByRole('alert').waitFor();
    await visitor.dialog.getByRole('button', { name: 'Cancel' }).click();
    await visitor.press('Revoke lease');
    await visitor.confirm('Revoke', 'revoke');
    await visitor.see('The lease is revoked.');
    await assert.rejects(server.call('LIST', 'sys/leases/lookup/auth/userpass/login/bob'), /404/);
  });

  test('a user and its method are deleted', async () => {
    await visitor.go('/auth/mount/userpass/users/edit/bob');
    await visitor.press('Delete user');
    await visitor.confirm('Delete', 'bob');
    await visitor.see('There are no users yet');
    await visitor.follow('Settings');
    await visitor.heading('userpass/');
    await accessible();
    await visitor.press('Disable method');
    await visitor.confirm('Disable', 'userpass/');
    await visitor.heading('Auth methods');
    await until('the method is gone', async () => !('userpass/' in (await server.read('sys/auth'))));
  });

  test('tokens: created and shown once, looked up, renewed, revoked', async () => {
    await visitor.follow('Tokens');
    await visitor.see('Accessors');
    await accessible();
    await visitor.follow('Create');
    await visitor.fill(/^Policies/, 'default');
    await visitor.fill(/^TTL/, '2h');
    await visitor.fill(/^Uses/, '10');
    await visitor.fill(/^Display name/, 'ci');
    await accessible();
    await visitor.press('Create token');
    await visitor.see('is shown only now.');
    await accessible();
    const token = await visitor.copy('Copy token');
    assert.match(token, /^hvs\./);
    await visitor.follow('Look up');
    await visitor.page.getByRole('radio', { name: /^A token/ }).check();
    await visitor.fill('Token', token);
    await visitor.press('Look up');
    await visitor.see('token-ci');
    await visitor.see(/1 h \d+ min/);
    await accessible();
    await visitor.press('Renew token');
    await visitor.fill(/^Increment/, '1h');
    await visitor.confirm('Renew');
    await visitor.see('Renewed');
    await visitor.press('Revoke token');
    const typed = await visitor.dialog.getByLabel(/^Type "/).getAttribute('id');
    const label = await visitor.dialog.locator(`label[for="${typed}"]`).textContent();
    await visitor.confirm('Revoke', /"(.*)"/.exec(label ?? '')?.[1]);
    await visitor.see('The token and all its child tokens are revoked');
    const answer = await fetch(`${server.address}/v1/auth/token/lookup-self`, {
      headers: { 'x-vault-token': token },
    });
    assert.equal(answer.status, 403);
  });

  test('a batch token and a token under a role', async () => {
    await server.call('POST', 'auth/token/roles/deploy', {
      allowed_policies: ['default'],
      token_period: '1h',
    });
    await visitor.go('/tokens/create');
    await visitor.page.getByLabel('Type').selectOption({ label: 'Batch' });
    await visitor.fill(/^Policies/, 'default');
    await visitor.fill(/^TTL/, '5m');
    await visitor.press('Create token');
    assert.match(await visitor.copy('Copy token'), /^hvb\./);
    await visitor.press('Create another');
    await visitor.page.getByLabel('Role').selectOption({ label: 'deploy' });
    await visitor.press('Create token');
    await visitor.see('is shown only now.');
    assert.match(await visitor.copy('Copy token'), /^hvs\./);
    await visitor.follow('Details');
    await visitor.see('deploy');
  });

  test('an audit device is enabled, written to, and disabled', async () => {
    await visitor.follow('Audit devices');
    await visitor.see('No audit device is enabled');
    await accessible();
    await visitor.follow('Enable a device');
    await visitor.fill('File', '/dev/null/audit.log');
    await accessible();
    await visitor.press('Enable device');
    await visitor.alert.waitFor();
    await visitor.fill('File', join(server.folder, 'audit.log'));
    await visitor.press('Enable device');
    await visitor.see('Only one audit device is enabled');
    await accessible();
    await visitor.press('Disable');
    await visitor.confirm('Disable', 'file/');
    await visitor.see('No audit device is enabled');
  });

  test('a socket audit device is enabled at the path of its type', async (t) => {
    const collector = await Collector.start(t);
    await visitor.follow('Enable a device');
    await visitor.page.getByLabel('Type', { exact: true }).selectOption('socket');
    await visitor.fill('Address', collector.address);
    await accessible();
    await visitor.press('Enable device');
    await visitor.see('Only one audit device is enabled');
    await until('the collector has entries', async () => collector.lines.length > 1);
    await visitor.press('Disable');
    await visitor.confirm('Disable', 'socket/');
    await visitor.see('No audit device is enabled');
  });

  test('a syslog audit device takes the socket of its agent, a timeout, and skip_test', async (t) => {
    const agent = await Collector.start(t, join(server.folder, 'agent'));
    await visitor.follow('Enable a device');
    await visitor.page.getByLabel('Type', { exact: true }).selectOption('syslog');
    await visitor.fill(/^Agent socket/, agent.address);
    await visitor.page.getByText('More options').click();
    await visitor.fill(/^Write timeout/, '5s');
    await visitor.page.getByLabel('Skip the test message').check();
    await accessible();
    await visitor.press('Enable device');
    await visitor.see('Only one audit device is enabled');
    const { data } = await server.call('GET', 'sys/audit');
    const options = { address: agent.address, write_timeout: '5s', skip_test: 'true' };
    assert.deepEqual(data['syslog/'].options, options);
    await visitor.press('Disable');
    await visitor.confirm('Disable', 'syslog/');
    await visitor.see('No audit device is enabled');
  });

  test('a hundred hostile texts as keys and values, stored and shown as they are', async () => {
    assert.ok(HOSTILE.length >= 100);
    const document = Object.fromEntries(HOSTILE.map((text) => [text, text]));
    await visitor.go('/secrets/kv/secret/create');
    await visitor.fill('Path', 'hostile');
    await visitor.press('JSON');
    await visitor.fill('Secret as JSON', JSON.stringify(document));
    // Through the rows, which hold them as texts.
    await visitor.press('Rows');
    await visitor.page.getByLabel(`Key ${HOSTILE.length}`, { exact: true }).waitFor();
    await intact(visitor);
    await visitor.press('Create');
    await visitor.heading('hostile');
    const { data } = await server.read('secret/data/hostile');
    assert.deepEqual(Object.entries({ ...Object(data) }).sort(), Object.entries(document).sort());

    // Unlike toHaveText, this keeps white space as it is.
    const texts = async (place: string): Promise<string[]> =>
      (await visitor.page.locator(`.secret-values ${place}`).allTextContents()).sort();
    await expect.poll(() => texts('.secret-key')).toEqual(HOSTILE.toSorted());
    await visitor.press('Show all values');
    await expect.poll(() => texts('code.secret-text')).toEqual(HOSTILE.toSorted());
    await intact(visitor);
    await visitor.press('JSON');
    const json = visitor.page.locator('.json-text');
    await expect.poll(async () => JSON.parse((await json.textContent()) ?? '')).toStrictEqual(document);
    await intact(visitor);

    await server.call('POST', 'secret/data/hostile', { data: {} });
    await visitor.go('/secrets/kv/secret/diff/hostile');
    await visitor.see(`${HOSTILE.length} keys differ`);
    await visitor.press('Show all values');
    await visitor.page.locator('.diff-text').first().waitFor();
    await intact(visitor);
  });

  async function onEveryPage(look: () => Promise<void>): Promise<void> {
    for (;;) {
      await settled(visitor);
      await look();
      await intact(visitor);
      if (await visitor.button('Next').isDisabled()) return;
      await visitor.press('Next');
    }
  }

  test('hostile texts as names of secrets and folders lead to what they name', async () => {
    const named: string[] = [];
    for (const text of HOSTILE) {
      // A name is one segment: slashes would make folders of it.
      const name = text.replaceAll('/', '∕');
      const answer = await fetch(`${server.address}/v1/secret/data/names/${encodeURIComponent(name)}/x`, {
        method: 'POST',
        headers: { 'x-vault-token': server.rootToken },
        body: JSON.stringify({ data: { name } }),
      });
      if (answer.ok) named.push(name);
      else assert.equal(answer.status, 400, `${name}: the server refuses it in its own words`);
    }
    assert.ok(named.length > 80, `${named.length} names are allowed`);
    await visitor.go('/secrets/kv/secret/list/names');
    const list = visitor.page.getByRole('list', { name: 'Contents' });
    await list.waitFor();
    await accessible();
    // Every link leads to the address of its name; some are followed, with what lies behind them.
    const places = new Map<string, string>();
    await onEveryPage(async () => {
      for (const link of await list.getByRole('link').all()) {
        places.set((await link.textContent()) ?? '', (await link.getAttribute('href')) ?? '');
      }
    });
    assert.deepEqual([...places.keys()].sort(), named.map((name) => `${name}/`).sort());
    for (const name of named) {
      const place = places.get(`${name}/`) ?? '';
      const last = place.replace(/\/$/, '').split('/').at(-1) ?? '';
      assert.equal(fromUrl(decodeURIComponent(last)).replace(/\/$/, ''), name, place);
    }
    for (const name of named.filter((_, at) => at % 6 === 0)) {
      const row = [...places.keys()].indexOf(`${name}/`);
      const page = Math.floor(row / ROWS_PER_PAGE) + 1;
      await visitor.walk(`/secrets/kv/secret/list/names?page=${page}`);
      const link = list.getByRole('link').nth(row % ROWS_PER_PAGE);
      await expect.poll(() => link.textContent()).toBe(`${name}/`);
      await link.click();
      await visitor.page.getByRole('link', { name: 'x', exact: true }).click();
      await visitor.press('Show name');
      await expect.poll(() => visitor.page.locator('code.secret-text').textContent()).toBe(name);
      await intact(visitor);
    }
  });

  test('hostile texts as descriptions, names of users and policies, and in refusals', async () => {
    await server.call('POST', 'sys/auth/people', { type: 'userpass' });
    for (const text of HOSTILE.slice(0, 60)) {
      const name = encodeURIComponent(text.replaceAll('/', '∕'));
      await server.call('POST', `auth/people/users/${name}`, { password: 'x' }).catch(() => undefined);
      await server.call('PUT', `sys/policies/acl/${name}`, { policy: `# ${text}` }).catch(() => undefined);
    }
    for (const [at, text] of HOSTILE.slice(0, 12).entries()) {
      await server.call('POST', `sys/mounts/described-${at}`, { type: 'kv', description: text });
    }
    await visitor.go('/secrets');
    for (const text of HOSTILE.slice(0, 12)) await visitor.page.getByText(text, { exact: true }).waitFor();
    await intact(visitor);
    for (const [path, label] of [
      ['/auth/mount/people', 'Users'],
      ['/policies', 'Policies'],
    ] as const) {
      await visitor.go(path);
      const names = visitor.page.getByRole('list', { name: label });
      await names.waitFor();
      let count = 0;
      await onEveryPage(async () => {
        count += await names.getByRole('link').count();
      });
      assert.ok(count > 40, label);
      await names.getByRole('link').first().click();
      if (label === 'Users') {
        await visitor.button('Edit').waitFor();
        await intact(visitor);
        await visitor.press('Edit');
      }
      await visitor.page.locator('main form').first().waitFor();
      await intact(visitor);
    }
    await visitor.go('/policies/create');
    for (const text of HOSTILE.slice(0, 12)) {
      await visitor.fill('Name', 'wrong');
      await visitor.fill(
        'Policy',
        `path "${text.replaceAll('"', "'")}" { policy = "${text.replaceAll('"', "'")}" }`,
      );
      await visitor.press('Create policy');
      await visitor.page.getByText(/failed to parse policy/).waitFor();
      await intact(visitor);
    }
  });

  test('crafted URLs open nothing else', async () => {
    for (const path of [
      '/secrets/kv/secret/show/..',
      '/secrets/kv/secret/show/~2E~2E/~2E~2E/sys/seal-status',
      '/secrets/kv/~2E~2E~2Fsys/list',
      '/secrets/mount/~2E~2E~2F~2E~2E~2Fsys~2Fseal',
      '/policies/edit/~2E~2E/~2E~2E/x',
      '/auth/mount/x/users/edit/~2E~2E',
    ]) {
      const asked: string[] = [];
      const note = (request: { url(): string }): void => {
        asked.push(new URL(request.url()).pathname);
      };
      visitor.page.on('request', note);
      await visitor.go(path);
      await visitor.page.locator('main h1').waitFor();
      await intact(visitor);
      visitor.page.off('request', note);
      const strange = asked.filter(
        (url) => url.startsWith('/v1/') && !/^\/v1\/(?:sys|auth|secret)\//.test(url),
      );
      assert.deepEqual(strange, [], path);
      assert.equal(asked.includes('/v1/sys/seal'), false, path);
    }
  });

  test('the browser reported no errors', () => {
    assert.deepEqual(visitor.complaints, []);
  });
});

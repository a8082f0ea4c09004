/** The tasks for applications, by keyboard and with the proposed values. Their closing commands run in a real shell. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { createConnection } from 'mysql2/promise';
import type { Locator } from 'playwright';
import { DATABASES } from '../../../tests/proof/databases/servers.ts';
import { ROOT } from '../../../tools/layers.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { logIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

const TABS_MAX = 80;

test('the tasks for applications', async (t) => {
  await using server = await DevServer.start();
  await server.call('DELETE', 'sys/mounts/secret');
  await using browser = await openChromium();
  const visitor = await Visitor.open(browser, server.address, '/');
  const { page } = visitor;
  await logIn(visitor, server.rootToken, { stay: true });
  page.on('dialog', (dialog) => void dialog.accept());

  const tabTo = async (target: Locator) => {
    await target.waitFor();
    for (let tabs = 0; (await target.and(page.locator(':focus')).count()) === 0; tabs += 1) {
      assert.ok(tabs < TABS_MAX, `the keyboard does not reach ${target}`);
      await page.keyboard.press('Tab');
    }
  };
  const enter = async (target: Locator) => {
    await tabTo(target);
    await page.keyboard.press('Enter');
  };
  const type = async (fields: Readonly<Record<string, string>>) => {
    for (const [label, text] of Object.entries(fields)) {
      await tabTo(page.getByLabel(label, { exact: true }));
      await page.keyboard.type(text);
    }
  };
  const shell = async (title: string, way: 'CLI' | 'cURL', token = server.rootToken) => {
    const box = page.getByRole('region', { name: title, exact: true });
    await box.getByRole('button', { name: way, exact: true }).click();
    await box.getByRole('button', { name: /^Copy/ }).click();
    const line = String(await page.evaluate('navigator.clipboard.readText()'));
    const PATH = `${join(ROOT, 'bin')}${delimiter}${process.env['PATH']}`;
    const env = { PATH, HOME: server.folder, VAULT_TOKEN: token, VAULT_FORMAT: 'json' };
    return JSON.parse((await promisify(execFile)('/bin/sh', ['-c', line], { env })).stdout);
  };
  /** A token with only the policy that the page shows. */
  const applicationToken = async () => {
    await server.call('PUT', 'sys/policies/acl/shown', { policy: await visitor.copy('Copy policy') });
    return (await server.call('POST', 'auth/token/create', { policies: ['shown'] })).auth.client_token;
  };
  const status = async (token: string, method: string, path: string) => {
    const body = method === 'POST' ? '{"data":{"a":"b"}}' : null;
    return (
      await fetch(`${server.address}/v1/${path}`, { method, body, headers: { 'x-vault-token': token } })
    ).status;
  };

  await t.test('a new CA issues a certificate, and its URLs answer', async () => {
    await visitor.walk('/tasks');
    await enter(page.getByRole('link', { name: /^Set up a CA/ }));
    await enter(visitor.button('Set up and issue'));
    await visitor.see('The certificate for www.example.com is issued');
    assert.deepEqual(await violations(visitor), []);
    const leaf = new X509Certificate(await visitor.copy('Copy certificate'));
    assert.ok(leaf.checkPrivateKey(createPrivateKey(await visitor.copy('Copy key'))));
    const issuer = await fetch(/CA Issuers - URI:(\S+)/.exec(leaf.infoAccess ?? '')?.[1] ?? '');
    const root = new X509Certificate(Buffer.from(await issuer.arrayBuffer()));
    assert.ok(leaf.verify(root.publicKey));
    assert.equal(Math.round((Date.parse(root.validTo) - Date.parse(root.validFrom)) / 86_400_000), 3650);
    const token = await applicationToken();
    for (const way of ['CLI', 'cURL'] as const) {
      const { data } = await shell('Issue a certificate', way, token);
      assert.ok(new X509Certificate(data.certificate).checkHost('www.example.com'));
    }
  });

  await t.test('a CA that is in service keeps its settings', async () => {
    await server.call('POST', 'sys/mounts/live', { type: 'pki', config: { max_lease_ttl: '8760h' } });
    await server.call('POST', 'live/root/generate/internal', {
      common_name: 'Live',
      key_type: 'ec',
      ttl: '8000h',
    });
    await visitor.go('/tasks/certificate?mount=live');
    await enter(visitor.button('Set up and issue'));
    await visitor.see('The certificate for www.example.com is issued');
    const leaf = new X509Certificate(await visitor.copy('Copy certificate'));
    assert.deepEqual([leaf.issuer, leaf.infoAccess], ['CN=Live', undefined]);
  });

  await t.test('an application reads only its own secrets', async () => {
    await visitor.go('/tasks/application');
    await enter(visitor.button('Create login'));
    await visitor.see('my-app can log in');
    assert.deepEqual(await violations(visitor), []);
    for (const way of ['CLI', 'cURL'] as const) {
      const token = (await shell('Log in', way, '')).auth.client_token;
      assert.ok('example' in (await shell('Read the secret', way, token)).data.data);
      assert.equal(await status(token, 'GET', 'secret/data/my-app2/config'), 403);
      assert.equal(await status(token, 'POST', 'secret/data/my-app/config'), 403);
    }
  });

  await t.test(
    'in a namespace with KV 1, a secret is kept, and a policy is replaced only after agreement',
    async () => {
      await server.call('POST', 'sys/namespaces/pay', {});
      await server.call('POST', 'pay/sys/mounts/old', { type: 'kv' });
      await server.call('POST', 'pay/old/my-app/config', { real: 'value' });
      await server.call('PUT', 'pay/sys/policies/acl/my-app', { policy: '# theirs' });
      await visitor.go('/tasks/application?namespace=pay');
      await type({ Access: 'Read a' });
      await enter(visitor.button('Create login'));
      await visitor.see('Nothing was changed.');
      assert.equal((await server.read('pay/sys/policies/acl/my-app')).policy, '# theirs');
      await tabTo(page.getByLabel('Replace what exists'));
      await page.keyboard.press('Space');
      await enter(visitor.button('Create login'));
      await visitor.see('my-app can log in');
      const token = (await shell('Log in', 'CLI', '')).auth.client_token;
      assert.deepEqual((await shell('Read the secret', 'cURL', token)).data, { real: 'value' });
      assert.equal(await status(token, 'POST', 'pay/old/my-app/other'), 204);
      assert.equal(await status(token, 'POST', 'pay/old/other'), 403);
    },
  );

  await t.test('PostgreSQL gives credentials after a wrong password is corrected', async (t) => {
    const database = await DATABASES.postgresql(t);
    const { password = '' } = await database.addUser('engine');
    await visitor.go('/tasks/database');
    await type({
      Host: '127.0.0.1',
      Port: portOf(database.config),
      Username: 'engine',
      Password: 'wrong',
      'Database name': 'vault',
    });
    await page.keyboard.press('Enter');
    await visitor.see('Connection: this step failed');
    await type({ Password: password });
    await page.getByRole('radio', { name: /^Verified TLS/ }).check();
    await visitor.fill(/^CA certificate/, readFileSync(database.tls.caFile, 'utf8'));
    await enter(visitor.button('Connect and get credentials'));
    await visitor.see('The database is connected');
    assert.deepEqual(await violations(visitor), []);
    const token = await applicationToken();
    for (const way of ['CLI', 'cURL'] as const)
      assert.ok(await database.letsIn((await shell('Get credentials', way, token)).data));
  });

  for (const [name, choice] of [
    ['mariadb', 'MySQL'],
    ['redis', 'Redis'],
  ] as const) {
    await t.test(`${choice} gives credentials with the proposed statements`, async (t) => {
      const database = await DATABASES[name](t);
      const { password = '' } = await database.addUser('engine');
      if (name === 'mariadb') await database.run('CREATE DATABASE shop_eu; CREATE DATABASE shop1eu');
      await visitor.go('/tasks/database');
      await type({
        'Database type': choice,
        Host: '127.0.0.1',
        Port: portOf(database.config),
        Username: 'engine',
        Password: password,
        ...(name === 'mariadb' && { 'Database name': 'shop_eu' }),
      });
      await page.keyboard.press('Enter');
      await visitor.see('The database is connected');
      const login = {
        username: await visitor.copy('Copy username'),
        password: await visitor.copy('Copy password'),
      };
      assert.ok(await database.letsIn(login));
      if (name !== 'mariadb') return;
      const user = await createConnection({
        host: '127.0.0.1',
        port: Number(portOf(database.config)),
        user: login.username,
        password: login.password,
        rowsAsArray: true,
      });
      const [reached] = await user.query("SHOW DATABASES LIKE 'shop%'").finally(() => user.end());
      assert.deepEqual(reached, [['shop_eu']]);
    });
  }

  await t.test('the plain PKI forms issue a certificate with their proposed values', async () => {
    await server.call('POST', 'sys/mounts/plain', { type: 'pki' });
    await visitor.go('/secrets/pki/plain/new/root');
    await visitor.press('Generate root');
    await visitor.follow('Done');
    await visitor.walk('/secrets/pki/plain/new/role');
    await page.locator('main [name="name"]').fill('web');
    await visitor.press('Create role');
    await visitor.follow('web');
    await visitor.follow('Issue certificate');
    await visitor.press('Issue certificate');
    assert.equal(new X509Certificate(await visitor.copy('Copy certificate')).subject, 'CN=www.example.com');
    const { data } = await server.call('GET', 'plain/cert/ca');
    const root = new X509Certificate(data.certificate);
    assert.equal(Math.round((Date.parse(root.validTo) - Date.parse(root.validFrom)) / 86_400_000), 3650);
  });
  assert.deepEqual(visitor.complaints, []);
});

function portOf(config: Readonly<Record<string, unknown>>): string {
  return String(config['port'] ?? /:(\d+)/.exec(String(config['connection_url']))?.[1]);
}

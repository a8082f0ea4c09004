/** A database engine in a real browser, against PostgreSQL: from enabling it to credentials that log in. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { toBase64 } from '@holdfast/core/base/bytes';
import { pem } from '@holdfast/core/base/x509/pem';
import { startPostgresql } from '../../../tests/proof/databases/servers.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { logIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

test('a connection, a role and a static role are created in forms, and their credentials log in', async (t) => {
  await using server = await DevServer.start();
  const database = await startPostgresql(t);
  await using browser = await openChromium();
  const visitor = await Visitor.open(browser, server.address, '/');
  const { page } = visitor;
  await logIn(visitor, server.rootToken, { stay: true });
  const copied = async () => ({
    username: await visitor.copy('Copy username'),
    password: await visitor.copy('Copy password'),
  });
  const fill = async (fields: Readonly<Record<string, unknown>>) => {
    for (const [name, value] of Object.entries(fields))
      await page.locator(`[name="${name}"]`).fill(String(value));
  };

  await visitor.go('/secrets/enable');
  await page.getByRole('radio', { name: /^Database/ }).check();
  await visitor.fill('Path', 'database');
  await visitor.press('Enable engine');
  await visitor.follow('Create connection');
  const root = await database.addUser('engine');
  await visitor.fill('Name', 'shop');
  await fill({ connection_url: database.config['connection_url'], ...root });
  await visitor.press('Create connection');
  await visitor.see('The engine can log in.');
  await visitor.press('Rotate root password');
  await visitor.confirm('Rotate');
  await visitor.press('Edit');
  await visitor.press('Save');
  await visitor.see('Saved.');
  assert.equal(await database.letsIn(root), false);

  await visitor.go('/secrets/database/database/roles/create');
  await visitor.fill('Name', 'reader');
  await visitor.press('Create role');
  await visitor.press('Generate credentials');
  assert.ok(await database.letsIn(await copied()));
  assert.deepEqual(await violations(visitor), []);
  await visitor.press('Done');

  await visitor.press('Edit');
  await page.getByText('Password or certificate').click();
  await page.getByLabel('Credential type').selectOption('client_certificate');
  await fill({
    creation_statements: 'CREATE ROLE "{{name}}" LOGIN IN ROLE certified, pg_monitor',
    common_name_template: 'u{{random 12}}',
    ca_cert: readFileSync(database.tls.caFile, 'utf8'),
    ca_private_key: pem('PRIVATE KEY', toBase64(database.tls.authority.privateKey)),
  });
  await visitor.press('Save');
  await visitor.see('Saved.');
  await visitor.press('Generate credentials');
  const certified = {
    username: await visitor.copy('Copy username'),
    client_certificate: await visitor.copy('Copy certificate'),
    private_key: await visitor.copy('Copy private key'),
  };
  assert.ok(await database.letsIn(certified));

  await visitor.go('/secrets/database/database/static-roles/create');
  await visitor.fill('Name', 'billing');
  await fill({ username: (await database.addUser('billing')).username, rotation_period: '24h' });
  await visitor.press('Create static role');
  await visitor.press('Rotate now');
  await visitor.confirm('Rotate');
  await visitor.press('Get credentials');
  assert.ok(await database.letsIn(await copied()));
  await visitor.press('Delete static role');
  await visitor.confirm('Delete', 'billing');
  await visitor.see('There are no static roles yet');

  await visitor.go('/secrets/database/database/connections/create');
  await visitor.fill('Name', 'other');
  await visitor.press('Use an external plugin');
  await fill({ plugin_name: 'acme', plugin_fields: '{"nodes": 3}' });
  const sent = page.waitForRequest((request) => request.postData()?.includes('"nodes":3') === true);
  await visitor.press('Create connection');
  assert.equal((await sent).postDataJSON().plugin_name, 'acme');
});

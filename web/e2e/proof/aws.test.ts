/** The AWS secrets engine in a real browser, against moto. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALLOW_ALL, startMoto } from '../../../tests/proof/moto.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { logIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

test('an AWS engine is configured, rotates its root key, and gives credentials of each kind of role', async (t) => {
  const [moto, server, browser] = await Promise.all([startMoto(t), DevServer.start(), openChromium()]);
  t.after(() => Promise.all([browser.close(), server[Symbol.asyncDispose]()]));
  const [root] = [await moto.addUser('engine'), await moto.addUser('app')];
  const visitor = await Visitor.open(browser, server.address, '/');
  const { page } = visitor;
  const card = (title: string) =>
    page.locator('section').filter({ has: page.getByRole('heading', { name: title }) });
  /** The ARN that AWS gives for the credentials on the page. */
  async function shownCaller(): Promise<string> {
    const copy = (label: string) => visitor.copy(`Copy ${label}`);
    const keys = {
      accessKeyId: await copy('access key ID'),
      secretAccessKey: await copy('secret access key'),
    };
    assert.deepEqual(await violations(visitor), []);
    return (await moto.call('sts', 'GetCallerIdentity', {}, keys)).Arn;
  }
  await logIn(visitor, server.rootToken, { stay: true });
  await visitor.go('/secrets/enable');
  await page.getByRole('radio', { name: /^AWS/ }).check();
  await visitor.fill('Path', 'aws');
  await visitor.press('Enable engine');
  await visitor.see('There are no roles yet');

  await visitor.go('/secrets/aws/aws/configuration?edit=root-credentials');
  await visitor.fill(/^Access key ID/, root.accessKeyId);
  await visitor.fill(/^Secret access key/, root.secretAccessKey);
  await page.getByText('Endpoints', { exact: true }).click();
  for (const label of [/^IAM endpoint/, /^STS endpoint/]) await visitor.fill(label, moto.endpoint);
  await card('Root credentials').getByRole('button', { name: 'Save' }).click();
  await visitor.see('Saved');
  await visitor.press('Rotate root key');
  await visitor.confirm('Rotate');
  await visitor.see(/^The root access key is now AKIA/);
  assert.deepEqual(await violations(visitor), []);

  await visitor.go('/secrets/aws/aws/roles/create');
  await visitor.fill('Name', 'deploy');
  await visitor.fill(/^Policy document/, ALLOW_ALL);
  await page.getByText('More options').click();
  await visitor.fill(/^User path/, '/apps/');
  await visitor.press('Create role');
  await visitor.press('Generate credentials');
  assert.match(await shownCaller(), /:user\/apps\/vault-\w+-deploy-/);
  await visitor.press('Done');

  await visitor.press('Edit');
  await page.getByLabel('Credential type').selectOption('assumed_role');
  await visitor.fill(/^Role ARNs/, 'arn:aws:iam::123456789012:role/deploy');
  await visitor.press('Save');
  await visitor.see('Saved.');
  await visitor.fill(/^TTL/, '20m');
  await visitor.press('Generate credentials');
  assert.match(await shownCaller(), /:assumed-role\/deploy\//);
  await visitor.press('Done');

  await visitor.go('/secrets/aws/aws/static-roles/create');
  await visitor.fill('Name', 'app');
  await visitor.fill('IAM user', 'app');
  await visitor.press('Create static role');
  await visitor.press('Get credentials');
  assert.match(await shownCaller(), /:user\/app$/);
});

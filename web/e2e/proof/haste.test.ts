/** Users in a hurry: what they paste, what they leave empty, and clicks that look right but could lose data. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { violations } from '../accessibility.ts';
import { expect } from '../expect.ts';
import { logIn } from '../pair.ts';
import { settled } from '../pending.ts';
import { SitePair } from '../site-pair.ts';
import type { Visitor } from '../visitor.ts';

const pair = disposeWith({ after }, await SitePair.start());
await pair.a.mountSecrets();
const a = await pair.visit(pair.a);
await logIn(a, pair.a.rootToken, { stay: true });

describe('users in a hurry', () => {
  let b: Visitor;

  /** Pastes through the clipboard, as users do, so that the browser's handling of line ends is tested. */
  async function paste({ page }: Visitor, label: string | RegExp, text: string): Promise<void> {
    await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
    await page.getByLabel(label, { exact: typeof label === 'string' }).focus();
    await page.keyboard.press('Control+V');
  }

  test('an activation token that an email wrapped into lines still enables a secondary', async () => {
    const token = await pair.a.activationToken('dublin');
    const mail = token.replace(/(.{60})/g, '$1\r\n> ');
    b = await pair.visitAsRoot(pair.b, '/replication/enable?mode=secondary');
    await paste(b, /^Secondary activation token/, `> "${mail}"\r\n`);
    await expect(b.page.getByLabel(/^Secondary activation token/)).toHaveValue(token);
    await b.fill(/^CA file/, pair.a.node.tls.caFile);
    await b.press('Enable replication');
    await b.confirm('Enable replication', 'dublin');
    await b.heading('Disaster Recovery Secondary is enabled');
    await b.see('Streaming');
    pair.b.useKeysOf(pair.a);
  });

  test('keys are accepted with pasted quotes, labels and whitespace', async () => {
    await b.follow('Operation Token');
    await b.press('Generate OTP');
    await b.press('Generate Operation Token');
    for (const [at, dress] of [
      (key: string) => `Unseal Key 1: ${key}\n`,
      (key: string) => `  "${key}" `,
      (key: string) => `${key.slice(0, 20)}\n${key.slice(20)}`,
    ].entries()) {
      await b.see(`${at} / 3 keys provided`);
      await paste(b, 'Key', dress(pair.a.keys[at] ?? ''));
      await b.press('Generate Token');
    }
    await b.see('The operation token was generated');
  });

  test('a password with a line end gets a warning, and is trimmed on request', async () => {
    await a.go('/secrets/kv/secret/create');
    await a.fill('Path', 'mail');
    await a.fill('Key 1', 'password');
    await paste(a, 'Value 1', 'pass-of-the-mail\n');
    await a.see('This value ends with a line break.');
    assert.deepEqual(await violations(a), []);
    await a.press('Remove it');
    await a.page.getByText('This value ends').waitFor({ state: 'detached' });
    await a.press(/^(?:Create|Save)/);
    await a.heading('mail');
    const data = await pair.a.read('secret/data/mail');
    assert.deepEqual(data.data, { password: 'pass-of-the-mail' });
  });

  test('an empty form creates no root token, which has to be requested explicitly', async () => {
    await a.go('/tokens/create');
    await a.press('Create token');
    await a.see('is shown only now.');
    const look = async (): Promise<{ policies: readonly string[]; ttl: number }> => {
      const token = await a.copy('Copy token');
      return pair.a.read('auth/token/lookup-self', token);
    };
    const made = await look();
    assert.deepEqual(made.policies, ['default']);
    assert.ok(made.ttl > 0, 'it ends');

    await a.press('Create another');
    await a.fill(/^Policies/, '');
    await a.see('Enter a policy. Without one it would be a root token, like yours.');
    await expect(a.button('Create token')).toHaveAttribute('aria-disabled', 'true');
    await a.fill(/^Policies/, 'root');
    await a.see('A root token may do everything');
    await expect(a.button('Create root token')).toHaveAttribute('aria-disabled', 'true');
    assert.deepEqual(await violations(a), []);
    await a.page.getByLabel('Allow a root token').check();
    await a.press('Create root token');
    const root = await look();
    assert.deepEqual(root.policies, ['root']);
    assert.ok(root.ttl > 0, 'even that one ends');
  });

  test('a primary whose secondaries are gone does not look protected', async () => {
    await a.go('/replication/dr');
    const health = a.page.locator('.health');
    await a.see('Streaming');
    await pair.b.node.stop('SIGKILL');
    await expect(health).toHaveAttribute('title', /^dublin is down/);
    await expect(health).toHaveText('Health: Warning');
    await a.see('so it cannot take over.');
    await settled(a);
    await expect(a.page.locator('main .tag.success')).toHaveCount(0);
    assert.deepEqual(await violations(a), []);
    await a.follow('Manage');
    await a.press('Demote cluster');
    await a.see('No secondary is connected, and no other cluster is known to serve.');
    await a.page.keyboard.press('Escape');
    await pair.b.resume();
    await expect(health).not.toHaveAttribute('title', /^dublin/);
    await until('it streams again', async () => (await pair.a.drStatus()).protection.protected);
  });

  test('a cluster without a name of its own is told apart by its address', async () => {
    const visitor = await pair.visit(pair.b, '/dr-secondary/promote');
    await visitor.page.route('**/v1/sys/seal-status', async (route) => {
      const answer = await route.fetch();
      const json = { ...(await answer.json()), cluster_name: 'vault-cluster-9f12ab34' };
      await route.fulfill({ response: answer, json });
    });
    const host = new URL(pair.b.node.address).host;
    await visitor.see(`Promote ${host}`);
    await visitor.fill('DR Operation Token', 'any');
    await visitor.press('Promote cluster');
    await visitor.dialog.getByLabel(`Type "${host}" to confirm`).waitFor();
    await visitor.see(/No cluster name is configured\. ID [0-9a-f-]{36}/);
    await visitor.close();
  });

  test('a promotion that stops a healthy cluster says so, says "force", and calls the loss unknown', async () => {
    await pair.a.put('before', 1);
    await pair.b.promote();
    await a.heading('This cluster was replaced as primary');
    await a.follow('Manage');
    await a.press('Demote cluster');
    await expect(a.dialog).toBeVisible();
    const token = a.dialog.getByLabel('Token', { exact: true });
    if ((await token.count()) > 0) await token.fill(pair.a.rootToken);
    await a.confirm('Demote cluster', 'frankfurt');
    await a.see('Fenced primary, demoted');
    await a.follow('Promote');
    await a.fill('DR Operation Token', await pair.a.operationToken());
    await expect(a.button('Promote cluster')).toHaveAttribute('aria-disabled', 'true');
    await a.page.getByLabel('Force promotion of this cluster').check();
    await a.press('Force promotion');
    await a.see('Force the promotion of frankfurt?');

    await expect(a.dialog).toHaveText(/ was promoted and is serving clients\./, { useInnerText: true });
    await expect(a.dialog).toHaveText(/Their number is unknown\./, { useInnerText: true });
    assert.deepEqual(await violations(a), []);
    await a.dialog.getByLabel(/^Type "/).fill('frankfurt');
    const button = a.dialog.getByRole('button', { name: 'Force promotion', exact: true });
    await expect(button, 'the name alone is not enough').toHaveAttribute('aria-disabled', 'true');
    await a.confirm('Force promotion', 'frankfurt', /^Stop .* and let frankfurt take over$/);
    await a.heading('Log in');
    await until('the other one has stopped', async () => (await pair.b.drStatus()).role === 'fenced');
  });

  test('the browsers reported no errors', () => {
    assert.deepEqual(pair.complaints, []);
  });
});

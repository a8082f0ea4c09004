/** The Web UI steps of Vault's Mount Filter guide, then a filter change, an outage and a promotion. */

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import type { Locator } from 'playwright';
import type { Site } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { assertLacks } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { expect } from '../expect.ts';
import { logIn, submitPassword, unseal } from '../pair.ts';
import { SitePair } from '../site-pair.ts';
import type { Visitor } from '../visitor.ts';

const PASSWORD = 'passw0rd';
const FILTER = 'sys/replication/performance/primary/paths-filter/secondary';

const statusOf = (site: Site) => site.read('sys/replication/performance/status', '');

const pair = disposeWith({ after }, await SitePair.start(['frankfurt', 'virginia']));
const policy = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
await pair.a.putPolicy('admin', policy);
await pair.a.must('POST', 'sys/auth/userpass', { type: 'userpass' });
await pair.a.must('POST', 'auth/userpass/users/james', { password: PASSWORD, token_policies: 'admin' });
const eu = await pair.visit(pair.a);
const us = await pair.visit(pair.b);
await logIn(eu, pair.a.rootToken);
await logIn(us, pair.b.rootToken);

describe('the Mount Filter guide in a browser', () => {
  async function accessible(visitor: Visitor): Promise<void> {
    assert.deepEqual(await violations(visitor), []);
  }

  async function enableEngine(visitor: Visitor, path: string, isLocal = false): Promise<void> {
    await visitor.follow('Secrets');
    await visitor.follow(/^Enable/);
    await visitor.fill('Path', path);
    await visitor.page.getByLabel('Local', { exact: true }).setChecked(isLocal);
    await visitor.press('Enable engine');
    await visitor.heading(path);
  }

  async function createSecret(visitor: Visitor, mount: string, key: string): Promise<void> {
    await visitor.walk(`/secrets/kv/${mount}/create`);
    await visitor.fill('Path', 'secret');
    await visitor.fill('Key 1', key);
    await visitor.fill('Value 1', 'value');
    await visitor.press('Create');
    await visitor.page.waitForURL(/\/show\/secret$/);
  }

  async function logInAsJames(visitor: Visitor): Promise<void> {
    await visitor.heading('Log in');
    await submitPassword(visitor, 'james', PASSWORD);
    await visitor.button(/james/).waitFor();
  }

  async function engines(visitor: Visitor): Promise<Locator> {
    await visitor.walk('/secrets');
    await visitor.heading('Secrets');
    return visitor.page.getByRole('table');
  }

  test('step 1: two engines on the primary', async () => {
    await enableEngine(eu, 'EU_GDPR_data');
    await enableEngine(eu, 'US_NON_GDPR_data');
    await expect(await engines(eu)).toHaveText(/EU_GDPR_data.*US_NON_GDPR_data/s, { useInnerText: true });
  });

  test('step 2: the filter is part of the form for the token', async () => {
    await eu.follow('Replication');
    await eu.page.getByRole('radio', { name: /^Performance/ }).check();
    await eu.press('Enable replication');
    await eu.heading('Performance Replication');
    await eu.follow('Secondaries');
    await eu.follow('Add');
    await eu.fill(/^Secondary ID/, 'secondary');
    await eu.page.getByLabel('Configure performance mount filtering').check();
    await eu.page.getByLabel('Blacklist').check();
    await eu.page.getByLabel('EU_GDPR_data').check();
    await accessible(eu);
    await eu.press('Generate token');
    await eu.see('All mounts except EU_GDPR_data/');
    assert.deepEqual(await pair.a.read(FILTER), { mode: 'deny', paths: ['EU_GDPR_data/'] });
    const token = await eu.copy('Copy');
    await eu.press('Back');

    await us.follow('Replication');
    await us.page.getByRole('radio', { name: /^Performance/ }).check();
    await us.page.getByLabel('Cluster mode').selectOption('secondary');
    await us.fill(/^Secondary activation token/, token);
    await us.fill(/^CA file/, pair.a.node.tls.caFile);
    await us.press('Enable replication');
    await us.confirm('Enable replication', 'virginia');
    await us.see('This cluster is a performance secondary.');
  });

  test("step 2: the restarted secondary opens with the primary's keys and users", async () => {
    await pair.b.node.stop('SIGTERM');
    await pair.b.node.start();
    await unseal(us, { unseal: pair.a.keys, rootToken: '' });
    await us.see(/^Performance secondary$/);
    await logInAsJames(us);
    await us.walk('/replication/performance');
    await us.see('Streaming');
    await us.see('Performance link');
    assert.equal((await statusOf(pair.b)).secondary_id, 'secondary');
    await accessible(us);
  });

  test('step 3: only the unfiltered secret reaches the secondary', async () => {
    await createSecret(eu, 'EU_GDPR_data', 'pswd');
    await createSecret(eu, 'US_NON_GDPR_data', 'apikey');
    await us.caughtUp();
    await assertLacks(await engines(us), /EU_GDPR_data/);
    await us.follow('US_NON_GDPR_data/');
    await us.follow('secret');
    await us.see('apikey');
  });

  test('step 4: a local engine stays on the secondary', async () => {
    await enableEngine(us, 'US_ONLY_data', true);
    await expect(await engines(us)).toHaveText(/US_ONLY_data\/\s+KV version 2 Local/, { useInnerText: true });
    await assertLacks(await engines(eu), /US_ONLY_data/);
  });

  test('a filter change shows its dry run, and is saved only after that', async () => {
    await eu.walk('/replication/performance/secondaries');
    await eu.see('All mounts except EU_GDPR_data/');
    await eu.follow('Edit filter');
    await eu.page.getByLabel('EU_GDPR_data').uncheck();
    await eu.page.getByLabel('US_NON_GDPR_data').check();
    await eu.press('Review the change');
    const effect = eu.dialog.getByRole('table');
    await expect(effect).toHaveText(/EU_GDPR_data\/\s+Added/, { useInnerText: true });
    await expect(effect).toHaveText(/US_NON_GDPR_data\/\s+Removed/, { useInnerText: true });
    await eu.see(/^The secondary deletes its copy of a removed mount/);
    assert.deepEqual((await pair.a.read(FILTER)).paths, ['EU_GDPR_data/']);
    await accessible(eu);
    await eu.confirm('Save filter');
    await eu.see('All mounts except US_NON_GDPR_data/');

    await eu.follow('Edit filter');
    await eu.page.getByLabel('Configure performance mount filtering').uncheck();
    await eu.press('Review the change');
    await eu.confirm('Save filter');
    await eu.see('None: all mounts');
    await expect.poll(async () => (await engines(us)).innerText()).toMatch(/EU_GDPR_data.*US_NON_GDPR/s);
  });

  test('a secondary that is cut off says so, and is promoted after its readiness was shown', async () => {
    const revoke = eu.page.getByRole('row').getByRole('button', { name: 'Revoke' });
    await revoke.click();
    await eu.confirm('Revoke', 'secondary');
    await us.see('Performance secondary, cut off');
    await us.see(/The shared data is up to .* old/);
    await pair.a.must('POST', 'US_NON_GDPR_data/data/late', { data: { written: 'after the cut' } });
    await us.follow('Show the status');
    await us.follow('Manage');
    await us.press('Promote cluster');
    await us.dialog.getByText('Link', { exact: true }).waitFor();
    await accessible(us);
    await us.confirm('Promote cluster', 'virginia');
    await us.see(/^Performance primary$/);
    await us.see('They are kept as a stranded set');
    await us.press('Close the message');
    assert.equal((await statusOf(pair.b)).last_promotion.forced, false);
  });

  test('the former primary follows, and its stranded write is put back', async () => {
    await us.follow('Secondaries');
    await us.follow('Add');
    await us.fill(/^Secondary ID/, 'frankfurt');
    await us.press('Generate token');
    const token = await us.copy('Copy');
    await us.press('Back');
    await eu.follow('Manage');
    await eu.press('Demote cluster');
    await eu.confirm('Demote cluster', 'frankfurt');
    await eu.fill(/^Secondary activation token/, token);
    await eu.fill(/^CA file/, pair.b.node.tls.caFile);
    await eu.press('Update primary');
    await eu.see('Streaming');
    await us.follow('Lost writes');
    await us.page.getByLabel('US_NON_GDPR_data/data/late').check();
    await us.press('Put back');
    await us.confirm('Put back');
    await us.see('The server put back 1 write.');
    await until(
      'the write is on the former primary again',
      async () => (await pair.a.statusOf('US_NON_GDPR_data/data/late')) === 200,
    );
  });

  test('a promotion beside a running primary needs consent, and that primary shows as fenced', async () => {
    await eu.follow('Manage');
    await eu.press('Promote cluster');
    await eu.confirm('Promote cluster', 'frankfurt', /^Fence the running primary/);
    await us.see('Fenced performance primary');
    await us.see('This cluster was replaced as performance primary.');
    assert.equal((await statusOf(pair.a)).mode, 'primary');
  });

  test('the primary is recovered, reindexed, and leaves its set', async () => {
    await eu.walk('/replication/performance/manage');
    for (const command of ['Recover', 'Reindex']) {
      await eu.press(command);
      await eu.confirm(command);
      await eu.dialog.waitFor({ state: 'detached' });
    }
    await until('the reindex has ended', async () => Number((await statusOf(pair.a)).last_reindex_epoch) > 0);
    await eu.press('Disable replication');
    await eu.confirm('Disable replication', 'frankfurt');
    await until('replication is disabled', async () => (await statusOf(pair.a)).mode === 'disabled');
    await eu.see('Performance replication is not enabled');
  });

  test('no browser reported an error', () => {
    assert.deepEqual(pair.complaints, []);
  });
});

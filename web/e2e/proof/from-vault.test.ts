/** The two ways from a genuine Vault in the browser: the restore of its snapshot, and a warm standby with a cut-over. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { saveSnapshot, startSource } from '../../../tests/proof/convert/source.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { assertLacks } from '../absence.ts';
import { violationsEverywhere } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { logIn, openLoggedIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

async function submitShares(visitor: Visitor, keys: readonly string[]): Promise<void> {
  for (const [at, key] of keys.slice(0, 2).entries()) {
    await visitor.see(`${at} of 2`);
    await visitor.fill(/^(Key share|Unseal key) of the source$/, key);
    await visitor.press('Submit key');
  }
}

test('the data of a Vault arrives without its unsupported mount', async (t) => {
  const [source, site] = await Promise.all([startSource(t, 'vault-2.0.1'), startSite(t, 'dublin')]);
  await source.must('POST', 'sys/mounts/nomad', { type: 'nomad' });
  await source.must('POST', 'sys/mounts/kv', { type: 'kv' });
  await using browser = await openChromium();
  const visitor = await openLoggedIn(browser, site.node.address, site.rootToken, { path: '/storage/raft' });

  await t.test('by a restore, after one that is cancelled and a dry run', async () => {
    await source.must('POST', 'kv/app', { value: 'one' });
    const file = await saveSnapshot(source);
    const restore = async () => {
      await visitor.press('Restore');
      await visitor.confirm('Restore', 'dublin');
      await visitor.heading('A restore is pending');
    };
    await visitor.follow('Restore a Vault snapshot');
    await visitor.page.getByLabel('Snapshot file').setInputFiles(file);
    await restore();
    await submitShares(visitor, site.keys);
    await visitor.see('invalid key');
    await visitor.page.getByText('Return to the former data').click();
    await visitor.fill('Token of the former data', site.rootToken);
    await visitor.press('Cancel the restore');
    await logIn(visitor, site.rootToken);
    // The login returns to the restore page, which has no banner.
    await visitor.follow('Overview');
    await visitor.follow('Show the cause');
    await visitor.see('an operator cancelled it');

    await visitor.page.getByLabel('Snapshot file').setInputFiles(file);
    await visitor.press('Start a dry run');
    await submitShares(visitor, source.keys);
    await visitor.press('Exclude');
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await restore();
    await submitShares(visitor, source.keys);
    await visitor.see('The snapshot is restored');
    await visitor.press('Close the message');
    Object.assign(site, { keys: source.keys, rootToken: source.rootToken });
    await logIn(visitor, site.rootToken);
    assert.equal((await site.read('kv/app')).value, 'one');
  });

  await t.test('by a warm standby', async () => {
    await visitor.follow('Replication');
    await visitor.follow('Warm standby for Vault');
    await visitor.fill('Source addresses', source.node.address);
    await visitor.fill(/^CA cert/, readFileSync(source.node.tls.caFile, 'utf8'));
    await visitor.fill('Source token', source.rootToken);
    await visitor.press('Enable warm standby');
    await visitor.confirm('Enable warm standby', 'dublin');
    await visitor.press('Close the message');
    const holder = await Visitor.open(browser, site.node.address, '/dr/source');
    await submitShares(holder, source.keys);
    await visitor.see('need a DR operation token');
    await holder.close();
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await visitor.follow('Details');
    await visitor.see('Behind the source');
    for (const part of ['main', '#navigation'])
      await assertLacks(visitor.page.locator(part), /WAL|null|Update Primary/);

    await source.must('POST', 'kv/app', { value: 'two' });
    await visitor.follow('Switch over');
    await visitor.see('Switch over to dublin');
    await visitor.page.getByText('I already have a token').click();
    await visitor.fill('DR Operation Token', await site.operationToken());
    await visitor.press('Use this token');
    await visitor.press('Make dublin the primary');
    await visitor.confirm('Make dublin the primary', 'dublin');
    await visitor.see('Seal or stop all nodes of the source now');
    await source.node.stop();
    await visitor.see('dublin took over from source');
    assert.equal((await site.read('kv/app')).value, 'two');
    assert.deepEqual(visitor.complaints, []);
  });
});

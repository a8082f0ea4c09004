/** During an upgrade, a standby node serves the new Web UI while the active node still runs 0.5.0. */
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { openChromium } from '../chromium.ts';
import { expect } from '../expect.ts';
import { openLoggedIn } from '../pair.ts';

test('the pages promise nothing that an active node of 0.5.0 does not do', async (t) => {
  const site = await startSite(t, 'frankfurt');
  await site.must('POST', 'sys/mounts/secret', { type: 'kv-v2' });
  await site.must('POST', 'secret/data/db', { data: { password: 'original' } });
  await site.must('POST', 'sys/replication/dr/backup/config/nightly', {
    storage_type: 'local',
    path_prefix: `${site.node.folder}/backups`,
  });
  await site.cli(['operator', 'dr', 'backup', 'run']);
  const before = new Date().toISOString();
  await using browser = await openChromium();
  await site.must('POST', 'secret/data/db', { data: { password: 'later' } });
  const visitor = await openLoggedIn(browser, site.node.address, site.rootToken);
  const { page } = visitor;
  const openRestore = async () => {
    await visitor.walk('/backups/restore');
    await visitor.press('Show the plan');
    await visitor.press('Restore');
  };
  await openRestore();
  await visitor.see(/revoked later stay revoked/);
  await visitor.press('Cancel');

  const reports = [2, 1].map((id) => ({
    id,
    verb: 'failover',
    command: 'failover',
    state: 'done',
    cluster: { cluster_name: 'frankfurt' },
    started: before,
    ...{ finished: null, other: null, missing: null, gap_ms: null, skipped: [], steps: [], next: [] },
  }));
  await page.route(/\/v1\/.*\/dr\/reports$/, async (route) => {
    const answer = await (await route.fetch()).json();
    await route.fulfill({ json: { ...answer, data: { reports } } });
  });
  await page.route(/sys\/recovery\/recover$/, async (route) => {
    const postData = { missing_only: false, ...route.request().postDataJSON() };
    const answer = await (await route.fetch({ postData })).json();
    await route.fulfill({ json: { ...answer, data: { ...answer.data, revive_credentials: undefined } } });
  });

  await visitor.walk('/dr/reports');
  await visitor.follow('1: failover');
  await visitor.see('Report 1: failover');
  await expect(page.getByText(/There are no reports|cannot be read/)).toHaveCount(0);

  await openRestore();
  await visitor.see(/runs 0\.5\.0 or earlier/);
  await expect(page.getByText(/stay revoked/)).toHaveCount(0);
  await visitor.press('Cancel');

  await visitor.walk('/secrets/recover');
  await visitor.fill('Point in time', before);
  await visitor.press('Load the backup');
  await visitor.fill('Path in the backup', 'secret/');
  await visitor.press('Dry run');
  await expect(visitor.button('Recover')).toHaveAttribute('aria-disabled', 'true');
  await page.getByLabel('Also set back changed items').check();
  await visitor.press('Dry run');
  await expect(visitor.button('Recover')).not.toHaveAttribute('aria-disabled', 'true');
});

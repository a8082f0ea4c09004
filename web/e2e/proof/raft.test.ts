/** A node joins a Raft cluster in the browser, and a dead one is seen and removed there. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { hasVoters, unseal } from '../../../tests/acceptance/nodes/handover.ts';
import { initialize, startRaftNodes } from '../../../tools/cluster/builder.ts';
import { violationsEverywhere } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { openLoggedIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

test('nodes join, the page shows what can fail, and a dead node is removed', async (t) => {
  const raft = await startRaftNodes(t, 'r', 3, { retryJoin: false });
  const [first, ...others] = raft.servers;
  assert.ok(first !== undefined);
  await initialize([first]);
  await raft.serving();
  await first.must('POST', 'sys/storage/raft/autopilot/configuration', { last_contact_threshold: '3s' });
  await using browser = await openChromium();

  for (const site of others) {
    const joining = await Visitor.open(browser, site.node.address);
    await joining.follow('join the existing cluster');
    await joining.fill('Leader API address', first.node.address);
    await joining.fill(/^Leader CA certificate/, readFileSync(first.node.tls.caFile, 'utf8'));
    await joining.press('Join');
    await joining.heading(/unseal/i);
    await joining.close();
    Object.assign(site, { keys: first.keys, threshold: first.threshold });
    await unseal(site);
  }
  await hasVoters(raft, 3);

  const visitor = await openLoggedIn(browser, first.node.address, first.rootToken);
  await visitor.follow('Raft storage');
  await visitor.see('Any one voter can fail');
  await others[1]?.node.stop('SIGKILL');
  await visitor.see('sends no heartbeat');
  await visitor.see('No voter can fail');
  assert.deepEqual(await violationsEverywhere(visitor), []);

  await visitor.page.getByRole('row', { name: /^r-2/ }).getByRole('button', { name: 'Remove' }).click();
  await visitor.confirm('Remove', 'r-2');
  await visitor.see('Quorum: 2 of 2');
});

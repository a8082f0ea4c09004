/** Automatic failover in a browser: from its settings to the report, and the manual way back without the witness. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WitnessBucket } from '../../../server/src/witness/testing/bucket.ts';
import { follow, startSite } from '../../../tools/cluster/builder.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { openChromium } from '../chromium.ts';
import { expect } from '../expect.ts';
import { givePrepared, openLoggedIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

const HOOK = 'hook "exec" {\n name = "move-dns"\n command = ["/bin/true"]\n}';

test('an operator arms automatic failover, reads its report, and overrides a lost witness', async (t) => {
  using witness = await WitnessBucket.start();
  const options = { extraConfig: `${witness.stanza}\n${HOOK}` };
  const [a, b] = await Promise.all([startSite(t, 'frankfurt', options), startSite(t, 'dublin', options)]);
  await using browser = await openChromium();
  await follow(a, b, 'dublin');

  const atA = await openLoggedIn(browser, a.node.address, a.rootToken);
  await atA.walk('/dr/auto-failover');
  await atA.see('Automatic failover is off.');
  await atA.press('Edit');
  await atA.page.getByRole('radio', { name: /^On/ }).check();
  await atA.fill('Delay', '1s');
  await atA.fill('Maximum loss (RPO)', '0');
  await atA.press('Save');
  await expect(atA.alert).toHaveText(/delay.*ttl/s, { useInnerText: true });
  await atA.fill('Delay', '4s');
  await atA.press('Save');
  await atA.see('Saved.');
  await atA.press('Pause');
  await atA.confirm('Pause');
  await atA.see('Automatic failover is paused.');
  await atA.see('Reachable from frankfurt');
  await atA.press('Resume');
  await atA.confirm('Resume');

  const atB = await Visitor.open(browser, b.node.address, '/dr/auto-failover');
  await atB.see('dublin takes over after 4 s and loses no acknowledged write');
  await a.node.stop('SIGKILL');
  await atB.see('dublin took over from frankfurt automatically.');
  await atB.page.getByRole('link', { name: 'Show the report' }).first().click();
  await atB.see('Why it failed over');
  await atB.see(/Delivered\s*move-dns/);

  await a.resume();
  await settled(b, a);
  await b.node.stop('SIGKILL');
  witness[Symbol.dispose]();
  await atA.go('/dr/failover');
  await atA.press('Hide this notice');
  await givePrepared(atA, await a.operationToken());
  await atA.see('Restore the witness, or choose to promote without it.');
  await atA.page.getByLabel('Promote without the witness').check();
  await atA.press('Promote frankfurt');
  await atA.confirm('Promote frankfurt', 'frankfurt');
  await atA.see(/Report \d+: failover/);
  assert.equal((await a.drStatus()).role, 'primary');
  assert.deepEqual([...atA.complaints, ...atB.complaints], []);
});

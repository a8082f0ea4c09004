/** Two primaries that cannot reach each other, resolved in the browser with one entry of the on-call token on each site. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ON_CALL, ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { Random } from '../../../tests/chaos/random.ts';
import { Relay } from '../../../tests/chaos/relay.ts';
import { type Cleanup, follow, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { assertAbsent } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { expect } from '../expect.ts';
import { card, seeIncident } from '../incident.ts';
import { givePrepared, logIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

/** The other site reaches it only through the relays. */
async function startRelayed(t: Cleanup, name: string): Promise<{ site: Site; api: Relay; link: Relay }> {
  const [api, link] = [await Relay.of(t), await Relay.of(t, new Random(2))];
  const site = await startSite(t, name, { advertisedApi: api.address, advertisedCluster: link.address });
  api.forwardTo(site.node.apiPort);
  link.forwardTo(site.node.clusterPort);
  return { site, api, link };
}

test('on-call fails over, stops the former primary and rejoins it, and no page asks for the token twice', async (t) => {
  const [frankfurt, dublin] = await Promise.all([startRelayed(t, 'frankfurt'), startRelayed(t, 'dublin')]);
  const [a, b] = [frankfurt.site, dublin.site];
  const relays = [frankfurt.api, frankfurt.link, dublin.api, dublin.link];
  await using browser = await openChromium();
  await a.mountSecrets();
  await a.putPolicy(ON_CALL, ON_CALL_POLICY);
  const { auth } = await a.must('POST', 'auth/token/create-orphan', { type: 'batch', policies: [ON_CALL] });
  await follow(a, b, 'dublin');
  await until(
    'frankfurt knows dublin',
    async () => (await a.read('sys/replication/dr/serving')).clusters.length === 2,
  );
  const atA = await Visitor.open(browser, a.node.address, '/dr/demote');
  await atA.see('No other cluster is known to serve.');
  await atA.walk('/');
  await logIn(atA, auth.client_token);
  // The browser reaches dublin, also while frankfurt does not.
  await atA.page.context().route(`https://${dublin.api.address}/**`, async (route) => {
    const url = route.request().url().replace(`https://${dublin.api.address}`, b.node.address);
    await route.fulfill({ response: await route.fetch({ url }) });
  });

  for (const relay of relays) {
    relay.refusing = true;
    relay.reset();
  }
  const atB = await Visitor.open(browser, b.node.address);
  await seeIncident(atB, 'Critical', 'frankfurt', 'Fail over');
  await card(atB).getByRole('link', { name: 'Fail over' }).click();
  await givePrepared(atB, auth.client_token);
  await atB.see('Token accepted');
  await assertAbsent(atB.page.getByText('key shares'));
  await atB.press('Promote dublin');
  await atB.confirm('Promote dublin', 'dublin');
  await atB.see('dublin took over from frankfurt');
  await atB.follow('Overview');
  await atB.heading('Overview');
  assert.equal((await a.put('only/here', 1)).status, 200);

  await seeIncident(atA, 'Critical', 'split brain', 'Stop this former primary');
  assert.deepEqual(await violations(atA), []);
  await atA.follow('Stop this former primary');
  await atA.see('dublin is the current primary.');
  await atA.press('Stop frankfurt');
  const sent = atA.page.waitForRequest(/primary\/demote$/);
  await atA.confirm('Stop frankfurt', 'frankfurt');
  assert.deepEqual((await sent).postDataJSON(), { cluster: 'frankfurt' });
  await atA.heading('Rejoin dublin');
  assert.notEqual((await a.put('refused', 1)).status, 200);
  await atA.follow('Details');
  await seeIncident(atA, 'Warning', 'frankfurt', 'Rejoin');

  for (const relay of relays) relay.heal();
  await card(atA).getByRole('link', { name: 'Rejoin' }).click();
  await atA.see('Token accepted');
  await expect(atA.page.locator('main input:visible')).toHaveCount(0);
  await assertAbsent(atA.page.getByText('Server message'));
  await atA.press('Rejoin frankfurt to dublin');
  await atA.confirm('Rejoin frankfurt to dublin', 'frankfurt');
  await atA.see('frankfurt became a secondary of dublin');
  await settled(b, a);
  await seeIncident(atB, 'Warning', 'Writes that a failover lost', 'Put back lost writes');
  assert.equal(await atA.page.evaluate('sessionStorage.length + localStorage.length'), 0);
  assert.deepEqual([...atA.complaints, ...atB.complaints], []);
});

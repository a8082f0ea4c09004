/** A primary is lost and comes back while browsers are open on both sides. */

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import type { Locator } from 'playwright';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { assertAbsent } from '../absence.ts';
import { primaryButtons, violations } from '../accessibility.ts';
import { expect } from '../expect.ts';
import { seeIncident, unfold } from '../incident.ts';
import { logIn, operationToken as makeToken } from '../pair.ts';
import { settled } from '../pending.ts';
import { roleTime, type Shown } from '../role-time.ts';
import { SitePair } from '../site-pair.ts';
import type { Visitor } from '../visitor.ts';

/**
 * Pages poll every second, or more often while they wait (poll-timing.test.ts), and show a role with the response that names it.
 * Two requests may be in flight at once, and the older response may arrive last.
 */
const LATE_MAX = 1;

const pair = disposeWith({ after }, await SitePair.start());
await pair.a.mountSecrets();
await pair.a.put('before', 'kept');
const a = await pair.visitAsRoot(pair.a, '/replication/dr');
// The page is older than the secondary that it is going to ask.
await Promise.all([a.page.waitForEvent('worker', { timeout: 120_000 }), pair.follow()]);
await a.walk('/replication/dr');
const b = await pair.visit(pair.b, '/dr-secondary');
await a.see('Equal');
await b.see('Streaming');

describe('a failover with open browsers', () => {
  /** The first link in the notice of a page whose server is not responding. */
  const suggestion = ({ page }: Visitor): Locator => page.locator('.under-way a').first();

  function prompt(what: string, { ms, late }: Shown): void {
    console.log(`${what}: shown ${ms.toFixed(0)} ms after the page was told, ${late} answers late`);
    assert.ok(late <= LATE_MAX, `${what}: the page was told ${late} times before it showed`);
  }

  /** Opens each entry of the area's navigation by keyboard. Gives the entries; no two pages share a title. */
  async function walkTheArea(visitor: Visitor): Promise<readonly string[]> {
    const { page } = visitor;
    const area = page.getByRole('navigation', { name: 'Replication pages' });
    await area.getByRole('link', { name: 'Details' }).waitFor();
    await settled(visitor);
    const entries = await area.getByRole('link').allInnerTexts();
    const titles = new Set<string>();
    // Backwards, so that it ends at Details.
    for (const name of entries.toReversed()) {
      const before = await page.title();
      await area.getByRole('link', { name, exact: true }).press('Enter');
      await area.locator('[aria-current=page]', { hasText: name }).waitFor();
      await expect(page, `${name} has a title of its own`).not.toHaveTitle(before);
      titles.add(await page.title());
      await expect(area.getByRole('link'), name).toHaveText(entries, { useInnerText: true });
      assert.ok((await primaryButtons(visitor)).length <= 1, name);
    }
    assert.equal(titles.size, entries.length);
    return entries;
  }

  test('a primary and a secondary have the same navigation, but for the commands of their role', async () => {
    const [primary, secondary] = await Promise.all([walkTheArea(a), walkTheArea(b)]);
    assert.deepEqual(
      primary.filter((name) => name !== 'Secondaries'),
      secondary.filter(
        (name) => !['Operation Token', 'Promote', 'Update Primary', 'Raft storage'].includes(name),
      ),
    );
    await a.see('Equal');
    await b.see('Equal');
    await expect(b.page.getByRole('navigation')).toHaveCount(1);
    for (const fact of [/^Merkle root/, /WAL entry/])
      await expect(b.page.locator('dt', { hasText: fact })).toHaveCount(1);
  });

  test('the search finds "Fail over" on the primary, whose page leads to the secondary', async () => {
    await a.press(/^Search/);
    await a.page.getByRole('combobox').fill('fail over');
    await a.page.getByRole('option').first().filter({ hasText: 'Failover' }).click();
    await a.see('A failover runs on the DR secondary.');
    const link = a.page.locator('.notice').getByRole('link', { name: /^Fail over to/ });
    await expect(link).toHaveAttribute('href', `${pair.b.node.address}/ui/dr/failover`);
    await a.follow('Details');
    await a.see('Equal');
  });

  test('the primary dies: its page says so and keeps trying, the page of the secondary says what it lost', async () => {
    await pair.a.node.stop('SIGKILL');
    await a.see('frankfurt is not responding.');
    await a.see(
      /This page is as of \d\d:\d\d:\d\d UTC, .* ago\. It keeps retrying and resumes automatically\./,
    );
    await a.see(/^dublin \(.*\): DR secondary\.$/);
    await expect(suggestion(a), 'it says where to look now').toHaveAttribute(
      'href',
      `${pair.b.node.address}/ui/`,
    );
    const colours = () =>
      a.page.evaluate(
        `[...new Set([...document.querySelectorAll('main .page .tag')].map((tag) => getComputedStyle(tag).color))]`,
      );
    await expect.poll(colours, 'what was green is grey, as everything else').toHaveLength(1);
    const runbook = a.page.getByRole('link', { name: 'Runbook', exact: true });
    await expect(runbook).toHaveAttribute('href', `${pair.b.node.address}/ui/manual/runbook.html`);
    await a.see('No response');
    await seeIncident(b, 'Critical', 'frankfurt', 'Fail over');
    await unfold(b);
    await b.see(/^Unknown since \d\d:\d\d:\d\d UTC/);
    await assertAbsent(b.page.locator('.verdict.success'));
    await b.see('Interrupted');
    await expect(b.page.locator('.figure', { hasText: 'RPO' }).locator('dd')).toHaveText(/^unknown/, {
      useInnerText: true,
    });
    await b.see('Lag (WAL entries)');
    const legend = b.page.getByRole('list', { name: 'Events in the chart' });
    await legend.getByRole('button', { name: /^\d \d\d:\d\d:\d\d UTC .*Link down/ }).press('Enter');
    await legend.getByText(/The primary .*frankfurt.* is unreachable\./).waitFor();
    await expect(b.page.locator('.chart svg .marker.chosen.level-error')).toHaveCount(1);
    assert.deepEqual(await violations(a), []);
    assert.deepEqual(await violations(b), []);
  });

  test('the secondary is promoted: its page shows the new role by itself', async () => {
    const other = await pair.visit(pair.b, '/dr-secondary/manage');
    await other.see('Role of this cluster');
    const token = await pair.b.operationToken();
    await b.follow('Promote');
    await b.fill('DR Operation Token', token);
    await b.press('Promote cluster');
    const shown = Promise.all([
      roleTime(b, 'primary', 'DR primary'),
      roleTime(other, 'primary', 'DR primary'),
    ]);
    await b.confirm('Promote cluster', 'dublin');
    const [mine, others] = await shown;
    prompt('the new primary, where it was ordered', mine);
    prompt('the new primary, in another browser', others);
    await a.see(/^dublin \(.*\): Primary, serving\.$/);
    await expect(suggestion(a)).toHaveAttribute('href', `${pair.b.node.address}/ui/`);
    await b.heading('Log in');
    await other.heading('Log in');
    await assertAbsent(b.page.getByText(token), 'the operation token is off the page');
    await other.close();
    await logIn(b, pair.b.rootToken);
    await b.go('/secrets');
    await logIn(b, pair.b.rootToken);
    await b.see('secret/');
    await b.follow('Health: Warning');
    await seeIncident(b, 'Warning', /dublin took over .* frankfurt is not back/);
    await b.see('may lack the last writes');
  });

  test('the old primary comes back: its page updates by itself, from sealed to fenced', async () => {
    const sealed = pair.a.node.start();
    await a.heading('Unseal');
    await sealed;
    await a.see('Sealed');
    const shown = roleTime(a, 'fenced', 'Fenced primary');
    for (const [at, key] of pair.a.keys.slice(0, 3).entries()) {
      await a.fill('Unseal key', key);
      await a.press('Unseal');
      if (at < 2) await a.see(`${at + 1} / 3 keys provided`);
    }
    prompt('the fenced primary', await shown);
    await a.heading('This cluster was replaced as primary');
    await seeIncident(a, 'Warning', 'frankfurt', 'Rejoin');
    await unfold(a);
    await a.see(/Reason: .* \(epoch 2\)/);
    assert.deepEqual(await violations(a), []);
    assert.ok((await walkTheArea(a)).includes('Lost writes'));
    const answer = await pair.a.call('GET', 'secret/data/before');
    assert.equal(answer.status, 503, 'it serves nobody');
  });

  test('key holders demote it with an operation token, it rejoins without a wipe, and both pages agree', async () => {
    const { keys, rootToken } = pair.a;
    const token = await makeToken(a, [a, a, a], { unseal: keys, rootToken });
    assert.deepEqual(await violations(a), []);
    await a.press('Use it to demote');
    await a.press('Demote cluster');
    await expect(a.dialog.getByLabel('Token', { exact: true })).toHaveValue(token);
    await a.confirm('Demote cluster', 'frankfurt');
    await a.heading('Disaster Recovery Secondary is enabled');
    await seeIncident(a, 'Warning', 'frankfurt', 'Rejoin');
    await settled(a);
    await expect(a.page.getByText('Compared with the primary'), 'there is none').toHaveCount(0);

    const { wrap_info: made } = await pair.b.must('POST', 'sys/replication/dr/primary/secondary-token', {
      id: 'frankfurt',
    });
    await a.follow('Update Primary');
    await expect(a.page.getByLabel('DR Operation Token', { exact: true })).toHaveValue(token);
    await a.fill(/^Secondary activation token/, made.token);
    await a.fill(/^CA file/, pair.b.node.tls.caFile);
    await a.press('Update');
    await a.confirm('Update');
    await a.follow('Details');
    await a.see('Streaming');
    await a.see('Equal');
    await b.follow('Replication');
    await b.follow('Details');
    await b.page.getByRole('row').filter({ hasText: 'frankfurt' }).getByText('Connected').waitFor();
    await b.see('Equal');
  });

  test('the browsers reported no errors', () => {
    assert.deepEqual(pair.complaints, []);
  });
});

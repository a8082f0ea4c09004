/**
 * The loss of a site from beginning to end, by clicks alone. The operator knows only "Frankfurt is gone", and opens the wrong
 * standby first. The test runs it, and so do the screenshots.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { follow, type Site } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { assertAbsent } from './absence.ts';
import { expect } from './expect.ts';
import { card, seeIncident, unfold } from './incident.ts';
import { givePrepared, logIn } from './pair.ts';
import { SitePair } from './site-pair.ts';
import type { Visitor } from './visitor.ts';

export type Look = (name: string, visitor: Visitor) => Promise<void>;

type Story = {
  readonly pair: SitePair;
  readonly frankfurt: Site;
  readonly dublin: Site;
  readonly lisbon: Site;
  readonly look: Look;
};

export async function disaster(look: Look): Promise<void> {
  await using pair = await SitePair.start();
  const story = { pair, frankfurt: pair.a, dublin: pair.b, lisbon: await pair.site('lisbon'), look };
  const revoked = await loseFrankfurt(story);
  await openTheWrongStandby(story);
  const atDublin = await failOver(story);
  const atFrankfurt = await bringFrankfurtBack(story);
  await recover(story, atDublin, revoked);
  await goHome(story, atFrankfurt);
  await backUpAndRestore(story, atFrankfurt);
  await drillAndSwitchOver(story, atDublin);
  await loseASynchronousStandby(story, atDublin);
  assert.deepEqual(pair.complaints, []);
}

/** Lisbon misses one write more than Dublin. Gives a token whose revocation both miss. */
async function loseFrankfurt({ pair, frankfurt, dublin, lisbon, look }: Story): Promise<string> {
  await frankfurt.mountSecrets();
  await pair.follow();
  await follow(frankfurt, lisbon, 'lisbon');
  const watcher = await pair.visit(frankfurt, '/dr');
  for (const site of [dublin, lisbon]) {
    const knowsAll = async () => (await site.read('sys/replication/dr/topology')).clusters.length === 3;
    await until('the standbys know each other', knowsAll);
  }
  // A standby stores its peers a heartbeat after it has heard of them.
  const heard = async () => Date.parse((await lisbon.drStatus()).last_contact);
  const known = await heard();
  await until('three more heartbeats have come', async () => (await heard()) - known >= 3000);
  await watcher.see('0 WAL entries behind');
  await look('topology', watcher);
  await lisbon.node.stop('SIGTERM');
  const token = await frankfurt.createToken({ policies: ['default'] });
  await settled(frankfurt, dublin);
  await dublin.node.stop('SIGTERM');
  for (const path of ['payments/stripe', 'web/session']) await frankfurt.put(path, 'of frankfurt');
  await frankfurt.must('POST', 'auth/token/revoke', { token });
  await frankfurt.node.stop('SIGKILL');
  await Promise.all([dublin, lisbon].map((site) => site.node.start().then(() => site.unseal())));
  const other = watcher.page.locator('.under-way p', { hasText: /^dublin .*DR secondary/ });
  await expect(other.getByRole('link')).toHaveAttribute('href', `${dublin.node.address}/ui/`);
  await look('dead-primary', watcher);
  await watcher.close();
  return token;
}

async function order(visitor: Visitor, button: string, cluster: string): Promise<void> {
  await visitor.press(button);
  await visitor.confirm(button, cluster);
}

async function openTheWrongStandby({ pair, lisbon, look }: Story): Promise<void> {
  const operator = await pair.visit(lisbon);
  await operator.follow('Fail over');
  await operator.see('dublin is the better choice.');
  await look('failover-wrong-cluster', operator);
  await givePrepared(operator, await lisbon.operationToken());
  await operator.press('Promote lisbon');
  await operator.fill(/^Type "/, 'lisbon');
  await expect(operator.dialog.getByLabel('I know that dublin has newer data')).not.toBeChecked();
  await expect(operator.dialog.getByRole('button', { name: 'Promote lisbon' })).toBeDisabled();
  await operator.close();
}

async function failOver({ pair, dublin, look }: Story): Promise<Visitor> {
  const operator = await pair.visit(dublin);
  await seeIncident(operator, 'Critical', 'frankfurt', 'Fail over');
  await look('standby-first-page', operator);
  await card(operator).getByRole('link', { name: 'Fail over' }).click();
  await operator.press('Ask the key holders');
  const link = (await operator.copy('Copy link')).slice(`${dublin.node.address}/ui`.length);
  const holder = await pair.visit(dublin, '/dr/key?nonce=of-another-attempt');
  await holder.see('This link is no longer valid.');
  await holder.go(link);
  for (const [at, key] of dublin.keys.slice(0, 3).entries()) {
    await operator.see(new RegExp(`^${at} of 3$`));
    if (at === 2) await look('failover', operator).then(() => look('key-holder', holder));
    await holder.fill('Unseal key', key);
    await holder.press('Submit key');
  }
  await holder.see('All keys were entered.');
  await holder.close();
  await order(operator, 'Promote dublin', 'dublin');
  await operator.see('dublin took over from frankfurt');
  assert.equal((await dublin.put('web/session', 'of dublin')).status, 200);
  await look('failover-report', operator);
  const steps = operator.page.getByRole('region', { name: 'What to do next' });
  await expect(steps.getByRole('link', { name: 'Rejoin frankfurt' })).toHaveAttribute(
    'href',
    `${pair.a.node.address}/ui/dr/follow`,
  );
  await assertAbsent(steps.getByText('holdfast operator'));
  assert.match(await operator.copy('Copy report'), /^From +frankfurt/m);
  await operator.follow('Log in');
  await logIn(operator, dublin.rootToken);
  return operator;
}

async function bringFrankfurtBack({ pair, frankfurt, dublin, look }: Story): Promise<Visitor> {
  await frankfurt.node.start();
  const operator = await pair.visit(frankfurt);
  await expect(
    card(operator)
      .locator('dd', { hasText: /^dublin \(/ })
      .getByRole('link'),
  ).toHaveAttribute('href', `${dublin.node.address}/ui/`);
  await look('sealed-old-primary', operator);
  await frankfurt.unseal();
  await seeIncident(operator, 'Warning', 'frankfurt', 'Rejoin');
  await look('fenced', operator);
  await card(operator).getByRole('link', { name: 'Rejoin' }).click();
  await givePrepared(operator, 'hvs.mistyped');
  await operator.see('This cluster refuses the token.');
  await assertAbsent(operator.page.getByText('Token accepted'));
  await operator.press('Use another');
  await givePrepared(operator, await frankfurt.operationToken());
  await operator.fill('Token of dublin', dublin.rootToken);
  await operator.see('Token accepted');
  await look('follow', operator);
  await order(operator, 'Rejoin frankfurt to dublin', 'frankfurt');
  await operator.see('frankfurt became a secondary of dublin');
  return operator;
}

async function recover({ dublin, look }: Story, operator: Visitor, token: string): Promise<void> {
  await until(
    'dublin knows what frankfurt keeps',
    async () => (await dublin.drStatus()).secondaries[0]?.stranded_records > 0,
  );
  await operator.caughtUp();
  await operator.walk('/dr/reports');
  await operator.follow('Put back lost writes');
  await operator.see('this cluster has changed it since the failover');
  await operator.press('Select all without a conflict');
  await look('recovery', operator);
  await operator.press('Put back');
  await operator.confirm('Put back');
  await operator.see('The server put back 1 write.');
  assert.deepEqual(
    [await dublin.get('payments/stripe'), await dublin.get('web/session')],
    ['of frankfurt', 'of dublin'],
  );
  assert.equal(await dublin.statusOf('auth/token/lookup-self', token), 403);
  await operator.walk('/dr/history?window=15m');
  await operator.see('This cluster was promoted to primary in epoch 2.');
  await look('history', operator);
}

async function goHome({ frankfurt }: Story, operator: Visitor): Promise<void> {
  await operator.follow('Guided operations');
  await operator.follow('Show the failback plan');
  await order(operator, 'Make frankfurt the primary', 'frankfurt');
  await operator.see('frankfurt took over from dublin');
  assert.equal(await frankfurt.get('web/session'), 'of dublin');
  await operator.follow('Log in');
  await logIn(operator, frankfurt.rootToken);
}

async function backUpAndRestore({ frankfurt, look }: Story, operator: Visitor): Promise<void> {
  // Lisbon has not rejoined, so the overview is folded.
  await unfold(operator);
  await operator.follow('Schedule a backup');
  await operator.fill('Name', 'nightly');
  await operator.fill('Directory', join(frankfurt.node.folder, 'backups'));
  await operator.press('Save');
  await operator.press('Verify now');
  await operator.see('A scratch server restored');
  await look('backups-proved', operator);
  await operator.follow('Overview');
  await unfold(operator);
  await operator.see(/^Verified$/);
  await look('first-page', operator);
  await operator.walk('/backups/restore');
  await operator.press('Show the plan');
  await operator.see('The server reads');
  await frankfurt.put('web/session', 'a mistake');
  await look('restore-plan', operator);
  await order(operator, 'Restore', 'frankfurt');
  await operator.see('This cluster was restored to');
  assert.equal(await frankfurt.get('web/session'), 'of dublin');
  await operator.close();
}

async function drillAndSwitchOver({ frankfurt, dublin, look }: Story, operator: Visitor): Promise<void> {
  await settled(frankfurt, dublin);
  await operator.follow('Drills');
  await givePrepared(operator, await dublin.operationToken());
  await operator.fill(/^Your checks/, 'secret/data/payments/stripe\n');
  await operator.fill(/^Token for the checks/, dublin.rootToken);
  await operator.press('Start the drill');
  await operator.see(/^Valid$/);
  await assertAbsent(operator.page.getByText('Failed', { exact: true }));
  await look('drill', operator);
  await operator.follow('Reports');
  await operator.follow('drill');
  await operator.see('The drill passed: a copy of dublin');
  await operator.follow('restore');
  await operator.see('Merkle root');
  await operator.follow('Doctor');
  await operator.press('Check the connection');
  await operator.see('ALPN');
  await operator.press('Check this node');
  await operator.see('The active node of the primary responds.');
  await look('doctor', operator);
  await operator.follow('Readiness');
  await operator.see('The last drill passed');
  await look('verdict', operator);
  await operator.follow('Switch over');
  await order(operator, 'Make dublin the primary', 'dublin');
  await operator.see('Nothing is missing.');
  await settled(dublin, frankfurt);
}

async function loseASynchronousStandby({ frankfurt, dublin, look }: Story, operator: Visitor): Promise<void> {
  await dublin.must('POST', 'sys/mounts/secret/tune', { durability: 'remote:1' });
  await operator.follow('Log in');
  await logIn(operator, dublin.rootToken);
  await operator.follow('Replication');
  await operator.see(/^On$/);
  await frankfurt.node.stop('SIGKILL');
  await expect(card(operator).locator('.tag')).toHaveText('Critical');
  await operator.see('This cluster refuses writes');
  await look('write-safety', operator);
  await operator.press('Suspend write safety');
  await operator.confirm('Suspend', 'dublin', /no secondary was promoted/);
  await operator.see('An operator suspended write safety');
  assert.equal((await dublin.put('web/session', 'alone')).status, 200);
}

/** What the replication pages do beyond the guide's five steps: tokens, repairs, ceremonies, commands for a terminal. */

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { assertAbsent, assertEmpty } from '../absence.ts';
import { violations, violationsEverywhere } from '../accessibility.ts';
import { expect, withPath } from '../expect.ts';
import { seeIncident, unfold } from '../incident.ts';
import { givePrepared, logIn } from '../pair.ts';
import { SitePair } from '../site-pair.ts';
import { runLine } from '../terminal.ts';

const STATUS = '**/v1/sys/replication/status';

/** The commands, by the label of their button. */
const COMMANDS = {
  Recover: 'recover',
  Reindex: 'reindex',
  'Check the index': 'merkle-check',
} as const;

const pair = disposeWith({ after }, await SitePair.start());
const lisbon = await pair.site('lisbon');
await pair.a.must('POST', 'sys/replication/dr/primary/enable', {});
const a = await pair.visit(pair.a);
await logIn(a, pair.a.rootToken, { stay: true });
/** Logged in until it is a secondary. */
const b = await pair.visitAsRoot(pair.b);

describe('replication', () => {
  async function addSecondary(id: string, ttl?: string): Promise<void> {
    await a.go('/replication/dr/secondaries/add');
    await a.fill(/^Secondary ID/, id);
    if (ttl !== undefined) await a.fill(/^TTL/, ttl);
    await a.press('Generate token');
    await a.see('is shown only now.');
  }

  test('an activation token shows the time it has left, counting down', async () => {
    await addSecondary('counted', '1h');
    await a.see(/^1 h$/);
    await a.see(/^in \d+ min \d+ s$/);
  });

  test('an expired activation token: the primary says so, and the other cluster is told in the words of the server', async () => {
    await addSecondary('late', '1s');
    await a.see('It has expired. Generate another one.');
    const token = await a.copy('Copy');
    const visitor = await pair.visitAsRoot(lisbon, '/replication/enable?mode=secondary');
    await visitor.fill(/^Secondary activation token/, token);
    await visitor.fill(/^CA file/, pair.a.node.tls.caFile);
    await visitor.see("According to this browser's clock, the activation token has expired.");
    await visitor.press('Enable replication');
    await visitor.confirm('Enable replication', 'lisbon');
    const alert = visitor.dialog.getByRole('alert');

    await expect(alert).toHaveText(/error response unwrapping secondary token; status code is 400/, {
      useInnerText: true,
    });
    assert.deepEqual(await violations(visitor), []);
    assert.equal((await lisbon.drStatus()).mode, 'disabled', 'nothing was changed');
    await visitor.close();
  });

  test('the copied command, run in a terminal, makes the other cluster a secondary; its open page follows', async () => {
    await addSecondary('dublin');
    await a.fill(/^CA file/, pair.a.node.tls.caFile);
    const command = await a.copy('Copy CLI command');
    assert.match(command, /^holdfast write sys\/replication\/dr\/secondary\/enable - <</);
    await assertAbsent(a.page.getByText(command), 'the token is masked on the page');
    await runLine(command, pair.b);
    await b.heading('Disaster Recovery Secondary is enabled');
    await b.see('Streaming');
    await b.see('Equal');
    await a.press('Back');
    const row = a.page.getByRole('row').filter({ hasText: 'dublin' });
    await row.getByText('Connected').waitFor();
    pair.b.useKeysOf(pair.a);
  });

  test('the token cannot be used twice', async () => {
    await addSecondary('twice');
    const token = await a.copy('Copy');
    const body = { token, ca_file: '/no/such/file' };
    const first = await lisbon.call('POST', 'sys/replication/dr/secondary/enable', body);
    assert.ok(first.status >= 400);
    assert.equal((await lisbon.drStatus()).mode, 'disabled');
  });

  test('a secondary is revoked once its id is typed; both sides see it', async () => {
    await a.go('/replication/dr/secondaries');
    const row = (id: string) => a.page.getByRole('row').filter({ hasText: id });
    await row('counted').getByRole('button', { name: 'Revoke' }).click();
    await a.see('Are you sure you want to revoke');
    await a.confirm('Revoke', 'counted');
    await row('counted').waitFor({ state: 'detached' });

    await row('dublin').getByRole('button', { name: 'Revoke' }).click();
    const button = a.dialog.getByRole('button', { name: 'Revoke', exact: true });
    await a.dialog.getByLabel(/^Type "/).fill('dubli');
    await expect(button).toHaveAttribute('aria-disabled', 'true');
    await a.confirm('Revoke', 'dublin');
    await row('dublin').waitFor({ state: 'detached' });
    await seeIncident(b, 'Warning', 'dublin', 'Diagnose');
    await unfold(b);
    await b.see('Last error');
    // It keeps reconnecting, so the disconnect message may be replaced by that of the refusal.
    await until('the page says what the secondary was told', async () => {
      const { last_error: told } = await pair.b.drStatus();
      return told !== '' && (await b.page.getByText(String(told)).count()) > 0;
    });
    await b.follow('Promote');
    await b.fill('DR Operation Token', 'any');
    await b.see(/ is running\. It revoked dublin as a secondary\./);
  });

  test('it joins again with a new token: the primary is updated, nothing is wiped', async () => {
    await addSecondary('dublin');
    const activation = await a.copy('Copy');
    await b.follow('Update Primary');
    await b.fill('DR Operation Token', await pair.b.operationToken());
    await b.fill(/^Secondary activation token/, activation);
    await b.fill(/^CA file/, pair.a.node.tls.caFile);
    await b.press('Update');
    await b.confirm('Update');
    await b.see('Compared with the primary');
    await expect(b.page, 'the progress shows under Details').toHaveURL(withPath('/dr-secondary'));
    await b.see('Streaming');
    await b.see('Equal');
  });

  test('the lag graph continues while the user moves between pages', async () => {
    const drawn = async (): Promise<number> => {
      const lines = await a.page.evaluate<string[]>(
        "[...document.querySelectorAll('figure.lag polyline')].map((line) => line.getAttribute('points'))",
      );
      return lines.join(' ').split(' ').length;
    };
    await a.go('/replication/dr');
    await expect.poll(drawn, 'some points are drawn').toBeGreaterThanOrEqual(6);
    await a.follow('Manage');
    await a.see('Role of this cluster');
    await a.follow('Secrets');
    await a.heading('Secrets');
    await a.follow('Replication');
    await a.follow('Details');
    await a.page.locator('figure.lag polyline').first().waitFor({ state: 'attached' });
    assert.ok((await drawn()) >= 6, 'the earlier points are there at once');
  });

  test('restart, reindex and check on the primary', async () => {
    await a.go('/replication/dr/manage');
    await a.press('Recover');
    await a.see('initiate cluster recovery? This only restarts replication, and changes no data.');
    await a.confirm('Recover');
    await a.dialog.waitFor({ state: 'detached' });
    // A command that started as requested is not a warning.
    await a.page.locator('main .notice.success', { hasText: 'Server message' }).waitFor();
    await assertAbsent(a.page.locator('main .notice.warning'));
    await a.press('Reindex');
    await a.see('Are you sure you want to initiate cluster reindex?');
    await a.confirm('Reindex');
    await a.dialog.waitFor({ state: 'detached' });
    await a.page.locator('main .notice.success', { hasText: /reindex/i }).waitFor();
    await until('the reindex is over', async () => !(await pair.a.drStatus()).reindex_in_progress);
    await a.press('Check the index');
    await a.confirm('Check');
    await a.dialog.waitFor({ state: 'detached' });
    await a.page.locator('main').getByText(/index/i).first().waitFor();
    assert.deepEqual(await violations(a), []);
    await a.follow('Details');
    await a.see('Equal');
  });

  test('restart, reindex and check on the secondary, with an operation token that is deleted afterwards', async () => {
    const token = await pair.b.operationToken();
    await b.follow('Manage');
    await b.see('Role of this cluster');
    await expect(b.page.locator('main')).toContainText('A DR operation token is required', {
      useInnerText: true,
    });
    await b.fill('DR Operation Token', token);
    for (const [button, confirm] of [
      ['Recover', 'Recover'],
      ['Reindex', 'Reindex'],
      ['Check the index', 'Check'],
    ] as const) {
      // Wait until the page knows that the running operation is over: a click on a button that is being disabled does nothing.
      await until(`${button} is allowed`, async () => {
        const { commands } = await pair.b.drStatus();
        return (
          commands.find((row: { command: string }) => row.command === COMMANDS[button])?.allowed === true
        );
      });
      await b.caughtUp();
      await b.press(button);
      await b.confirm(confirm);
      await b.dialog.waitFor({ state: 'detached' });
      if (confirm !== 'Check') {
        await b.page.locator('main .notice.success', { hasText: 'Server message' }).waitFor();
      }
    }
    assert.deepEqual(await violations(b), []);
    await b.press('Delete token');
    await b.confirm('Delete');
    await b.dialog.waitFor({ state: 'detached' });
    await assertEmpty(b.page.getByLabel('DR Operation Token', { exact: true }));
    const refused = await pair.b.tryOperation('sys/replication/dr/secondary/recover', token);
    assert.ok(refused.status >= 400, 'the token is gone');
  });

  test('a ceremony in three browsers: each sees the keys of the others, and a cancel reaches all', async () => {
    const holders = await Promise.all(
      [1, 2, 3].map(() => pair.visit(pair.b, '/dr-secondary/operation-token')),
    );
    const [first, second, third] = holders;
    assert.ok(first && second && third);
    await first.press('Generate OTP');
    // A poll from before an attempt began says nothing about it.
    const polls = Promise.withResolvers<void>();
    await first.page.route(/generate-operation-token\/attempt/, async (route) => {
      if (route.request().method() === 'GET') await polls.promise;
      await route.continue();
    });
    await first.press('Generate Operation Token');
    await first.see('0 / 3 keys provided');
    await first.see('You started this attempt.');
    polls.resolve();
    await first.page.unrouteAll({ behavior: 'ignoreErrors' });
    for (const holder of holders) await holder.see('0 / 3 keys provided');
    await second.fill('Key', pair.a.keys[1] ?? '');
    await second.press('Generate Token');
    for (const holder of holders) await holder.see('1 / 3 keys provided');
    await third.fill('Key', 'not a key');
    await third.press('Generate Token');
    await third.see('The key was not accepted');
    await third.fill('Key', Buffer.alloc(33, 7).toString('base64'));
    await third.press('Generate Token');
    await third.see('This key is invalid. It was not counted.');
    await first.fill('Key', pair.a.keys[0] ?? '');
    await first.press('Generate Token');
    for (const holder of holders) await holder.see('2 / 3 keys provided');
    await third.press('Cancel');
    await third.confirm('Cancel the attempt');
    await first.see(/cancelled/i);
    await second.see(/cancelled/i);
    await third.see('Generate an operation token');
    for (const holder of holders) assert.deepEqual(await violations(holder), []);
    for (const holder of holders) await holder.close();
  });

  test('the token is decoded in the browser and by the copied command alike', async () => {
    const holders = await Promise.all(
      [1, 2, 3].map(() => pair.visit(pair.b, '/dr-secondary/operation-token')),
    );
    const [first, second, third] = holders;
    assert.ok(first && second && third);
    for (const holder of [first, third]) {
      await holder.go('/dr/drills');
      await givePrepared(holder, 'hvb.of-an-earlier-drill');
      await holder.follow('Operation Token');
    }
    await first.press('Generate OTP');
    await first.press('Generate Operation Token');
    for (const [at, holder] of holders.entries()) {
      await holder.see(`${at} / 3 keys provided`);
      await holder.fill('Key', pair.a.keys[at] ?? '');
      await holder.press('Generate Token');
    }
    const encoded = await third.copy('Copy Encoded Operation Token');
    await second.see(/The last key was entered/);
    await first.see('The last key was entered in another browser');
    await first.fill('Encoded Operation Token', encoded);
    for (const { page } of [first, third]) await assertAbsent(page.getByText('Use it to promote'));
    const commands: string[] = [];
    for (const program of ['holdfast', 'vault'] as const) {
      await first.press(program);
      const command = await first.copy('Copy CLI command');
      assert.match(command, new RegExp(`^${program} operator generate-root -dr-token -otp="`));
      commands.push(command);
    }
    await first.press('Decode here');
    await first.see('Use it to promote');
    const token = await first.copy('Copy');
    for (const command of commands) assert.equal((await runLine(command, pair.b, '')).trim(), token);
    const looked = await pair.b.tryOperation('sys/replication/dr/secondary/recover', token);
    assert.ok(looked.status < 300, looked.text);
    await second.press('Generate OTP');
    await second.press('Generate Operation Token');
    await third.see('The token below is from an earlier attempt.');
    await pair.b.cancelOperationToken();
    for (const holder of holders) await holder.close();
  });

  test('a link into a secondary holds when the first status gets lost', async () => {
    const visitor = await pair.visit(pair.b, '/favicon.svg');
    await visitor.page.route(STATUS, (route) => route.abort(), { times: 1 });
    await visitor.go('/dr-secondary/promote');
    await visitor.see('Promote dublin');
    await expect(visitor.page).toHaveURL(withPath('/dr-secondary/promote'));
    await visitor.close();
  });

  test('a secondary with a long name fits on a phone', async () => {
    const visitor = await pair.visit(pair.b, '/dr-secondary');
    const id = `eu-central-1-${'disaster'.repeat(12)}`;
    await visitor.page.route(STATUS, async (route) => {
      const answer = await route.fetch();
      const body = await answer.json();
      Object.assign(body.data.dr, { secondary_id: id });
      await route.fulfill({ response: answer, json: body });
    });
    await visitor.see(id);
    assert.deepEqual(await violationsEverywhere(visitor), []);
    await visitor.close();
  });

  test('a sync shows what it has done, what is left, and that promoting then has to be forced', async () => {
    const visitor = await pair.visit(pair.b, '/dr-secondary');
    let done = 420;
    let allowed = false;
    await visitor.page.route(STATUS, async (route) => {
      const answer = await route.fetch();
      const body = await answer.json();
      const reason = 'data is being synchronized; force is needed';
      Object.assign(body.data.dr, {
        role: 'syncing',
        state: 'merkle-sync',
        merkle_sync_progress: { sync_progress: done, sync_total_keys: 1_000 },
        sync_round: 1,
        sync_seconds_left: 30,
        if_promoted: { possible: allowed ? 'yes' : 'force', reason, missing_records: null },
        commands: body.data.dr.commands.map((entry: { command: string }) =>
          entry.command === 'promote' ? { ...entry, allowed, reason: allowed ? '' : reason } : entry,
        ),
      });
      await route.fulfill({ response: answer, json: body });
    });
    await visitor.see(/42 % of 1,000 keys · 580 to go · .*about 30 s left/);
    await visitor.see('Syncing');
    done = 990;
    await visitor.see(/99 % of/);
    await expect(visitor.page.getByRole('progressbar')).toHaveAttribute('value', '990');
    assert.deepEqual(await violations(visitor), []);

    await visitor.follow('Promote');
    const token = await pair.b.operationToken();
    await visitor.fill('DR Operation Token', token);
    await visitor.see('data is being synchronized; force is needed');

    await visitor.button('Promote cluster').focus();
    allowed = true;
    await visitor.page.getByText('force is needed').waitFor({ state: 'detached' });
    await expect(visitor.button('Promote cluster'), 'a reason that goes leaves the focus').toBeFocused();
    allowed = false;
    await visitor.see('data is being synchronized; force is needed');
    await expect(visitor.button('Promote cluster'), 'a reason that comes leaves the focus').toBeFocused();
    await expect(visitor.button('Promote cluster')).toHaveAttribute('aria-disabled', 'true');
    await visitor.page.getByLabel('Force promotion of this cluster').check();
    await visitor.press('Force promotion');
    await visitor.see('The number of writes that are missing here is unknown.');
    const sent = visitor.page.waitForRequest('**/v1/sys/replication/dr/secondary/promote');
    await visitor.confirm('Force promotion', 'dublin', /^Stop /);
    assert.deepEqual((await sent).postDataJSON(), { dr_operation_token: token, force: true });
    await visitor.page.unrouteAll({ behavior: 'ignoreErrors' });
    await visitor.heading('Log in');
    await visitor.see('DR primary');
    await a.heading('This cluster was replaced as primary');
    await visitor.close();
  });

  test('an operator who has just enabled replication is not offered to enable it', async () => {
    const visitor = await pair.visitAsRoot(lisbon, '/replication/enable?mode=secondary');
    // Accepted, and not begun: for this long the cluster still says that it is in no set.
    await visitor.page.route('**/v1/sys/replication/dr/secondary/enable', (route) =>
      route.fulfill({ json: { request_id: 'x', data: null, warnings: ['It may take a while.'] } }),
    );
    await visitor.fill(/^Secondary activation token/, 'token');
    await visitor.fill(/^Primary API address/, pair.a.node.address);
    await visitor.press('Enable replication');
    await visitor.confirm('Enable replication', 'lisbon');
    await visitor.see('The cluster is initializing replication');
    await visitor.see('It may take a while.');
    await assertAbsent(visitor.page.getByRole('link', { name: 'Enable' }));
    await visitor.press('Do not wait');
    await visitor.see('Disaster Recovery replication is not enabled');
    await visitor.close();
  });

  test('a cluster that is becoming a secondary shows its progress, and can cancel', async () => {
    const visitor = await pair.visitAsRoot(lisbon, '/replication/dr');
    await visitor.page.route(STATUS, async (route) => {
      const answer = await route.fetch();
      const body = await answer.json();
      Object.assign(body.data.dr, {
        mode: 'bootstrapping',
        role: 'bootstrapping',
        state: 'bootstrapping',
        merkle_sync_progress: { sync_progress: 250, sync_total_keys: 1_000 },
        sync_seconds_left: 90,
        commands: [{ command: 'disable-secondary', allowed: true, reason: '' }],
      });
      await route.fulfill({ response: answer, json: body });
    });
    await visitor.see('The cluster is initializing replication');
    await visitor.see(/25 % of 1,000 keys · 750 to go · .*about 1 min 30 s left/);
    await visitor.see('Becoming a DR secondary');
    await visitor.follow('Manage');
    await visitor.press('Disable replication');
    await visitor.see('The data fetched from the primary so far is discarded.');
    assert.deepEqual(await violations(visitor), []);
    await visitor.close();
  });

  test('the fenced primary leaves its replication set permanently, by hand and by token', async () => {
    await a.follow('Manage');
    await a.press('Disable replication');
    await a.see('Make frankfurt a second live cluster?');
    await a.see(/ is the active primary of this replication set\./);
    await a.see(/Writes that exist only on frankfurt stay on frankfurt\./);
    await a.see(/frankfurt then serves as a copy/);
    const token = a.dialog.getByLabel('Token', { exact: true });
    if ((await token.count()) > 0) await token.fill(pair.a.rootToken);
    await a.dialog.getByLabel(/^Type "/).fill('frankfurt');
    const button = a.dialog.getByRole('button', { name: 'Disable replication', exact: true });
    await expect(button, 'the name alone is not enough').toHaveAttribute('aria-disabled', 'true');
    await a.confirm('Disable replication', 'frankfurt', /^Run frankfurt alongside /);
    await until('it is alone', async () => (await pair.a.drStatus()).mode === 'disabled');
    await a.see('Not replicated');
  });

  test('the browsers reported no errors', () => {
    assert.deepEqual(pair.complaints, []);
  });
});

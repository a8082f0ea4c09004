/** Views and drops the old primary's stranded writes in the browser, and enrolls a secondary by its public key. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, describe, test } from 'node:test';
import { jsonLines } from '../../../tools/cluster/api.ts';
import { rejoin } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { assertAbsent } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { expect } from '../expect.ts';
import { logIn } from '../pair.ts';
import { SitePair } from '../site-pair.ts';
import { runLine } from '../terminal.ts';

/** Written on one side only. */
const VALUE = 'written-here-only';

const pair = disposeWith({ after }, await SitePair.start());
const { a, b } = pair;
await a.mountSecrets();
await pair.follow();
await a.put('on/both', 1);
await settled(a, b);
await b.node.stop('SIGKILL');
await a.put('only/here', VALUE);
const number = '{"data":{"id":12345678901234567890}}';
await a.must('POST', 'secret/data/only/number', number);
await a.must('DELETE', 'secret/metadata/on/both');
await a.node.stop('SIGKILL');
await b.resume();
await b.promote();
await a.resume();
await until('the old primary is fenced', async () => (await a.drStatus()).role === 'fenced');
await rejoin(a, b, 'again');
const token: string = await a.operationToken();
const listed = await a.must('GET', 'sys/replication/dr/secondary/stranded', undefined, { token });
const set: string = listed.data.sets[0].id;

describe('stranded writes', () => {
  test('a primary lists the writes that its secondary keeps, below the next step', async () => {
    const b = await pair.visitAsRoot(pair.b);
    await b.follow('Replication');
    await b.follow('Details');
    await b.see('stranded WAL entries are kept there');
    await b.see('Writes that a failover lost, and that can be put back');
    await b.follow('Lost writes');
    await b.see(/^Stranded writes on \S/);
    assert.deepEqual(await violations(b), []);
    await b.close();
  });

  test('the secondary lists them for the holder of the operation token, names what was written, and never a value', async () => {
    const a = await pair.visit(pair.a, '/dr-secondary');
    await a.see('This cluster has stranded writes that the primary lacks.');
    await a.follow('Review the stranded writes');
    await a.button('Show stranded writes').and(a.page.locator('[aria-disabled="true"]')).waitFor();
    await a.fill('DR Operation Token', 'wrong');
    await a.press('Show stranded writes');
    await a.see('The token is invalid, or does not allow this.');
    await a.fill('DR Operation Token', token);
    await a.press('Show stranded writes');
    await a.follow(set);
    await a.see(/^Version 1 of secret\/only\/here/);
    await a.see('Delete');
    await assertAbsent(a.page.getByText(VALUE));
    assert.deepEqual(await violations(a), []);

    await a.press('Export values');
    await a.see('The file contains secrets in plaintext');
    assert.deepEqual(await violations(a), []);
    const download = a.page.waitForEvent('download');
    await a.confirm('Download');
    const file = await download;
    assert.equal(file.suggestedFilename(), `stranded-${set}.jsonl`);
    const exported = readFileSync(await file.path(), 'utf8');
    assert.ok(exported.includes(VALUE));
    assert.ok(exported.includes('12345678901234567890'), 'a long number is what it was');
    const printed = await runLine(`holdfast operator dr stranded export -dr-token=${token} ${set}`, pair.a);
    assert.deepEqual(jsonLines(exported), jsonLines(printed), 'what the command line writes');
    const said = a.page.getByRole('status').filter({ hasText: /^The file contains \d+ entries\.$/ });
    await expect(said).toBeVisible();
    await expect(said, 'it is a box with a margin inside').not.toHaveCSS('padding-left', '0px');
    await assertAbsent(a.page.getByText(VALUE), 'nothing of it is on the page');

    await a.press('Drop set');
    await a.see('permanently lost');
    await a.confirm('Drop', set);
    await a.see('This cluster has no stranded writes');
    await a.follow('Details');
    await a.page.getByRole('link', { name: '1 set' }).waitFor({ state: 'detached' });
    const left = await pair.a.must('GET', 'sys/replication/dr/secondary/stranded', undefined, { token });
    assert.deepEqual(left.data.sets, []);
    await a.close();
  });

  test('a cluster that gives its public key joins with a token that only it can read', async () => {
    const site = await pair.site('lisbon');
    const [primary, other] = [await pair.visit(pair.b), await pair.visit(site)];
    await logIn(other, site.rootToken);
    await other.page.getByRole('link', { name: 'Replication', exact: true }).first().click();
    await other.follow('Enable');
    await other.page.getByLabel('Cluster mode').selectOption('secondary');
    await other.page.getByText("The primary's API cannot be reached from here").click();
    await other.press('Generate public key');
    const key = await other.copy('Copy public key');
    assert.deepEqual(await violations(other), []);

    await logIn(primary, pair.b.rootToken);
    await primary.follow('Replication');
    await primary.follow('Details');
    await primary.follow('Secondaries');
    await primary.follow('Add');
    await primary.fill(/^Secondary ID/, 'lisbon');
    await primary.page.getByText('More options').click();
    await primary.fill(/^Public key of the secondary/, key);
    await primary.press('Generate token');
    await primary.see('Only the cluster that generated the public key can use it');
    const activation = await primary.copy('Copy');
    assert.doesNotMatch(activation, /\./, 'it is no JWT');

    await other.fill(/^Secondary activation token/, activation);
    await other.press('Enable replication');
    await other.confirm('Enable replication', 'lisbon');
    await other.heading('Disaster Recovery Secondary is enabled');
    await other.see('Streaming');
    await primary.press('Back');
    await primary.page.getByRole('row', { name: /lisbon.*Connected/ }).waitFor();
  });

  test('sets stay when replication is disabled: found, exported with a login that may, and dropped', async () => {
    const { a, b } = pair;
    await settled(b, a);
    await a.node.stop('SIGKILL');
    await b.put('only/there', VALUE);
    await b.node.stop('SIGKILL');
    await a.resume();
    await a.promote();
    await b.resume();
    await until('it is fenced', async () => (await b.drStatus()).role === 'fenced');
    await rejoin(b, a, 'and-again');
    const body = { dr_operation_token: await b.operationToken() };
    await b.must('POST', 'sys/replication/dr/secondary/disable', body, { token: '' });
    await until('it is alone', async () => (await b.drStatus()).mode === 'disabled');

    const visitor = await pair.visitAsRoot(b);
    await visitor.follow('Replication');
    await visitor.see('This cluster still has stranded writes from an earlier replication set');
    assert.deepEqual(await violations(visitor), []);
    await visitor.follow('1 stranded set');
    await visitor.see('Stranded writes on this cluster');
    const row = visitor.page.locator('tbody a').first();
    const id = (await row.textContent()) ?? '';
    await row.click();
    await visitor.see(/^Version 1 of secret\/only\/there/);
    const records = /\/stranded\/[^/]+\/records/;
    await visitor.page.route(records, () => undefined);
    const left = visitor.page.waitForEvent('requestfailed', (request) => records.test(request.url()));
    await visitor.press('Export values');
    const asked = visitor.page.waitForRequest(records);
    await visitor.confirm('Download');
    await asked;
    await visitor.page.goBack();
    // An export ends with its page.
    await left;
    await visitor.page.unroute(records);
    await visitor.page.goForward();

    const download = visitor.page.waitForEvent('download');
    await visitor.press('Export values');
    await visitor.confirm('Download');
    assert.ok(readFileSync(await (await download).path(), 'utf8').includes(VALUE));
    assert.deepEqual(await violations(visitor), []);

    await b.putPolicy(
      'looker',
      'path "sys/replication/dr/stranded*" { capabilities = ["read", "sudo"] }\npath "sys/replication/dr/stranded/+/records" { capabilities = ["deny"] }',
    );
    const made = await b.must('POST', 'auth/token/create', { policies: ['looker'] });
    const looker = await pair.visit(b, `/replication/dr/stranded?set=${id}`);
    await logIn(looker, made.auth.client_token);
    await looker.see(/Your token lacks the capability "read" and "sudo" on sys\/replication\/dr\/stranded/);
    await expect(looker.button('Export values')).toHaveAttribute('aria-disabled', 'true');
    await looker.close();

    await visitor.press('Drop set');
    await visitor.confirm('Drop', id);
    await visitor.see('This cluster has no stranded writes');
    await visitor.follow('Replication');
    await visitor.see('Not enabled');
    await visitor.page.getByText('still has stranded writes').waitFor({ state: 'detached' });
  });

  test('the browsers reported no errors', () => {
    assert.deepEqual(pair.complaints, []);
  });
});

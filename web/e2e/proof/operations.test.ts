/** The four tasks of an operator, from a standalone cluster, with the proposed values and by keyboard alone. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import type { Locator } from 'playwright';
import type { Site } from '../../../tools/cluster/builder.ts';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { expect } from '../expect.ts';
import { settled } from '../pending.ts';
import { SitePair } from '../site-pair.ts';
import { runLine } from '../terminal.ts';
import type { Visitor } from '../visitor.ts';

const TABS_MAX = 150;

/** Presses Tab until `target` has the focus, and then `key`. */
async function use(target: Locator, key?: string): Promise<void> {
  const { keyboard } = target.page();
  await target.waitFor();
  const focused = target.and(target.page().locator(':focus'));
  for (let tabs = 0; (await focused.count()) === 0; tabs += 1) {
    assert.ok(tabs < TABS_MAX, `Tab does not reach ${target}`);
    await keyboard.press('Tab');
  }
  if (key !== undefined) await keyboard.press(key);
}

async function type(visitor: Visitor, label: RegExp, text: string): Promise<void> {
  await use(visitor.page.getByLabel(label), 'Control+A');
  await visitor.page.keyboard.insertText(text);
}

async function copied(button: Locator): Promise<string> {
  await use(button, 'Enter');
  await button
    .locator('..')
    .getByText(/copied!/i)
    .waitFor();
  return String(await button.page().evaluate('navigator.clipboard.readText()'));
}

const pair = disposeWith({ after }, await SitePair.start());
const region = await pair.site('virginia');
for (const path of ['eu', 'shared']) await pair.a.must('POST', `sys/mounts/${path}`, { type: 'kv' });
const a = await pair.visitAsRoot(pair.a);

describe('the tasks of an operator', () => {
  const commandOf = (name: string): Promise<string> =>
    copied(a.page.getByRole('region', { name }).getByRole('button', { name: 'Copy CLI command' }));

  async function activate(other: Site): Promise<void> {
    await use(a.button('Generate token'), 'Enter');
    await a.see('The secondary has not connected yet.');
    await type(a, /^CA file/, pair.a.node.tls.caFile);
    await runLine(await copied(a.button('Copy CLI command')), other);
    await a.see(/^In sync$/);
    assert.match(await runLine(await commandOf('Check the replication status'), pair.a), /mode +primary/);
  }

  test('a drill without a DR secondary leads to adding one', async () => {
    await a.walk('/tasks/drill');
    await use(a.page.getByRole('link', { name: 'Add a DR secondary' }), 'Enter');
    await use(a.button('Enable replication'), 'Enter');
    await activate(pair.b);
    assert.equal((await pair.b.drStatus()).secondary_id, 'dr-secondary');
  });

  test('a drill passes with a token from the primary, and checks without a token start none', async () => {
    await a.walk('/tasks/drill');
    await use(a.button('Create drill token'), 'Enter');
    const token = await copied(a.button('Copy drill token'));
    assert.match(await runLine(await commandOf('A token for scheduled drills'), pair.a), /hvb\./);
    const link = a.page.getByRole('link', { name: 'Open Drills on dr-secondary' });
    await expect(link).toHaveAttribute('href', `${pair.b.node.address}/ui/dr/drills`);
    const b = await pair.visit(pair.b, '/dr/drills');
    await use(b.page.getByText('I already have a token'), 'Enter');
    await type(b, /^DR Operation Token/, token);
    await b.page.keyboard.press('Enter');
    await type(b, /^Your checks/, 'shared/app');
    await use(b.button('Start the drill'), 'Enter');
    await b.see('Enter a token that may read these paths');
    await type(b, /^Your checks/, ' ');
    await use(b.button('Start the drill'), 'Enter');
    await b.see(/^Valid$/);
    await b.see('holdfast operator dr drill');
    const data = await pair.b.read('sys/replication/dr/drill/status', token);
    assert.deepEqual(
      data.drills.map((drill: { passed: boolean }) => drill.passed),
      [true],
    );
    const promotion = await pair.b.tryOperation('sys/replication/dr/secondary/promote', token);
    assert.match(promotion.text, /permission denied|invalid/);
    await b.close();
  });

  test('the first backup is taken and verified, and the commands work', async () => {
    await a.walk('/tasks/backups');
    await settled(a);
    // Where the package is installed, the proposal is a directory outside of this test's.
    if ((await a.page.getByLabel('Directory').inputValue()).startsWith('/var/backups/'))
      await type(a, /^Directory/, `${pair.a.node.folder}/backups`);
    await use(a.button('Save'), 'Enter');
    await a.see('The first backup was taken and verified.');
    for (const name of ['Check the status', 'Preview a restore']) {
      assert.notEqual(await runLine(await commandOf(name), pair.a), '');
    }
  });

  test('a region gets the mounts that stay selected', async () => {
    await a.walk('/tasks/region');
    await use(a.button('Enable replication'), 'Enter');
    await a.see('Choose the mounts that may leave this region.');
    await use(a.page.getByRole('checkbox', { name: 'eu/' }), 'Space');
    await activate(region);
    const data = await pair.a.read('sys/replication/performance/primary/paths-filter/region');
    assert.deepEqual(data, { mode: 'allow', paths: ['shared/'] });
    await use(a.page.getByText('Add another secondary from a script'), 'Enter');
    const script = await commandOf('Generate a token for region-2');
    await assert.rejects(runLine(script.replace('shared/', 'absent/'), pair.a), /no mount/);
    // This would be refused if the first run had generated a token.
    assert.match(await runLine(script, pair.a), /wrapping_token/);
    assert.deepEqual(pair.complaints, []);
  });
});

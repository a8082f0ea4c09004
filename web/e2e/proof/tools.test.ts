/** Response wrapping, the cubbyhole, the console and the seal, on one dev server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAbsent } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { logIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

test('an operator wraps and unwraps, uses the cubbyhole and the console, rotates the key and seals', async () => {
  await using server = await DevServer.start();
  await using browser = await openChromium();
  const visitor = await Visitor.open(browser, server.address);
  const { page } = visitor;
  await logIn(visitor, server.rootToken);
  const enter = async (label: string, text: string): Promise<void> => {
    await page.locator('[aria-busy=true]').waitFor({ state: 'detached' });
    await visitor.fill(label, text);
    await page.keyboard.press('Enter');
  };
  const sendToken = async (tab: string, button: string, token: string): Promise<void> => {
    await visitor.follow(tab);
    await visitor.button(button).waitFor();
    await enter('Wrapping token', token);
  };

  await visitor.follow('Wrapping');
  await visitor.fill('Value 1', 'hunter2');
  await enter('Key 1', 'password');
  const first = await visitor.copy('Copy token');
  await sendToken('Lookup', 'Look up', first);
  await visitor.see('The token is valid and unused');
  await sendToken('Rewrap', 'Rewrap', first);
  const second = await visitor.copy('Copy token');
  await sendToken('Unwrap', 'Unwrap', first);
  await visitor.see('wrapping token is not valid');
  await enter('Wrapping token', second);
  assert.deepEqual(JSON.parse(await visitor.copy('Copy as JSON')), { password: 'hunter2' });
  await assertAbsent(page.getByText('hunter2'));

  await visitor.follow('Cubbyhole');
  await visitor.follow('Create secret');
  await visitor.heading('Create secret');
  await visitor.fill('Path', 'note');
  await visitor.fill('Value 1', 'mine');
  await enter('Key 1', 'text');
  await visitor.heading('note');

  await server.call('POST', 'secret/data/app', { data: { user: 'ann' } });
  await visitor.follow('Console');
  await enter('Command', 'vault read -field=text cubbyhole/note');
  assert.equal(await visitor.copy('Copy'), 'mine');
  await enter('Command', 'kv get secret/app');
  await page.getByRole('log').getByText('user', { exact: true }).waitFor();
  await assertAbsent(page.getByText('ann', { exact: true }));
  await enter('Command', 'write cubbyhole/other a="b c"');
  await visitor.see('Success! Data written to: cubbyhole/other');
  assert.deepEqual(await server.read('cubbyhole/other'), { a: 'b c' });
  await page.keyboard.press('ArrowUp');
  await page.keyboard.press('ArrowUp');
  await expect(page.getByLabel('Command', { exact: true })).toHaveValue('kv get secret/app');
  await enter('Command', 'list cubbyhole');
  await visitor.see(/note\s+other/);
  await server.call('POST', 'secret/data/team/db', { data: {} });
  for (const [line, output] of [
    ['kv list secret', /^app\s+team\/$/],
    ['kv list -mount=secret team/', /^db$/],
    ['kv list cubbyhole', /^note\s+other$/],
    ['kv-get secret/app -metadata', /^current_version$/],
  ] as const) {
    await enter('Command', line);
    await page.locator('.console-entry', { hasText: line }).getByText(output).waitFor();
  }
  await page.evaluate(`navigator.clipboard.writeText("write a k='1\\n2'")`);
  await page.keyboard.press('Control+V');
  await visitor.see('Nothing was pasted');
  await enter('Command', 'kv put secret/app password=hunter3');
  await visitor.see('"kv put" is not available in the console.');
  await assertAbsent(page.getByText('hunter3'));
  await page.getByLabel('Show all values').check();
  await page.getByText('ann', { exact: true }).waitFor();
  assert.deepEqual(await violations(visitor), []);

  await enter('Command', 'read -wrap-ttl=5m -field=wrapping_token cubbyhole/note');
  const copy = page.locator('.console-entry', { hasText: '-wrap-ttl' }).getByRole('button', { name: 'Copy' });
  await copy.click();
  await enter(
    'Command',
    `write sys/wrapping/unwrap token=${await page.evaluate('navigator.clipboard.readText()')}`,
  );
  await page.locator('.console-entry', { hasText: 'unwrap' }).getByText('mine').waitFor();
  await visitor.follow('Seal');
  await visitor.see('Leave without the output?');
  await visitor.confirm('Leave');
  await visitor.follow('Encryption key');
  await visitor.press('Edit');
  await enter('Maximum age', '48h');
  await visitor.see('Saved');
  await visitor.press('Rotate now');
  await visitor.confirm('Rotate');
  await visitor.see('The encryption key was rotated.');
  assert.equal((await server.call('GET', 'sys/key-status'))['term'], 2);
  await visitor.press('Rotate the root key');
  await page.getByLabel('Revoke all batch tokens').check();
  await visitor.confirm('Rotate');
  await visitor.see('The root key was rotated.');
  assert.equal((await server.call('GET', 'sys/key-status'))['root_key_generation'], 2);
  await visitor.follow('Migration');
  const download = page.waitForEvent('download');
  await visitor.press('Download a snapshot');
  assert.match((await download).suggestedFilename(), /\.snap$/);
  await visitor.follow('Status');
  await visitor.press('Seal this node');
  await visitor.confirm('Seal', new URL(server.address).host);
  await visitor.heading('Unseal');
  assert.deepEqual(visitor.complaints, []);
});

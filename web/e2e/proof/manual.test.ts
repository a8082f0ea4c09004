/** The manual as on-call meets it: on a server that serves nothing else, or with no server at all. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { startUninitialized } from '../../../tools/cluster/builder.ts';
import { ROOT } from '../../../tools/layers.ts';
import { PHONE, violationsEverywhere } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { expect } from '../expect.ts';
import { Visitor } from '../visitor.ts';

test('the manual can be read and searched on a sealed server, and from disk', async (t) => {
  const { node } = await startUninitialized(t, 'manual');
  await using browser = await openChromium();
  const visitor = await Visitor.open(browser, node.address, '/manual');
  const { page } = visitor;
  await visitor.heading('Holdfast manual');
  assert.deepEqual(await violationsEverywhere(visitor), []);
  assert.equal(await page.evaluate('typeof manualContent'), 'undefined');

  await node.call('POST', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
  assert.equal((await node.call('GET', 'sys/health')).status, 503);
  await page.keyboard.press('/');
  await page.getByRole('combobox').fill('the server is sealed');
  await page.getByRole('option', { selected: true }).waitFor();
  assert.deepEqual(await violationsEverywhere(visitor), []);
  for (const key of ['ArrowDown', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
  await page.waitForURL(/incidents.html#a-server-is-sealed$/);
  await visitor.button('Copy').first().click();
  await visitor.see(/^Copied$/);
  const copied = await page.evaluate('navigator.clipboard.readText()');
  await expect(page.locator('pre').first()).toHaveJSProperty('textContent', copied);
  assert.deepEqual(await violationsEverywhere(visitor), []);

  await visitor.press('Switch between light and dark');
  assert.equal((await page.goto(`${node.address}/ui/manual/no/such.html`))?.status(), 404);
  await visitor.heading('Page not found');
  await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');
  assert.deepEqual(visitor.complaints, []);

  const home = pathToFileURL(join(ROOT, 'web', 'dist', 'manual', 'index.html')).href;
  await page.goto(`${home}?q=autopilot`);
  await page.getByRole('option').first().click();
  await page.waitForURL(/^file:.*raft.html/);

  const plain = await browser.newPage({ javaScriptEnabled: false, viewport: PHONE });
  await plain.goto(home);
  await plain.getByRole('button', { name: 'Menu' }).click();
  await plain.getByRole('navigation', { name: 'Manual' }).getByRole('link', { name: 'Install' }).click();
  await plain.waitForURL(/install.html$/);
});

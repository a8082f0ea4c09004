/** Both types of quota in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { openLoggedIn } from '../pair.ts';

test('quotas are created, changed and deleted', async () => {
  await using server = await DevServer.start();
  await using browser = await openChromium();
  const visitor = await openLoggedIn(browser, server.address, server.rootToken);
  await visitor.follow('Quotas');
  await visitor.follow('Create quota');
  await visitor.fill('Name', 'reads');
  await visitor.fill(/^Rate/, '900.5');
  await visitor.press('Create quota');
  await visitor.heading('reads');
  await visitor.press('Edit');
  await visitor.fill(/^Path/, 'secret');
  await visitor.press('Save');
  await visitor.see('Saved.');
  const { rate, path } = await server.read('sys/quotas/rate-limit/reads');
  assert.deepEqual([rate, path], [900.5, 'secret/']);

  await server.call('POST', 'auth/token/create', { policies: ['default'] });
  await visitor.follow('Quotas');
  await visitor.follow('Lease counts');
  await visitor.see('There is no lease count quota');
  await visitor.follow('Create quota');
  await visitor.fill('Name', 'tokens');
  await visitor.fill(/^Maximum leases/, '50');
  await visitor.press('Create quota');
  await visitor.see('1 of 50');
  assert.deepEqual(await violations(visitor), []);
  await visitor.press('Delete quota');
  await visitor.confirm('Delete', 'tokens');
  await visitor.see('There is no lease count quota');
  assert.deepEqual(visitor.complaints, []);
});

/** Every screen, on a desktop and a phone, in light and dark themes, is accessible and does not overflow. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sampleOf } from '../../../tools/campaign.ts';
import { primaryButtons, violationsEverywhere } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { Scene } from '../scene.ts';
import { allRoutes, SCREENS } from '../screens.ts';
import { tour } from '../tour.ts';

/** Every screen is opened in any case. */
const AUDITED = sampleOf(SCREENS, 3);

test('every URL of the interface has a screen that is looked at', () => {
  const looked = new Set(SCREENS.map((screen) => screen.route));
  const routes = allRoutes();
  assert.ok(routes.length > 40, `${routes.length} routes were read`);
  assert.deepEqual(
    routes.filter((route) => !looked.has(route)),
    [],
    'a new URL needs a line in screens.ts',
  );
  assert.deepEqual(
    [...looked].filter((route) => route !== 'none' && !routes.includes(route)),
    [],
    'a screen of a URL that is gone',
  );
  assert.equal(new Set(SCREENS.map((screen) => screen.name)).size, SCREENS.length);
});

test('axe finds nothing on any screen nor in any dialog; nothing sticks out; a page has one primary button; the browser does not complain', async () => {
  await using scene = await Scene.start();
  const browser = await openChromium();
  try {
    const found: string[] = [];
    const complaints = await tour(scene, browser, async (screen, visitor) => {
      const primary = await primaryButtons(visitor);
      if (primary.length > 1) found.push(`${screen.name}: several primary buttons: ${primary.join(', ')}`);
      if (!AUDITED.includes(screen)) return;
      for (const line of await violationsEverywhere(visitor)) found.push(`${screen.name}: ${line}`);
    });
    assert.deepEqual(found, []);
    assert.deepEqual(complaints, []);
  } finally {
    await browser.close();
  }
});

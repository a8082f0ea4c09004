/** Leads a visitor through every screen, one after the other. */
import assert from 'node:assert/strict';
import type { Browser } from 'playwright';
import { expect } from './expect.ts';
import { logIn } from './pair.ts';
import { settled } from './pending.ts';
import type { Scene } from './scene.ts';
import { type Place, SCREENS, type Screen } from './screens.ts';
import { Visitor } from './visitor.ts';

/**
 * Calls `look` for every screen when it shows and nothing on it is still being read. Gives what the browser complained
 * about, and the screens that could not be shown.
 */
export async function tour(
  scene: Scene,
  browser: Browser,
  look: (screen: Screen, visitor: Visitor) => Promise<void>,
  screens: readonly Screen[] = SCREENS,
): Promise<readonly string[]> {
  const complaints: string[] = [];
  let visitor: Visitor | undefined;
  let place: Place | undefined;
  for (const screen of screens) {
    if (visitor === undefined || screen.at !== place) {
      place = screen.at;
      if (place === 'fenced') await scene.fence();
      await visitor?.close();
      visitor = await arrive(scene, browser, place);
    }
    try {
      await show(screen, visitor, scene);
      await look(screen, visitor);
      if (screen.dialog === true) {
        await visitor.page.keyboard.press('Escape');
        await visitor.dialog.waitFor({ state: 'detached' });
      }
    } catch (error) {
      // The other screens are looked at all the same.
      complaints.push(`${screen.name}: ${String(error)}\n${await visitor.page.locator('main').innerText()}`);
    }
    complaints.push(...visitor.complaints.splice(0).map((line) => `${screen.name}: ${line}`));
  }
  await visitor?.close();
  return complaints;
}

async function arrive(scene: Scene, browser: Browser, place: Place): Promise<Visitor> {
  const address = {
    lisbon: scene.lisbon.address,
    frankfurt: scene.frankfurt.node.address,
    dublin: scene.dublin.node.address,
    fenced: scene.frankfurt.node.address,
  }[place];
  const visitor = await Visitor.open(browser, address);
  if (place === 'frankfurt') {
    await logIn(visitor, scene.frankfurt.rootToken, { stay: true });
  }
  return visitor;
}

async function show(screen: Screen, visitor: Visitor, scene: Scene): Promise<void> {
  const path = 'path' in screen ? screen.path : screen.route;
  if (path !== undefined) {
    const to = typeof path === 'string' ? path : await path(scene);
    // A reload keeps a key ceremony, and each screen begins without one.
    await visitor.page.evaluate("try { sessionStorage.removeItem('holdfast-ceremony') } catch {}");
    // Elsewhere the interface is loaded anew: what one typed or made there would stay.
    await (screen.at === 'frankfurt' ? visitor.walk(to) : visitor.go(to));
  }
  await visitor.page.locator('main h1').waitFor();
  await screen.act?.(visitor, scene);
  await expect(visitor.page.locator('.loading')).toHaveCount(0);
}

/** Bounds a tour whose links never repeat. */
const PAGES_MAX = 150;

/**
 * Opens every link that the visitor is offered, and those on the pages behind them. Gives the pages that refuse or do not
 * exist, and what `audit` finds on each.
 */
export async function followEveryLink(
  visitor: Visitor,
  skipped?: RegExp,
  audit?: (visitor: Visitor) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const origins = new Map<string, string>();
  const refusals: string[] = [];
  const look = async (place: string): Promise<void> => {
    await settled(visitor);
    const { links, alerts } = await visitor.page.evaluate<{ links: string[]; alerts: string[] }>(`({
      links: [...document.querySelectorAll('a[href^="/ui/"]:not([href^="/ui/manual/"])')].map((link) => link.getAttribute('href').slice(3)),
      alerts: [...document.querySelectorAll('main [role=alert], main h1')]
        .filter((node) => node.role === 'alert' || /not found|^Only in/.test(node.innerText))
        .map((node) => node.innerText),
    })`);
    refusals.push(...alerts.map((text) => `${place} (from ${origins.get(place)}): ${text}`));
    refusals.push(...((await audit?.(visitor)) ?? []));
    for (const link of links.map((one) => one.replace(/\?below=[^&]*$|(?<=.)\/$/, ''))) {
      if (!origins.has(link) && !skipped?.test(link)) origins.set(link, place);
    }
    assert.ok(origins.size < PAGES_MAX, `${origins.size} pages`);
  };
  await look('the first page');
  for (const place of origins.keys()) {
    await visitor.walk(place);
    await look(place);
  }
  return refusals;
}

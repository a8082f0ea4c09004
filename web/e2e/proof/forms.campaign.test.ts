/** A hundred hostile texts in every field of every form, and in what the server answers to it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sampleOf } from '../../../tools/campaign.ts';
import { openChromium } from '../chromium.ts';
import { FORMS } from '../forms.ts';
import { HOSTILE } from '../hostile-texts.ts';
import { Scene } from '../scene.ts';
import { SCREENS, type Screen } from '../screens.ts';
import { tour } from '../tour.ts';
import { typeEverywhere } from '../typing.ts';

const TEXTS = sampleOf(HOSTILE, 5);
const TYPED_INTO = sampleOf(sequences(), 3).flat();

/** The screens in runs that start with a navigation. A screen that continues another one depends on what was typed there. */
function sequences(): readonly (readonly Screen[])[] {
  const all: Screen[][] = [];
  for (const screen of SCREENS) {
    if ('path' in screen && screen.path === undefined) all.at(-1)?.push(screen);
    else all.push([screen]);
  }
  return all;
}

test(`${TEXTS.length} hostile texts in every field of every form, each refused by the server in the same words, and none lost unasked`, async () => {
  await using scene = await Scene.start();
  const browser = await openChromium();
  try {
    const faults: string[] = [];
    const typed = new Map<string, number>();
    const complaints = await tour(scene, browser, async (screen, visitor) => {
      if (!TYPED_INTO.includes(screen)) return;
      const files = Object.values(FORMS).filter((entry) => entry.screens.includes(screen.name));
      if (files.length === 0) return;
      const valid = Object.assign({}, ...files.map((entry) => entry.valid ?? {}));
      const buttons = [...new Set(files.flatMap((entry) => entry.buttons ?? []))];
      const sendsNothing = files.every((entry) => entry.sendsNothing);
      const found = await typeEverywhere(visitor, TEXTS, valid, buttons, sendsNothing);
      typed.set(screen.name, found.fields.length);
      const isGuarded = !sendsNothing && files.some((entry) => entry.unguarded === undefined);
      // Screens on which something was typed, or is shown once, ask from the beginning.
      if (!found.asks.first && found.asks.typed !== isGuarded) {
        faults.push(
          `${screen.name}: what is typed is ${isGuarded ? 'lost without a question' : 'asked about'}`,
        );
      }
      if (!found.asks.first && found.asks.restored)
        faults.push(`${screen.name}: asks although all is as it was`);
      for (const fault of found.faults) faults.push(`${screen.name}: ${fault}`);
      if (found.fields.length === 0) faults.push(`${screen.name}: there is no field`);
      if (!sendsNothing && found.refusals < TEXTS.length) {
        faults.push(`${screen.name}: only ${found.refusals} refusals of the server were shown`);
      }
    });
    assert.deepEqual(faults, []);
    assert.deepEqual(complaints, []);
    const fields = [...typed.values()].reduce((sum, count) => sum + count, 0);
    console.log(`${TEXTS.length} texts in ${fields} fields of ${typed.size} screens`);
  } finally {
    await browser.close();
  }
});

/** `npm run screenshots`: pictures of every screen, light and dark, wide and narrow. */

import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from '../../tools/arguments.ts';
import { openChromium } from './chromium.ts';
import { disaster } from './disaster.ts';
import { Scene } from './scene.ts';
import { SCREENS } from './screens.ts';
import { tour } from './tour.ts';
import type { Visitor } from './visitor.ts';

const COMMAND: Command = {
  name: 'screenshots',
  usage: `npm run screenshots -- FOLDER [NAME...] [--minutes M]

Takes pictures of every screen, or of those named, light and dark, wide and narrow. Drives three real clusters; takes
some minutes. screens.ts and disaster.ts have the names.

  --minutes M  writes in waves for so long before the pictures of the state of the primary, whose line shows the last five
               minutes; 0 by default`,
};

const {
  positionals: [folder, ...names],
  values,
} = argumentsOf(COMMAND, () =>
  parseArgs({ allowPositionals: true, options: { minutes: { type: 'string', default: '0' } } }),
);
const minutes = wholeNumber(COMMAND, 'minutes', values.minutes);
if (folder === undefined) wrongArgument(COMMAND, `name a folder to write to\n\n${COMMAND.usage}`);
const target = resolve(folder);
mkdirSync(target, { recursive: true });

const LOOKS = [
  { name: 'wide-light', width: 1440, height: 900, scheme: 'light' },
  { name: 'wide-dark', width: 1440, height: 900, scheme: 'dark' },
  { name: 'narrow-light', width: 390, height: 844, scheme: 'light' },
  { name: 'narrow-dark', width: 390, height: 844, scheme: 'dark' },
] as const;

const WAVE_MS = 20_000;
/** The secondary stands still in each wave, a little longer every time. */
const STILL_MS = 2_000;
const WRITES_AT_ONCE = 4;

/** Writes in waves, so that a secondary is behind now and then. */
async function makeWaves({ frankfurt, dublin }: Scene, forMs: number): Promise<void> {
  const begin = performance.now();
  for (let wave = 0; performance.now() - begin < forMs; wave += 1) {
    const end = performance.now() + STILL_MS * (1 + (wave % 3));
    dublin.node.signal('SIGSTOP');
    for (let write = 0; performance.now() < end; write += 1) {
      await Promise.all(
        Array.from({ length: WRITES_AT_ONCE }, (_, at) =>
          frankfurt.must('POST', `secret/data/web/counters/${at}`, { data: { wave, write } }),
        ),
      );
    }
    dublin.node.signal('SIGCONT');
    await new Promise((resolve) => setTimeout(resolve, begin + (wave + 1) * WAVE_MS - performance.now()));
  }
}

let pictures = 0;

async function photograph(screen: string, { page }: Visitor): Promise<void> {
  if (names.length > 0 && !names.includes(screen)) return;
  await page.locator('.loading').first().waitFor({ state: 'detached' });
  const fullPage = (await page.getByRole('dialog').count()) === 0;
  for (const { name, width, height, scheme } of LOOKS) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme: scheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: join(target, `${screen}.${name}.png`), fullPage });
    pictures += 1;
  }
  await page.setViewportSize({ width: 1280, height: 900 });
}

async function photographTour(): Promise<void> {
  await using scene = await Scene.start();
  await using browser = await openChromium();
  const complaints = await tour(scene, browser, async ({ name }, visitor) => {
    if (name === 'primary-details') await makeWaves(scene, minutes * 60_000);
    await photograph(name, visitor);
  });
  for (const line of complaints) console.error(line);
}

const isOfTour = (name: string): boolean => SCREENS.some((screen) => screen.name === name);
if (names.length === 0 || names.some(isOfTour)) await photographTour();
if (names.length === 0 || !names.every(isOfTour)) await disaster(photograph);
console.log(`${pictures} pictures in ${target}`);

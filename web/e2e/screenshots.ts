/** `npm run generate -- screenshots`: retakes the pictures that the README and the manual show. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from '../../tools/arguments.ts';
import { openChromium } from './chromium.ts';
import { disaster } from './disaster.ts';
import { Scene } from './scene.ts';
import { SCREENS, type Screen } from './screens.ts';
import { tour } from './tour.ts';
import type { Visitor } from './visitor.ts';

const COMMAND: Command = {
  name: 'screenshots',
  usage: `npm run generate -- screenshots [SCREEN...] [--minutes M]

Retakes the pictures in docs/pictures that the README and the manual show, or only those of the named screens. Runs
three real clusters for a few minutes. To add a picture, link pictures/SCREEN-wide-light.png (or narrow, or dark) from
a page. screens.ts and disaster.ts name the screens.

  --minutes M  how long to write before the picture of primary-details, whose lag chart covers five minutes; 5 by default`,
};

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PICTURE_LINK = /pictures\/(([\w-]+)-(wide|narrow)-(light|dark)\.png)/g;
const WIDE = { width: 1440, height: 900 };
const NARROW = { width: 390, height: 844 };

type Picture = {
  readonly file: string;
  readonly screen: string;
  readonly viewport: { readonly width: number; readonly height: number };
  readonly colorScheme: 'light' | 'dark';
};

function linkedPictures(): readonly Picture[] {
  const pictures = new Map<string, Picture>();
  for (const page of globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT })) {
    const links = readFileSync(join(ROOT, page), 'utf8').matchAll(PICTURE_LINK);
    for (const [, file = '', screen = '', size, scheme] of links) {
      const viewport = size === 'wide' ? WIDE : NARROW;
      pictures.set(file, { file, screen, viewport, colorScheme: scheme === 'dark' ? 'dark' : 'light' });
    }
  }
  return [...pictures.values()];
}

const { positionals: names, values } = argumentsOf(COMMAND, () =>
  parseArgs({ allowPositionals: true, options: { minutes: { type: 'string', default: '5' } } }),
);
const minutes = wholeNumber(COMMAND, 'minutes', values.minutes);
const linked = linkedPictures();
for (const name of names) {
  if (!linked.some(({ screen }) => screen === name))
    wrongArgument(COMMAND, `no page shows the screen ${name}`);
}
const pending = new Set(linked.filter(({ screen }) => names.length === 0 || names.includes(screen)));
const pendingOf = (name: string): readonly Picture[] => [...pending].filter(({ screen }) => screen === name);

const WAVE_MS = 20_000;
/** The secondary is paused for up to three times this long. After a longer pause its lag is unknown, and the chart has a gap. */
const PAUSE_MS = 700;
const WRITES_AT_ONCE = 4;

/** Writes in waves, so that a secondary is behind now and then. */
async function makeWaves({ frankfurt, dublin }: Scene, forMs: number): Promise<void> {
  const begin = performance.now();
  for (let wave = 0; performance.now() - begin < forMs; wave += 1) {
    const end = performance.now() + PAUSE_MS * (1 + (wave % 3));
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

async function photograph(screen: string, { page }: Visitor): Promise<void> {
  for (const picture of pendingOf(screen)) {
    await page.locator('.loading').first().waitFor({ state: 'detached' });
    const fullPage = (await page.getByRole('dialog').count()) === 0;
    await page.setViewportSize(picture.viewport);
    await page.emulateMedia({ colorScheme: picture.colorScheme, reducedMotion: 'reduce' });
    await page.screenshot({ path: join(ROOT, 'docs/pictures', picture.file), fullPage });
    await page.setViewportSize({ width: 1280, height: 900 });
    pending.delete(picture);
    console.log(`docs/pictures/${picture.file}`);
  }
}

async function photographTour(): Promise<void> {
  const screens = SCREENS.filter(({ name }) => pendingOf(name).length > 0);
  if (screens.length === 0) return;
  await using scene = await Scene.start();
  await using browser = await openChromium();
  const look = async ({ name }: Screen, visitor: Visitor): Promise<void> => {
    if (name === 'primary-details') await makeWaves(scene, minutes * 60_000);
    await photograph(name, visitor);
  };
  for (const line of await tour(scene, browser, look, screens)) console.error(line);
}

await photographTour();
if (pending.size > 0) await disaster(photograph);
for (const { file } of pending) console.error(`screenshots: could not take ${file}`);
if (pending.size > 0) process.exitCode = 1;

/** `npm run crash`: records runs, then checks power cuts of them. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from '../../../tools/arguments.ts';
import { explore } from './explore.ts';
import { RECORDER_NAMES, RECORDERS, type RecorderName } from './recordings.ts';

const COMMAND: Command = {
  name: 'crash',
  usage: `npm run crash -- [--run NAME] [--images N] [--writes W] [--seed S]

Records what a server does to its disk (strace, as root on Linux), builds the disk as it would be after a power cut, and
boots a server from each such image. Exits with 1 if one of them shows a problem.

  --run NAME  one of ${RECORDER_NAMES.join(', ')}; all of them when absent
  --images N  images of each run; 1000 by default
  --writes W  secrets that are written while it is recorded; 1200 by default
  --seed S    the same seed makes the same images of the same recording; 1 by default
  --help      this text`,
};

const { values } = argumentsOf(COMMAND, () =>
  parseArgs({
    options: {
      images: { type: 'string', default: '1000' },
      writes: { type: 'string', default: '1200' },
      seed: { type: 'string', default: '1' },
      run: { type: 'string' },
    },
  }),
);
const images = wholeNumber(COMMAND, 'images', values.images, 1);
const writes = wholeNumber(COMMAND, 'writes', values.writes, 1);
const seed = wholeNumber(COMMAND, 'seed', values.seed);

/** The number of images between two progress lines. */
const IMAGES_PER_LINE = 100;

async function exploreRun(name: RecorderName, folder: string): Promise<number> {
  const ends: (() => Promise<void>)[] = [];
  try {
    const cleanup = { after: (end: () => Promise<void>) => void ends.push(end) };
    const recording = await RECORDERS[name](cleanup, join(folder, `${name}.strace`), writes);
    const { events } = recording.trace;
    const syncs = events.filter((event) => event.kind === 'sync').length;
    console.log(`${recording.about}: recorded ${events.length} disk events, ${syncs} syncs`);
    const started = performance.now();
    const explored = await explore(recording, {
      images,
      seed,
      folder,
      progress: (done) => {
        if (done % IMAGES_PER_LINE !== 0) return;
        const rate = done / ((performance.now() - started) / 1000);
        const percent = Math.round((100 * done) / images);
        const left = Math.round((images - done) / rate);
        console.log(`${done} of ${images} images (${percent} %), ${rate.toFixed(0)}/s, ${left} s left`);
      },
    });
    for (const { image, at, text } of explored.problems)
      console.log(`image ${image} (cut behind event ${at}): ${text}`);
    console.log(
      `${recording.about}: ${explored.images} images at ${explored.visited} of ${explored.boundaries} sync boundaries, ${explored.problems.length} problems`,
    );
    return explored.problems.length;
  } finally {
    for (const end of ends.reverse()) await end();
  }
}

function namesAsked(): readonly RecorderName[] {
  if (values.run === undefined) return RECORDER_NAMES;
  const names = RECORDER_NAMES.filter((name) => name === values.run);
  if (names.length === 0) wrongArgument(COMMAND, `--run is one of ${RECORDER_NAMES.join(', ')}`);
  return names;
}

const runs = namesAsked();
// The images need no real disk, whose syncs would dominate the run time.
const folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'holdfast-crash-'));
try {
  let problems = 0;
  for (const name of runs) problems += await exploreRun(name, folder);
  process.exitCode = problems === 0 ? 0 : 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}

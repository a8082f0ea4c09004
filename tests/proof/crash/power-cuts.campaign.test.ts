/** Records what a server does to its disk, and boots a server from each image that a power cut could leave. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ASKED, casesAmong, SEED, sized } from '../../../tools/campaign.ts';
import { World } from '../../chaos/world.ts';
import { seededRandom } from '../fuzz/mutate.ts';
import { boundariesByKind, kindOf } from './boundaries.ts';
import { checkImage } from './check.ts';
import { powerCut } from './disk.ts';
import { explore } from './explore.ts';
import type { Recording } from './recording.ts';
import { RECORDERS, type Recorder } from './recordings.ts';

const WRITES = 480;
/** The number of images of a disk that loses synced data. */
const LIES = 16;
/** Fewer images do not reach every kind of file. */
const IMAGES_MIN = 60;

for (const recorder of casesAmong(RECORDERS)) {
  test(`power cuts of the ${recorder.name}`, async (t) => {
    const world = new World(SEED);
    t.after(() => world.end());
    // The images need no real disk, whose syncs would dominate the run time.
    const folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'holdfast-crash-'));
    world.after(async () => rmSync(folder, { recursive: true, force: true }));
    const recording = await recorder.record(world, join(folder, 'strace.out'), WRITES);
    const images = ASKED?.count ?? sized({ gate: IMAGES_MIN, proof: recorder.images });
    await t.test(`every one of ${images} images opens, is whole, and has what was acknowledged`, (step) =>
      checkImages(step, recorder, recording, images, folder),
    );
    await t.test('a disk that forgets synced index pages is noticed', () =>
      noticeLie(recording, folder, 'pages-shared-', recording.trace.events.length - 1, /taken for damage/),
    );
    if (!recorder.beginsWithCommits) return;
    await t.test('a disk that forgets synced commits is noticed', () => {
      // Before the first checkpoint, so that no other file shows the loss.
      const at = boundariesByKind(recording.trace).get('wal-')?.[30] ?? 0;
      return noticeLie(recording, folder, 'wal-', at, /^R1|damaged at byte|head row/);
    });
  });
}

async function checkImages(
  t: TestContext,
  expected: Recorder,
  recording: Recording,
  images: number,
  folder: string,
) {
  const explored = await explore(recording, { images, seed: SEED, folder });
  t.diagnostic(
    `${explored.visited} of ${explored.boundaries} sync boundaries: ${[...explored.kinds].join(' ')}`,
  );
  assert.deepEqual(explored.problems, []);
  assert.equal(explored.images, images);
  assert.equal(explored.visited, Math.min(images, explored.boundaries));
  for (const kind of images < IMAGES_MIN ? [] : expected.synced)
    assert.ok(explored.kinds.has(kind), `no cut at a sync of ${kind}`);
  const events = recording.trace.events.map((event) =>
    'path' in event ? `${event.kind} ${event.path}` : '',
  );
  for (const event of expected.events ?? []) assert.ok(events.includes(event), `no ${event}`);
}

/** Cuts the power after the event `at`, as if the syncs of one kind of file had done nothing, and expects the check to notice. */
async function noticeLie(recording: Recording, folder: string, kind: string, at: number, sign: RegExp) {
  const { events, paths } = recording.trace;
  const lying = events.map((event) =>
    event.kind === 'sync' && kindOf(paths, event.file) === kind ? { ...event, begun: 0 } : event,
  );
  const random = seededRandom(SEED);
  for (let i = 0; i < LIES; i++) {
    const image = powerCut({ paths, events: lying }, at, random);
    if ((await checkImage(recording, image, join(folder, 'lie'))).some((text) => sign.test(text))) return;
  }
  assert.fail('the loss went unnoticed');
}

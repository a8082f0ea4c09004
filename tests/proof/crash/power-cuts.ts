/** What the tests of every recorded run have in common. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SEED, sized } from '../../../tools/campaign.ts';
import { seededRandom } from '../fuzz/mutate.ts';
import { boundariesByKind, kindOf } from './boundaries.ts';
import { checkImage } from './check.ts';
import { powerCut } from './disk.ts';
import { explore } from './explore.ts';
import type { Recording } from './recording.ts';
import { RECORDERS, type RecorderName } from './recordings.ts';

export type Expected = {
  readonly images: { readonly gate: number; readonly proof: number };
  /** Kinds of files at whose syncs the power must be cut. */
  readonly synced: readonly string[];
  /** Changes of names that the recording must contain. */
  readonly events?: readonly string[];
};

export type Recorded = { recording(): Recording; readonly folder: string };

const WRITES = 480;
/** The number of images of a disk that loses synced data. */
const LIES = 16;

/** Tests of power cuts of the run `name`. */
export function testPowerCuts(name: RecorderName, expected: Expected): Recorded {
  const images = sized(expected.images);
  // The images need no real disk, whose syncs would dominate the run time.
  const folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), `holdfast-crash-${name}-`));
  const ends: (() => Promise<void>)[] = [];
  let recording: Recording;
  const recorded = { recording: () => recording, folder };

  before(async () => {
    const cleanup = { after: (end: () => Promise<void>) => void ends.push(end) };
    recording = await RECORDERS[name](cleanup, join(folder, 'strace.out'), WRITES);
  });
  after(async () => {
    for (const end of ends.reverse()) await end();
    rmSync(folder, { recursive: true, force: true });
  });

  test(`every one of ${images} images of a power cut of the ${name} opens, is whole, and has what was acknowledged`, async (t) => {
    const explored = await explore(recording, { images, seed: SEED, folder });
    t.diagnostic(
      `${explored.visited} of ${explored.boundaries} sync boundaries: ${[...explored.kinds].join(' ')}`,
    );
    assert.deepEqual(explored.problems, []);
    assert.equal(explored.images, images);
    assert.equal(explored.visited, Math.min(images, explored.boundaries));
    for (const kind of expected.synced) assert.ok(explored.kinds.has(kind), `no cut at a sync of ${kind}`);
    const events = recording.trace.events.map((event) =>
      'path' in event ? `${event.kind} ${event.path}` : '',
    );
    for (const event of expected.events ?? []) assert.ok(events.includes(event), `no ${event}`);
  });

  test(`a disk that forgets the index pages that the ${name} synced is noticed`, () =>
    noticeLie(recorded, 'pages-shared-', recording.trace.events.length - 1, /taken for damage/));
  return recorded;
}

export function testLostCommits(recorded: Recorded): void {
  test('a disk that forgets synced commits is noticed', () => {
    // Before the first checkpoint, so that no other file shows the loss.
    const at = boundariesByKind(recorded.recording().trace).get('wal-')?.[30] ?? 0;
    return noticeLie(recorded, 'wal-', at, /^R1|damaged at byte|head row/);
  });
}

/** Cuts the power after the event `at`, as if the syncs of one kind of file had done nothing, and expects the check to notice. */
async function noticeLie({ recording, folder }: Recorded, kind: string, at: number, sign: RegExp) {
  const { events, paths } = recording().trace;
  const lying = events.map((event) =>
    event.kind === 'sync' && kindOf(paths, event.file) === kind ? { ...event, begun: 0 } : event,
  );
  const random = seededRandom(SEED);
  for (let i = 0; i < LIES; i++) {
    const image = powerCut({ paths, events: lying }, at, random);
    if ((await checkImage(recording(), image, join(folder, 'lie'))).some((text) => sign.test(text))) return;
  }
  assert.fail('the loss went unnoticed');
}

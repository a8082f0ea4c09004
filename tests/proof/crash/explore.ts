/** Explores power cuts of one recording: at sync boundaries and between them. */
import { join } from 'node:path';
import { seededRandom } from '../fuzz/mutate.ts';
import { boundariesInTurn } from './boundaries.ts';
import { checkImage } from './check.ts';
import { powerCut } from './disk.ts';
import type { Recording } from './recording.ts';

export type Problem = { readonly image: number; readonly at: number; readonly text: string };

export type Explored = {
  readonly images: number;
  /** Sync boundaries of the recording, and how many of them were cut at. */
  readonly boundaries: number;
  readonly visited: number;
  /** The kinds of files whose syncs these were. */
  readonly kinds: ReadonlySet<string>;
  readonly problems: readonly Problem[];
};

const PROBLEMS_MAX = 20;
/** An image waits for its engine half of the time. */
const IMAGES_AT_ONCE = 4;
/** The maximum number of events after a boundary at which the power is cut. */
const EVENTS_BEHIND = 12;

/** The same seed on the same recording gives the same images. Each boundary is visited once before any is visited again. */
export async function explore(
  recording: Recording,
  options: { readonly images: number; readonly seed: number; readonly folder: string },
): Promise<Explored> {
  const boundaries = boundariesInTurn(recording.trace);
  const kinds = new Set<string>();
  const visited = new Set<number>();
  const problems: Problem[] = [];
  let next = 0;
  let done = 0;
  const explorer = async (folder: string): Promise<void> => {
    while (next < options.images && problems.length < PROBLEMS_MAX) {
      const number = next++;
      const random = seededRandom(options.seed + number);
      const boundary = boundaries[number % boundaries.length] ?? { at: 0, kind: '' };
      visited.add(boundary.at);
      kinds.add(boundary.kind);
      // Cut just before the sync ends, when most is torn; right at its end; or some events after it.
      const behind = [-1, -1, 0, random.below(EVENTS_BEHIND)][random.below(4)] ?? 0;
      const at = Math.min(recording.trace.events.length - 1, boundary.at + behind);
      const image = powerCut(recording.trace, at, random);
      for (const text of await checkImage(recording, image, folder))
        problems.push({ image: number, at, text });
      done += 1;
    }
  };
  await Promise.all(
    Array.from({ length: IMAGES_AT_ONCE }, (_, i) => explorer(join(options.folder, `image-${i}`))),
  );
  return { images: done, boundaries: boundaries.length, visited: visited.size, kinds, problems };
}

import type { Episode } from '../world/failover-book.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/** From the end of `delay` to the first acknowledged write. */
export const TAKEOVER_MS_MAX = 5000;
/** A silent connection closes after 10 s, and the retries of a rejoin are as far apart. */
const RECOVERY_MS_MAX = 60_000;
const POLL_MS = 250;

/**
 * A story ends a `site-loss` when a client has written on the secondary, and a `recovery` when the pair has recovered. R13
 * compares the stranded set with the lost writes.
 */
export const R53: Invariant = {
  id: 'R53',
  sentence:
    'An armed pair that loses its primary accepts writes within `delay` plus 5 s. When the faults end, the former primary follows and the pair can arm again.',
  watch(world) {
    void watchEpisodes(world);
    return {};
  },
};

async function watchEpisodes(world: World): Promise<void> {
  while (world.busy) {
    const { episode } = world.failovers;
    if (episode !== undefined && world.now - episode.begun > limitMsOf(world, episode))
      return world.violate(
        'R53',
        `${episode.kind} takes over ${limitMsOf(world, episode)} ms: ${episode.what}`,
      );
    await world.scheduler.sleep(POLL_MS);
  }
}

function limitMsOf({ failovers }: World, { kind }: Episode): number {
  if (kind === 'site-loss') return Math.max(...failovers.possible('delayMs')) + TAKEOVER_MS_MAX;
  return kind === 'recovery' ? RECOVERY_MS_MAX : Number.POSITIVE_INFINITY;
}

import { describeReply } from '../world/api.ts';
import type { Invariant } from './checker.ts';

export const R50: Invariant = {
  id: 'R50',
  sentence:
    'Losing only the witness, only a secondary or only the link fails no request on the primary, and promotes nobody.',
  watch(world) {
    const { failovers } = world;
    return {
      committed({ disk, fresh }) {
        if (failovers.episode?.kind === 'one-loss' && failovers.automaticIn(fresh))
          world.violate('R50', `${disk.name} promoted itself after ${failovers.episode.what}`);
      },
      answered(machine, { path }, reply) {
        const { episode } = failovers;
        if (episode?.kind !== 'one-loss' || episode.primary !== machine) return;
        if (reply.kind === 'answered' && reply.status >= 500)
          world.violate('R50', `${path} failed after ${episode.what}: ${describeReply(reply)}`);
      },
      phaseEnded() {
        for (const { number, machine, invoked, outcome, answered } of world.operations.all) {
          if (outcome === 'open' || answered !== undefined) continue;
          const episode = failovers.episodes.findLast(({ begun }) => begun <= invoked);
          if (episode?.kind === 'one-loss' && episode.primary === machine)
            world.violate('R50', `#${number} got no response after ${episode.what}`);
        }
      },
    };
  },
};

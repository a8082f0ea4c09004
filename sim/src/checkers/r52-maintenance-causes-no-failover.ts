import type { Invariant } from './checker.ts';

export const R52: Invariant = {
  id: 'R52',
  sentence:
    "An election, a rolling restart, a switchover or an operator's seal causes no automatic failover.",
  watch: (world) => ({
    committed({ disk, fresh }) {
      const { episode } = world.failovers;
      if (episode?.kind === 'maintenance' && world.failovers.automaticIn(fresh))
        world.violate('R52', `${disk.name} promoted itself after ${episode.what}`);
    },
  }),
};

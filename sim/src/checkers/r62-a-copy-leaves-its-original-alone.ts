import type { Invariant } from './checker.ts';

/** The story `rehearse` checks that the original is not fenced. */
export const R62: Invariant = {
  id: 'R62',
  sentence:
    "A restored or imported copy fences, rotates, revokes and prunes nothing of its original's, until an operator says that it replaces it.",
  watch(world) {
    const creators = new Map<string, string>();
    return {
      ordered({ verb, user, from }) {
        if (verb === 'create') creators.set(user, from);
        if (world.copies.has(from) && creators.get(user) !== from)
          world.violate('R62', `the copy ${from} has sent "${verb}" for ${user} of its original`);
      },
      accessed(machine, { action, name }) {
        if (world.copies.has(machine.name) && action !== 'read')
          world.violate('R62', `the copy ${machine.name} ${action}s ${name} in the backup of its original`);
      },
      async phaseEnded(phase) {
        const original = world.serving;
        if (phase !== 'cold-restart' || original === undefined) return;
        for (const { what, fact, worksOn } of world.revocations)
          if (world.copies.has(fact.origin) && !(await worksOn(original)))
            world.violate('R62', `${what} has ended on ${original.name} too, since its copy has rejoined`);
      },
    };
  },
};

/** C1: kill -9 at random moments of either side or both, under writers. */
import { assertNoComplaints, checkBoth, holdingsOf } from '../check.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';

const MOMENT_MS_MAX = 60;

export const killScenario: Scenario = {
  name: 'kill',
  covers: 'C1 R1 R2 R3',
  about: 'kill -9 of the primary, the secondary or both at a random moment; nothing acknowledged is lost',
  rounds: 100,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const { random, tally } = world;
    const history = world.history();
    let checked = 0;
    const kills = { primary: 0, secondary: 0, both: 0 };
    for (let round = 0; round < rounds; round++) {
      const load = startLoad(world, a, history, world.seed + round, {
        name: `kill-${world.seed}-${round}`,
        clients: 3,
        rate: round % 2 === 0 ? 50 : 0,
        tokens: 0.1,
      });
      await load.reach(random.between(5, 30));
      await new Promise((resolve) => setTimeout(resolve, random.between(0, MOMENT_MS_MAX)));
      const whom = random.pick(['primary', 'primary', 'secondary', 'both'] as const);
      kills[whom] += 1;
      const victims = whom === 'primary' ? [a] : whom === 'secondary' ? [b] : [a, b];
      await Promise.all(victims.map(({ site }) => site.node.stop('SIGKILL')));
      await load.stop();
      await Promise.all(victims.map(({ site }) => site.resume()));
      tally.cycles += 1;
      const fresh = history.events.slice(checked);
      checked = history.events.length;
      const held = await holdingsOf(a.site, fresh);
      assertNoComplaints(held.missing.map((path) => `round ${round} (${whom}): lost ${path}`));
    }
    await checkBoth(world, a.site, b.site, history);
    return `${kills.primary} of the primary, ${kills.secondary} of the secondary, ${kills.both} of both`;
  },
};

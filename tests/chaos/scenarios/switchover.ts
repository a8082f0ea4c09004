/** Planned switchovers under load: demote, promote, rejoin. Nothing acknowledged may be lost (R11). */
import { demoteDrained, rejoin } from '../../../tools/cluster/builder.ts';
import { assertNoComplaints, Broken, checkBoth, holdingsOf } from '../check.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';

export const switchoverScenario: Scenario = {
  name: 'switchover',
  covers: 'R11 R21',
  about: 'demote, promote and rejoin under writers, back and forth; nothing acknowledged is lost',
  rounds: 20,
  async run(world, rounds) {
    const pair = await world.pair();
    let { a: primary, b: standby } = pair;
    const history = world.history();
    let gaps = 0;
    let checked = 0;
    for (let round = 0; round < rounds; round++) {
      const load = startLoad(world, primary, history, world.seed + round, {
        name: `switch-${world.seed}-${round}`,
        clients: 3,
        rate: 50,
        tokens: 0.1,
      });
      await load.reach(world.random.between(10, 40));
      const begun = performance.now();
      await demoteDrained(primary.site, standby.site);
      await standby.site.promote();
      gaps += performance.now() - begun;
      await load.stop();
      const { last_promotion: promotion } = await standby.site.drStatus();
      if (promotion.planned !== true || promotion.known_lost_records !== 0) {
        throw new Broken(`round ${round}: not a planned promotion: ${JSON.stringify(promotion)}`);
      }
      await rejoin(primary.site, standby.site, `round-${round}`);
      const status = await primary.site.drStatus();
      if (status.stranded_sets !== 0)
        throw new Broken(`round ${round}: ${status.stranded_sets} stranded sets`);
      [primary, standby] = [standby, primary];
      world.tally.cycles += 1;
      world.tally.comparisons += 1;
      const held = await holdingsOf(primary.site, history.events.slice(checked));
      checked = history.events.length;
      assertNoComplaints(held.missing.map((path) => `round ${round}: lost ${path}`));
    }
    await checkBoth(world, primary.site, standby.site, history);
    return `mean write gap ${Math.round(gaps / rounds)} ms`;
  },
};

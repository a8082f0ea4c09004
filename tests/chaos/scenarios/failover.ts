/** Crash failovers: the primary dies with unreplicated WAL entries, and comes back later (R8, R13, R14). */
import { rejoin } from '../../../tools/cluster/builder.ts';
import { checkEqual, checkExactLoss, strandedSetsOf } from '../check.ts';
import { demoteFenced, fenced } from '../failover-steps.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';

export const failoverScenario: Scenario = {
  name: 'failover',
  covers: 'C1 R3 R8 R13 R14 R21',
  about: 'kill -9 of the primary with unsent records, promote, the old one returns: the loss list is exact',
  rounds: 20,
  async run(world, rounds) {
    const pair = await world.pair();
    let { a: primary, b: standby } = pair;
    let lossy = 0;
    for (let round = 0; round < rounds; round++) {
      const name = `crash-${world.seed}-${round}`;
      const history = world.history();
      // With one client the index of each acknowledgement is known.
      const alone = round % 2 === 0;
      const load = startLoad(world, primary, history, world.seed + round, {
        name,
        clients: alone ? 1 : 3,
        rate: alone ? 0 : 50,
        tokens: 0.2,
        indexed: alone,
      });
      await load.reach(world.random.between(5, 20));
      // Keep WAL entries from replicating: the link is blocked in one of three ways, or is only narrow or slow.
      const way = world.random.pick(['stalled', 'halved', 'reset', 'narrow', 'slow'] as const);
      if (way === 'stalled') primary.links.partition();
      else if (way === 'halved') primary.links.back.stalled = true;
      else if (way === 'reset') {
        primary.links.refusing = true;
        primary.links.reset();
      } else if (way === 'narrow') primary.links.back.bytesPerSecond = 4000;
      else primary.links.both({ delayMs: 20 });
      await load.reach(world.random.between(5, 20));
      await primary.site.node.stop('SIGKILL');
      await load.stop();
      primary.links.refusing = true;
      primary.links.reset();
      await standby.site.promote();
      const { last_promotion: promotion } = await standby.site.drStatus();
      primary.links.heal();
      await primary.site.resume();
      await fenced(primary);
      const oldHead = await demoteFenced(primary);
      await rejoin(primary.site, standby.site, `round-${round}`);
      const [stranded] = await strandedSetsOf(primary.site, oldHead);
      await checkExactLoss(world, standby.site, history, name, { promotion, oldHead, stranded });
      if (oldHead > promotion.last_index) lossy += 1;
      await checkEqual(world, standby.site, primary.site);
      world.tally.cycles += 1;
      [primary, standby] = [standby, primary];
    }
    return `${lossy} with loss, each list exact`;
  },
};

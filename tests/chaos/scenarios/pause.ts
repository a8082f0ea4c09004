/** C2: a process that is paused, and resumes as if nothing had happened. */
import { setTimeout as sleep } from 'node:timers/promises';
import { PROCESS_PAUSE_MS } from '@holdfast/core/base/limits';
import { rejoin } from '../../../tools/cluster/builder.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { Broken, checkBoth, checkEqual, checkExactLoss, strandedSetsOf } from '../check.ts';
import { demoteFenced, fenced } from '../failover-steps.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';

export const zombieScenario: Scenario = {
  name: 'zombie-primary',
  covers: 'C2 R7 R8 R13',
  about:
    'the primary is stopped for 1 to 5 s, the standby promoted, the primary goes on: it must fence itself, after a long stop before it answers anybody',
  rounds: 3,
  async run(world, rounds) {
    const pair = await world.pair();
    let { a: primary, b: standby } = pair;
    for (let round = 0; round < rounds; round++) {
      const name = `zombie-${world.seed}-${round}`;
      const history = world.history();
      const load = startLoad(world, primary, history, world.seed + round, { name, tokens: 0.1 });
      await load.reach(20);
      if (world.random.chance(0.5)) {
        primary.links.partition();
        await load.reach(10);
      }
      primary.site.node.signal('SIGSTOP');
      const begun = performance.now();
      // At least the first pause is so long that the primary must check with its peers before it serves again.
      const pause = round === 0 ? 1.5 * PROCESS_PAUSE_MS : world.random.between(1000, 5000);
      // These requests arrive while it is stopped, unlike those of the load, whose responses may be half sent.
      const asked = pause > 1.1 * PROCESS_PAUSE_MS ? [0, 1, 2] : [];
      const answers = asked.map((i) => primary.site.put(`stopped/${name}/${i}`, i));
      await standby.site.promote();
      const { last_promotion: promotion } = await standby.site.drStatus();
      for (let i = 0; i < 3; i++) await standby.site.put(`new/${name}/${i}`, i);
      await sleep(Math.max(0, pause - (performance.now() - begun)));
      primary.links.heal();
      primary.site.node.signal('SIGCONT');
      await fenced(primary);
      for (const { status } of await Promise.all(answers)) {
        if (status !== 503) throw new Broken(`a primary that stood still answered a write with ${status}`);
      }
      // Requests that were in progress when it learned of the promotion may complete. No later one is admitted.
      for (let i = 0; i < 3; i++) {
        const answer = await primary.site.put(`late/${name}/${i}`, i);
        if (answer.status !== 503)
          throw new Broken(`a fenced primary answered a write with ${answer.status}`);
      }
      await load.reach(10, 'failed');
      await load.stop();
      const last = (await primary.site.drStatus()).last_wal;
      const oldHead = await demoteFenced(primary);
      if (oldHead !== last)
        throw new Broken(`a fenced primary without clients wrote from ${last} to ${oldHead}`);
      await rejoin(primary.site, standby.site, `round-${round}`);
      const [stranded] = await strandedSetsOf(primary.site, oldHead);
      await checkExactLoss(world, standby.site, history, name, { promotion, oldHead, stranded });
      await checkEqual(world, standby.site, primary.site);
      world.tally.cycles += 1;
      [primary, standby] = [standby, primary];
    }
    return 'each zombie fenced itself and took no further write';
  },
};

export const pauseScenario: Scenario = {
  name: 'pause',
  covers: 'C2 R16 R20',
  about: 'either side is stopped for 1 to 12 s without a promotion: no loss, it catches up by itself',
  rounds: 4,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const history = world.history();
    let stood = 0;
    for (let round = 0; round < rounds; round++) {
      const load = startLoad(world, a, history, world.seed + round, { name: `pause-${world.seed}-${round}` });
      await load.reach(10);
      const victim = round % 2 === 0 ? a : b;
      // One pause outlasts the link's timeout.
      const ms = round === 1 ? 12_000 : world.random.between(500, 2000);
      victim.site.node.signal('SIGSTOP');
      if (victim === b) await load.reach(20);
      await sleep(ms);
      victim.site.node.signal('SIGCONT');
      await load.reach(10);
      await load.stop();
      stood += ms;
      world.tally.cycles += 1;
      if (load.failed > 0)
        throw new Broken(`${load.failed} requests failed although the primary was only slow`);
      await settled(a.site, b.site);
    }
    await checkBoth(world, a.site, b.site, history);
    return `${stood} ms of standing still`;
  },
};

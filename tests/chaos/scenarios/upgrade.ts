/** C16: clusters that run different builds, upgraded and downgraded one after the other in mid-stream (R27). */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { demoteDrained, follow, promote, rejoin } from '../../acceptance/site.ts';
import { checkBoth } from '../check.ts';
import { Load } from '../load.ts';
import { buildOf } from '../other-build.ts';
import type { Scenario } from '../scenario.ts';

/** The other build; the commit before this one by default. */
const OTHER: string = process.env['CHAOS_OTHER'] ?? 'HEAD~1';

export const upgradeScenario: Scenario = {
  name: 'upgrade',
  covers: 'C16 R27',
  about:
    'each side runs the commit before (or $CHAOS_OTHER) and this one in turn, and a switchover in between',
  rounds: 1,
  onRequest: 'it needs a second commit, which a shallow clone lacks',
  withoutWorkers: 'the other build may lack the setting',
  async run(world, rounds) {
    const { name: commit, root, program } = buildOf(world, OTHER);
    const { a, b } = await world.pair({ launch: { program } });
    const old = { program };
    // An initial sync in each direction between the two builds.
    for (const [name, from, to] of [
      ['up', old, {}],
      ['down', {}, old],
    ] as const) {
      const source = await world.addSite(`${name}-source`, { launch: from });
      const copy = await world.addSite(`${name}-copy`, { launch: to });
      await source.site.must('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
      const told = world.history();
      const load = new Load(world, source, told, world.seed, { name, clients: 2, tokens: 0.1 }).start();
      await load.reach(40);
      await follow(source.site, copy.site);
      await load.stop();
      await checkBoth(world, source.site, copy.site, told);
    }
    /** Which cluster restarts with which build, and whether the DR secondary is then promoted. */
    const upAndDown = [
      { place: b, launch: {}, change: true },
      { place: a, launch: {}, change: false },
      { place: a, launch: old, change: true },
      { place: a, launch: {}, change: false },
      { place: a, launch: old, change: false },
      { place: b, launch: old, change: false },
    ];
    // A build with another format of the embedded store refuses a converted folder.
    const steps = ['ledger', 'storage/ledger'].some((at) => existsSync(join(root, 'core/src', at, 'folder')))
      ? upAndDown
      : upAndDown.slice(0, 2);
    let [primary, standby] = [a, b];
    const history = world.history();
    for (let i = 0; i < rounds * steps.length; i++) {
      const step = steps[i % steps.length];
      if (step === undefined) break;
      const load = new Load(world, primary, history, world.seed + i, {
        name: `upgrade-${world.seed}-${i}`,
        clients: 2,
        tokens: 0.1,
      }).start();
      await load.reach(20);
      step.place.site.node.launch = step.launch;
      await step.place.site.restart();
      await load.reach(20);
      world.tally.cycles += 1;
      if (step.change) {
        await demoteDrained(primary.site, standby.site);
        await promote(standby.site);
        await rejoin(primary.site, standby.site, `upgrade-${i}`);
        [primary, standby] = [standby, primary];
      }
      await load.stop();
    }
    await checkBoth(world, primary.site, standby.site, history);
    return `${commit} and this build on either side, first copies and switchovers from each to the other`;
  },
};

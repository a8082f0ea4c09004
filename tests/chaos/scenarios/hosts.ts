/** C3 and C4 on hosts of their own: packets are dropped, lost and shaped by the kernel, not by a relay. */
import { setTimeout as sleep } from 'node:timers/promises';
import { follow, rejoin, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { Broken, checkBoth } from '../check.ts';
import { runInside } from '../inside.ts';
import { startLoad, type Target } from '../load.ts';
import type { Lan } from '../namespaces.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world.ts';

export const hostsScenario: Scenario = {
  name: 'hosts',
  covers: 'C3 C4 R8 R11 R16 R20',
  about: 'network namespaces: packets dropped in one and both directions, 1 to 30 % lost, 1 Mbit/s (root)',
  rounds: 1,
  run: (world) => runInside(world, 'hosts', ['a', 'b']),
  inside: story,
};

type Fault = { readonly name: string; readonly make: (lan: Lan) => void };

const FAULTS: readonly Fault[] = [
  {
    name: 'cut',
    make(lan) {
      lan.cut('a', 'b');
      lan.cut('b', 'a');
    },
  },
  { name: 'a does not hear b', make: (lan) => lan.cut('b', 'a') },
  { name: 'b does not hear a', make: (lan) => lan.cut('a', 'b') },
  { name: '1 Mbit/s', make: (lan) => lan.shape('a', '1mbit') },
];

async function story(world: World, lan: Lan): Promise<string> {
  const start = async (name: string): Promise<Target> => {
    const site = await startSite(world, name, { ...world.settings, ...lan.nodeOn(name) });
    return { name, site, clients: { address: `${site.node.host}:${site.node.apiPort}` } };
  };
  const [a, b] = await Promise.all([start('a'), start('b')]);
  await a.site.mountSecrets();
  await follow(a.site, b.site);
  const history = world.history();
  const seen: string[] = [];
  const loss = world.random.between(1, 30);
  const faults = [
    ...FAULTS,
    {
      name: `${loss} % lost`,
      make(some: Lan) {
        some.lose('a', 'b', loss);
        some.lose('b', 'a', loss);
      },
    },
  ];
  for (const fault of faults) {
    fault.make(lan);
    const load = startLoad(world, a, history, world.seed, { name: `host-${seen.length}` });
    await load.reach(50);
    await sleep(1000);
    await load.stop();
    if (load.failed > 0) throw new Broken(`${load.failed} writes failed (${fault.name})`);
    lan.heal('a');
    lan.heal('b');
    const begun = performance.now();
    await settled(a.site, b.site);
    world.tally.cycles += 1;
    world.tally.comparisons += 1;
    seen.push(`${fault.name} ${Math.round(performance.now() - begun)} ms`);
  }
  // A switchover over a link that loses every fifth packet: slower, and nothing is lost.
  lan.lose('b', 'a', 20);
  const back = await demoteOverLossyLink(a.site, b.site);
  await b.site.promote();
  lan.heal('a');
  await rejoin(a.site, b.site, 'back');
  await checkBoth(world, b.site, a.site, history);
  return `equal again after: ${seen.join(', ')}; switchover over a lossy link, ${back} times taken back`;
}

const DEMOTIONS_MAX = 5;

/**
 * A demotion waits a bounded time for its secondary. If the link was slower, the operator reverts it. Returns how often that
 * happened.
 */
async function demoteOverLossyLink(primary: Site, standby: Site): Promise<number> {
  for (let back = 0; back < DEMOTIONS_MAX; back++) {
    await primary.must('POST', 'sys/replication/dr/primary/demote', {});
    if ((await standby.drStatus()).primary_sealed === true) return back;
    await primary.promote();
    await rejoin(standby, primary, `lossy-${back}`);
  }
  throw new Error(`the secondary was behind after ${DEMOTIONS_MAX} demotions`);
}

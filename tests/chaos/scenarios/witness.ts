/** C19: every case of automatic failover, one after the other on one pair. Clients call all nodes of both sites all the time. */
import { needPrograms } from '../../../tools/need.ts';
import { checkEqual, checkNothingLost } from '../check.ts';
import { runInside } from '../inside.ts';
import type { Scenario } from '../scenario.ts';
import { wireTo } from '../wire.ts';
import { CASES, SETTINGS } from '../witness/cases.ts';
import { Episode } from '../witness/episode.ts';
import { lostOf } from '../witness/judge.ts';
import { Pair, preparePair } from '../witness/pair.ts';
import type { RaftSite } from '../witness/raft-site.ts';
import { ANSWER_MS_MAX, type Entrance } from '../witness/traffic.ts';
import type { World } from '../world.ts';

export const witnessScenario: Scenario = casesOn('witness', 1);

export const witnessRaftScenario: Scenario = {
  ...casesOn('witness-raft', 3),
  onRequest: 'it repeats "witness" with six nodes',
};

function casesOn(name: string, nodes: number): Scenario {
  return {
    name,
    covers: 'C1 C2 C3 C19',
    about: `network namespaces: automatic failover between two ${nodes}-node sites with an etcd witness (root)`,
    rounds: 1,
    cases: CASES.map((one) => one.name),
    run(world, rounds, cases) {
      needPrograms('strace');
      return runInside(world, name, preparePair(nodes), Array.from({ length: rounds }, () => cases).flat());
    },
    inside: async (world, lan, names) => story(world, await Pair.start(world, lan, nodes), names),
  };
}

async function story(world: World, pair: Pair, names: readonly string[]): Promise<string> {
  const entrances = () => [pair.primary, pair.secondary].map(entranceOf);
  const stage = { world, pair, history: world.history(), entrances };
  for (const script of names.flatMap((name) => CASES.filter((one) => one.name === name))) {
    const settings = { ...SETTINGS, ...script.settings };
    await pair.arm(settings);
    const evidence = await Episode.run(stage, settings, script);
    const primary = pair.primary.name === evidence.a ? 'A' : 'B';
    world.say(
      `${script.name}: ${primary} serves; ${evidence.requests.length} requests, ${lostOf(evidence).length} writes stranded`,
    );
  }
  // Each run has put back what it lost, and no later one may lose it again.
  await checkNothingLost(world, await pair.primary.active(), stage.history);
  await checkEqual(world, await pair.primary.active(), await pair.secondary.active());
  return [...new Set(names)].join(', ');
}

function entranceOf({ name, nodes }: RaftSite): Entrance {
  const wires = nodes.map(({ node }) => wireTo(node, ANSWER_MS_MAX));
  return { wires, token: nodes[0]?.rootToken ?? '', siteOf: () => name };
}

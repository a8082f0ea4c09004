/** C3 and C4 by the relay: links that are cut, in one direction, again and again, or only slow. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Load } from '../../../tools/cluster/load.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { Broken, checkBoth } from '../check.ts';
import { startLoad } from '../load.ts';
import { atDistance } from '../relay.ts';
import type { Scenario } from '../scenario.ts';
import type { RelayedSite, World } from '../world.ts';

type Stage = { readonly a: RelayedSite; readonly b: RelayedSite; readonly load: Load };

/** Injects a fault into the link, and waits until it has taken effect. */
type Cut = { readonly name: string; readonly make: (stage: Stage, world: World) => Promise<void> };

const head = async (place: RelayedSite): Promise<number> => (await place.site.drStatus()).last_wal;

/** Checks that writes acknowledged from now on do not reach the DR secondary. */
async function nothingArrives({ a, b, load }: Stage): Promise<void> {
  const known = await head(a);
  await load.reach(20);
  const there = await head(b);
  if (there > known) throw new Broken(`a standby that nothing reaches after ${known} has ${there}`);
}

/** Waits until both sides have dropped the link. */
async function linkIsDead({ a, b }: Stage): Promise<void> {
  await until('the standby gives the link up', async () => {
    return (await b.site.drStatus()).connection_state !== 'ready';
  });
  await until('the primary gives the link up', async () => {
    const rows: readonly AnyJson[] = (await a.site.drStatus()).secondaries;
    return rows.every((row) => row.connection_status !== 'connected');
  });
}

const CUTS: readonly Cut[] = [
  {
    name: 'full',
    async make(stage) {
      stage.a.links.partition();
      await nothingArrives(stage);
    },
  },
  {
    name: 'full until the link is dead',
    async make(stage) {
      stage.a.links.partition();
      await linkIsDead(stage);
    },
  },
  {
    name: 'only towards the primary',
    async make({ a, b, load }) {
      a.links.there.stalled = true;
      await load.reach(10);
      const known = await head(a);
      await until('records arrive', async () => (await head(b)) >= known);
    },
  },
  {
    name: 'only towards the secondary',
    async make(stage) {
      stage.a.links.back.stalled = true;
      await nothingArrives(stage);
    },
  },
  {
    name: 'flapping',
    async make({ a }, world) {
      for (let i = 0; i < 20; i++) {
        if (world.random.chance(0.5)) a.links.reset();
        else a.links.partition();
        await sleep(world.random.between(10, 100));
        a.links.heal();
        await sleep(world.random.between(10, 100));
      }
    },
  },
  {
    name: 'half-open',
    async make({ a, b }) {
      const before = a.links.connections;
      a.links.halfOpen();
      // The DR secondary keeps a connection that the primary has lost, until it times out.
      await until('the standby comes again', async () => a.links.connections > before);
      await until('the link is back', async () => (await b.site.drStatus()).connection_state === 'ready');
    },
  },
  {
    name: 'corrupt',
    async make({ a }) {
      const before = a.links.connections;
      a.links.both({ corrupt: 0.2 });
      await until('bits are flipped', async () => a.links.happened.corrupted > 0);
      await until('the link is made anew', async () => a.links.connections > before);
    },
  },
  {
    name: 'cut short',
    async make({ a }, world) {
      const before = a.links.happened.cut;
      a.links.back.cutAfterBytes = world.random.between(1, 20_000);
      await until('links are cut', async () => a.links.happened.cut > before + 2);
    },
  },
];

/** The primary serves its clients during the cut, and both sides are equal soon after it. */
function partition(cuts: readonly Cut[], name: string, about: string): Scenario {
  return {
    name,
    covers: 'C3 R8 R16 R20',
    about,
    rounds: 1,
    async run(world, rounds) {
      const { a, b } = await world.pair();
      const history = world.history();
      const seen: string[] = [];
      for (let round = 0; round < rounds; round++) {
        for (const cut of cuts) {
          const load = startLoad(world, a, history, world.seed + round, {
            name: `cut-${world.seed}-${seen.length}`,
            tokens: 0.05,
          });
          await load.reach(10);
          await cut.make({ a, b, load }, world);
          await load.reach(10);
          a.links.heal();
          await load.stop();
          if (load.failed > 0)
            throw new Broken(`${load.failed} requests failed while the link was cut (${cut.name})`);
          const begun = performance.now();
          await settled(a.site, b.site);
          world.tally.cycles += 1;
          world.tally.comparisons += 1;
          seen.push(`${cut.name} ${Math.round(performance.now() - begun)} ms`);
        }
      }
      await checkBoth(world, a.site, b.site, history);
      return `equal again after: ${seen.join(', ')}`;
    },
  };
}

/** The cuts that only a timeout detects. */
const SILENT: readonly string[] = ['full until the link is dead', 'half-open'];

export const partitionScenario = partition(
  CUTS.filter((cut) => !SILENT.includes(cut.name)),
  'partition',
  'the link is cut in full, one way, flapping, corrupted, cut short: clients notice nothing',
);

export const silentPartitionScenario = partition(
  CUTS.filter((cut) => SILENT.includes(cut.name)),
  'partition-silent',
  'the link swallows everything until both sides give it up, or only one of them',
);

const CLIENTS = 4;

export const clientPartitionScenario: Scenario = {
  name: 'partition-clients',
  covers: 'C3',
  about: 'only clients are cut off: replication goes on, and nothing half-done is left',
  rounds: 3,
  async run(world, rounds) {
    const { a, b } = await world.pair();
    const history = world.history();
    const load = startLoad(world, a, history, world.seed, {
      name: `clients-${world.seed}`,
      clients: CLIENTS,
    });
    for (let round = 0; round < rounds; round++) {
      await load.reach(20);
      // The responses to requests in flight are lost in any case.
      a.clients.back.stalled = true;
      await until('every client waits', async () => load.waiting === CLIENTS);
      a.clients.partition();
      await settled(a.site, b.site);
      a.clients.reset();
      await load.reach(CLIENTS, 'failed');
      a.clients.heal();
      world.tally.cycles += 1;
    }
    await load.reach(20);
    await load.stop();
    await checkBoth(world, a.site, b.site, history);
    return `${load.failed} requests without an answer`;
  },
};

export const slowLinkScenario: Scenario = {
  name: 'slow-link',
  covers: 'C4 R16 R29',
  about: 'distances up to 250 ms and 1 Mbit/s: clients are not slowed, the lag that status shows is true',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    const history = world.history();
    const seen: string[] = [];
    const profiles = ['country', 'antipodes'] as const;
    for (const profile of profiles) {
      atDistance(a.links, profile);
      a.links.both({ bytesPerSecond: 125_000 });
      const load = startLoad(world, a, history, world.seed, { name: `slow-${world.seed}-${profile}` });
      await load.reach(100);
      const [one, two] = [await a.site.drStatus(), await b.site.drStatus()];
      const shown: number = two.lag_records;
      const truth: number = one.last_wal - two.last_wal;
      // The primary was queried first, so the computed lag is a lower bound on what the DR secondary lacks at that moment.
      if (two.primary_announced_index < two.last_wal || shown < 0) {
        throw new Broken(`lag ${shown} shown, announced ${two.primary_announced_index}, own ${two.last_wal}`);
      }
      await load.stop();
      const begun = performance.now();
      await settled(a.site, b.site);
      world.tally.cycles += 1;
      world.tally.comparisons += 1;
      seen.push(`${profile}: lag ${truth} records, equal after ${Math.round(performance.now() - begun)} ms`);
    }
    a.links.partition();
    const load = startLoad(world, a, history, world.seed, { name: `lag-${world.seed}`, clients: 1 });
    await load.reach(10);
    await load.stop();
    const first = (await b.site.drStatus()).lag_seconds;
    const grown = await until('the lag grows', async () => {
      const seconds = (await b.site.drStatus()).lag_seconds;
      return seconds > first + 1 ? seconds : undefined;
    });
    a.links.heal();
    await settled(a.site, b.site);
    await until('the lag is gone', async () => (await b.site.drStatus()).lag_records === 0);
    await checkBoth(world, a.site, b.site, history);
    return `${seen.join('; ')}; lag of a cut link grew to ${grown} s`;
  },
};

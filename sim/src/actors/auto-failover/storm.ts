/** Random faults of sites, nodes and the witness at once, while the operator changes settings and promotes manually. */
import type { FailoverSettings } from '../../world/failover-book.ts';
import type { Random } from '../../world/random.ts';
import type { FaultKind } from '../../world/scenario.ts';
import type { Leg } from '../../world/witness.ts';
import type { World } from '../../world/world.ts';
import { injectFault } from '../faults.ts';
import { type NodeTroubles, troubleNodes } from '../nodes.ts';
import { promote } from '../operator.ts';
import { nodesOf, someObstacle } from './episodes.ts';
import { configure, enable, isolate, outlastDelay, type Story } from './pair.ts';

const OF_LINKS: readonly FaultKind[] = ['partition', 'one-way', 'reset', 'half-open', 'slow-link', 'pause'];
const OF_MACHINES: readonly FaultKind[] = ['crash', 'power-loss', 'slow-disk', 'disk-full', 'disk-error'];
const OF_NODES: NodeTroubles = { kill: 2, 'stand-still': 2, 'cut-off': 2, apart: 1, 'step-down': 1 };
const STORM_MS = 8000;

export function storm(world: World, random: Random): Promise<void> {
  return stormWith(world, random, random.pick([changeSettings, changeSettings, promoteByHand, troubleHooks]));
}

/** A primary with an old disk needs an operator, so the liveness phase brings the pair together. */
export async function stormWithOldDisk(world: World, random: Random): Promise<void> {
  await enable(world, random);
  await stormWith(world, random, () => injectFault(world, random, 'roll-back'));
  await outlastDelay(world);
  world.witness.calm();
}

async function stormWith(world: World, random: Random, special: Story): Promise<void> {
  world.failovers.begin('faults', 'a storm');
  const troubles: Story[] = [
    ...[troubleSite, troubleSite, troubleWitness, troubleWitness].filter(() => random.chance(0.6)),
    special,
    losePrimary,
  ];
  await Promise.all([
    ...troubles.map((trouble) =>
      world.scheduler.sleep(random.between(0, STORM_MS)).then(() => trouble(world, random)),
    ),
    world.several.length > 0 && troubleNodes(world, random, OF_NODES, random.between(0, STORM_MS)),
  ]);
}

async function troubleSite(world: World, random: Random): Promise<void> {
  await injectFault(
    world,
    random,
    random.pick(world.several.length > 0 ? OF_LINKS : [...OF_LINKS, ...OF_MACHINES]),
  );
  await world.scheduler.sleep(random.between(0, 3000));
  for (const machine of world.machines) if (!machine.up) await machine.boot();
}

async function troubleWitness(world: World, random: Random): Promise<void> {
  const site = random.pick(world.machines);
  const legs: Partial<Leg> = {
    ...random.pick([{}, { site: site.name }, { node: nodesOf(world, site)?.active?.name ?? site.name }]),
    ...(random.chance(0.6) && { verb: 'swap' }),
    way: random.pick(['request', 'reply'] as const),
  };
  world.note('fault', `calls of the witness are obstructed: ${JSON.stringify(legs)}`);
  const end = world.witness.obstruct(legs, someObstacle(world, random));
  await world.scheduler.sleep(random.between(1000, 12_000));
  end();
}

async function troubleHooks(world: World, random: Random): Promise<void> {
  world.receiver.isDown = true;
  await world.scheduler.sleep(random.between(1000, 12_000));
  world.receiver.isDown = false;
}

async function changeSettings(world: World, random: Random): Promise<void> {
  for (let left = 1 + random.below(3); left > 0; left--) {
    const ttlMs = random.pick([2000, 6000]);
    const change = random.pick<Partial<FailoverSettings>>([
      { paused: random.chance(0.6) },
      { mode: random.pick(['on', 'observe', 'off'] as const) },
      { maxLossMs: random.pick([0, 1000, 5000]) },
      { ttlMs, delayMs: ttlMs + 1000 },
    ]);
    await configure(world, change);
    await world.scheduler.sleep(random.between(0, 3000));
  }
}

async function promoteByHand(world: World): Promise<void> {
  await promote(world, world.failovers.secondary);
}

/** The storm may end at any step of the failover. */
async function losePrimary(world: World, random: Random): Promise<void> {
  const { failovers } = world;
  if (random.chance(0.7)) isolate(world, failovers.primary);
  else failovers.primary.crash(true);
  if (random.chance(0.6)) await outlastDelay(world);
  else await world.scheduler.sleep(Math.max(...failovers.possible('delayMs')) - random.between(0, 1200));
}

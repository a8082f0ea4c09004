/** Faults and maintenance of an armed pair, one episode at a time. The kind of each episode tells the checkers what must hold. */
import { assert } from '@holdfast/core/base/assert';
import { Fault } from '@holdfast/core/base/refusal';
import { succeeded } from '../../world/api.ts';
import type { Episode, FailoverSettings } from '../../world/failover-book.ts';
import type { Machine } from '../../world/machine.ts';
import type { Random } from '../../world/random.ts';
import type { Node, SeveralNodes } from '../../world/several-nodes.ts';
import { LOST, type Obstacle } from '../../world/witness.ts';
import type { World } from '../../world/world.ts';
import { retryOperation } from '../dr-operations.ts';
import { until } from '../operator.ts';
import { cut } from '../story.ts';
import {
  acknowledges,
  configure,
  enable,
  isolate,
  outlastDelay,
  recover,
  reunite,
  type Story,
  statusOf,
} from './pair.ts';

type Strike = (world: World, random: Random) => unknown;

/** Longer than `delay`, and longer than a witness call, the lease and a request's wait take to time out in sequence. */
const ONE_LOSS_MS = 13_000;

const ONE_LOSS: Readonly<Record<string, Strike>> = {
  'the loss of the link': (world) => cut(world, world.failovers.primary, world.failovers.secondary, false),
  'the loss of the witness': (world, random) => world.witness.obstruct({}, someObstacle(world, random)),
  'the loss of the secondary': ({ failovers }, random) => failovers.secondary.crash(random.chance(0.5)),
  'a one-way cut': ({ network }, random) =>
    random.chance(0.5) ? network.setUp('a', 'b', false) : network.setUp('b', 'a', false),
  'a pause of the secondary': (world) => freeze(world, world.failovers.secondary),
  'a cut between one site and the witness': ({ witness }, random) =>
    witness.obstruct({ site: random.pick(['a', 'b']) }),
  'the loss of the record': ({ witness }) => witness.wipe(),
  'the isolation of a secondary': (world) => isolate(world, world.machines[2] ?? world.failovers.secondary),
};

const SITE_LOSS: Readonly<Record<string, Strike>> = {
  'the isolation of the primary': (world) => isolate(world, world.failovers.primary),
  'the death of the primary': ({ failovers }, random) => failovers.primary.crash(random.chance(0.5)),
  'a pause of the primary': (world) => freeze(world, world.failovers.primary),
};

const ELECTIONS: readonly ((cluster: SeveralNodes, active: Node) => unknown)[] = [
  (cluster, { name }) => cluster.kill(name),
  (_, { process }) => process.pause(),
  ({ database }, { name }) => database.cut.add(name),
  (cluster) => cluster.stepDown(),
];

const MAINTENANCE: Readonly<Record<string, Strike>> = {
  async 'an election or a restart'(world, random) {
    const cluster = nodesOf(world, world.failovers.primary);
    await (cluster
      ? random.pick(ELECTIONS)(cluster, activeOf(cluster))
      : restart(world, world.failovers.primary));
  },
  async "an operator's seal"(world, random) {
    const { primary } = world.failovers;
    if (random.chance(0.3)) world.witness.obstruct({ site: primary.name });
    await (nodesOf(world, primary)?.sealAll() ?? world.command('seal', primary, 'sys/seal'));
  },
  async 'a switchover'(world, random) {
    if (random.chance(0.3)) world.witness.obstruct({});
    await retryOperation(world, 'switchover', world.failovers.secondary, world.failovers.primary);
  },
  async 'a rolling restart'(world) {
    for (const site of [world.failovers.secondary, world.failovers.primary]) await restart(world, site);
  },
};

export const ONE_LOSSES: readonly Story[] = storiesOf('one-loss', ONE_LOSS, ({ scheduler }) =>
  scheduler.sleep(ONE_LOSS_MS),
);
export const MAINTENANCES: readonly Story[] = storiesOf('maintenance', MAINTENANCE, outlastDelay);
export const SITE_LOSSES: readonly Story[] = storiesOf('site-loss', SITE_LOSS, awaitTakeover);

/** Stories in which the primary is lost while automatic failover is not armed. */
export const UNARMED_LOSSES: readonly Story[] = [
  ...([{ mode: 'observe' }, { paused: true }, { mode: 'off' }] as const).map(
    (settings): Story =>
      (world) =>
        loseUnarmed(world, settings),
  ),
  async (world) => {
    world.failovers.begin('site-loss', 'the first of two losses');
    world.failovers.primary.crash(true);
    await awaitTakeover(world);
    await reunite(world);
    await loseUnarmed(world);
  },
];

/** Returns a story that runs one story of each list, chosen by the seed, with a recovery after each. */
export function inTurn(...lists: readonly (readonly Story[])[]): Story {
  return async (world, random) => {
    await enable(world, random);
    for (const [round, stories] of lists.entries()) {
      await world.scheduler.sleep(random.between(0, 1500));
      await stories[(world.scenario.seed - 1 + round) % stories.length]?.(world, random);
      await recover(world);
    }
  };
}

/** The shortest lease allows the shortest `delay`. */
export async function everyElection(world: World, random: Random): Promise<void> {
  await enable(world, random, { ttlMs: 2000 });
  const [cluster] = world.several;
  assert(cluster !== undefined, 'the primary has several nodes');
  for (const elect of ELECTIONS) {
    await world.scheduler.sleep(random.between(0, 1000));
    world.failovers.begin('maintenance', 'an election');
    await elect(cluster, activeOf(cluster));
    await outlastDelay(world);
    await recover(world);
  }
}

/** Picks a fault for a call: a hang, an error, a slow response, or a response after the caller has timed out. */
export function someObstacle({ scheduler }: World, random: Random): Obstacle {
  return random.pick([
    LOST,
    () => Promise.reject(new Fault('connection reset')),
    () => scheduler.sleep(random.between(0, 2500)),
    () => scheduler.sleep(random.between(3000, 9000)),
  ]);
}

export function nodesOf(world: World, site: Machine): SeveralNodes | undefined {
  return world.several.find((cluster) => cluster === site);
}

function storiesOf(
  kind: Episode['kind'],
  strikes: Readonly<Record<string, Strike>>,
  wait: (world: World) => Promise<unknown>,
): readonly Story[] {
  return Object.entries(strikes).map(([what, strike]) => async (world, random) => {
    world.failovers.begin(kind, what);
    await strike(world, random);
    await wait(world);
  });
}

/** R53 bounds this wait. */
async function awaitTakeover(world: World): Promise<void> {
  const { failovers } = world;
  const { secondary } = failovers;
  await outlastDelay(world);
  while (!(await acknowledges(world, secondary))) await world.scheduler.sleep(200);
  failovers.begin('faults', 'clients write again');
  const epoch = failovers.promotions.at(-1)?.fact.record.epoch.counter;
  if ((await statusOf(secondary)).last_failover?.epoch !== epoch)
    world.violate('R53', `${secondary.name} does not report its failover to epoch ${epoch}`);
  await world.scheduler.sleep(1000);
}

async function loseUnarmed(world: World, settings?: Partial<FailoverSettings>): Promise<void> {
  const { primary, secondary } = world.failovers;
  if (settings && !succeeded(await configure(world, settings)))
    throw new Error('a healthy pair refuses its settings');
  // Long enough to arm.
  await world.scheduler.sleep(5000);
  world.failovers.begin('faults', 'the loss of an unarmed primary');
  isolate(world, primary);
  await outlastDelay(world);
  if (settings?.mode === 'observe' && !(await statusOf(secondary)).observations?.[0]?.would_fail_over)
    world.violate('R53', `${secondary.name} has not recorded that it would have taken over`);
}

function activeOf({ active }: SeveralNodes): Node {
  assert(active !== undefined, 'an armed primary has an active node');
  return active;
}

function freeze(world: World, site: Machine): void {
  for (const { process } of nodesOf(world, site)?.nodes.values() ?? [site]) process?.pause();
}

/** Restarts the site's nodes one at a time. */
async function restart(world: World, site: Machine): Promise<void> {
  const cluster = nodesOf(world, site);
  if (cluster === undefined) {
    site.crash(false);
    return site.boot();
  }
  for (const name of cluster.names) {
    cluster.kill(name);
    await world.scheduler.sleep(500);
    cluster.startNode(name);
    await until(world, 10_000, () => cluster.nodes.get(name)?.isOpen === true && cluster.serving);
    await world.scheduler.sleep(500);
  }
}

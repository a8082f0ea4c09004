/** Stories of a Raft cluster that runs only the storage layer. */
import type { BareNodes } from '../../world/raft/bare-nodes.ts';
import type { Random } from '../../world/random.ts';
import type { World } from '../../world/world.ts';
import { type NodeTroubles, troubleNodes } from '../nodes.ts';
import { until } from '../operator.ts';
import { LedgerClients } from './clients.ts';
import { flipBits, loseDisk, losePower, losePowerAtStep, replaceNode } from './members.ts';
import { type OperationKind, operate, type Stage, scrub } from './operations.ts';

const VICTIMS = ['active', 'standby', 'all'] as const;
/** The distance between the steps of an operation at which one world crashes. */
const STRIDES = { swap: 8, repair: 2, large: 4 } as const;
const WAIT_MS_MAX = 30_000;
const SCRUB_MS = 3000;

export type Crashed = keyof typeof STRIDES;

/** Returns how many consecutive seeds it takes to try every step with every victim. */
export function crashWorldsOf(kind: Crashed): number {
  return VICTIMS.length * STRIDES[kind];
}

/** Injects a random half of `troubles`, while clients and operations run. */
export async function troubleLedgers(world: World, random: Random, troubles: NodeTroubles): Promise<void> {
  const stage = stageOf(world, random);
  const chosen = Object.fromEntries(Object.entries(troubles).filter(() => random.chance(0.5)));
  void runOperations(stage);
  void runScrubs(stage);
  if (random.chance(0.3)) stage.cluster.sealed.add(random.pick(stage.cluster.names));
  await Promise.all([1, 2].map(() => troubleNodes(world, random, chosen, 8000)));
  stage.cluster.sealed.clear();
}

export async function crashAtSteps(world: World, random: Random, kind: Crashed): Promise<void> {
  const stage = stageOf(world, random);
  const { cluster } = stage;
  const { seed } = world.scenario;
  const victim = VICTIMS[seed % VICTIMS.length] ?? 'all';
  for (let step = Math.floor(seed / VICTIMS.length) % STRIDES[kind]; ; step += STRIDES[kind]) {
    const [active, standby] = await settled(stage);
    const names = { active: [active], standby: [standby], all: cluster.names }[victim];
    const hasCrashed = losePowerAtStep(world, cluster, names, step, random);
    await operate(stage, kind);
    // The standby nodes have steps of their own after the response.
    if (kind !== 'large') await settled(stage);
    if (!hasCrashed()) return;
  }
}

/** One node is cut off and then down, and another is paused, while the log outgrows its limit and an operator removes nodes. */
export async function fallBehind(world: World, random: Random): Promise<void> {
  const stage = stageOf(world, random);
  const { cluster } = stage;
  const [active, paused, down] = await settled(stage);
  cluster.raft.cut.add(down);
  await world.scheduler.sleep(5000);
  await replaceNode(world, cluster, paused, 0);
  cluster.kill(down);
  cluster.raft.join(down);
  cluster.nodes.get(paused)?.process.pause();
  void operate(stage, 'swap');
  await world.scheduler.sleep(4500);
  cluster.nodes.get(paused)?.process.resume();
  await world.scheduler.sleep(1500);
  await replaceNode(world, cluster, paused, 0);
  cluster.sealed.add(down);
  cluster.startNode(down);
  await settled(stage);
  // The slow disk prolongs the copy.
  Object.assign(cluster.raft.diskOf(active).knobs, { slowChance: 1, slowMs: 40 });
  await replaceNode(world, cluster, active, 1000);
  await settled(stage);
  await operate(stage, 'purge');
}

/** The active node's disk fills up, and it loses etcd, each between an append and its acknowledgement. Then etcd's members lag. */
export async function interruptAppends(world: World, random: Random): Promise<void> {
  const stage = stageOf(world, random);
  const { raft } = stage.cluster;
  for (const fault of ['full', 'cut', 'fenced'] as const) {
    const [active] = await settled(stage);
    const watch = {
      appended() {
        raft.watches.delete(watch);
        if (fault === 'full') raft.diskOf(active).knobs.full = true;
        else raft.cut.add(active);
      },
    };
    if (fault === 'fenced') raft.cut.add(active);
    else raft.watches.add(watch);
    void stage.clients.write(stage.cluster.active, 'shared/a');
    await world.scheduler.sleep(fault === 'full' ? 500 : 5000);
    raft.calm();
  }
  for (let round = 0; round < 3; round++) await raft.lag(1000);
}

/** A node that needs a copy reaches only a source with flipped bits. With an even seed, that source is reindexed first. */
export async function spreadDamage(world: World, random: Random): Promise<void> {
  const stage = stageOf(world, random);
  const { cluster, clients } = stage;
  const [active, standby, behind] = await settled(stage);
  cluster.kill(behind);
  await world.scheduler.sleep(4000);
  await flipBits(world, cluster, active, ['entry', 'entry', 'entry'], random);
  if (world.scenario.seed % 2 === 0)
    await clients.call(cluster.active, 'reindex', (ledger) => ledger.reindex(() => undefined));
  cluster.raft.apart.add(`${behind} ${standby}`);
  cluster.startNode(behind);
  await world.scheduler.sleep(3000);
  void runScrubs(stage);
}

/** Ends the safety phase with the worst case: all nodes lose power, and one loses its disk. */
export function loseAll(world: World): void {
  const random = world.random('last-fault');
  for (const cluster of world.several) {
    if (random.chance(0.5)) continue;
    losePower(world, cluster, cluster.names);
    loseDisk(world, cluster, random.pick(cluster.names));
  }
}

function stageOf(world: World, random: Random): Stage {
  // The scenario of these stories says `ledgersOnly`.
  const cluster = world.machine('a') as BareNodes;
  const clients = new LedgerClients(world, cluster);
  for (let i = 0; i < world.scenario.clients; i++) void clients.run(i);
  return { world, cluster, clients, random };
}

/** Waits until all nodes vote and have what the log has now. Returns the active node, then the others. */
async function settled({ world, cluster, random }: Stage): Promise<readonly [string, string, string]> {
  const { raft, names } = cluster;
  await world.scheduler.sleep(1);
  const { last } = raft.log;
  const isThere = (name: string) => {
    const status = raft.members.get(name)?.replica.status();
    return status?.state === 'complete' && status.applied >= last && raft.voters.includes(name);
  };
  const writers = () => [...cluster.nodes.values()].filter((node) => cluster.termOf(node)?.writes);
  if (!(await until(world, WAIT_MS_MAX, () => writers().length === 1 && names.every(isThere))))
    world.violate('R48', `the members do not reach commit ${last} with one writer`);
  const active = cluster.active?.name ?? '';
  const [one = '', other = ''] = random.shuffled(names.filter((name) => name !== active));
  return [active, one, other];
}

async function runOperations(stage: Stage): Promise<void> {
  const { world, cluster, random } = stage;
  const kinds: readonly OperationKind[] = ['swap', 'repair', 'truncate', 'truncate', 'purge'];
  for (; world.busy; await world.scheduler.sleep(random.exponential(1500))) {
    const kind = cluster.termOf(cluster.active)?.ledger.repairing() ? 'repair' : random.pick(kinds);
    const done = operate(stage, kind);
    if (kind !== 'purge') await done;
  }
}

async function runScrubs(stage: Stage): Promise<void> {
  for (; ; await stage.world.scheduler.sleep(SCRUB_MS))
    if ([...stage.cluster.raft.disks.values()].some(({ damage }) => damage)) scrub(stage);
}

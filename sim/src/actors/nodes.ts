/** Faults of multi-node clusters: of a node, of its network links, and of the underlying database. */
import { KV_MOUNTS } from '../world/image.ts';
import type { Random } from '../world/random.ts';
import type { SeveralNodes } from '../world/several-nodes.ts';
import type { World } from '../world/world.ts';
import { flipBits, loseDisk, losePower, replaceNode } from './raft/members.ts';

/** The faults to inject, each with its weight. */
export type NodeTroubles = Readonly<Partial<Record<keyof typeof TROUBLES, number>>>;

type Trouble = (cluster: SeveralNodes, random: Random, world: World) => Promise<void>;

const someNode = ({ active, nodes, names }: SeveralNodes, random: Random): string =>
  active !== undefined && random.chance(0.7) ? active.name : random.pick([...nodes.keys(), ...names]);

const TROUBLES = {
  async kill(cluster, random, world) {
    const name = someNode(cluster, random);
    world.note('fault', `${name} is killed`);
    cluster.kill(name);
    await world.scheduler.sleep(random.between(50, 4000));
    if (cluster.up) cluster.startNode(name);
  },
  async 'stand-still'(cluster, random, world) {
    const process = cluster.nodes.get(someNode(cluster, random))?.process;
    if (process === undefined || process.paused) return;
    world.note('fault', `${process.name} stands still`);
    process.pause();
    await world.scheduler.sleep(random.pick([300, 1600, 6000]) * random.between(0.5, 1.5));
    process.resume();
  },
  async 'cut-off'(cluster, random, world) {
    const { database } = cluster;
    const name = someNode(cluster, random);
    world.note('fault', `${name} does not reach the database`);
    database.cut.add(name);
    await world.scheduler.sleep(random.pick([300, 1600, 6000]) * random.between(0.5, 1.5));
    database.join(name);
  },
  async apart({ database: { apart }, names }, random, world) {
    const pair = random.shuffled(names).slice(0, 2).join(' ');
    apart.add(pair);
    await world.scheduler.sleep(random.between(300, 6000));
    apart.delete(pair);
  },
  async reset(cluster, random) {
    cluster.database.reset(someNode(cluster, random));
  },
  'step-down': (cluster) => cluster.stepDown(),
  async restart({ database }, random) {
    if (database.up) await database.restart(random.pick([100, 1000, 4000]) * random.between(0.5, 1.5));
  },
  async 'read-only'({ database }, random, world) {
    database.readOnly = true;
    await world.scheduler.sleep(random.between(200, 6000));
    database.readOnly = false;
  },
  async slow({ database }, random, world) {
    database.latencyMs = random.between(5, 300);
    await world.scheduler.sleep(random.between(500, 5000));
    database.latencyMs = 0.3;
  },
  /** The database's clock is set back, so leases end late. */
  async 'late-clock'({ database }, random) {
    database.clockMs -= random.between(0, 1000);
  },
  /** A replica with all commits takes over. */
  async 'fail-over'({ database }, random) {
    if (database.kind === 'postgresql' && database.up) await database.failOver(0, random.between(500, 5000));
  },
  /** The replica that takes over lacks some commits. It does so before or after the lease ends. */
  async 'lossy-fail-over'(cluster, random, world) {
    if (cluster.database.kind !== 'postgresql' || !cluster.database.up) return;
    const order = world.recordCommand('lossy-fail-over', cluster);
    order.reply = { kind: 'lost' };
    order.ended = world.now;
    world.rolledBack.add(cluster.name);
    for (const { vault, headsAtFailover } of cluster.nodes.values())
      if (vault !== undefined) headsAtFailover.push(vault.core.barrier.ledger.head());
    const lost = await cluster.database.failOver(
      1 + random.below(20),
      random.pick([300, 3000]) * random.between(0.5, 1.5),
    );
    world.note(cluster.name, `the database lacks ${lost} commits`);
  },
  async election({ database }, random) {
    if (database.kind === 'etcd') await database.elect(random.between(400, 900));
  },
  async 'no-quorum'({ database }, random) {
    if (database.kind === 'etcd') await database.elect(random.between(2000, 8000));
  },
  async 'lagging-member'({ database }, random) {
    if (database.kind === 'etcd')
      await database.lag(random.pick([300, 1600, 6000]) * random.between(0.5, 1.5));
  },
  async compaction({ database }) {
    if (database.kind === 'etcd') database.compact();
  },
  /** This and the following need Raft storage. */
  async isolated(cluster, random, world) {
    const { raft, names } = cluster;
    const name = someNode(cluster, random);
    world.note('fault', `${name} reaches no other node`);
    raft.cut.add(name);
    for (const other of names) raft.apart.add(`${name} ${other}`);
    await world.scheduler.sleep(random.pick([300, 1600, 6000]) * random.between(0.5, 1.5));
    for (const other of names) raft.apart.delete(`${name} ${other}`);
    raft.join(name);
  },
  async 'node-power-loss'(cluster, random, world) {
    const name = someNode(cluster, random);
    losePower(world, cluster, [name]);
    await startLater(cluster, name, random);
  },
  async 'site-power-loss'(cluster, random, world) {
    losePower(world, cluster, cluster.names);
    if (random.chance(0.3)) loseDisk(world, cluster, random.pick(cluster.names));
    await Promise.all(cluster.names.map((name) => startLater(cluster, name, random)));
  },
  async 'lost-disk'(cluster, random, world) {
    const name = someNode(cluster, random);
    loseDisk(world, cluster, name);
    await startLater(cluster, name, random);
  },
  async 'full-disk'(cluster, random, world) {
    const name = someNode(cluster, random);
    const { knobs } = cluster.raft.diskOf(name);
    world.note('fault', `the disk of ${name} is full`);
    knobs.full = true;
    await world.scheduler.sleep(random.between(200, 5000));
    knobs.full = false;
  },
  async 'slow-syncs'(cluster, random, world) {
    const { knobs } = cluster.raft.diskOf(someNode(cluster, random));
    Object.assign(knobs, { slowChance: random.between(0.2, 1), slowMs: random.pick([50, 600]) });
    await world.scheduler.sleep(random.between(500, 5000));
    knobs.slowChance = 0;
  },
  async 'flipped-bits'(cluster, random, world) {
    const kinds = random.shuffled(['entry', 'index', 'wal'] as const).slice(random.below(3));
    await flipBits(world, cluster, someNode(cluster, random), kinds, random);
  },
  replaced: (cluster, random, world) =>
    replaceNode(world, cluster, random.pick(cluster.names), random.between(0, 2000)),
} satisfies Readonly<Record<string, Trouble>>;

async function startLater(cluster: SeveralNodes, name: string, random: Random): Promise<void> {
  await cluster.options.scheduler.sleep(random.between(50, 2500));
  cluster.startNode(name);
}

/** Injects overlapping faults into the world's clusters for `ms`. */
export async function troubleNodes(
  world: World,
  random: Random,
  weights: NodeTroubles,
  ms: number,
): Promise<void> {
  const end = world.now + ms;
  const clusters = world.several;
  const kinds = Object.entries(weights) as [keyof typeof TROUBLES, number][];
  const total = kinds.reduce((sum, [, weight]) => sum + weight, 0);
  const underway: Promise<void>[] = [];
  while (world.now < end) {
    await world.scheduler.sleep(random.exponential(1500));
    let at = random.float() * total;
    const [kind] =
      kinds.find(([, weight]) => {
        at -= weight;
        return at <= 0;
      }) ?? [];
    if (kind === undefined) continue;
    const cluster = random.pick(clusters);
    world.count(kind);
    world.note('fault', `${kind} ${cluster.name}`);
    underway.push((TROUBLES[kind] as Trouble)(cluster, random, world));
  }
  await Promise.all(underway);
}

/** A client that reads one secret and writes it back with check-and-set. */
export async function runRegister(world: World, number: number): Promise<void> {
  const random = world.random(`register/${number}`);
  const path = `${KV_MOUNTS.two}/data/register`;
  let version = 0;
  for (let written = 0; world.busy; written++) {
    await world.scheduler.sleep(random.exponential(world.scenario.thinkMs));
    const cluster = world.machines.find((machine) => machine.vault?.core.nodeState() === 'active');
    if (!world.busy || cluster === undefined) continue;
    const token = cluster.rootTokens[0];
    const value = random.chance(0.5) ? `${number}-${written}` : undefined;
    const cas = random.chance(0.7) ? version : undefined;
    const body =
      value === undefined ? {} : { data: { value }, ...(cas !== undefined && { options: { cas } }) };
    let id = '';
    const reply = await cluster.call(value === undefined ? 'read' : 'update', path, {
      token,
      body,
      asked: (request) => {
        id = request.id;
        world.register.set(id, { invoked: world.now, value, cas });
      },
    });
    if (reply.kind === 'refused' || (reply.kind === 'answered' && reply.status === 400)) {
      world.register.delete(id);
    }
    if (reply.kind !== 'answered') continue;
    const data = reply.body['data'] as { version?: number; metadata?: { version: number } } | undefined;
    version = data?.metadata?.version ?? data?.version ?? version;
  }
}

/** A client that reads its secret many times after each write. Under write load standby nodes check no commit versions. */
export async function runReader(world: World, number: number): Promise<void> {
  const random = world.random(`reader/${number}`);
  let round = 0;
  for (let step = 0; world.busy; step++) {
    await world.scheduler.sleep(random.exponential(world.scenario.thinkMs));
    const cluster = world.machines.find((machine) => machine.vault?.core.nodeState() === 'active');
    if (!world.busy || cluster === undefined) continue;
    const subject = `r${number}/k${round}`;
    const call = { path: `${KV_MOUNTS.one}/${subject}`, token: cluster.rootTokens[0], subject };
    if (!random.chance(0.1)) {
      await world.operations.call('read', cluster, { ...call, operation: 'read' });
      continue;
    }
    const value = `${number}-${step}`;
    const put = await world.operations.call('put', cluster, {
      ...call,
      operation: 'update',
      body: { value },
      value,
    });
    // A key whose last write is in doubt is not used again.
    if (put.outcome === 'unknown') round += 1;
  }
}

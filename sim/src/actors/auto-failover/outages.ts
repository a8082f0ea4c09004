/** A compound outage of two Raft sites: two to four lasting faults, seconds apart. R56 checks what follows. */
import { fitNodes, SYNCHRONOUS_SECRET } from '../../checkers/outage-oracle.ts';
import { OUTAGES } from '../../checkers/r56-whoever-may-serve-does.ts';
import type { Random } from '../../world/random.ts';
import type { SeveralNodes } from '../../world/several-nodes.ts';
import { LOST, REFUSED, RESTORE_MS } from '../../world/witness.ts';
import type { World } from '../../world/world.ts';
import { cut, two } from '../story.ts';
import { startFleet } from './fleet.ts';
import { acknowledges, cutLinks, enable, recover } from './pair.ts';

type Target = {
  readonly world: World;
  readonly random: Random;
  readonly site: SeveralNodes;
  /** The node to fail, usually the active one. */
  readonly node: string;
  readonly restoreWitness: () => void;
};

const TTL_MS = 4000;
const DELAY_MS = 8000;
const WRITE_MS = 600;
/** From the last fault until the load balancer has removed the paused nodes. A write that waits at one says nothing of its site. */
const HEALTH_CHECK_MS = 20_000;
/** In one of this many worlds, a failed audit device hangs. */
const HANG_EVERY = 3;
/** A round trip of 100 ms. A lost packet delays its frame and all behind it, and TCP then carries about this much. */
const DISTANT_LINK = { latencyMs: 50, jitterMs: 150, bytesPerSecond: 170_000 };

/** A fault has stopped changing when its result resolves. */
const FAULTS: Readonly<Record<string, (target: Target) => unknown>> = {
  'a node dies': ({ site, node }) => site.kill(node),
  'a node is paused': ({ site, node }) => site.nodes.get(node)?.process.pause(),
  'the power fails': ({ site }) => site.crash(true),
  async 'the power fails and returns'({ world, random, site }) {
    site.crash(true);
    await world.scheduler.sleep(random.between(500, 4000));
    void site.boot();
  },
  'one disk fills up': ({ site, node }) => Object.assign(site.raft.diskOf(node).knobs, { full: true }),
  'one disk fails': ({ site, node }) => Object.assign(site.raft.diskOf(node).knobs, { failChance: 1 }),
  'all disks fill up'({ site }) {
    for (const { knobs } of site.raft.disks.values()) knobs.full = true;
  },
  'one audit device fails': ({ site, node }) => site.auditFailsOn.add(node),
  'all audit devices fail'({ site }) {
    for (const name of site.names) site.auditFailsOn.add(name);
  },
  'the key service fails, and a node restarts'({ site, node }) {
    site.staysSealed = true;
    if (!site.nodes.has(node)) return;
    site.kill(node);
    site.startNode(node);
  },
  'the link is cut': ({ world, site }) => cutLinks(world, site),
  'the link is cut outbound': ({ world, site: { name } }) =>
    world.network.setUp(name, name === 'a' ? 'b' : 'a', false),
  'the witness is down': ({ world, random }) => world.witness.obstruct({}, random.pick([LOST, REFUSED])),
  'a site loses the witness': ({ world, random, site }) =>
    world.witness.obstruct({ site: site.name, way: random.pick(['request', 'reply'] as const) }),
  'a node loses the witness': ({ world, node }) => world.witness.obstruct({ node }),
  async 'the witness is restored'({ world: { witness, scheduler, failovers, several }, restoreWitness }) {
    const reconnect = witness.obstruct({}, REFUSED);
    await scheduler.sleep(RESTORE_MS);
    reconnect();
    // A failover that only the witness and a lost primary knew of is forgotten: see "Rollbacks" in docs/auto-failover.md.
    const corrects = (site: SeveralNodes) =>
      site === failovers.primary &&
      fitNodes(site).some((node) => node.isActive && witness.isReachable(site.name, node.name));
    if (failovers.promotions.length === 0 || several.some(corrects)) restoreWitness();
  },
};

/** Faults of a route between distant sites, beside the others. A route that flaps ends up or down. */
const DISTANT_FAULTS: typeof FAULTS = {
  ...FAULTS,
  'the link flaps': ({ world, random }) => flap(world, random, (isUp) => cut(world, ...two(world), isUp)),
  'the route to the witness flaps'({ world, random, site }) {
    let reconnect = () => {};
    return flap(world, random, (isUp) => {
      if (isUp) reconnect();
      else reconnect = world.witness.obstruct({ site: site.name });
    });
  },
};

/** A compound outage between distant sites, with a renewing fleet, synchronous writes, and usually the default `max_loss`. */
export async function distantOutage(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const maxLossMs = random.pick([0, 10_000, 10_000]);
  await enable(world, random, { ttlMs: TTL_MS, delayMs: DELAY_MS, maxLossMs });
  const token = a.rootTokens[0];
  await a.call('update', 'sys/mounts/strict', {
    token,
    body: { type: 'kv', config: { durability: 'remote:1' } },
  });
  const lookUpFleet = await startFleet(world);
  for (const link of [world.network.link(a.name, b.name), world.network.link(b.name, a.name)])
    Object.assign(link, DISTANT_LINK);
  const writeSynchronously = async () => {
    for (
      ;
      ['maintenance', 'outage', 'aftermath'].includes(world.failovers.episode?.kind ?? '');
      await world.scheduler.sleep(3 * WRITE_MS)
    )
      void world.failovers.primary.call('update', `strict/${SYNCHRONOUS_SECRET}`, {
        token,
        body: { at: world.now },
      });
  };
  if (random.chance(0.5)) void writeSynchronously();
  await outage(world, random, maxLossMs, DISTANT_FAULTS);
  await lookUpFleet();
}

export async function compoundOutage(world: World, random: Random): Promise<void> {
  const maxLossMs = random.pick([0, 3000, 300_000]);
  await enable(world, random, { ttlMs: TTL_MS, delayMs: DELAY_MS, maxLossMs });
  await outage(world, random, maxLossMs, FAULTS);
}

async function flap(world: World, random: Random, set: (isUp: boolean) => void): Promise<void> {
  for (let changes = 3 + random.below(4), isUp = false; changes > 0; changes--, isUp = !isUp) {
    set(isUp);
    if (changes > 1) await world.scheduler.sleep(random.between(500, 6000));
  }
}

async function outage(world: World, random: Random, maxLossMs: number, among: typeof FAULTS): Promise<void> {
  const { failovers, scheduler } = world;
  failovers.begin('outage', OUTAGES.all);
  const hangs = world.scenario.seed % HANG_EVERY === 1;
  if (hangs) for (const site of world.several) site.auditHang = Promise.withResolvers();
  const isBusy = random.chance(0.5);
  const writing = isBusy && writeUntilServed(world);
  const faults = await strike(world, random, among);
  failovers.begin(
    'aftermath',
    `${faults.join('; ')} (${isBusy ? 'busy' : 'idle'}, max_loss ${maxLossMs} ms${hangs ? ', failed audit devices hang' : ''})`,
  );
  await scheduler.sleep(TTL_MS);
  await (writing || writeUntilServed(world));
  // A store that has failed a sync needs a restart.
  for (const site of world.several)
    for (const [name, { knobs }] of site.raft.disks) if (knobs.failChance > 0) site.kill(name);
  await recover(world);
}

async function strike(world: World, random: Random, among: typeof FAULTS): Promise<readonly string[]> {
  const restoreWitness = world.witness.backUp();
  const struck: Promise<string>[] = [];
  for (let left = 2 + random.below(3); left > 0; left--) {
    await world.scheduler.sleep(random.between(500, 5000));
    const site = random.pick([...world.several, ...world.several.slice(0, 1)]);
    const anyNode = random.pick(site.names);
    const node = (random.chance(0.8) && site.active?.name) || anyNode;
    const [name, fault] = random.pick(Object.entries(among));
    const what = `${name} at ${node}`;
    world.note('fault', what);
    struck.push(Promise.resolve(fault({ world, random, site, node, restoreWitness })).then(() => what));
  }
  return Promise.all(struck);
}

/** The load balancer follows the promotions. A write counts only once every lease from before the last fault has ended. */
async function writeUntilServed(world: World): Promise<void> {
  const { failovers, scheduler } = world;
  for (; ; await scheduler.sleep(WRITE_MS)) {
    const { episode, primary } = failovers;
    if (episode?.kind !== 'outage' && episode?.kind !== 'aftermath') return;
    const counts = episode.kind === 'aftermath' && world.now - episode.begun > TTL_MS;
    if (counts && world.now - episode.begun > HEALTH_CHECK_MS)
      for (const site of world.several) site.skipsPaused = true;
    void acknowledges(world, primary).then((isAcknowledged) => {
      if (isAcknowledged && counts && failovers.episode === episode)
        failovers.begin('faults', 'clients write again');
    });
  }
}

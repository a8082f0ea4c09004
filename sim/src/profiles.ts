/** The profiles by name. Each fixes parts of the scenario, and may script the operator and the faults of the safety phase. */

import type { Workflow } from '@holdfast/api/failover';
import { HEARTBEAT_MS, PROCESS_PAUSE_MS, STARTUP_CHECK_MS_MAX } from '@holdfast/core/base/limits';
import {
  everyElection,
  inTurn,
  MAINTENANCES,
  ONE_LOSSES,
  SITE_LOSSES,
  UNARMED_LOSSES,
} from './actors/auto-failover/episodes.ts';
import { compoundOutage, distantOutage } from './actors/auto-failover/outages.ts';
import { RACES_OF_THREE, RACES_OF_TWO, race } from './actors/auto-failover/races.ts';
import { storm, stormWithOldDisk } from './actors/auto-failover/storm.ts';
import { WAN_RACES } from './actors/auto-failover/wan.ts';
import { interruptedCatchUp } from './actors/backlog.ts';
import { backUp, restoreElsewhere } from './actors/backup.ts';
import { CANARY } from './actors/client.ts';
import { clone, rot, sendFutureFormat, startOverFutureStore } from './actors/damage.ts';
import { brokenSwitchover, crashDuringOperation, crashesOf, crashFailover } from './actors/dr-operations.ts';
import { pause, rollBack, swizzle } from './actors/faults.ts';
import { rekeyAndFailover } from './actors/keys.ts';
import { type NodeTroubles, runReader, runRegister, troubleNodes } from './actors/nodes.ts';
import {
  demote,
  disable,
  enableSecondary,
  inSync,
  merkleCheck,
  modeOf,
  promote,
  runOperator,
  setUp,
  until,
  updatePrimary,
} from './actors/operator.ts';
import { mergeBackups, PARTINGS, rehearse, shareBackups } from './actors/parting.ts';
import { crashInitialSync, crashRestore } from './actors/raft/sites.ts';
import {
  type Crashed,
  crashAtSteps,
  crashWorldsOf,
  fallBehind,
  interruptAppends,
  spreadDamage,
  troubleLedgers,
} from './actors/raft/stories.ts';
import { losePolicy, loseRevocations, restoreBeforeRevocations } from './actors/revocations.ts';
import { stopAsPlanned } from './actors/rotator.ts';
import { promotionBehindPartition } from './actors/safety.ts';
import { troubleSeals } from './actors/seals.ts';
import {
  cut,
  damagedRejoin,
  interruptedRejoin,
  readSecret,
  rejoin,
  three,
  two,
  writeSecret,
} from './actors/story.ts';
import type { Machine } from './world/machine.ts';
import type { Random } from './world/random.ts';
import { drawScenario, type Scenario, type Setup, setupOf, withSetup } from './world/scenario.ts';
import type { World } from './world/world.ts';

export type Actors = { readonly clients: () => void; readonly faults: () => void };

type Profile = {
  readonly about: string;
  /** Overrides for the randomly drawn scenario. */
  readonly scenario?: Partial<Scenario>;
  /** How many of its worlds `npm run search` runs, where the usual dozen is too few. */
  readonly worlds?: number;
  /** Replaces the random operator. Ends with the safety phase. */
  readonly story?: (world: World, random: Random) => Promise<void>;
};

const QUIET: Partial<Scenario> = { faults: {}, commands: {}, skewMs: 0 };
const REVOKING: Partial<Scenario> = { ...QUIET, clusters: 2, clients: 2, thinkMs: 300, latencyMs: 5 };
const PARTING: Partial<Scenario> = {
  ...QUIET,
  backups: true,
  clients: 2,
  tenants: 0,
  thinkMs: 200,
  latencyMs: 20,
  logRetainedBytesMax: undefined,
};
const NODES: Partial<Scenario> = {
  ...QUIET,
  clusters: 1,
  nodes: 3,
  clients: 2,
  tenants: 0,
  thinkMs: 150,
  commitMs: 1,
  latencyMs: 1,
  readDelayChance: 0,
};
/** Long enough for the periodic work of plugins, which is due after a minute. */
const ROTATING: Partial<Scenario> = {
  ...QUIET,
  clusters: 2,
  clients: 1,
  tenants: 0,
  thinkMs: 4000,
  operatorMs: 50_000,
  safetyMs: 200_000,
};
const SYNCHRONOUS: Partial<Scenario> = {
  ...QUIET,
  faults: {
    crash: 15_000,
    'power-loss': 20_000,
    partition: 12_000,
    'half-open': 10_000,
    'slow-disk': 10_000,
    pause: 20_000,
  },
  commands: { failover: 2, switchover: 1, rejoin: 6 },
  thinkMs: 200,
  operatorMs: 4000,
};
const NODE_TROUBLES: NodeTroubles = {
  kill: 5,
  'stand-still': 5,
  'cut-off': 5,
  apart: 2,
  reset: 3,
  'step-down': 2,
  restart: 1,
  slow: 1,
  'late-clock': 1,
};
const RAFT: Partial<Scenario> = { ...NODES, store: 'raft' };
const LEDGERS: Partial<Scenario> = { ...RAFT, ledgersOnly: true, audit: false, readDelayChance: 0.02 };
const SHORT_LOG: Partial<Scenario> = { ...LEDGERS, raftLogBytesMax: 40_000 };
const RAFT_TROUBLES: NodeTroubles = {
  ...NODE_TROUBLES,
  'late-clock': 0,
  election: 3,
  'no-quorum': 1,
  'lagging-member': 3,
  'read-only': 1,
  compaction: 1,
  isolated: 4,
  'node-power-loss': 4,
  'site-power-loss': 3,
  'lost-disk': 3,
  'full-disk': 4,
  'slow-syncs': 3,
  replaced: 4,
};

const GUIDED: Partial<Scenario> = {
  ...QUIET,
  clusters: 2,
  seeks: true,
  tenants: 0,
  clients: 1,
  thinkMs: 300,
};

const WITNESSED: Partial<Scenario> = {
  faults: {},
  commands: {},
  witness: true,
  // With minutes of skew a secondary is not ready.
  skewMs: 5000,
  clusters: 2,
  seeks: true,
  tenants: 0,
  clients: 1,
  thinkMs: 500,
  latencyMs: 20,
  commitMs: 2,
};
const WITNESSED_NODES: Partial<Scenario> = { ...WITNESSED, nodes: 3, thinkMs: 800, readDelayChance: 0 };

const TENANTS: Partial<Scenario> = {
  ...QUIET,
  faults: { crash: 9000 },
  commands: { switchover: 2, failover: 2, rejoin: 4 },
  operatorMs: 3000,
  thinkMs: 25,
  readDelayChance: 0.1,
  clients: 1,
  tenants: 3,
  safetyMs: 14_000,
};

const REGIONS: Partial<Scenario> = {
  regions: [2, 2],
  commands: {},
  clients: 1,
  tenants: 0,
  thinkMs: 600,
  safetyMs: 12_000,
  operatorMs: 4000,
};
const DR_FAILOVERS: Scenario['commands'] = { failover: 3, switchover: 2, rejoin: 5, restart: 1, seal: 1 };
/** For profiles whose worlds cost as much as several swarm worlds. */
const FEW_WORLDS = 6;

function crashedAtEveryStep(verb: Workflow): Profile {
  const worlds = crashesOf(verb).length;
  return {
    about: `a ${verb} in which one party or both crash: ${worlds} seeds in a row try every step`,
    scenario: { ...GUIDED, clusters: verb === 'follow' ? 3 : 2 },
    worlds,
    story: (world, random) => crashDuringOperation(world, random, verb),
  };
}

function crashedLedgers(kind: Crashed, what: string): Profile {
  const worlds = crashWorldsOf(kind);
  return {
    about: `one Raft node or all lose power during ${what}: ${worlds} seeds in a row try every step`,
    scenario: { ...LEDGERS, clients: kind === 'large' ? 0 : 1, thinkMs: 500, raftLogBytesMax: 64_000_000 },
    worlds,
    story: (world, random) => crashAtSteps(world, random, kind),
  };
}

function racesAtWitness(races: typeof RACES_OF_TWO, clusters: number, more: Partial<Scenario> = {}): Profile {
  const worlds = Object.keys(races).length;
  return {
    about: `narrow races of automatic failover between ${clusters} clusters: ${worlds} seeds in a row try each`,
    scenario: { ...WITNESSED, clusters, clients: 0, ...more },
    worlds,
    story: (world, random) => race(world, random, races),
  };
}

async function troubleEtcd(world: World, random: Random): Promise<void> {
  for (let i = 0; i < 3; i++) void runRegister(world, i);
  const troubles = {
    election: 6,
    'no-quorum': 2,
    'lagging-member': 6,
    'read-only': 3,
    compaction: 3,
    restart: 2,
  };
  await troubleNodes(world, random, { ...NODE_TROUBLES, ...troubles }, random.between(15_000, 30_000));
}

async function troublePair(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const troubles = world.scenario.store === 'raft' ? RAFT_TROUBLES : NODE_TROUBLES;
  const troubled = troubleNodes(world, random, troubles, random.between(10_000, 20_000));
  await world.scheduler.sleep(random.between(1000, 8000));
  if (random.chance(0.5)) await demote(world, a);
  await promote(world, b);
  await world.scheduler.sleep(random.between(500, 4000));
  await rejoin(world, b, a);
  await troubled;
}

export const PROFILES: Readonly<Record<string, Profile>> = {
  swarm: { about: 'a random half of all faults and mistakes, at random rates' },
  'double-failover': {
    about: 'two failovers in a row before the first old primary is back (the Kafka case)',
    scenario: { ...QUIET, clusters: 3 },
    async story(world, random) {
      const [a, b, c] = three(world);
      await world.scheduler.sleep(random.between(500, 3000));
      a.crash(random.chance(0.5));
      await promote(world, b);
      if (random.chance(0.7)) await updatePrimary(world, b, c);
      await world.scheduler.sleep(random.between(100, 3000));
      b.crash(random.chance(0.5));
      await promote(world, c);
      await world.scheduler.sleep(random.between(100, 2000));
      for (const old of random.shuffled([a, b])) await rejoin(world, c, old);
      await world.scheduler.sleep(random.between(100, 3000));
    },
  },
  'semi-synchronous': {
    about:
      'the default durability on slow links to two secondaries, through crashes, partitions and failovers',
    scenario: { ...SYNCHRONOUS, clusters: 3, latencyMs: 100, thinkMs: 50 },
  },
  'semi-synchronous-nodes': {
    about: 'the same between two Raft clusters, whose nodes step down, are paused and die',
    scenario: { ...RAFT, clusters: 2, standbyReads: true, latencyMs: 100, thinkMs: 100 },
    worlds: FEW_WORLDS,
    story: (world, random) =>
      troubleNodes(
        world,
        random,
        { 'step-down': 2, 'stand-still': 3, kill: 1, isolated: 1, election: 1 },
        12_000,
      ),
  },
  asynchronous: {
    about: 'crashes, partitions and failovers with the durability local, where no write waits',
    scenario: { ...SYNCHRONOUS, safety: { durability: 0 } },
  },
  synchronous: {
    about: 'every write waits for a secondary, through crashes, partitions and failovers',
    scenario: { ...SYNCHRONOUS, safety: { durability: 1, durabilityTimeoutMs: 1000 } },
  },
  'synchronous-two': {
    about: 'the same for two secondaries, and a promotion suspends nothing',
    scenario: {
      ...SYNCHRONOUS,
      clusters: 3,
      safety: { durability: 2, durabilityTimeoutMs: 1000, suspendOnPromotion: false },
    },
  },
  'synchronous-keys': {
    about: 'a client rotates and uses keys in synchronous mode, through crashes, partitions and failovers',
    scenario: {
      ...SYNCHRONOUS,
      clusters: 2,
      clients: 1,
      tenants: 0,
      keys: 'uses',
      safety: { durability: 1, durabilityTimeoutMs: 1000, suspendOnPromotion: false },
    },
  },
  'lost-rekey': {
    about:
      'either site rekeys around a crash failover, and the holders keep only the shares that they are told to',
    scenario: { ...GUIDED, keys: 'rekeys' },
    worlds: 30,
    story: rekeyAndFailover,
  },
  'write-lease': {
    about: 'a secondary is promoted while its primary runs on behind a partition, under a write lease',
    scenario: {
      faults: {},
      commands: {},
      clusters: 2,
      clients: 3,
      tenants: 0,
      thinkMs: 100,
      safety: { writeLease: { secondaries: 1, ttlMs: 3000 } },
    },
    story: promotionBehindPartition,
  },
  'promote-both': {
    about: 'both sides of a partition are primaries and take writes',
    scenario: QUIET,
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(200, 2000));
      cut(world, a, b, false);
      await promote(world, b);
      await world.scheduler.sleep(random.between(500, 4000));
      if (random.chance(0.5)) {
        await demote(world, a);
        await promote(world, a);
        await world.scheduler.sleep(random.between(200, 2000));
      }
      cut(world, a, b, true);
      await world.scheduler.sleep(random.between(1000, 8000));
    },
  },
  'serves-alone': {
    about: 'a replaced primary is forced to serve again, and joins its successor with consent',
    scenario: { ...QUIET, clusters: 2, thinkMs: 50, clients: 3 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(200, 2000));
      cut(world, a, b, false);
      await world.scheduler.sleep(random.between(100, 2000));
      await promote(world, b);
      await world.scheduler.sleep(random.between(100, 2000));
      cut(world, a, b, true);
      if (random.chance(0.8)) await until(world, 10_000, () => modeOf(a) === 'fenced');
      if (random.chance(0.3)) await demote(world, a);
      await disable(world, a);
      await world.scheduler.sleep(random.between(100, 3000));
      if (random.chance(0.3)) a.crash(random.chance(0.5));
      if (!a.up) await a.boot();
      await enableSecondary(world, b, a);
      await world.scheduler.sleep(random.between(100, 3000));
    },
  },
  'taken-back': {
    about: 'the wrong primary is demoted, promoted again, and dies after all',
    scenario: { ...QUIET, clusters: 2, thinkMs: 50, clients: 3 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(200, 2000));
      await demote(world, a);
      await world.scheduler.sleep(random.between(0, 2000));
      await promote(world, a);
      await updatePrimary(world, a, b);
      await until(world, 10_000, () => inSync(world, a, b));
      await world.scheduler.sleep(random.between(200, 4000));
      if (random.chance(0.5)) cut(world, a, b, false);
      await world.scheduler.sleep(random.between(50, 2000));
      a.crash(random.chance(0.5));
      await promote(world, b);
      cut(world, a, b, true);
      await world.scheduler.sleep(random.between(200, 2000));
    },
  },
  'long-cut': {
    about: 'a successor changes its role and finds a new secondary before its old primary learns of it',
    scenario: { ...QUIET, clusters: 3 },
    async story(world, random) {
      const [a, b, c] = three(world);
      await world.scheduler.sleep(random.between(200, 2000));
      for (const other of [b, c]) cut(world, a, other, false);
      await promote(world, b);
      await world.scheduler.sleep(random.between(100, 2000));
      if (random.chance(0.5)) {
        await demote(world, b);
        await promote(world, b);
      }
      if (random.chance(0.7)) {
        await updatePrimary(world, b, c);
        await until(world, 10_000, () => inSync(world, b, c));
      }
      if (random.chance(0.5)) {
        b.crash(random.chance(0.5));
        await b.boot();
      }
      await world.scheduler.sleep(random.between(100, 2000));
      for (const other of [b, c]) cut(world, a, other, true);
      await world.scheduler.sleep(random.between(100, 2000));
    },
  },
  'caught-in-the-act': {
    about: 'the primary learns of a promotion while requests are in their transactions',
    scenario: {
      ...QUIET,
      clusters: 2,
      clients: 8,
      tenants: 0,
      thinkMs: 10,
      latencyMs: 0.2,
      commitMs: 0.5,
      readDelayChance: 0.2,
    },
    async story(world, random) {
      const [a, b] = two(world);
      for (let i = 0; i < 3; i++) {
        await world.scheduler.sleep(random.between(100, 600));
        await promote(world, i % 2 === 0 ? b : a);
        await world.scheduler.sleep(random.between(300, 1200));
        await rejoin(world, i % 2 === 0 ? b : a, i % 2 === 0 ? a : b);
        await until(world, 5000, () => inSync(world, i % 2 === 0 ? b : a, i % 2 === 0 ? a : b));
      }
    },
  },
  'zombie-primary': {
    about: 'the primary is paused during a failover, and resumes',
    scenario: { ...QUIET, thinkMs: 50, latencyMs: 20 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(200, 2000));
      const asleep = pause(world, a, random.between(1000, 15_000));
      const begun = world.now;
      await world.scheduler.sleep(random.between(100, 1000));
      await promote(world, b);
      await asleep;
      const woken = world.now;
      const succeeded = modeOf(b) === 'primary';
      await world.scheduler.sleep(random.between(1000, 8000));
      if (!succeeded || woken - begun <= PROCESS_PAUSE_MS) return;
      const late = world.operations.all.filter(
        (each) => each.machine === a && each.outcome === 'acknowledged' && (each.answered ?? 0) >= woken,
      );
      if (late.length > 0) {
        world.violate(
          'R8',
          `${a.name} acknowledged ${late.length} call(s) after it stood still, with ${b.name} in reach`,
        );
      }
    },
  },
  'late-return': {
    about: 'an old primary starts again on a good network, long after another was promoted',
    scenario: { ...QUIET, clusters: 2, thinkMs: 50, clients: 3, latencyMs: 20 },
    async story(world, random) {
      const [a, b] = two(world);
      const written = () => world.history.facts.filter(({ origin }) => origin === a.name).length;
      await world.scheduler.sleep(random.between(500, 2000));
      a.crash(random.chance(0.5));
      await promote(world, b);
      await world.scheduler.sleep(random.between(100, 20_000));
      if (modeOf(b) !== 'primary') return;
      const before = written();
      await a.boot();
      await world.scheduler.sleep(random.between(1000, 6000));
      const late = written() - before;
      if (late > 0)
        world.violate('R8', `${a.name} wrote ${late} record(s) after its start, with ${b.name} in reach`);
    },
  },
  'second-reign': {
    about: 'a former primary is promoted again by mistake, while its successor serves',
    scenario: { ...QUIET, clusters: 2, thinkMs: 50, clients: 3, latencyMs: 20 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(500, 2000));
      if (random.chance(0.5)) await demote(world, a);
      await promote(world, b);
      await world.scheduler.sleep(random.between(1000, 4000));
      if (modeOf(a) !== 'secondary') await demote(world, a);
      await promote(world, a);
      await world.scheduler.sleep(random.between(1000, 6000));
      if (modeOf(a) === 'primary' && modeOf(b) === 'primary')
        world.violate('R8', `${a.name} and ${b.name} are both primaries, in reach of each other`);
    },
  },
  copies: {
    about: 'a snapshot is restored on a new server while the old primary is down, out of reach or alive',
    scenario: { ...QUIET, seeks: true, clusters: 3, thinkMs: 50, clients: 3, latencyMs: 20 },
    async story(world, random) {
      const [a, b, c] = three(world);
      await world.scheduler.sleep(random.between(500, 2000));
      const backup = await backUp(world, a);
      if (backup === undefined) return;
      await world.scheduler.sleep(random.between(100, 2000));
      const away = random.pick(['down', 'out of reach', 'alive']);
      if (away === 'down') a.crash(random.chance(0.5));
      if (away === 'out of reach') cut(world, a, c, false);
      if (random.chance(0.3)) cut(world, b, c, false);
      await restoreElsewhere(world, c, backup);
      if (away === 'alive' && modeOf(c) === 'primary')
        world.violate('R8', `${c.name} serves beside ${a.name}, of which it is a copy`);
      await world.scheduler.sleep(random.between(500, 4000));
      const begun = world.now;
      const written = () => world.history.facts.filter(({ origin }) => origin === a.name).length;
      const before = written();
      cut(world, a, c, true);
      cut(world, b, c, true);
      const returns = !a.up && modeOf(c) === 'primary';
      if (!a.up) await a.boot();
      if (random.chance(0.3)) await promote(world, b);
      await world.scheduler.sleep(random.between(3000, 8000));
      if (returns && written() > before)
        world.violate(
          'R8',
          `${a.name} wrote ${written() - before} record(s) after its start, beside its copy`,
        );
      const primaries = world.machines.filter((machine) => modeOf(machine) === 'primary');
      if (primaries.length > 1 && world.now - begun > 3000)
        world.violate(
          'R8',
          `${primaries.map(({ name }) => name).join(' and ')} serve, in reach of each other`,
        );
    },
  },
  rehearsals: {
    about: 'a snapshot is restored for practice on a server that later reaches the original',
    scenario: { ...PARTING, seeks: true, clusters: 3, rotates: 'known' },
    story: rehearse,
  },
  'shared-backups': {
    about: `two clusters share a backup directory after they have parted: ${PARTINGS.length} seeds in a row try every way`,
    scenario: { ...PARTING, clusters: 2 },
    story: shareBackups,
  },
  'merged-backups': {
    about: 'two clusters that have parted merge the incremental backups in their shared directory',
    scenario: { ...PARTING, clusters: 2, clients: 1, thinkMs: 800 },
    worlds: FEW_WORLDS,
    story: mergeBackups,
  },
  'lost-policy': {
    about: 'a failover loses nothing but the change of one policy',
    scenario: { ...REVOKING, clients: 0, tenants: 0 },
    worlds: FEW_WORLDS,
    story: losePolicy,
  },
  'lost-revocations': {
    about: 'a failover loses revocations, and either cluster crashes while the former primary rejoins',
    scenario: { ...REVOKING, logRetainedBytesMax: undefined },
    story: loseRevocations,
  },
  'restored-revocations': {
    about:
      'a primary is restored to before some revocations, crashes meanwhile, and is then replaced by its secondary',
    scenario: REVOKING,
    story: restoreBeforeRevocations,
  },
  'third-site': {
    about: 'the primary is lost, and both of its secondaries are promoted',
    scenario: { ...QUIET, seeks: true, clusters: 3, thinkMs: 50, clients: 3, latencyMs: 20 },
    async story(world, random) {
      const [a, b, c] = three(world);
      await world.scheduler.sleep(random.between(3000, 5000));
      a.crash(random.chance(0.5));
      const apart = random.chance(0.5);
      if (apart) cut(world, b, c, false);
      await promote(world, b);
      const pause = random.between(0, 8000);
      await world.scheduler.sleep(pause);
      const force = random.chance(0.3);
      const { acknowledged } = await promote(world, c, force);
      if (acknowledged && !force && !apart && pause > 4000 && modeOf(b) === 'primary')
        world.violate('R8', `${c.name} was promoted without force, and could know that ${b.name} serves`);
      await world.scheduler.sleep(random.between(0, 2000));
      cut(world, b, c, true);
      await world.scheduler.sleep(5000);
      if (modeOf(b) === 'primary' && modeOf(c) === 'primary')
        world.violate('R8', `${b.name} and ${c.name} were both promoted, and neither stops`);
    },
  },
  hearsay: {
    about:
      'an old primary restarts; a secondary that missed the failover responds before the new primary does',
    scenario: { ...QUIET, clusters: 3, thinkMs: 50, clients: 3, latencyMs: 20 },
    async story(world, random) {
      const [a, b, c] = three(world);
      await world.scheduler.sleep(random.between(500, 2000));
      a.crash(random.chance(0.5));
      cut(world, a, b, false);
      await promote(world, b);
      const written = () => world.history.facts.filter(({ origin }) => origin === a.name).length;
      const before = written();
      const booted = a.boot();
      await world.scheduler.sleep(random.between(100, STARTUP_CHECK_MS_MAX / 3));
      cut(world, a, b, true);
      await booted;
      await world.scheduler.sleep(random.between(1000, 4000));
      const late = written() - before;
      if (late > 0)
        world.violate(
          'R8',
          `${a.name} wrote ${late} record(s) after its start, on the word of ${c.name} alone`,
        );
    },
  },
  'dead-site': {
    about: 'the primary starts again while its secondary is dead or out of reach',
    scenario: { ...QUIET, clusters: 2, thinkMs: 100, commitMs: 1, latencyMs: 20 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(500, 2000));
      if (random.chance(0.5)) b.crash(random.chance(0.5));
      else cut(world, a, b, false);
      a.crash(random.chance(0.5));
      const begun = world.now;
      await a.boot();
      const took = world.now - begun;
      if (!a.serving || took > STARTUP_CHECK_MS_MAX + 500) {
        world.violate('R20', `${a.name} serves ${took.toFixed(0)} ms after its start, without ${b.name}`);
      }
      await world.scheduler.sleep(random.between(1000, 4000));
    },
  },
  'flapping-link': {
    about: 'the link flaps',
    scenario: QUIET,
    async story(world, random) {
      const [a, b] = two(world);
      for (let i = 0; i < 20; i++) {
        cut(world, a, b, false);
        await world.scheduler.sleep(random.exponential(500));
        cut(world, a, b, true);
        if (random.chance(0.3)) world.network.reset(a.name, b.name);
        await world.scheduler.sleep(random.exponential(700));
      }
      if (random.chance(0.5)) world.network.halfOpen(a.name, b.name);
    },
  },
  'starts-alone': {
    about:
      'a secondary that lacks something starts again without its primary, which is written to all the time',
    scenario: { ...QUIET, clusters: 2, thinkMs: 60, clients: 3 },
    async story(world, random) {
      const [a, b] = two(world);
      for (let i = 0; i < 3; i++) {
        await world.scheduler.sleep(random.between(500, 3000));
        cut(world, a, b, false);
        await world.scheduler.sleep(random.between(500, 6000));
        if (random.chance(0.5)) {
          // The secondary learns what it lacks, but stores little of it.
          b.disk.knobs.slowChance = 1;
          b.disk.knobs.slowMs = 500;
          cut(world, a, b, true);
          await world.scheduler.sleep(random.between(200, 3000));
          cut(world, a, b, false);
          b.disk.knobs.slowChance = 0;
        }
        b.crash(random.chance(0.5));
        await world.scheduler.sleep(random.between(100, 1000));
        await b.boot();
        await world.scheduler.sleep(random.between(2000, 5000));
        cut(world, a, b, true);
      }
    },
  },
  'slow-secondary': {
    about: 'a secondary far away with a slow disk; the primary must not slow down',
    scenario: { ...QUIET, thinkMs: 50 },
    async story(world, random) {
      const [a, b] = two(world);
      for (const [from, to] of [
        [a, b],
        [b, a],
      ] as const) {
        const link = world.network.link(from.name, to.name);
        link.latencyMs = random.between(200, 1500);
        link.jitterMs = random.between(0, 500);
      }
      b.disk.knobs.slowChance = 1;
      b.disk.knobs.slowMs = random.between(100, 1500);
      await world.scheduler.sleep(15_000);
    },
  },
  'rollback-vm': {
    about: 'a machine is set back to an old snapshot and started again',
    scenario: QUIET,
    async story(world, random) {
      await world.scheduler.sleep(random.between(500, 3000));
      await rollBack(world, random.pick(world.machines), random);
      await world.scheduler.sleep(random.between(500, 8000));
    },
  },
  'disk-full-during-promote': {
    about: 'the disk fills up in the middle of changes of role',
    scenario: QUIET,
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(500, 2000));
      const full = async (machine: Machine) => {
        await world.scheduler.sleep(random.between(0, 60));
        machine.disk.knobs.full = true;
        await world.scheduler.sleep(random.between(200, 3000));
        machine.disk.knobs.full = false;
        if (!machine.up) await machine.boot();
      };
      await Promise.all([full(a), demote(world, a)]);
      await Promise.all([full(b), promote(world, b)]);
      await world.scheduler.sleep(random.between(100, 1000));
      await promote(world, b);
    },
  },
  'revoke-then-crash': {
    about: 'tokens are revoked, then the primary dies; clients use them on its successor',
    scenario: { ...QUIET, clients: 4, thinkMs: 100 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(2000, 6000));
      a.crash(random.chance(0.5));
      await promote(world, b);
      await world.scheduler.sleep(random.between(1000, 4000));
      await rejoin(world, b, a);
      await world.scheduler.sleep(random.between(500, 2000));
    },
  },
  'swizzle-clog': {
    about: 'links are clogged one by one and unclogged in another order, again and again',
    scenario: { ...QUIET, clusters: 3 },
    async story(world, random) {
      for (let i = 0; i < 6; i++) await swizzle(world, random);
    },
  },
  'three-clusters': {
    about: 'planned switchovers from site to site, with clients writing all the time',
    scenario: { ...QUIET, clusters: 3, thinkMs: 100 },
    async story(world, random) {
      const sometimesRestart = async (machine: Machine) => {
        if (!random.chance(0.3)) return;
        machine.crash(random.chance(0.5));
        await world.scheduler.sleep(random.between(10, 500));
        await machine.boot();
      };
      let [primary] = three(world);
      await world.scheduler.sleep(4000);
      for (let round = 0; round < 4; round++) {
        const next = random.pick(world.machines.filter((machine) => machine !== primary));
        const others = world.machines.filter((machine) => machine !== next);
        const third = random.pick(others.filter((machine) => machine !== primary));
        const link = world.network.link(primary.name, third.name);
        const { latencyMs } = link;
        // While the primary waits for a distant secondary, it answers heartbeats of the one that already knows of the demotion.
        if (round === 0 && world.scenario.seed % 2 === 0) link.latencyMs = 1.5 * HEARTBEAT_MS;
        await demote(world, primary);
        link.latencyMs = latencyMs;
        await promote(world, next);
        // Before update-primary, which stores the role again.
        await sometimesRestart(primary);
        for (const other of others) {
          await updatePrimary(world, next, other);
          await sometimesRestart(other);
        }
        await world.scheduler.sleep(random.between(200, 3000));
        primary = next;
      }
    },
  },
  'revoked-secondary': {
    about: 'a secondary is cut off in the middle of its work and tries to come back',
    scenario: { ...QUIET, commands: { revoke: 3, rejoin: 2, restart: 1 }, operatorMs: 1000, thinkMs: 100 },
  },
  'long-absence': {
    about: 'a secondary is away for longer than the log reaches back',
    scenario: { ...QUIET, thinkMs: 50, clients: 3, logRetainedBytesMax: 6000 },
    async story(world, random) {
      const [a, b] = two(world);
      for (let i = 0; i < 2; i++) {
        b.crash(false);
        await world.scheduler.sleep(random.between(6000, 12_000));
        await b.boot();
        await until(world, 10_000, () => inSync(world, a, b));
      }
    },
  },
  'gone-for-long': {
    about: 'a secondary is out of reach for so long that the log must be cut meanwhile',
    scenario: { ...QUIET, clusters: 2, tenants: 0, thinkMs: 80, clients: 3, logRetainedBytesMax: 3000 },
    async story(world, random) {
      const [a, b] = two(world);
      cut(world, a, b, false);
      await world.scheduler.sleep(random.between(30_000, 40_000));
    },
  },
  'disk-trouble': {
    about: 'disks fail, fill up and are slow',
    scenario: {
      ...QUIET,
      faults: { 'disk-error': 3000, 'disk-full': 6000, 'slow-disk': 8000 },
      thinkMs: 100,
    },
    story: (world) => world.scheduler.sleep(15_000),
  },
  'torn-writes': {
    about: 'the power fails again and again while slow disks write commits and checkpoints',
    scenario: { ...QUIET, clusters: 2, clients: 3, tenants: 0, thinkMs: 80, commitMs: 20 },
    worlds: FEW_WORLDS,
    async story(world, random) {
      for (let i = 0; i < 12; i++) {
        await world.scheduler.sleep(random.between(100, 1200));
        const machine = random.pick(world.machines);
        machine.crash(true);
        // The next one may come during the recovery.
        await Promise.race([machine.boot(), world.scheduler.sleep(random.pick([30, 5000]))]);
      }
    },
  },
  contention: {
    about: 'many clients write the same secrets on a slow disk',
    scenario: { ...QUIET, clusters: 2, clients: 5, thinkMs: 20, commitMs: 20, readDelayChance: 0.1 },
    story: (world) => world.scheduler.sleep(5000),
  },
  'read-while-written': {
    about: 'secrets are read all the time while they are overwritten, and a commit may overtake a read',
    scenario: {
      ...QUIET,
      clusters: 2,
      clients: 1,
      tenants: 0,
      audit: false,
      latencyMs: 5,
      commitMs: 0.3,
      readDelayChance: 0.5,
    },
    async story(world, random) {
      const [a] = two(world);
      const end = world.now + 1500;
      const keys = [0, 1].map((number) => `hot/k${number}`);
      const writer = async (subject: string): Promise<void> => {
        for (let i = 0; world.now < end; i++) {
          await writeSecret(world, a, subject, `${CANARY}${subject}-${i}`);
          await world.scheduler.sleep(random.exponential(15));
        }
      };
      const reader = async (): Promise<void> => {
        while (world.now < end) {
          await readSecret(world, a, random.pick(keys));
          await world.scheduler.sleep(random.exponential(4));
        }
      };
      // The cache keeps a hot key through its writes. Only the first read of a key goes to the disk, and can be overtaken.
      const newcomer = async (name: string): Promise<void> => {
        for (let i = 0; world.now < end; i++) {
          const subject = `${name}/k${i}`;
          await Promise.all([
            readSecret(world, a, subject),
            writeSecret(world, a, subject, `${CANARY}${subject}`),
          ]);
          await readSecret(world, a, subject);
        }
      };
      await Promise.all([...keys.map(writer), reader(), newcomer('new'), newcomer('newer')]);
    },
  },
  'short-lives': {
    about: 'tokens of seconds, and clocks that jump in both directions',
    scenario: { ...QUIET, faults: { 'clock-jump': 1500 }, clients: 3, tenants: 1, thinkMs: 100, clusters: 2 },
    story: (world) => world.scheduler.sleep(20_000),
  },
  audited: {
    about: 'an audit device that fails now and then, restarts',
    scenario: {
      ...QUIET,
      audit: true,
      faults: { 'audit-failure': 3000, crash: 2500 },
      thinkMs: 20,
      clients: 3,
      readDelayChance: 0.2,
    },
    async story(world) {
      const [a] = two(world);
      await writeSecret(world, a, 'audited', `${CANARY}audited`);
      for (let i = 0; i < 9; i++) {
        // A read runs ahead of its request line only while the device is not known to fail, so it must be the first to meet a failure.
        a.auditFailsOn.add(a.name);
        await readSecret(world, a, 'audited');
        a.auditFailsOn.delete(a.name);
        await world.scheduler.sleep(1000);
      }
    },
  },
  tenants: {
    about:
      'versions, trees of tokens, counted uses, passwords, policies and mounts, with failovers in between',
    scenario: TENANTS,
  },
  namespace: {
    about: 'the same inside a namespace',
    scenario: { ...TENANTS, namespace: 'team/' },
    worlds: FEW_WORLDS,
  },
  'paged-mounts': {
    about: 'mounts come and go in a table that is too large for a list, with failovers in between',
    scenario: {
      ...QUIET,
      commands: { switchover: 2, failover: 2, rejoin: 4 },
      operatorMs: 2000,
      thinkMs: 25,
      readDelayChance: 0.1,
      clusters: 2,
      clients: 1,
      tenants: 3,
      pagedMounts: true,
      safetyMs: 6000,
    },
  },
  strangers: {
    about: 'unauthorized clients',
    scenario: { ...QUIET, thinkMs: 30, clients: 3 },
    story: (world) => world.scheduler.sleep(5000),
  },
  'bad-wires': {
    about: 'bits change on the way, above TLS',
    scenario: { ...QUIET, faults: { 'corrupt-frame': 1000, reset: 4000 }, thinkMs: 100 },
    story: (world) => world.scheduler.sleep(20_000),
  },
  'far-away': {
    about: 'sites half a second apart, with flapping links',
    scenario: { ...QUIET, latencyMs: 200, faults: { 'one-way': 3000, 'slow-link': 5000 }, thinkMs: 150 },
    story: (world) => world.scheduler.sleep(20_000),
  },
  'bit-rot': {
    about: 'bits change on a disk, and the other side repairs what was found',
    scenario: { ...QUIET, clusters: 2, thinkMs: 100 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(1500, 3000));
      if (random.chance(0.6)) {
        rot(world, b, random, 1 + random.below(4));
        await world.scheduler.sleep(random.between(500, 3000));
      } else {
        rot(world, a, random, 1 + random.below(4));
        await world.scheduler.sleep(random.between(500, 3000));
        // Its data can no longer be trusted, so the other cluster takes over and repairs it.
        await demote(world, a);
        await promote(world, b);
        await rejoin(world, b, a);
        await world.scheduler.sleep(2000);
      }
      for (const machine of [a, b]) {
        if (modeOf(machine) !== 'secondary') continue;
        await merkleCheck(world, machine);
        await world.scheduler.sleep(random.between(4000, 8000));
      }
    },
  },
  'rot-on-primary': {
    about: 'bits change on the disk of a primary, which finds and repairs them without an operator',
    scenario: { ...QUIET, clusters: 2, thinkMs: 100 },
    async story(world, random) {
      const [a] = two(world);
      await world.scheduler.sleep(random.between(1500, 3000));
      rot(world, a, random, 1 + random.below(4), ['data']);
      await world.scheduler.sleep(12_000);
    },
  },
  'rot-and-restart': {
    about: 'bits change on the disk of a secondary that is started again before anybody looks',
    scenario: { ...QUIET, clusters: 2, thinkMs: 100 },
    async story(world, random) {
      const [, b] = two(world);
      await world.scheduler.sleep(random.between(1500, 3000));
      rot(world, b, random, 1 + random.below(6));
      for (let starts = 1 + random.below(3); starts > 0; starts--) {
        b.crash(random.chance(0.5));
        await world.scheduler.sleep(random.between(50, 500));
        await b.boot();
        await world.scheduler.sleep(random.between(500, 4000));
      }
      await merkleCheck(world, b);
      await world.scheduler.sleep(random.between(4000, 8000));
    },
  },
  clones: {
    about: 'the data folder of a secondary is copied and started twice',
    scenario: { ...QUIET, clusters: 3, thinkMs: 100 },
    async story(world, random) {
      const [, b, c] = three(world);
      await world.scheduler.sleep(random.between(500, 2000));
      const end = await clone(world, b, c);
      await world.scheduler.sleep(random.between(3000, 9000));
      await end();
      await world.scheduler.sleep(random.between(500, 2000));
    },
  },
  'from-the-future': {
    about: 'WAL entries and storage of a later release',
    scenario: { ...QUIET, clusters: 2, thinkMs: 100 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(200, 1500));
      const end = sendFutureFormat(world, a, b, random);
      await world.scheduler.sleep(random.between(2000, 6000));
      end();
      await startOverFutureStore(world, random.pick([a, b]));
      await world.scheduler.sleep(random.between(500, 3000));
    },
  },
  mistakes: {
    about: 'wrong tokens, tokens that were used before, half-open links, reads that fail',
    scenario: {
      ...QUIET,
      faults: { 'half-open': 4000, 'read-error': 9000 },
      commands: { 'wrong-token': 5, 'reuse-token': 5, switchover: 2, rejoin: 3, enable: 2, disable: 1 },
      operatorMs: 800,
      thinkMs: 200,
    },
  },
  'interrupted-enable': {
    about: 'the link breaks again and again during the initial sync of a secondary',
    scenario: { ...QUIET, clusters: 2, thinkMs: 200, latencyMs: 60 },
    async story(world, random) {
      const [a, b] = two(world);
      await disable(world, b);
      await enableSecondary(world, a, b);
      for (let i = 0; i < 5; i++) {
        await world.scheduler.sleep(random.between(50, 900));
        world.network.reset(a.name, b.name);
      }
      await world.scheduler.sleep(random.between(500, 3000));
    },
  },
  'demote-and-lag': {
    about: 'a secondary is promoted while it still lacks what was announced to it',
    scenario: { ...QUIET, thinkMs: 60, clients: 3 },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(200, 1000));
      cut(world, a, b, false);
      world.network.reset(a.name, b.name);
      await world.scheduler.sleep(random.between(500, 3000));
      b.disk.knobs.slowChance = 1;
      b.disk.knobs.slowMs = 2000;
      cut(world, a, b, true);
      const behind = () => {
        const theirs = world.history.standing(a.name)?.head.index ?? 0;
        return (world.history.standing(b.name)?.head.index ?? 0) < theirs;
      };
      await until(world, 8000, () => b.vault?.core.replication.drMode() === 'secondary' && behind());
      await world.scheduler.sleep(random.between(0, 2500));
      await promote(world, b);
      b.disk.knobs.slowChance = 0;
      await world.scheduler.sleep(random.between(500, 3000));
    },
  },
  backlog: {
    about: 'a secondary loses power, or is promoted, while it has acknowledged more than it has applied',
    scenario: { ...QUIET, clusters: 2, clients: 2, tenants: 0, thinkMs: 100, commitMs: 20, latencyMs: 1 },
    worlds: FEW_WORLDS,
    story: interruptedCatchUp,
  },
  'interrupted-rejoin': {
    about: 'an old primary comes back, and its new one dies in the middle of that',
    scenario: { ...QUIET, clusters: 3, thinkMs: 60, clients: 3 },
    story: (world, random) => interruptedRejoin(world, random, false),
  },
  'two-branches': {
    about: 'the same, and the old primary has opened an epoch of its own, under a key that nobody else has',
    scenario: { ...QUIET, clusters: 3, thinkMs: 60, clients: 3 },
    story: (world, random) => interruptedRejoin(world, random, true),
  },
  'damaged-rejoin': {
    about: 'the same, and a bit rots in what the old primary has fetched, once it has the new keyring',
    scenario: { ...QUIET, clusters: 3, thinkMs: 200, clients: 2, tenants: 0, logRetainedBytesMax: undefined },
    worlds: FEW_WORLDS,
    story: damagedRejoin,
  },
  'busy-rejoin': {
    about: 'an old primary far away is brought up to date by one that is written to all the time',
    scenario: {
      ...QUIET,
      clusters: 2,
      thinkMs: 40,
      clients: 3,
      latencyMs: 100,
      commitMs: 1,
      // A sync can finish only if the retained WAL holds the writes of one round (R19 takes precedence).
      logRetainedBytesMax: undefined,
    },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(500, 1500));
      cut(world, a, b, false);
      await promote(world, b);
      await world.scheduler.sleep(random.between(500, 2000));
      cut(world, a, b, true);
      await rejoin(world, b, a);
      const whole = () => world.history.standing(a.name)?.repairing === false;
      const begun = await until(world, 20_000, () => !whole());
      const ended = await until(world, 20_000, whole);
      if (begun && !ended)
        world.violate('R16', `${a.name} does not come to an end while ${b.name} is written to`);
      const { state } = (await a.vault?.core.replication.status()) ?? {};
      if (modeOf(b) === 'primary' && state === 'idle')
        world.violate('R16', `${a.name} has given up, while ${b.name} is written to`);
    },
  },
  borrowed: {
    about:
      'an engine creates accounts in an external system, which refuses, hangs, and loses responses, while nodes crash',
    scenario: {
      ...QUIET,
      faults: { crash: 9000, 'power-loss': 20_000, pause: 20_000 },
      commands: { switchover: 1, restart: 3, seal: 2 },
      operatorMs: 4000,
      thinkMs: 200,
      tenants: 0,
      clients: 1,
      borrows: true,
    },
  },
  rotating: {
    about:
      'a plugin rotates external passwords, on requests and periodically, through crashes, full disks and failovers',
    scenario: {
      ...ROTATING,
      faults: { crash: 200_000, partition: 60_000, 'disk-full': 150_000 },
      commands: { failover: 1, switchover: 1, rejoin: 6 },
      rotates: 'named',
    },
  },
  'rotating-planned': {
    about: 'the same through step-downs, shutdowns, seals and switchovers, which must lose no password',
    scenario: { ...ROTATING, rotates: 'known' },
    story: stopAsPlanned,
  },
  'rotating-nodes': {
    about: 'the same while three nodes step down in turn',
    scenario: { ...NODES, ...ROTATING, clusters: 1, safetyMs: 70_000, rotates: 'known' },
    story: stopAsPlanned,
    worlds: 4,
  },
  'rotating-slowly': {
    about: 'the external system answers later than a planned stop waits',
    scenario: { ...ROTATING, rotates: 'named' },
    story(world, random) {
      world.passwords.answerMsMax = 60_000;
      return stopAsPlanned(world, random);
    },
    worlds: 4,
  },
  'rotating-synchronous': {
    about: 'partitions stop synchronous writes and end the write lease in the middle of rotations',
    scenario: {
      ...ROTATING,
      faults: { partition: 20_000 },
      safety: { durability: 1, durabilityTimeoutMs: 1000, writeLease: { secondaries: 1, ttlMs: 4000 } },
      rotates: 'known',
    },
  },
  'rotating-unprotected': {
    about: 'periodic work is due while the synchronous secondary is away, and then the primary is lost',
    scenario: { ...ROTATING, safety: { durability: 1, durabilityTimeoutMs: 1000 }, rotates: 'known' },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(10_000, 35_000));
      // No rotation is in progress when the link is cut.
      world.passwords.isDown = true;
      await world.scheduler.sleep(world.passwords.answerMsMax + 3000);
      cut(world, a, b, false);
      world.network.reset(a.name, b.name);
      await world.scheduler.sleep(3000);
      world.passwords.isDown = false;
      await world.scheduler.sleep(80_000);
      a.crash(false);
      await promote(world, b);
    },
    worlds: 4,
  },
  'failing-revocations': {
    about: 'many leases end while the external system refuses some of the revocations',
    scenario: {
      ...QUIET,
      clusters: 1,
      clients: 1,
      tenants: 0,
      thinkMs: 2000,
      safetyMs: 400_000,
      borrows: true,
    },
    worlds: 2,
  },
  'lost-lender': {
    about: 'the site that created external accounts is lost, and the promoted one drops them',
    scenario: { ...QUIET, clusters: 2, thinkMs: 100, clients: 1, tenants: 0, borrows: true },
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(2000, 12_000));
      a.crash(random.chance(0.5));
      await promote(world, b);
      await world.scheduler.sleep(random.between(2000, 12_000));
      if (random.chance(0.5)) await rejoin(world, b, a);
    },
  },
  nodes: {
    about: 'one cluster of three nodes over a database: nodes crash, are paused and are cut off from it',
    scenario: NODES,
    async story(world, random) {
      for (let i = 0; i < 3; i++) void runRegister(world, i);
      await troubleNodes(world, random, NODE_TROUBLES, random.between(10_000, 25_000));
    },
  },
  'commit-unanswered': {
    about:
      'a distant database ends between a commit and its answer, and stays away for longer than the lease',
    scenario: { ...NODES, clients: 0, thinkMs: 20 },
    async story(world, random) {
      for (let i = 0; i < 3; i++) void runRegister(world, i);
      for (const { database } of world.several) {
        database.latencyMs = 20;
        for (let round = 0; round < 5; round++) {
          await world.scheduler.sleep(random.between(2000, 4000));
          await database.restart(random.between(1500, 2500));
        }
        database.calm();
      }
    },
  },
  'database-failover': {
    about: 'the database below three nodes restarts, is read-only, and fails over without the last commits',
    scenario: NODES,
    async story(world, random) {
      for (let i = 0; i < 3; i++) void runRegister(world, i);
      const troubles = { ...NODE_TROUBLES, restart: 4, 'read-only': 3, 'fail-over': 3, 'lossy-fail-over': 5 };
      await troubleNodes(world, random, troubles, random.between(15_000, 30_000));
    },
  },
  etcd: {
    about:
      'three nodes over etcd: answers are lost, leaders change, members lag, and quorum or space run out',
    scenario: { ...NODES, store: 'etcd' },
    story: troubleEtcd,
  },
  'nodes-dr': {
    about: 'two clusters of two nodes: their active nodes change, and sites change places meanwhile',
    scenario: { ...NODES, clusters: 2, nodes: 2 },
    story: troublePair,
  },
  'paused-primary-node': {
    about: "a primary's active node is paused, and resumes after its successor has demoted the cluster",
    scenario: { ...NODES, clusters: 2, nodes: 2, clients: 1 },
    worlds: FEW_WORLDS,
    async story(world, random) {
      const [a, b] = two(world);
      await world.scheduler.sleep(random.between(500, 1500));
      const paused = a.process;
      paused?.pause();
      await until(world, 10_000, () => a.process !== undefined && a.process !== paused);
      // A request that enters at the paused node gets no response.
      for (let tries = 0; tries < 10 && modeOf(a) === 'primary'; tries++) await demote(world, a);
      await world.scheduler.sleep(100);
      paused?.resume();
      await world.scheduler.sleep(500);
      await promote(world, b);
      await rejoin(world, b, a);
    },
  },
  'standby-reads': {
    about:
      'the standby nodes of a cluster serve reads, while nodes crash, are paused and are cut off from the database',
    scenario: { ...NODES, standbyReads: true, clients: 3, thinkMs: 60 },
    worlds: FEW_WORLDS,
    story: (world, random) => troubleNodes(world, random, { ...NODE_TROUBLES, 'fail-over': 1 }, 10_000),
  },
  'standby-reads-mostly': {
    about:
      'clients mostly read, so standby nodes rely on the commit version, while nodes fail and the database loses commits',
    scenario: { ...NODES, standbyReads: true, clients: 0, thinkMs: 40 },
    worlds: FEW_WORLDS,
    async story(world, random) {
      for (let i = 0; i < 2; i++) void runReader(world, i);
      await troubleNodes(world, random, { ...NODE_TROUBLES, 'fail-over': 1, 'lossy-fail-over': 2 }, 10_000);
    },
  },
  'standby-reads-etcd': {
    about: 'the profile etcd with standby nodes that serve reads',
    scenario: { ...NODES, standbyReads: true, store: 'etcd' },
    worlds: FEW_WORLDS,
    story: troubleEtcd,
  },
  'standby-reads-dr': {
    about: 'the profile nodes-dr with standby nodes that serve reads',
    scenario: { ...NODES, standbyReads: true, clusters: 2, nodes: 2 },
    worlds: FEW_WORLDS,
    story: troublePair,
  },
  'raft-ledgers': {
    about:
      'three Raft members without vaults: faults of nodes, disks and etcd during writes, swaps, repairs and purges',
    scenario: LEDGERS,
    worlds: 60,
    story: (world, random) => troubleLedgers(world, random, { ...RAFT_TROUBLES, 'flipped-bits': 5 }),
  },
  'raft-behind': {
    about: 'Raft members fall behind a short log and a swap, stay sealed, are removed and join',
    scenario: SHORT_LOG,
    worlds: FEW_WORLDS,
    story: fallBehind,
  },
  'raft-appends': {
    about: 'the active Raft node has a full disk, or is cut off, between an append and its answer',
    scenario: LEDGERS,
    worlds: FEW_WORLDS,
    story: interruptAppends,
  },
  'raft-damage': {
    about: 'a Raft member with flipped bits is asked for a copy, and is reindexed',
    scenario: SHORT_LOG,
    worlds: FEW_WORLDS,
    story: spreadDamage,
  },
  'raft-swap': crashedLedgers('swap', 'the swap of a restore or an initial sync'),
  'raft-repair': crashedLedgers('repair', 'a repair'),
  'raft-large': crashedLedgers('large', 'a commit of several parts'),
  raft: {
    about: 'three Raft nodes with vaults, the lease and standby reads, under faults of nodes, disks and etcd',
    scenario: { ...RAFT, standbyReads: true, thinkMs: 300 },
    worlds: FEW_WORLDS,
    async story(world, random) {
      for (let i = 0; i < 2; i++) void runRegister(world, i);
      await troubleNodes(world, random, RAFT_TROUBLES, random.between(10_000, 20_000));
    },
  },
  'raft-dr': {
    about: 'synchronous DR between two such clusters, which change places meanwhile',
    scenario: { ...RAFT, clusters: 2, thinkMs: 300, safety: { durability: 1, durabilityTimeoutMs: 1000 } },
    worlds: FEW_WORLDS,
    async story(world, random) {
      // The secondary gets a backlog.
      for (const isUp of [false, true]) {
        cut(world, ...two(world), isUp);
        world.network.reset('a', 'b');
        await world.scheduler.sleep(2000);
      }
      await troublePair(world, random);
    },
  },
  'raft-initial-sync': {
    about: 'nodes of a new DR secondary with Raft storage lose power at a random step of its initial sync',
    scenario: { ...RAFT, clusters: 2, clients: 1, thinkMs: 500 },
    worlds: FEW_WORLDS,
    story: crashInitialSync,
  },
  'raft-restore': {
    about: 'Raft nodes lose power at a random step of the restore of a snapshot',
    scenario: { ...RAFT, clients: 1, thinkMs: 500 },
    worlds: FEW_WORLDS,
    story: crashRestore,
  },
  seals: {
    about: 'each cluster has its own seal: key services fail, rotate and are lost, and seals are migrated',
    scenario: {
      ...QUIET,
      seals: true,
      clients: 1,
      tenants: 0,
      thinkMs: 1000,
      operatorMs: 4000,
      faults: { crash: 15_000, 'power-loss': 20_000, partition: 15_000, 'slow-disk': 15_000 },
      commands: { switchover: 3, failover: 3, rejoin: 6, disable: 1, enable: 3, seal: 1, rotate: 1 },
    },
    story: troubleSeals,
  },
  'root-keys': {
    about: 'root key rotations meet crashes, partitions and failovers, and each cluster has its own seal',
    scenario: {
      ...QUIET,
      rootKeys: true,
      seals: true,
      clients: 1,
      tenants: 0,
      safetyMs: 20_000,
      operatorMs: 4000,
      faults: { crash: 20_000, partition: 15_000, reset: 8000, 'slow-disk': 15_000 },
      commands: { ...DR_FAILOVERS, rotate: 1 },
    },
  },
  'root-keys-raft': {
    about: 'rotations and rekeys on three Raft nodes under faults; the holders keep only the new shares',
    scenario: { ...RAFT, rootKeys: true, standbyReads: true, clients: 1, thinkMs: 500 },
    worlds: FEW_WORLDS,
    story: (world, random) => troubleNodes(world, random, RAFT_TROUBLES, 15_000),
  },
  'root-keys-raft-dr': {
    about: 'rotations on a DR pair of Raft clusters, which change places meanwhile',
    scenario: { ...RAFT, rootKeys: true, clusters: 2, clients: 1, thinkMs: 500 },
    worlds: FEW_WORLDS,
    story: troublePair,
  },
  'root-keys-performance': {
    about: 'rotations in a performance replication set, with DR failovers on both sides',
    scenario: { ...REGIONS, rootKeys: true, commands: DR_FAILOVERS },
    worlds: FEW_WORLDS,
  },
  failover: crashedAtEveryStep('failover'),
  switchover: crashedAtEveryStep('switchover'),
  failback: crashedAtEveryStep('failback'),
  follow: crashedAtEveryStep('follow'),
  'broken-switchover': {
    about: 'one site is lost in the gap of a switchover, and the other takes over without a loss',
    scenario: GUIDED,
    story: brokenSwitchover,
  },
  'crash-failover': {
    about:
      'the primary dies under load, and the reports of failover and follow name exactly what it alone had',
    scenario: { ...GUIDED, clients: 2, thinkMs: 150, logRetainedBytesMax: undefined },
    worlds: 50,
    story: crashFailover,
  },
  witness: {
    about: 'an armed pair loses one part, is maintained, and then loses each site in turn',
    scenario: { ...WITNESSED, keys: 'uses' },
    story: inTurn(ONE_LOSSES, MAINTENANCES, SITE_LOSSES, SITE_LOSSES),
  },
  'witness-unarmed': {
    about: 'the primary is lost in the modes observe and off, during a pause and during the cooldown',
    scenario: WITNESSED,
    worlds: UNARMED_LOSSES.length,
    story: inTurn(UNARMED_LOSSES),
  },
  'witness-storm': {
    about: 'sites, links and the witness fail together, while settings change and an operator promotes',
    scenario: { ...WITNESSED, keys: 'uses' },
    worlds: 24,
    story: inTurn([storm], [storm]),
  },
  'witness-old-disk': {
    about: 'in such a storm either site is set back to an old disk',
    scenario: WITNESSED,
    worlds: FEW_WORLDS,
    story: stormWithOldDisk,
  },
  'witness-three': {
    about: 'automatic failover beside a second DR secondary',
    scenario: { ...WITNESSED, clusters: 3 },
    worlds: FEW_WORLDS,
    story: inTurn(ONE_LOSSES.toReversed(), SITE_LOSSES, [storm]),
  },
  'witness-nodes': {
    about: 'automatic failover between two sites of three nodes over a database',
    scenario: WITNESSED_NODES,
    worlds: FEW_WORLDS,
    story: inTurn(MAINTENANCES, ONE_LOSSES, SITE_LOSSES, [storm]),
  },
  'witness-raft': {
    about: 'the same with Raft storage, and standby nodes that serve reads',
    scenario: { ...WITNESSED_NODES, store: 'raft', standbyReads: true },
    worlds: FEW_WORLDS,
    story: inTurn(MAINTENANCES, ONE_LOSSES, SITE_LOSSES, [storm]),
  },
  'witness-elections': {
    about:
      "the primary's active Raft node dies, is paused, is cut off and steps down, under the shortest delay",
    scenario: { ...WITNESSED_NODES, store: 'raft', clients: 0 },
    worlds: FEW_WORLDS,
    story: everyElection,
  },
  'witness-outages': {
    about: 'two to four lasting faults strike two Raft sites, seconds apart, and whoever may serve must',
    scenario: { ...WITNESSED_NODES, store: 'raft', audit: true, clients: 0 },
    story: compoundOutage,
  },
  'witness-fleet': {
    about: 'the same between distant sites, with flapping routes, a renewing fleet and synchronous writes',
    scenario: { ...WITNESSED_NODES, store: 'raft', audit: true, clients: 0 },
    story: distantOutage,
  },
  'witness-races': racesAtWitness(RACES_OF_TWO, 2),
  'witness-races-three': racesAtWitness(RACES_OF_THREE, 3),
  // The small WAL limits of other worlds are below the size of one large secret.
  'witness-wan': racesAtWitness(WAN_RACES, 2, { logRetainedBytesMax: undefined }),
  performance: {
    about:
      'a performance primary and a filtered secondary, each with a DR secondary, under a random half of all faults',
    scenario: REGIONS,
    worlds: FEW_WORLDS,
  },
  'performance-dr': {
    about: 'the same with DR failovers on both sides, after which the performance link resumes by itself',
    scenario: { ...REGIONS, commands: DR_FAILOVERS },
    worlds: FEW_WORLDS,
  },
  'performance-promotions': {
    about: 'a performance primary and two secondaries: planned and unplanned promotions, and rejoins',
    scenario: { ...REGIONS, regions: [1, 1, 1], promotions: true, safetyMs: 16_000 },
    worlds: FEW_WORLDS,
  },
  'performance-storm': {
    about: 'five clusters in three regions, with DR failovers and performance promotions at the same time',
    scenario: { ...REGIONS, regions: [2, 2, 1], promotions: true, commands: DR_FAILOVERS },
    worlds: FEW_WORLDS,
  },
  'failover-storm': {
    about: 'one failover after the other, while crashed primaries return at random',
    scenario: {
      ...QUIET,
      faults: { crash: 6000, 'power-loss': 9000, partition: 8000 },
      commands: { failover: 4, rejoin: 6, switchover: 2, restart: 1 },
      operatorMs: 1500,
      thinkMs: 200,
    },
  },
};

/** The scenario of `seed` under `profile`. Throws RangeError for an unknown profile. */
export function scenarioOf(seed: number, profile = 'swarm', setup: Setup = setupOf(seed)): Scenario {
  const found = PROFILES[profile];
  if (found === undefined) throw new RangeError(`there is no profile ${profile}`);
  const scenario = { ...drawScenario(seed), ...found.scenario, profile };
  // A rollback undoes acknowledged role changes and filters, which the checkers of a performance set rely on.
  const { 'roll-back': _rollBack, ...faults } = scenario.faults;
  return withSetup(scenario.regions ? { ...scenario, faults } : scenario, setup);
}

/** Plays the story of the world's profile to its end. */
export async function runStory(world: World, actors: Actors): Promise<void> {
  await setUp(world);
  actors.clients();
  // A story with a witness decides itself when a lost site returns.
  if (!world.scenario.witness) actors.faults();
  const story = PROFILES[world.scenario.profile]?.story;
  if (story === undefined) {
    void runOperator(world);
    await world.scheduler.sleep(world.scenario.safetyMs);
  } else await story(world, world.random('story'));
}

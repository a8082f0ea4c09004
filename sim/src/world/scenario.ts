/** The parameters of a world, as data. A scenario is drawn from a seed, saved with a failure, and can be shrunk. */
import type { SafetySettings } from '@holdfast/core/replication/dr/safety/settings';
import { Random } from './random.ts';
import type { WorkerSettings } from './request-workers.ts';

/** Classes of faults; each can be switched off by itself. */
export const FAULTS = [
  'crash',
  'power-loss',
  'pause',
  'partition',
  'one-way',
  'reset',
  'slow-link',
  'slow-disk',
  'disk-error',
  'disk-full',
  'clock-jump',
  'clock-freeze',
  'corrupt-frame',
  'swizzle',
  'roll-back',
  'audit-failure',
  'half-open',
  'read-error',
] as const;
export type FaultKind = (typeof FAULTS)[number];

/** The operator's commands, apart from those that repair the set. Each can be switched off by itself. */
export const COMMANDS = [
  'switchover',
  'failover',
  'promote-any',
  'demote-any',
  'rejoin',
  'rejoin-forced',
  'revoke',
  'disable',
  'enable',
  'restart',
  'seal',
  'rotate',
  'recover',
  'maintain',
  'wrong-token',
  'reuse-token',
] as const;
export type CommandKind = (typeof COMMANDS)[number];

export type Scenario = {
  readonly seed: number;
  readonly profile: string;
  readonly clusters: number;
  /** Whether clusters search for the successor of a primary. Set where the story depends on it. */
  readonly seeks?: boolean;
  readonly clients: number;
  /** Mean pause of a client between two calls, ms. */
  readonly thinkMs: number;
  /** Mean pause of the operator, ms. */
  readonly operatorMs: number;
  readonly safetyMs: number;
  /** Mean time between two faults of a class, ms; a class that is missing is off. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  /** Weights of the operator's commands. */
  readonly commands: Readonly<Partial<Record<CommandKind, number>>>;
  readonly skewMs: number;
  readonly latencyMs: number;
  readonly commitMs: number;
  readonly readDelayChance: number;
  readonly audit: boolean;
  readonly logRetainedBytesMax: number | undefined;
  readonly realCrypto: boolean;
  /** Clients with versions, trees of tokens, passwords and policies of their own; none in the oldest kept worlds. */
  readonly tenants?: number;
  /** Where tenants work, with a trailing slash; the root namespace when absent. */
  readonly namespace?: string;
  /** Whether the table of secrets engines is too large for a list. */
  readonly pagedMounts?: boolean;
  /** Nodes of each cluster, over a database that they share; one on a disk of its own when absent. */
  readonly nodes?: number;
  /** Whether machines of one node run the embedded store. They have a store of rows otherwise, as on PostgreSQL. */
  readonly folders?: true;
  /** The request workers of every process. */
  readonly workers?: WorkerSettings;
  /** Whether their standby nodes serve reads. */
  readonly standbyReads?: true;
  /** What several nodes share; PostgreSQL when absent. */
  readonly store?: 'etcd' | 'raft';
  /** Whether the nodes of a Raft cluster run only the storage layer. */
  readonly ledgersOnly?: true;
  /** What a Raft log keeps for a node that is behind; drawn when absent. */
  readonly raftLogBytesMax?: number;
  /** Whether a client leases accounts that an engine creates in an external service. */
  readonly borrows?: true;
  /** A plugin rotates passwords in an external service. Whether the cluster must know them in the end, or may name their mounts. */
  readonly rotates?: 'known' | 'named';
  /** Whether the clusters share a directory for backups. */
  readonly backups?: true;
  /** Whether keys are watched: those that a client `uses` and rotates, or those that the story `rekeys`. */
  readonly keys?: 'uses' | 'rekeys';
  /** Whether an operator rotates the root key beside the story. */
  readonly rootKeys?: true;
  /** Whether each cluster draws a seal of its own. All have a Shamir seal otherwise. */
  readonly seals?: true;
  /** Synchronous mode and the write lease, on every cluster. */
  readonly safety?: Partial<SafetySettings>;
  /** Whether every node has a witness and a hook. The story turns automatic failover on. */
  readonly witness?: true;
  /**
   * A performance replication set instead of one DR replication set: the number of clusters in each region. The first region
   * is the primary, and the last has a filter.
   */
  readonly regions?: readonly number[];
  /** Whether its operator demotes, promotes and rejoins regions. */
  readonly promotions?: true;
};

/** Mean time between faults when a class is on, ms: the usual and how far it varies. */
const FAULT_MS: Readonly<Record<FaultKind, number>> = {
  crash: 12_000,
  'power-loss': 20_000,
  pause: 15_000,
  partition: 12_000,
  'one-way': 15_000,
  reset: 5000,
  'slow-link': 15_000,
  'slow-disk': 15_000,
  'disk-error': 25_000,
  'disk-full': 25_000,
  'clock-jump': 15_000,
  'clock-freeze': 25_000,
  'corrupt-frame': 20_000,
  swizzle: 20_000,
  'roll-back': 30_000,
  'audit-failure': 25_000,
  'half-open': 8000,
  'read-error': 25_000,
};

const COMMAND_WEIGHTS: Readonly<Record<CommandKind, number>> = {
  switchover: 4,
  failover: 4,
  'promote-any': 2,
  'demote-any': 1,
  rejoin: 6,
  'rejoin-forced': 1,
  revoke: 2,
  disable: 1,
  enable: 2,
  restart: 2,
  seal: 1,
  rotate: 2,
  recover: 1,
  maintain: 1,
  'wrong-token': 1,
  'reuse-token': 1,
};

/** How servers run: one thread on rows, one thread on the embedded store, or the embedded store with request workers. */
export const SETUPS = ['rows', 'folders', 'workers'] as const;
export type Setup = (typeof SETUPS)[number];

/** Returns the setup of a seed. Seeds cycle through the setups, so that the first few worlds of a profile cover them all. */
export function setupOf(seed: number): Setup {
  if (seed % 3 === 1) return 'workers';
  return seed % 6 === 3 ? 'rows' : 'folders';
}

/** Several nodes have the storage of their scenario in every setup. */
export function withSetup(scenario: Scenario, setup: Setup): Scenario {
  if (setup === 'rows' || scenario.ledgersOnly) return scenario;
  const random = new Random(scenario.seed, 'workers');
  const workers: WorkerSettings = {
    count: random.pick([2, 3]),
    latencyMs: random.pick([0, 0.05, 1]),
    ringUnits: random.pick([1024, 65_536]),
    ...(Object.keys(scenario.faults).length > 0 && { deathMs: random.pick([1000, 5000]) }),
  };
  return {
    ...scenario,
    ...(scenario.nodes === undefined && { folders: true }),
    ...(setup === 'workers' && { workers }),
  };
}

/** The scenario of a seed: a random half of everything, at random rates. */
export function drawScenario(seed: number): Scenario {
  const random = new Random(seed, 'scenario');
  const faults: Partial<Record<FaultKind, number>> = {};
  for (const kind of FAULTS) {
    const on = random.chance(kind === 'roll-back' ? 0.15 : 0.4);
    const ms = FAULT_MS[kind] * random.between(0.4, 2.5);
    if (on) faults[kind] = Math.round(ms);
  }
  const commands: Partial<Record<CommandKind, number>> = {};
  for (const kind of COMMANDS) {
    const on = random.chance(0.6);
    const weight = COMMAND_WEIGHTS[kind] * random.between(0.5, 2);
    if (on) commands[kind] = Math.round(weight * 10) / 10;
  }
  return {
    seed,
    profile: 'swarm',
    clusters: random.pick([2, 2, 2, 3, 3, 4]),
    clients: 1 + random.below(3),
    thinkMs: random.pick([200, 500, 1000, 2000]),
    operatorMs: random.pick([1500, 4000, 9000]),
    safetyMs: random.pick([10_000, 20_000, 30_000]),
    faults,
    commands,
    skewMs: random.pick([0, 100, 5000, 3_600_000]),
    latencyMs: random.pick([0.2, 1, 20, 120]),
    commitMs: random.pick([0.1, 1, 5, 30]),
    readDelayChance: random.pick([0, 0, 0.002, 0.02]),
    audit: random.chance(0.25),
    logRetainedBytesMax: random.pick([undefined, undefined, 4000, 20_000, 60_000]),
    realCrypto: false,
    tenants: random.pick([0, 1, 1, 2]),
  };
}

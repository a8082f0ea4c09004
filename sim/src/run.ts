/** Runs one world from start to end, and returns its result. */

import { runBorrower } from './actors/borrower.ts';
import { runClient } from './actors/client.ts';
import { heal, startFaults } from './actors/faults.ts';
import { runKeyUser } from './actors/keys.ts';
import { settleSet } from './actors/performance/settle.ts';
import { playSet } from './actors/performance/story.ts';
import { loseAll } from './actors/raft/stories.ts';
import { runRootKeyOperator } from './actors/root-keys.ts';
import { runRotator } from './actors/rotator.ts';
import { settle } from './actors/settle.ts';
import { runTenant } from './actors/tenant/tenant.ts';
import { FAILOVER_INVARIANTS, INVARIANTS, RAFT_INVARIANTS, SET_INVARIANTS } from './checkers/invariants.ts';
import { R30 } from './checkers/r30-no-nonce-is-used-twice.ts';
import { PROFILES, runStory } from './profiles.ts';
import { Environment, type Violation } from './world/environment.ts';
import { PerformanceSet } from './world/performance-set.ts';
import type { Scenario } from './world/scenario.ts';
import { World } from './world/world.ts';

export type Result = {
  readonly scenario: Scenario;
  readonly violations: readonly Violation[];
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
  readonly operations: number;
  readonly acknowledged: number;
  readonly commands: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly lastLines: readonly string[];
};

/** The phases of a run. */
type Plot = {
  readonly worlds: readonly World[];
  play(): Promise<void>;
  /** Whether the clusters have converged. */
  settle(): Promise<boolean>;
  endPhase(): Promise<void>;
};

/** A phase that takes longer than this hangs, virtual ms. */
const WORLD_MS_MAX = 1_200_000;
/** By this time every leased account has expired, and its engine has retried the revocation often enough, in ms. */
const LEASES_MS_MAX = 600_000;
/** A world that needs more events is in a livelock. */
const EVENTS_MAX = 100_000;

/** The stack depth of errors when a world's trace is shown. */
const STACK_FRAMES_SHOWN = 25;

export async function runScenario(scenario: Scenario, show?: (line: string) => void): Promise<Result> {
  // Worlds create thousands of errors, and a batch run reads none of their stacks. Capturing them would take a tenth of its time.
  Error.stackTraceLimit = show === undefined ? 0 : STACK_FRAMES_SHOWN;
  const environment = new Environment(scenario, show);
  const { scheduler, machines, violations, trace } = environment;
  let crashed: unknown;
  const plot = await (scenario.regions
    ? performancePlot(environment, scenario.regions)
    : (scenario.ledgersOnly ? ledgerPlot : drPlot)(environment));
  const live = async () => {
    await Promise.all(machines.map((machine) => machine.boot()));
    await plot.play();
    environment.busy = false;
    await plot.endPhase();
    if (violations.length > 0) return;
    environment.phase = 'liveness';
    for (const { accounts } of plot.worlds) accounts.calm = true;
    if (!(await plot.settle()) || violations.length > 0) return;
    await plot.endPhase();
    if (violations.length > 0) return;
    environment.phase = 'cold-restart';
    for (const machine of machines) machine.crash(false);
    await Promise.all(machines.map((machine) => machine.boot()));
    if (!scenario.ledgersOnly) await scheduler.sleep(scenario.borrows ? LEASES_MS_MAX : 8_000);
    await plot.endPhase();
  };
  let over = false;
  live().then(
    () => {
      over = true;
    },
    (error: unknown) => {
      crashed = error;
      over = true;
    },
  );
  const spent = () => scheduler.events > EVENTS_MAX;
  await scheduler.run(WORLD_MS_MAX, () => over || spent() || violations.length > 0);
  if (!over && spent())
    environment.violate('sim', `no end after ${EVENTS_MAX} events: something runs in circles`);
  if (crashed !== undefined)
    environment.violate(
      'sim',
      crashed instanceof Error ? (crashed.stack ?? crashed.message) : String(crashed),
    );
  else if (!over && violations.length === 0)
    environment.violate('sim', `the world did not end in ${WORLD_MS_MAX} ms`);
  for (const machine of machines) machine.crash(true);
  const all = plot.worlds.flatMap(({ operations }) => operations.all);
  return {
    scenario,
    violations,
    hash: trace.hash(),
    events: scheduler.events,
    virtualMs: Math.round(scheduler.now),
    operations: all.length,
    acknowledged: all.filter(({ outcome }) => outcome === 'acknowledged').length,
    commands: plot.worlds.flatMap(({ commands }) => commands).length,
    faults: Object.fromEntries(environment.injected),
    lastLines: trace.lastLines(),
  };
}

async function drPlot(environment: Environment): Promise<Plot> {
  const { scenario } = environment;
  const world = new World(environment, ['a', 'b', 'c', 'd'].slice(0, scenario.clusters));
  await world.build();
  world.watch([...INVARIANTS, ...RAFT_INVARIANTS, ...(scenario.witness ? FAILOVER_INVARIANTS : [])]);
  const clients = () => {
    for (let i = 0; i < scenario.clients; i++) void runClient(world, i);
    for (let i = 0; i < (scenario.tenants ?? 0); i++) void runTenant(world, i);
    if (scenario.borrows) void runBorrower(world);
    if (scenario.rotates) void runRotator(world);
    if (scenario.keys === 'uses') void runKeyUser(world);
    if (scenario.rootKeys) void runRootKeyOperator(world);
  };
  return {
    worlds: [world],
    play: () => runStory(world, { clients, faults: () => startFaults(world) }),
    settle: async () => (await settle(world)) !== undefined,
    endPhase: () => world.endPhase(),
  };
}

async function ledgerPlot(environment: Environment): Promise<Plot> {
  const world = new World(environment, ['a']);
  await world.build();
  world.watch(RAFT_INVARIANTS);
  return {
    worlds: [world],
    async play() {
      await PROFILES[world.scenario.profile]?.story?.(world, world.random('story'));
      loseAll(world);
    },
    settle: () => heal(world).then(() => true),
    endPhase: () => world.endPhase(),
  };
}

async function performancePlot(environment: Environment, sizes: readonly number[]): Promise<Plot> {
  const set = new PerformanceSet(environment, sizes);
  await set.build();
  set.watch(SET_INVARIANTS);
  // The set's keys are in every region, so R30 must also hold across them.
  set.observe(R30.watch(set.filtered.world));
  return {
    worlds: set.regions.map(({ world }) => world),
    play: () => playSet(set),
    settle: () => settleSet(set),
    endPhase: () => set.endPhase(),
  };
}

/** The safety phase of a performance replication set. */
import { INVARIANTS } from '../../checkers/invariants.ts';
import { R16 } from '../../checkers/r16-the-set-converges.ts';
import type { Machine } from '../../world/machine.ts';
import type { PerformanceSet, Region } from '../../world/performance-set.ts';
import { runClient } from '../client.ts';
import { startFaults } from '../faults.ts';
import { runOperator, setUp } from '../operator.ts';
import { runRootKeyOperator } from '../root-keys.ts';
import { SharedClient } from './client.ts';
import { enablePrimary, enableSecondary, mountLocally, primaryOf } from './commands.ts';
import { changeRoles, changeSettings, troubleLinks } from './operator.ts';

/** Until the secondaries know the addresses of the primary's DR secondaries, ms. */
const ADVERTISE_MS = 2500;
/** Later regions join while the faults are under way. */
const REGIONS_AT_START = 2;

/** Resolves when no operator of the set gives commands any more. */
export async function playSet(set: PerformanceSet): Promise<void> {
  const { environment } = set;
  const { scenario, scheduler } = environment;
  const first = set.regions.slice(0, REGIONS_AT_START);
  const primary = set.machine('a');
  // These requests are not repeated, so no request worker may die during them.
  environment.busy = false;
  await enablePrimary(set, primary);
  environment.busy = true;
  for (const region of first)
    if (!(await join(set, primary, region))) throw new Error(`${region.name} did not join the set`);
  await Promise.all(first.filter(hasDr).map(({ world }) => setUp(world)));
  await scheduler.sleep(ADVERTISE_MS);
  for (const region of first) startActors(set, region);
  startFaults(environment);
  const operators = [
    troubleLinks(set),
    changeSettings(set),
    ...(scenario.promotions ? [changeRoles(set)] : []),
    ...set.regions.slice(REGIONS_AT_START).map((region) => joinLate(set, region)),
  ];
  await scheduler.sleep(scenario.safetyMs);
  environment.busy = false;
  await Promise.all(operators);
}

export function hasDr({ world }: Region): boolean {
  return world.machines.length > 1;
}

/**
 * Joins `region` to the set, and returns whether it succeeded. The DR checkers start here: joining replaces the ledger that they
 * would follow.
 */
export async function join(set: PerformanceSet, primary: Machine, region: Region): Promise<boolean> {
  const machine = region.world.machine(region.name);
  if (machine !== primary && !(await enableSecondary(set, primary, region))) return false;
  if (!(await mountLocally(machine))) return false;
  region.isJoined = true;
  region.world.watch(INVARIANTS.filter((invariant) => hasDr(region) || invariant !== R16));
  return true;
}

async function joinLate(set: PerformanceSet, region: Region): Promise<void> {
  const { environment } = set;
  while (environment.busy) {
    const primary = primaryOf(set);
    if (primary !== undefined && (await join(set, primary, region))) return startActors(set, region);
    await environment.scheduler.sleep(500);
  }
}

function startActors(set: PerformanceSet, region: Region): void {
  void new SharedClient(set, region).run();
  for (let i = 0; i < region.world.scenario.clients; i++) void runClient(region.world, i);
  if (hasDr(region)) void runOperator(region.world);
  if (region.world.scenario.rootKeys) void runRootKeyOperator(region.world);
}

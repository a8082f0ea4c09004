/** The operator of a performance replication set, who acts at random, and the faults of the links between its regions. */
import type { Machine } from '../../world/machine.ts';
import type { PerformanceSet, Region } from '../../world/performance-set.ts';
import type { Random } from '../../world/random.ts';
import { command, filter, grant, primaryOf, rejoin, stateToward } from './commands.ts';

const OPERATOR_MS = 1000;
const LINK_FAULT_MS = 2500;

type Action = (set: PerformanceSet, random: Random, primary: Machine) => Promise<unknown>;

const SETTINGS: readonly Action[] = [
  (set, random, primary) => filter(set, primary, random.pick(['allow', 'deny']), random.chance(0.5)),
  (set, random, primary) =>
    grant(set, random.pick([primary, ...secondaries(set, primary)]), random.chance(0.5)),
  async (set, random, primary) => {
    if (random.chance(0.5)) await set.regionOf(primary).world.command('rotate', primary, 'sys/rotate');
  },
];

const ROLE_CHANGES: readonly Action[] = [switchOver, promoteUnplanned, rejoinAll, rejoinAll];

export async function changeSettings(set: PerformanceSet): Promise<void> {
  await actAtRandom(set, 'settings', OPERATOR_MS, SETTINGS);
}

export async function changeRoles(set: PerformanceSet): Promise<void> {
  await actAtRandom(set, 'roles', 2 * OPERATOR_MS, ROLE_CHANGES);
}

/** Injects faults into the links between regions, which the faults of single machines seldom hit. */
export async function troubleLinks(set: PerformanceSet): Promise<void> {
  const { environment } = set;
  const random = environment.random('performance/links');
  for (;;) {
    await environment.scheduler.sleep(random.exponential(LINK_FAULT_MS));
    const [one, other] = random.shuffled(set.regions);
    if (!environment.busy || one === undefined || other === undefined) return;
    await separate(set, one, other, random.pick([0, 0, 0, 300, 2000]), random.chance(0.7));
  }
}

/** The clusters that serve the other regions. */
export function secondaries(set: PerformanceSet, primary: Machine): readonly Machine[] {
  return set.regions
    .filter((region) => region.isJoined && region !== set.regionOf(primary))
    .flatMap((region) => set.activeIn(region) ?? []);
}

async function actAtRandom(set: PerformanceSet, stream: string, meanMs: number, actions: readonly Action[]) {
  const { environment } = set;
  const random = environment.random(`performance/${stream}`);
  for (;;) {
    await environment.scheduler.sleep(random.exponential(meanMs));
    if (!environment.busy) return;
    const primary = primaryOf(set);
    if (primary !== undefined) await random.pick(actions)(set, random, primary);
  }
}

/** Switches the performance primary over. If the successor refuses, the demoted primary is promoted again. */
async function switchOver(set: PerformanceSet, random: Random, primary: Machine): Promise<void> {
  const [successor] = candidates(set, primary);
  if (successor === undefined || !(await command(set, primary, 'primary/demote'))) return;
  if (!(await command(set, successor, 'secondary/promote'))) await command(set, primary, 'secondary/promote');
  const promoted = primaryOf(set);
  if (promoted !== undefined && random.chance(0.7)) await rejoinAll(set, random, promoted);
}

/** Promotes a secondary while the primary is crashed, partitioned or healthy. */
async function promoteUnplanned(set: PerformanceSet, random: Random, primary: Machine): Promise<void> {
  const [successor] = candidates(set, primary);
  if (successor === undefined) return;
  const fate = random.pick(['crashed', 'cut off', 'cut off', 'well']);
  if (fate === 'crashed') primary.crash(random.chance(0.5));
  if (fate === 'cut off')
    void separate(set, set.regionOf(primary), set.regionOf(successor), random.between(500, 3000), true);
  await set.environment.scheduler.sleep(random.between(0, 500));
  await command(set, successor, 'secondary/promote');
  await set.environment.scheduler.sleep(random.between(0, 3000));
}

async function rejoinAll(set: PerformanceSet, _random: Random, primary: Machine): Promise<void> {
  for (const machine of secondaries(set, primary))
    if ((await stateToward(set, primary, machine)) === undefined) await rejoin(set, primary, machine);
}

function candidates(set: PerformanceSet, primary: Machine): readonly Machine[] {
  return secondaries(set, primary).filter((machine) => set.regionOf(machine) !== set.filtered);
}

/** Partitions two regions for `ms`. With `resets`, their connections end at once. */
async function separate(set: PerformanceSet, one: Region, other: Region, ms: number, resets: boolean) {
  const { network, scheduler } = set.environment;
  const pairs = one.world.machines.flatMap((x) => other.world.machines.map((y) => [x.name, y.name] as const));
  const setUp = (up: boolean) => {
    for (const [x, y] of pairs) {
      network.setUp(x, y, up);
      network.setUp(y, x, up);
    }
  };
  set.environment.note('fault', `regions ${one.name} and ${other.name} are apart for ${ms.toFixed(0)} ms`);
  setUp(false);
  if (resets) for (const [x, y] of pairs) network.reset(x, y);
  await scheduler.sleep(ms);
  setUp(true);
}

/** Key services that are unreachable, deny access, rotate their keys or are lost, and operators who migrate between seals. */
import type { ServiceState, TestKeyService } from '@holdfast/core/storage/seal/testing/key-service';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import type { SimSeal } from '../world/seal.ts';
import type { World } from '../world/world.ts';
import { modeOf, runOperator, until } from './operator.ts';

const OUTAGES: readonly ServiceState[] = ['unreachable', 'hanging', 'denied', 'key-unusable'];
const TROUBLES = ['restart', 'outage', 'outage', 'rotation', 'rotation', 'loss', 'migration'] as const;
/** Allows for several crashes and restarts. */
const SETTLE_MS_MAX = 120_000;

export async function troubleSeals(world: World): Promise<void> {
  void runOperator(world);
  const end = world.now + world.scenario.safetyMs;
  await Promise.all(
    world.machines.map(async (machine) => {
      const random = world.random(`seal troubles/${machine.name}`);
      while (machine.seal !== undefined && world.now < end) {
        await world.scheduler.sleep(random.exponential(3000));
        await trouble(world, random, machine, machine.seal);
      }
    }),
  );
}

async function trouble(world: World, random: Random, machine: Machine, seal: SimSeal): Promise<void> {
  const { service } = seal;
  const kind = service === undefined ? random.pick(['restart', 'migration'] as const) : random.pick(TROUBLES);
  world.note('fault', `seal ${kind} ${machine.name}`);
  world.count(`seal ${kind}`);
  if (service !== undefined && kind === 'outage') return outage(world, random, machine, service);
  if (service !== undefined && kind === 'rotation') return rotate(world, machine, service);
  machine.crash(random.chance(0.5));
  if (kind === 'loss') seal.replaceLost(random.chance(0.7));
  if (kind === 'migration') seal.migrate(service === undefined || random.chance(0.6));
  await machine.boot();
  if (!(await until(world, SETTLE_MS_MAX, () => seal.isSettled(machine.vault))))
    world.violate('R37', `${machine.name} still needs key holders long after the ${kind} of its seal`);
}

async function outage(
  world: World,
  random: Random,
  machine: Machine,
  service: TestKeyService,
): Promise<void> {
  service.state = random.pick(OUTAGES);
  if (random.chance(0.6)) {
    machine.crash(false);
    void machine.boot();
  }
  await world.scheduler.sleep(random.pick([500, 6000, 25_000]));
  service.state = 'working';
}

/** The old key versions are deleted once the server reports that it needs them no more. */
async function rotate(world: World, machine: Machine, service: TestKeyService): Promise<void> {
  service.rotate();
  const rotated = machine.clock.now();
  const isRewrapped = () => {
    const health = machine.vault?.core.seal.health();
    if (health?.kind !== 'auto' || !machine.serving || modeOf(machine) === 'bootstrapping') return false;
    const isCheckedSince = health.backends.every(({ checkedAt = 0 }) => checkedAt > rotated + 1000);
    return isCheckedSince && health.fullyWrapped;
  };
  if (!(await until(world, SETTLE_MS_MAX, isRewrapped))) return;
  const { starts } = machine;
  await world.scheduler.sleep(1000);
  if (machine.starts !== starts || !isRewrapped()) return;
  service.trim();
  machine.crash(false);
  await machine.boot();
}

/** Fault injection, with a separate rate for each class. A fault with a duration ends by itself, or with the phase. */

import type { Environment } from '../world/environment.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import { FAULTS, type FaultKind } from '../world/scenario.ts';

/** One DR replication set, or all clusters of a run. */
type Fleet = Pick<
  Environment,
  'scenario' | 'scheduler' | 'network' | 'machines' | 'rolledBack' | 'busy' | 'random' | 'note' | 'count'
>;

export function startFaults(world: Fleet): void {
  for (const kind of FAULTS) {
    const mean = world.scenario.faults[kind];
    if (mean !== undefined) void inflict(world, kind, mean);
  }
  void restartCrashed(world);
}

async function inflict(world: Fleet, kind: FaultKind, mean: number): Promise<void> {
  const random = world.random(`fault/${kind}`);
  while (world.busy) {
    await world.scheduler.sleep(random.exponential(mean));
    if (!world.busy) return;
    world.count(kind);
    await injectFault(world, random, kind);
  }
}

/** Restarts crashed machines after a while. */
async function restartCrashed(world: Fleet): Promise<void> {
  const random = world.random('restart');
  while (world.busy) {
    await world.scheduler.sleep(random.between(500, 5000));
    for (const machine of world.machines) {
      if (!world.busy) return;
      if (!machine.up && random.chance(0.7)) await machine.boot();
    }
  }
}

/** Injects one fault of the given kind. */
export async function injectFault(world: Fleet, random: Random, kind: FaultKind): Promise<void> {
  const { machines, network } = world;
  const machine = random.pick(machines);
  const other = random.pick(machines.filter((each) => each !== machine));
  const name = machine.name;
  const note = (what: string) => world.note('fault', `${kind} ${what}`);
  switch (kind) {
    case 'crash':
      note(name);
      machine.crash(false);
      return;
    case 'power-loss':
      note(name);
      machine.crash(true);
      return;
    case 'pause':
      return pause(world, machine, random.pick([200, 2000, 15_000]) * random.between(0.5, 1.5));
    case 'partition':
    case 'one-way': {
      const ms = random.pick([300, 3000, 12_000]) * random.between(0.5, 1.5);
      note(`${name} ${other.name} for ${ms.toFixed(0)} ms`);
      network.setUp(name, other.name, false);
      if (kind === 'partition') network.setUp(other.name, name, false);
      await world.scheduler.sleep(ms);
      network.setUp(name, other.name, true);
      network.setUp(other.name, name, true);
      return;
    }
    case 'reset':
      note(`${name} ${other.name}`);
      network.reset(name, other.name);
      return;
    case 'half-open':
      note(`${name} ${other.name}`);
      network.halfOpen(name, other.name);
      return;
    case 'read-error':
      note(name);
      machine.disk.knobs.readFailChance = random.between(0.001, 0.05);
      await world.scheduler.sleep(random.between(200, 3000));
      machine.disk.knobs.readFailChance = 0;
      return;
    case 'slow-link': {
      const link = network.link(name, other.name);
      const before = { ...link };
      note(`${name} to ${other.name}`);
      link.latencyMs = random.between(100, 3000);
      link.jitterMs = random.between(0, 1000);
      await world.scheduler.sleep(random.between(1000, 10_000));
      link.latencyMs = before.latencyMs;
      link.jitterMs = before.jitterMs;
      return;
    }
    case 'slow-disk': {
      const { knobs } = machine.disk;
      note(name);
      knobs.slowChance = random.between(0.1, 1);
      knobs.slowMs = random.between(50, 2000);
      await world.scheduler.sleep(random.between(1000, 8000));
      knobs.slowChance = 0;
      return;
    }
    case 'disk-error':
      note(name);
      machine.disk.knobs.failChance = random.between(0.02, 0.5);
      await world.scheduler.sleep(random.between(100, 3000));
      machine.disk.knobs.failChance = 0;
      return;
    case 'disk-full':
      note(name);
      machine.disk.knobs.full = true;
      await world.scheduler.sleep(random.between(500, 8000));
      machine.disk.knobs.full = false;
      return;
    case 'clock-jump':
      note(name);
      machine.clock.jump(Math.round(random.between(-1, 1) * random.pick([500, 30_000, 3_600_000])));
      return;
    case 'clock-freeze':
      note(name);
      machine.clock.freeze();
      await world.scheduler.sleep(random.between(1000, 10_000));
      machine.clock.thaw();
      return;
    case 'corrupt-frame': {
      const link = network.link(name, other.name);
      note(`${name} to ${other.name}`);
      link.corruptChance = random.between(0.02, 0.3);
      await world.scheduler.sleep(random.between(500, 4000));
      link.corruptChance = 0;
      return;
    }
    case 'swizzle':
      return swizzle(world, random);
    case 'roll-back':
      return rollBack(world, machine, random);
    case 'audit-failure':
      note(name);
      machine.auditFails = true;
      await world.scheduler.sleep(random.between(500, 5000));
      machine.auditFails = false;
  }
}

export async function pause(world: Fleet, machine: Machine, ms: number): Promise<void> {
  const { process } = machine;
  if (process === undefined || process.paused) return;
  world.note('fault', `pause ${machine.name} for ${ms.toFixed(0)} ms`);
  process.pause();
  await world.scheduler.sleep(ms);
  process.resume();
}

/** Takes links down one by one and brings them back in another order (FoundationDB's swizzle-clogging). */
export async function swizzle(world: Fleet, random: Random): Promise<void> {
  const { machines, network } = world;
  const links = machines.flatMap((from) =>
    machines.filter((to) => to !== from).map((to) => [from.name, to.name] as const),
  );
  const chosen = random.shuffled(links).slice(0, 1 + random.below(links.length));
  world.note('fault', `swizzle ${chosen.map((link) => link.join('>')).join(' ')}`);
  for (const [from, to] of chosen) {
    network.setUp(from, to, false);
    await world.scheduler.sleep(random.between(0, 1500));
  }
  for (const [from, to] of random.shuffled(chosen)) {
    await world.scheduler.sleep(random.between(0, 1500));
    network.setUp(from, to, true);
  }
}

/** Rolls the machine back to an earlier disk snapshot, as a careless administrator of its host might. */
export async function rollBack(world: Fleet, machine: Machine, random: Random): Promise<void> {
  const snapshot = machine.disk.snapshot();
  world.note('fault', `snapshot of ${machine.name}`);
  await world.scheduler.sleep(random.between(1000, 10_000));
  if (!world.busy) return;
  world.note('fault', `${machine.name} is set back`);
  machine.crash(false);
  machine.disk.restore(snapshot);
  world.rolledBack.add(machine.name);
  await world.scheduler.sleep(random.between(10, 1000));
  if (!machine.up) await machine.boot();
}

/** Ends every fault at once. */
export async function heal(world: Fleet): Promise<void> {
  const { machines, network, scenario } = world;
  for (const from of machines) {
    for (const to of machines) {
      if (from === to) continue;
      const link = network.link(from.name, to.name);
      link.latencyMs = scenario.latencyMs;
      link.jitterMs = scenario.latencyMs;
      link.corruptChance = 0;
      link.bytesPerSecond = Number.POSITIVE_INFINITY;
      network.setUp(from.name, to.name, true);
    }
  }
  for (const machine of machines) machine.calm();
  await world.scheduler.sleep(100);
  for (const machine of machines) {
    // A server that failed to start its role has sealed itself. A restart unseals it.
    if (machine.vault?.core.barrier.sealed() === true && !machine.booting) machine.crash(false);
    if (!machine.up) await machine.boot();
  }
}

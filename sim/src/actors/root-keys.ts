/** An operator who replaces the root key during any story, close to a crash or a partition. */
import { succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { cut } from './story.ts';

const PAUSE_MS = 3000;

export async function runRootKeyOperator(world: World): Promise<void> {
  const random = world.random('root keys');
  for (;;) {
    await world.scheduler.sleep(random.exponential(PAUSE_MS));
    if (!world.busy) return;
    const writers = world.machines.filter(({ vault }) => vault?.core.nodeState() === 'active');
    if (writers.length === 0) continue;
    const machine = random.pick(writers);
    if (world.scenario.faults.crash !== undefined) void disturb(world, random, machine);
    if (world.machines.length === 1 && world.scenario.regions === undefined && random.chance(0.5))
      await rekey(world, machine);
    else await world.command('rotate', machine, 'sys/rotate/root');
  }
}

async function disturb(world: World, random: Random, writer: Machine): Promise<void> {
  const { scheduler, scenario } = world;
  const victim = random.pick(world.machines);
  const fate = random.pick(['crash', 'partition', 'none']);
  await scheduler.sleep(
    random.between(0, 4 * (scenario.latencyMs + scenario.commitMs) + random.pick([0, 100])),
  );
  if (!world.busy || fate === 'none') return;
  world.note('fault', `${fate} of ${victim.name} during a root key rotation`);
  if (fate === 'crash') victim.crash(random.chance(0.5));
  else cut(world, writer, victim, false);
  await scheduler.sleep(random.between(50, 2 * PAUSE_MS));
  if (fate === 'crash') await victim.boot();
  else cut(world, writer, victim, true);
}

/** With verification, because a response may be lost. The holders destroy the old share once it has succeeded. */
async function rekey(world: World, machine: Machine): Promise<void> {
  const token = machine.rootTokens[0];
  const step = async (path: string, body: Record<string, unknown>) => {
    const reply = await machine.call('update', `sys/rekey/${path}`, { token, body });
    return reply.kind === 'answered' && succeeded(reply) ? reply.body : undefined;
  };
  for (const key of machine.unsealKeys) {
    await machine.call('delete', 'sys/rekey/init', { token });
    const start = await step('init', { secret_shares: 1, secret_threshold: 1, require_verification: true });
    const made = start && (await step('update', { key, nonce: start['nonce'] }));
    if (made === undefined || !world.busy) continue;
    const share = String(made['keys']);
    machine.unsealKeys = [share, ...machine.unsealKeys];
    const last = await step('verify', { key: share, nonce: made['verification_nonce'] });
    world.note('operator', `rekey ${machine.name}: ${last === undefined ? 'unknown outcome' : 'done'}`);
    if (last !== undefined) machine.unsealKeys = [share];
    return;
  }
}

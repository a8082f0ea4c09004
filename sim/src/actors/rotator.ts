/** A client that has a plugin rotate its passwords, and an operator who stops nodes in the planned ways meanwhile. */
import { MEMORY_SHA256 } from '@holdfast/core/base/testing/plugins';
import type { Json } from '@holdfast/core/model/logical/request';
import { describeReply, succeeded } from '../world/api.ts';
import { ROTATED_MOUNTS, ROTATOR } from '../world/password-service.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { retryOperation } from './dr-operations.ts';

const ROTATION_MS = 6000;
const STOP_MS = 45_000;
const STOPS = ['step-down', 'seal', 'shutdown', 'switchover'] as const;

export async function runRotator(world: World): Promise<void> {
  const random = world.random('rotator');
  await ensure(world, `sys/plugins/catalog/secret/${ROTATOR}`, { command: ROTATOR, sha256: MEMORY_SHA256 });
  for (const mount of ROTATED_MOUNTS)
    await ensure(world, `sys/mounts/${mount.slice(0, -1)}`, { type: ROTATOR });
  while (world.busy) {
    await world.scheduler.sleep(random.exponential(ROTATION_MS));
    if (world.busy) void write(world, `${random.pick(ROTATED_MOUNTS)}rotate`, {});
  }
}

/** Stops whichever cluster serves, in each of the planned ways, for as long as the scenario says. */
export async function stopAsPlanned(world: World, random: Random): Promise<void> {
  const kinds = world.several.length > 0 ? (['step-down'] as const) : STOPS;
  for (const end = world.now + world.scenario.safetyMs; world.now < end;) {
    await world.scheduler.sleep(random.exponential(STOP_MS));
    const machine = world.serving;
    const other = world.machines.find((each) => each !== machine && each.up);
    if (machine === undefined) continue;
    const kind = random.pick(kinds);
    world.count(kind);
    if (kind === 'step-down' || kind === 'seal') await write(world, `sys/${kind}`, {});
    if (kind === 'seal') machine.crash(false);
    // As on SIGTERM.
    if (kind === 'shutdown') await machine.vault?.core.drain(async () => machine.crash(false));
    if (kind === 'switchover' && other) await retryOperation(world, 'switchover', other, machine);
    if (!machine.up) await machine.boot();
  }
}

function write(world: World, path: string, body: Json) {
  const machine = world.serving;
  return machine?.call('update', path, { token: machine.rootTokens[0], body, timeoutMs: 40_000 });
}

/** An earlier attempt may have succeeded although its response was lost. */
async function ensure(world: World, path: string, body: Json): Promise<void> {
  for (; world.busy; await world.scheduler.sleep(500)) {
    const reply = await write(world, path, body);
    if (reply && (succeeded(reply) || JSON.stringify(reply).includes('already in use'))) return;
    if (reply?.kind === 'answered' && reply.status === 400)
      return world.violate('sim', `${path}: ${describeReply(reply)}`);
  }
}

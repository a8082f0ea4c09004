/** Helpers shared by several stories: picking the clusters, sending requests, and rejoining a former primary. */

import type { Json, Request } from '@holdfast/core/model/logical/request';
import { describeReply, type Reply, succeeded } from '../world/api.ts';
import { KV_MOUNTS } from '../world/image.ts';
import type { Machine } from '../world/machine.ts';
import type { Operation } from '../world/operations.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { CANARY } from './client.ts';
import { rotNextSync } from './damage.ts';
import { demote, modeOf, promote, updatePrimary } from './operator.ts';

export function two(world: World): readonly [Machine, Machine] {
  return [world.machine('a'), world.machine('b')];
}

export function three(world: World): [Machine, Machine, Machine] {
  return [world.machine('a'), world.machine('b'), world.machine('c')];
}

export function cut(world: World, one: Machine, other: Machine, up: boolean): void {
  world.network.setUp(one.name, other.name, up);
  world.network.setUp(other.name, one.name, up);
}

/** Sends a request with the root token. */
export function send(
  to: Machine,
  operation: Request['operation'],
  path: string,
  body: Json = {},
): Promise<Reply> {
  return to.call(operation, path, { token: to.rootTokens[0], body });
}

/** The same for a request without which the story cannot go on. Returns the body of the response. */
export async function mustSend(...request: Parameters<typeof send>): Promise<Json> {
  const reply = await send(...request);
  if (reply.kind === 'answered' && succeeded(reply)) return reply.body;
  throw new Error(`${request[2]}: ${describeReply(reply)}`);
}

export async function interruptedRejoin(world: World, random: Random, ownEpoch: boolean): Promise<void> {
  const [a, b, c] = three(world);
  await world.scheduler.sleep(random.between(500, 1500));
  if (random.chance(0.7)) {
    cut(world, a, c, false);
    world.network.reset(a.name, c.name);
    await world.scheduler.sleep(random.between(100, 1000));
  }
  cut(world, a, b, false);
  await world.scheduler.sleep(random.between(200, 1500));
  if (ownEpoch) {
    await demote(world, a);
    await promote(world, a);
    await world.scheduler.sleep(random.between(200, 1000));
  }
  await promote(world, b);
  await world.scheduler.sleep(random.between(300, 1500));
  cut(world, a, c, true);
  cut(world, a, b, true);
  a.disk.knobs.slowChance = 0.7;
  a.disk.knobs.slowMs = 600;
  await rejoin(world, b, a);
  await world.scheduler.sleep(random.between(50, 1500));
  b.crash(true);
  if (random.chance(0.3)) await promote(world, a);
  await promote(world, c);
  a.disk.knobs.slowChance = 0;
  await rejoin(world, c, a);
  await world.scheduler.sleep(random.between(500, 3000));
}

/**
 * Makes `a` extend its stranded set under another keyring than that of its writes. A sync replaces the keyring and the head
 * together, even across a crash, so it takes a damaged difference to separate them.
 */
export async function damagedRejoin(world: World, random: Random): Promise<void> {
  const [a, b, c] = three(world);
  // `c` lacks more than `b`.
  for (const secondary of [c, b]) {
    await writeSecret(world, a, `before-${secondary.name}`, `${CANARY}before-${secondary.name}`);
    await world.scheduler.sleep(random.between(500, 1000));
    cut(world, a, secondary, false);
    world.network.reset(a.name, secondary.name);
  }
  await demote(world, a);
  await promote(world, a);
  await writeSecret(world, a, 'own-epoch', `${CANARY}own-epoch`);
  await promote(world, b);
  for (const secondary of [c, b]) cut(world, a, secondary, true);
  const rotted = rotNextSync(world, a, random);
  await Promise.all([rejoin(world, b, a), rotted.then(() => b.crash(true))]);
  await promote(world, c);
  await rejoin(world, c, a);
  await world.scheduler.sleep(random.between(500, 3000));
  await rejoin(world, c, b);
}

export function writeSecret(world: World, on: Machine, subject: string, value: string): Promise<Operation> {
  const path = `${KV_MOUNTS.one}/${subject}`;
  const token = on.rootTokens[0];
  return world.operations.call('put', on, {
    operation: 'update',
    path,
    body: { value },
    token,
    subject,
    value,
  });
}

export async function readSecret(world: World, on: Machine, subject: string): Promise<void> {
  const path = `${KV_MOUNTS.one}/${subject}`;
  await world.operations.call('read', on, { operation: 'read', path, token: on.rootTokens[0], subject });
}

/** Rejoins a former primary without a wipe, however it lost its role. */
export async function rejoin(world: World, primary: Machine, old: Machine): Promise<void> {
  if (!old.up) await old.boot();
  if (modeOf(old) === 'primary' || modeOf(old) === 'fenced') await demote(world, old);
  await updatePrimary(world, primary, old);
}

/** A client that rotates and uses keys, and key holders whose rekey races with a failover. */
import type { Json } from '@holdfast/core/model/logical/request';
import { dataOf, describeReply, type Reply, succeeded, warningsOf } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { bringBack, retryOperation } from './dr-operations.ts';
import { inSync, modeOf, sendDrCommand, until } from './operator.ts';
import { cut, two } from './story.ts';

const DR = 'sys/replication/dr';
const KEYS = ['k0', 'k1', 'k2'];
const PLAINTEXT = { plaintext: 'c2VjcmV0' };

function write(machine: Machine, path: string, body: Json = {}): Promise<Reply> {
  return machine.call('update', path, { token: machine.rootTokens[0], body, timeoutMs: 20_000 });
}

/** Runs a client that does not wait for responses, so that encryptions overlap with rotations. */
export async function runKeyUser(world: World): Promise<void> {
  const random = world.random('key user');
  let mounted = false;
  while (world.busy) {
    await world.scheduler.sleep(random.exponential(world.scenario.thinkMs));
    const machine = world.machines.find(({ vault }) => vault?.core.nodeState() === 'active');
    if (machine === undefined || !world.busy) continue;
    const key = random.pick(KEYS);
    if (!mounted) mounted = succeeded(await write(machine, 'sys/mounts/transit', { type: 'transit' }));
    else if (random.chance(0.25)) void write(machine, `transit/keys/${key}/rotate`);
    else if (random.chance(0.1)) void write(machine, 'sys/rotate');
    else if (random.chance(0.3))
      void write(machine, 'auth/token/create', { type: 'batch', policies: ['default'] });
    else void write(machine, `transit/encrypt/${key}`, PLAINTEXT);
  }
}

/** Either site may rekey while the other is away. At the end each has only the shares that its operator was last told to keep. */
export async function rekeyAndFailover(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  await world.scheduler.sleep(random.between(1500, 3000));
  let kept = a.unsealKeys[0] ?? '';
  if (random.chance(0.3)) kept = await rekey(world, random, a, kept);
  let ofB = kept;
  await until(world, 10_000, () => inSync(world, a, b));
  cut(world, a, b, false);
  if (random.chance(0.5)) world.network.reset(a.name, b.name);
  if (random.chance(0.8)) kept = await rekey(world, random, a, kept);
  await write(a, 'sys/rotate');
  if (random.chance(0.5)) {
    a.crash(random.chance(0.5));
    await a.boot();
    await write(a, 'sys/capabilities-self', { paths: ['sys'] });
  }
  await a.call('read', `${DR}/verdict`, { token: a.rootTokens[0] });
  a.crash(random.chance(0.5));
  await retryOperation(world, 'failover', b);
  if (random.chance(0.3)) kept = ofB = await rekey(world, random, b, ofB);
  await bringBack(world);
  world.links.delete(a.name);
  const { reply } = await sendDrCommand(world, 'follow', a, `${DR}/follow`, {
    primary_token: b.rootTokens[0],
  });
  if (reply === undefined || !succeeded(reply)) {
    if ((await choose(world, random, ofB)) === 'confirmed') kept = ofB;
    await retryOperation(world, 'follow', a, b);
  }
  await until(world, 30_000, () => modeOf(b) === 'primary' && inSync(world, b, a));
  for (const machine of world.machines) machine.unsealKeys = [kept];
}

/** Rekeys and returns the new share. The key holders discard the old one unless a response tells them to keep it. */
async function rekey(world: World, random: Random, machine: Machine, key: string): Promise<string> {
  const verifies = random.chance(0.3);
  const step = async (path: string, body: Json) => {
    const reply = await write(machine, `sys/rekey/${path}`, body);
    if (reply.kind === 'answered' && succeeded(reply)) return reply;
    throw new Error(`sys/rekey/${path} on ${machine.name}: ${describeReply(reply)}`);
  };
  const start = await step('init', { secret_shares: 1, secret_threshold: 1, require_verification: verifies });
  const made = await step('update', { key, nonce: start.body['nonce'] });
  const [share = ''] = made.body['keys'] as string[];
  const last = verifies ? await step('verify', { key: share, nonce: made.body['verification_nonce'] }) : made;
  const keeps = warningsOf(last).length > 0;
  for (const each of world.machines) each.unsealKeys = [share, ...(keeps ? each.unsealKeys : [])];
  world.count(keeps ? 'rekey without the other site' : 'rekey');
  return share;
}

async function choose(world: World, random: Random, shareOfPrimary: string): Promise<unknown> {
  const [a, b] = two(world);
  const lost = dataOf(await a.call('read', `${DR}/lost-rekey`, { token: a.rootTokens[0] }));
  if (lost['state'] !== 'open') return undefined;
  const reply =
    lost['can_carry_over'] && random.chance(0.6)
      ? await write(a, `${DR}/lost-rekey/carry-over`, { primary_token: b.rootTokens[0] })
      : await write(a, `${DR}/lost-rekey/confirm`, { key: shareOfPrimary });
  world.count(`lost rekey ${String(dataOf(reply)['state'])}`);
  return dataOf(reply)['state'];
}

/** Stories in which a cluster goes back to a time before some tokens were revoked. R60 judges them. */
import { succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { backUp, restoreInPlace } from './backup.ts';
import { inSync, promote, until } from './operator.ts';
import { cut, rejoin, two } from './story.ts';

const TOKENS = 3;
const SYNC_MS_MAX = 30_000;

type Token = { readonly client_token: string; readonly accessor: string };

export async function loseRevocations(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const tokens = await createTokens(a);
  await world.scheduler.sleep(random.between(500, 1500));
  cut(world, a, b, false);
  await revoke(world, a, tokens);
  if (random.chance(0.5)) a.crash(true);
  await promote(world, b);
  await world.scheduler.sleep(random.between(200, 1500));
  cut(world, a, b, true);
  await rejoin(world, b, a);
  await world.scheduler.sleep(random.between(0, 1000));
  await restart(random.pick([a, b]), random);
  await world.scheduler.sleep(random.between(500, 3000));
}

export async function restoreBeforeRevocations(world: World, random: Random): Promise<void> {
  const [a, b] = two(world);
  const tokens = await createTokens(a);
  await world.scheduler.sleep(random.between(500, 1500));
  const backup = await backUp(world, a);
  if (backup === undefined) return world.violate('sim', 'there is no snapshot to restore');
  await revoke(world, a, tokens);
  await world.scheduler.sleep(random.between(200, 1500));
  const restore = restoreInPlace(world, a, backup);
  await (world.scenario.seed % 3 === 0
    ? Promise.race([restore, world.scheduler.sleep(random.between(0, 100))])
    : restore);
  await restart(a, random);
  for (const token of tokens) await call(world, a, 'use', token);
  await until(world, SYNC_MS_MAX, () => inSync(world, a, b));
  a.crash(true);
  await promote(world, b);
  await world.scheduler.sleep(random.between(200, 1500));
}

async function restart(machine: Machine, random: Random): Promise<void> {
  machine.crash(random.chance(0.5));
  await machine.boot();
}

async function createTokens(machine: Machine): Promise<readonly Token[]> {
  const tokens: Token[] = [];
  while (tokens.length < TOKENS) {
    const body = { policies: ['default'], ttl: '1h', no_parent: true };
    const reply = await machine.call('update', 'auth/token/create', { body, token: machine.rootTokens[0] });
    if (reply.kind !== 'answered' || !succeeded(reply)) throw new Error('no token was created');
    // The declaration of the endpoint gives the response its shape.
    tokens.push(reply.body['auth'] as Token);
  }
  return tokens;
}

async function revoke(world: World, machine: Machine, tokens: readonly Token[]): Promise<void> {
  for (const token of tokens) await call(world, machine, 'revoke', token);
}

function call(world: World, machine: Machine, kind: 'use' | 'revoke', { client_token, accessor }: Token) {
  return world.operations.call(kind, machine, {
    subject: accessor,
    value: client_token,
    ...(kind === 'use'
      ? { operation: 'read', path: 'auth/token/lookup-self', token: client_token }
      : {
          operation: 'update',
          path: 'auth/token/revoke',
          token: machine.rootTokens[0],
          body: { token: client_token },
        }),
  });
}

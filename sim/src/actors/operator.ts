/** Operator commands, each sent through the API, and a random operator who also makes mistakes. */
import { dataOf, succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Random } from '../world/random.ts';
import { COMMANDS, type CommandKind } from '../world/scenario.ts';
import type { Command, World } from '../world/world.ts';

const DR = 'sys/replication/dr';

/** Returns a DR operation token. Only the result of the key ceremony matters here. */
async function operationToken(world: World, machine: Machine): Promise<string> {
  const token = `h.${machine.name}-${Math.floor(world.now)}`;
  const { vault } = machine;
  if (vault === undefined || vault.core.barrier.sealed()) return token;
  // The token is written on the machine, which may crash meanwhile, so the wait has a timeout.
  const known = operationTokensOf(world, machine);
  const stored = vault.core.replication.storeOperationToken(token).then(
    () => {
      if (known.current !== undefined) known.old.push(known.current);
      known.current = token;
    },
    () => undefined,
  );
  await Promise.race([stored, world.scheduler.sleep(5000)]);
  return token;
}

function operationTokensOf(world: World, machine: Machine) {
  return world.operationTokens.getOrInsert(machine.name, { current: undefined, old: [] });
}

/** Sends a command with a token that was never issued, or that has expired. */
async function sendWithInvalidToken(world: World, random: Random, machine: Machine): Promise<void> {
  const { old } = operationTokensOf(world, machine);
  const wrong = ['h.wrong', machine.name, ...(world.rolledBack.has(machine.name) ? [] : old.slice(-3))];
  const path = random.pick([
    'secondary/promote',
    'secondary/disable',
    'secondary/update-primary',
    'secondary/recover',
  ]);
  const token = random.chance(0.6) ? (wrong.at(-1) ?? 'h.wrong') : random.pick(wrong);
  const body = { dr_operation_token: token, token: '', force: true };
  await world.command('wrong-token', machine, `${DR}/${path}`, body, token);
}

/** Submits an activation token that has already been used. */
async function useTokenAgain(world: World, random: Random, machine: Machine): Promise<void> {
  const token = world.spentTokens[random.below(Math.max(1, world.spentTokens.length))];
  if (token === undefined || world.rolledBack.size > 0) return;
  if (modeOf(machine) === 'secondary') {
    const path = `${DR}/secondary/update-primary`;
    await sendDrCommand(world, 'reuse-token', machine, path, { token, force: random.chance(0.3) });
  } else await sendCommand(world, 'reuse-token', machine, `${DR}/secondary/enable`, { token });
}

/** Sends a command, trying each token that may be valid: the cluster's data, including its tokens, may have been replaced. */
async function sendCommand(
  world: World,
  kind: string,
  machine: Machine,
  path: string,
  body = {},
): Promise<Command> {
  let command: Command | undefined;
  for (const token of machine.rootTokens) {
    command = await world.command(kind, machine, path, body, token);
    if (command.reply?.kind !== 'answered' || command.reply.status !== 403) break;
  }
  if (command === undefined) throw new Error(`${machine.name} has no token`);
  return command;
}

export async function sendDrCommand(
  world: World,
  kind: string,
  machine: Machine,
  path: string,
  body: Readonly<Record<string, unknown>> = {},
): Promise<Command> {
  const token = await operationToken(world, machine);
  return world.command(kind, machine, path, { ...body, dr_operation_token: token }, token);
}

export function enablePrimary(world: World, machine: Machine): Promise<Command> {
  return sendCommand(world, 'enable-primary', machine, `${DR}/primary/enable`);
}

export function demote(world: World, machine: Machine): Promise<Command> {
  return sendCommand(world, 'demote', machine, `${DR}/primary/demote`);
}

export async function promote(world: World, machine: Machine, force = false): Promise<Command> {
  const command = await sendDrCommand(world, 'promote', machine, `${DR}/secondary/promote`, { force });
  const known = operationTokensOf(world, machine);
  // A promotion consumes its token.
  if (command.acknowledged && known.current !== undefined) {
    known.old.push(known.current);
    known.current = undefined;
  }
  return command;
}

/** Forces the disable, so that some worlds have replaced primaries that serve again. */
export async function disable(world: World, machine: Machine): Promise<Command> {
  const mode = machine.vault?.core.replication.drMode();
  return mode === 'secondary' || mode === 'bootstrapping'
    ? sendDrCommand(world, 'disable', machine, `${DR}/secondary/disable`, { force: true })
    : sendCommand(world, 'disable', machine, `${DR}/primary/disable`, { force: true });
}

export function revokeSecondary(world: World, primary: Machine, id: string): Promise<Command> {
  return sendCommand(world, 'revoke-secondary', primary, `${DR}/primary/revoke-secondary`, { id });
}

/** Returns a fresh activation token of `primary`, or undefined. Each one is for a new secondary ID. */
async function activationToken(
  world: World,
  primary: Machine,
  secondary: Machine,
): Promise<{ readonly token: string; readonly id: string } | undefined> {
  const count = world.commands.filter(({ kind }) => kind === 'secondary-token').length;
  const id = `${secondary.name}-${count}`;
  const command = await sendCommand(world, 'secondary-token', primary, `${DR}/primary/secondary-token`, {
    id,
  });
  const { reply } = command;
  if (reply?.kind !== 'answered' || !succeeded(reply)) return undefined;
  const wrap = reply.body['wrap_info'] as { token?: string } | undefined;
  return wrap?.token === undefined ? undefined : { token: wrap.token, id };
}

/** Makes `secondary`, which has no role, follow `primary`. The operator confirms that its data is wiped. */
export async function enableSecondary(world: World, primary: Machine, secondary: Machine): Promise<boolean> {
  const activation = await activationToken(world, primary, secondary);
  if (activation === undefined) return false;
  const { token, id } = activation;
  knowsKeysOf(secondary, primary);
  const command = await sendCommand(world, 'enable-secondary', secondary, `${DR}/secondary/enable`, {
    token,
  });
  if (command.reply === undefined || !succeeded(command.reply)) return false;
  world.spentTokens.push(token);
  world.links.set(secondary.name, { primary, id, since: world.now });
  return true;
}

/** Makes `secondary` follow `primary` without a wipe. */
export async function updatePrimary(
  world: World,
  primary: Machine,
  secondary: Machine,
  force = false,
): Promise<boolean> {
  const activation = await activationToken(world, primary, secondary);
  if (activation === undefined) return false;
  const { token, id } = activation;
  knowsKeysOf(secondary, primary);
  const command = await sendDrCommand(world, 'update-primary', secondary, `${DR}/secondary/update-primary`, {
    token,
    force,
  });
  if (command.reply === undefined || !succeeded(command.reply)) return false;
  world.spentTokens.push(token);
  world.links.set(secondary.name, { primary, id, since: world.now });
  return true;
}

export function recover(world: World, machine: Machine): Promise<Command> {
  const mode = machine.vault?.core.replication.drMode();
  return mode === 'secondary' || mode === 'bootstrapping'
    ? sendDrCommand(world, 'recover', machine, `${DR}/secondary/recover`)
    : sendCommand(world, 'recover', machine, 'sys/replication/recover');
}

/** Makes a secondary check all of its stored data and repair any mismatch. */
export function merkleCheck(world: World, machine: Machine): Promise<Command> {
  return sendDrCommand(world, 'merkle-check', machine, `${DR}/secondary/merkle-check`);
}

/** Records that the keys and tokens of a primary are also valid on its secondary. */
function knowsKeysOf(machine: Machine, other: Machine): void {
  machine.unsealKeys = [...new Set([...other.unsealKeys, ...machine.unsealKeys])];
  machine.rootTokens = [...new Set([...other.rootTokens, ...machine.rootTokens])];
}

/** Waits up to `ms` for `condition`, and returns whether it holds. */
export async function until(world: World, ms: number, condition: () => boolean): Promise<boolean> {
  const end = world.now + ms;
  while (!condition()) {
    if (world.now >= end) return false;
    await world.scheduler.sleep(50);
  }
  return true;
}

/** Whether `secondary` is streaming and has the same data as `primary`, judged by their disks. */
export function inSync(world: World, primary: Machine, secondary: Machine): boolean {
  const theirs = world.history.standing(primary.name);
  const ours = world.history.standing(secondary.name);
  return (
    theirs !== undefined &&
    ours !== undefined &&
    !ours.repairing &&
    ours.head.root === theirs.head.root &&
    ours.head.hash === theirs.head.hash &&
    secondary.vault?.core.replication.drMode() === 'secondary'
  );
}

export function modeOf(machine: Machine): string {
  const core = machine.vault?.core;
  if (core === undefined || core.barrier.sealed()) return 'down';
  return core.replication.fenced() ? 'fenced' : core.replication.drMode();
}

/** Sets up the initial replication set of every world: `a` is the primary, and the others follow it. */
export async function setUp(world: World): Promise<void> {
  const [a, ...others] = world.machines;
  if (a === undefined) return;
  await enablePrimary(world, a);
  for (const other of others) await enableSecondary(world, a, other);
  await until(world, 20_000, () => others.every((other) => inSync(world, a, other)));
}

/** An operator who sends random commands: often sensible ones, sometimes based on stale information, sometimes wrong ones. */
export async function runOperator(world: World): Promise<void> {
  const random = world.random('operator');
  const kinds = COMMANDS.filter((kind) => world.scenario.commands[kind] !== undefined);
  const total = kinds.reduce((sum, kind) => sum + (world.scenario.commands[kind] ?? 0), 0);
  while (world.busy && kinds.length > 0) {
    await world.scheduler.sleep(random.exponential(world.scenario.operatorMs));
    if (!world.busy) return;
    let at = random.float() * total;
    const kind = kinds.find((each) => {
      at -= world.scenario.commands[each] ?? 0;
      return at <= 0;
    });
    if (kind !== undefined) await act(world, random, kind);
  }
}

async function act(world: World, random: Random, kind: CommandKind): Promise<void> {
  const { machines } = world;
  const primaries = machines.filter((machine) => modeOf(machine) === 'primary');
  const secondaries = machines.filter((machine) => modeOf(machine) === 'secondary');
  const any = random.pick(machines);
  const primary = primaries.length > 0 ? random.pick(primaries) : undefined;
  const secondary = secondaries.length > 0 ? random.pick(secondaries) : undefined;
  switch (kind) {
    case 'switchover': {
      if (primary === undefined || secondary === undefined) return;
      const demoted = await demote(world, primary);
      if (demoted.reply === undefined || !succeeded(demoted.reply)) return;
      await promote(world, secondary);
      await updatePrimary(world, secondary, primary);
      return;
    }
    case 'failover':
      if (secondary === undefined) return;
      if (primary !== undefined && random.chance(0.5)) primary.crash(random.chance(0.5));
      await promote(world, secondary);
      return;
    case 'promote-any':
      await promote(world, any, random.chance(0.3));
      return;
    case 'demote-any':
      await demote(world, any);
      return;
    case 'rejoin': {
      if (primary === undefined) return;
      const fenced = machines.filter((machine) => modeOf(machine) === 'fenced' && machine !== primary);
      for (const machine of fenced) await demote(world, machine);
      const idle = machines.filter((machine) => machine !== primary && modeOf(machine) === 'secondary');
      for (const machine of idle) {
        if (!inSync(world, primary, machine)) await updatePrimary(world, primary, machine);
      }
      return;
    }
    case 'rejoin-forced':
      if (primary === undefined || any === primary) return;
      await updatePrimary(world, primary, any, true);
      return;
    case 'revoke': {
      if (primary === undefined) return;
      const ids = knownIds(world);
      if (ids.length > 0) await revokeSecondary(world, primary, random.pick(ids.slice(-4)));
      return;
    }
    case 'disable':
      await disable(world, any);
      return;
    case 'enable': {
      const alone = machines.filter((machine) => modeOf(machine) === 'disabled');
      if (alone.length === 0) return;
      const chosen = random.pick(alone);
      if (primary !== undefined && primary !== chosen) await enableSecondary(world, primary, chosen);
      else await enablePrimary(world, chosen);
      return;
    }
    case 'restart':
      any.crash(false);
      await world.scheduler.sleep(random.between(50, 3000));
      if (!any.up) await any.boot();
      return;
    case 'seal':
      await sendCommand(world, 'seal', any, 'sys/seal');
      await world.scheduler.sleep(random.between(50, 2000));
      any.crash(false);
      await any.boot();
      return;
    case 'rotate':
      if (primary !== undefined) await sendCommand(world, 'rotate', primary, 'sys/rotate');
      return;
    case 'recover':
      await recover(world, any);
      return;
    case 'wrong-token':
      return sendWithInvalidToken(world, random, any);
    case 'reuse-token':
      return useTokenAgain(world, random, any);
    case 'maintain':
      if (modeOf(any) === 'secondary') {
        const path = random.pick(['merkle-check', 'reindex']);
        await sendDrCommand(world, path, any, `${DR}/secondary/${path}`);
      } else {
        const path = random.pick(['merkle-check', 'reindex']);
        await sendCommand(world, path, any, `sys/replication/${path}`);
      }
  }
}

/** Ids of secondaries that any primary has generated a token for, oldest first. */
function knownIds(world: World): readonly string[] {
  return world.commands
    .filter(({ kind }) => kind === 'secondary-token')
    .map(({ body }) => String(body['id']));
}

export { dataOf };

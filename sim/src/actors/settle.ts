/**
 * The liveness phase: all faults have ended, a sensible operator reunites the replication set, and it must converge within a
 * bounded time (R16). The operator does only what the product's own messages advise.
 */
import { describeReply } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { heal } from './faults.ts';
import {
  demote,
  disable,
  enablePrimary,
  enableSecondary,
  inSync,
  modeOf,
  promote,
  recover,
  until,
  updatePrimary,
} from './operator.ts';

/** The deadline for all clusters to follow one primary and have the same data, in virtual ms. */
const CONVERGE_MS_MAX = 120_000;
/** Commands that change no role and no credentials. */
const HARMLESS: readonly string[] = [
  'rotate',
  'secondary-token',
  'merkle-check',
  'reindex',
  'recover',
  'seal',
  'revoke-secondary',
];
const BOOT_MS_MAX = 60_000;
/** The deadline for a secondary to reconnect to its primary, in ms. */
const RETURN_MS_MAX = 40_000;
/** How long the operator leaves a running initial sync or Merkle sync alone. */
const PATIENCE_MS = 20_000;

/** Resolves with the primary, or undefined when the set did not converge in time (a violation). */
export async function settle(world: World): Promise<Machine | undefined> {
  await heal(world);
  const { machines } = world;
  const end = world.now + CONVERGE_MS_MAX;
  const up = await until(world, BOOT_MS_MAX, () => machines.every((machine) => machine.serving));
  if (!up) {
    const down = machines.filter((machine) => !machine.serving);
    world.violate(
      'R16',
      `after all faults ${down.map(({ name, broken }) => `${name} does not start (${broken})`).join(', ')}`,
    );
    return undefined;
  }
  // Let operations that began before the faults ended finish.
  await world.scheduler.sleep(12_000);
  checkAnnouncements(world);
  await checkReturns(world);
  if (world.violations.length > 0) return undefined;
  let primary: Machine | undefined;
  for (;;) {
    // The chosen primary may learn of another one late, and be fenced.
    if (primary === undefined || modeOf(primary) !== 'primary') {
      primary = await establishPrimary(world, end);
      if (primary === undefined) {
        if (world.violations.length === 0) world.violate('R16', `no primary came about: ${describe(world)}`);
        return undefined;
      }
      world.note('operator', `${primary.name} is to be the primary of all`);
    }
    const chosen = primary;
    const apart: Machine[] = [];
    for (const machine of machines) {
      if (machine !== chosen && !(await follows(world, chosen, machine))) apart.push(machine);
    }
    if (apart.length === 0 && modeOf(chosen) === 'primary') return chosen;
    if (world.now >= end || world.violations.length > 0) {
      if (world.violations.length === 0) world.violate('R16', `no convergence: ${describe(world)}`);
      return undefined;
    }
    for (const machine of apart) await join(world, chosen, machine);
    await world.scheduler.sleep(500);
  }
}

function isHarmless(kind: string): boolean {
  return HARMLESS.includes(kind) || kind.startsWith('performance/');
}

function describe(world: World): string {
  return world.machines
    .map((machine) => {
      const standing = world.history.standing(machine.name);
      const view =
        standing === undefined ? 'empty' : `${standing.head.index} ${standing.head.root.slice(0, 8)}`;
      return `${machine.name} ${modeOf(machine)} at ${view}${standing?.repairing === true ? ' repairing' : ''}`;
    })
    .join(', ');
}

function epochOf(world: World, machine: Machine): number {
  return world.history.standing(machine.name)?.head.epoch.counter ?? 0;
}

/** Picks the primary to keep: the newest one, or else a cluster that can be made primary. */
async function establishPrimary(world: World, end: number): Promise<Machine | undefined> {
  const newest = (list: readonly Machine[]) =>
    [...list].sort((x, y) => epochOf(world, y) - epochOf(world, x) || (x.name < y.name ? -1 : 1))[0];
  while (world.now < end) {
    const inMode = (mode: string) => world.machines.filter((machine) => modeOf(machine) === mode);
    const primary = newest(inMode('primary'));
    if (primary !== undefined) return primary;
    const whole = inMode('secondary').filter(
      (machine) => world.history.standing(machine.name)?.repairing !== true,
    );
    const successor = newest(whole) ?? newest(inMode('secondary'));
    if (successor !== undefined) {
      // Force the promotion even if it knows of a successor: no cluster is a primary any more.
      const role = (await successor.vault?.core.replication.status().catch(() => undefined))?.['role'];
      const force = world.history.standing(successor.name)?.repairing === true || role === 'replaced';
      const { reply } = await promote(world, successor, force);
      // The same when only the witness knows of one.
      if (reply && describeReply(reply).includes('the witness names')) await promote(world, successor, true);
    } else {
      const alone = newest(inMode('disabled'));
      if (alone !== undefined) await enablePrimary(world, alone);
      else {
        const fenced = newest(inMode('fenced'));
        if (fenced !== undefined) await demote(world, fenced);
      }
    }
    await world.scheduler.sleep(1000);
  }
  return undefined;
}

/** When each machine was last commanded to join, so that it is given time to do so. */
const joinRequestedAt = new WeakMap<Machine, number>();

async function join(world: World, primary: Machine, machine: Machine): Promise<void> {
  const last = joinRequestedAt.get(machine);
  const busy = last !== undefined && world.now - last < PATIENCE_MS;
  const mode = modeOf(machine);
  switch (mode) {
    case 'primary':
    case 'fenced':
      await demote(world, machine);
      return;
    case 'disabled':
      if (busy) return;
      joinRequestedAt.set(machine, world.now);
      await enableSecondary(world, primary, machine);
      return;
    case 'secondary': {
      if (busy) return;
      joinRequestedAt.set(machine, world.now);
      if (await updatePrimary(world, primary, machine)) return;
      if (modeOf(primary) === 'fenced') {
        // It knows of an epoch that no other cluster knows. The error message advises disabling it and enabling it again.
        await disable(world, machine);
        joinRequestedAt.delete(machine);
        return;
      }
      await updatePrimary(world, primary, machine, true);
      return;
    }
    case 'bootstrapping':
      if (busy) return;
      joinRequestedAt.set(machine, world.now);
      // Its primary may have changed its role and with it all credentials: then only a new token helps.
      if (last === undefined) await recover(world, machine);
      else await disable(world, machine);
      return;
    default:
      if (!machine.up) await machine.boot();
  }
}

/** Whether `machine` is in sync with `primary` over a working link, and not just equal by chance. */
async function follows(world: World, primary: Machine, machine: Machine): Promise<boolean> {
  if (!inSync(world, primary, machine)) return false;
  const status = await machine.vault?.core.replication.status().catch(() => undefined);
  return status?.['state'] === 'stream-wals' && status['connection_state'] === 'ready';
}

/** Checks that a secondary reconnects to its configured primary without operator help, whatever happened to the link. */
async function checkReturns(world: World): Promise<void> {
  for (const secondary of world.machines) {
    const link = world.links.get(secondary.name);
    if (link === undefined || modeOf(secondary) !== 'secondary' || modeOf(link.primary) !== 'primary')
      continue;
    const orders = world.commands.filter(
      ({ kind, machine, ended }) =>
        (!isHarmless(kind) || kind === 'revoke-secondary') &&
        (machine === secondary || machine === link.primary) &&
        (ended ?? world.now) > link.since,
    );
    const doubtful =
      orders.length > 0 || world.mixed() || world.rolledBack.size > 0 || world.damaged.size > 0;
    const mine = world.history.standing(secondary.name);
    const theirs = world.history.standing(link.primary.name);
    const fact = world.history.records.get(mine?.head.hash ?? '');
    if (doubtful || mine === undefined || theirs === undefined || fact === undefined) continue;
    if (!world.history.holds(theirs.head, fact)) continue;
    const back = await until(world, RETURN_MS_MAX, () => inSync(world, link.primary, secondary));
    if (!back && modeOf(link.primary) === 'primary') {
      world.violate('R16', `${secondary.name} does not come back to ${link.primary.name} by itself`);
    }
  }
}

/** Checks that every promoted cluster has notified its former primary, and that the former primary has stopped (R8). */
function checkAnnouncements(world: World): void {
  for (const promoted of world.machines) {
    const link = world.links.get(promoted.name);
    if (link === undefined || modeOf(promoted) !== 'primary' || modeOf(link.primary) !== 'primary') continue;
    const last = world.commands.findLast(({ kind, machine }) => kind === 'promote' && machine === promoted);
    // A former primary that has since followed another, or left the set, no longer has its secondaries' credentials.
    const changed = world.commands.some(
      ({ kind, machine, ended }) =>
        !isHarmless(kind) &&
        ((machine === link.primary &&
          !['demote', 'promote'].includes(kind) &&
          (ended ?? world.now) >= link.since) ||
          (machine === promoted && last !== undefined && (ended ?? world.now) > (last.ended ?? world.now))),
    );
    const doubtful = last === undefined || !last.acknowledged || changed || world.mixed();
    const revoked = world.commands.some(
      ({ kind, machine, body }) =>
        kind === 'revoke-secondary' && machine === link.primary && body['id'] === link.id,
    );
    if (doubtful || revoked || world.rolledBack.size > 0) continue;
    const ours = world.history.standing(promoted.name)?.head;
    const theirs = world.history.standing(link.primary.name)?.head;
    if (ours === undefined || theirs === undefined || world.history.fork(ours, theirs) === 0) continue;
    world.violate('R8', `${link.primary.name} is a primary still, long after ${promoted.name} was promoted`);
  }
}

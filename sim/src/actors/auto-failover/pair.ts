/** Steps shared by all automatic failover stories: configure the pair, fail its primary, and let it recover. */
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import { TAKEOVER_MS_MAX } from '../../checkers/r53-the-pair-recovers-by-itself.ts';
import { dataOf, describeReply, type Reply, succeeded } from '../../world/api.ts';
import type { Change, FailoverSettings } from '../../world/failover-book.ts';
import type { Machine } from '../../world/machine.ts';
import type { Random } from '../../world/random.ts';
import type { World } from '../../world/world.ts';
import { CANARY } from '../client.ts';
import { heal } from '../faults.ts';
import { inSync, modeOf, sendDrCommand, until } from '../operator.ts';
import { cut, readSecret, writeSecret } from '../story.ts';

/** A scripted sequence of operations and faults in a simulated world. */
export type Story = (world: World, random: Random) => Promise<void>;
/** Stories, keyed by a description of what happens in them. */
export type Races = Readonly<Record<string, Story>>;

const PATH = 'sys/replication/dr/auto-failover';
/** The documented bound is 2%. */
const DRIFT = 1.0199;
const POLL_MS = 400;
/** Long enough after `delay` that a failover would have happened. */
const VERDICT_MS = 3000;

/** Turns automatic failover on, with the shortest `delay` that the primary accepts unless one is given. */
export async function enable(
  world: World,
  random: Random,
  fixed: Partial<FailoverSettings> = {},
): Promise<void> {
  const { ttlMs = random.pick([2000, 3000, 4000]), maxLossMs = random.pick([0, 1000, 3000]) } = fixed;
  probeFormerPrimaries(world);
  for (const { clock } of world.machines) clock.drift(random.pick([1, DRIFT]));
  for (let delayMs = fixed.delayMs ?? ttlMs; ; delayMs += 1000) {
    const settings = { mode: 'on', paused: false, ttlMs, maxLossMs, delayMs } as const;
    const reply = await configure(world, settings, world.links.get('b')?.id);
    if (succeeded(reply)) return recover(world);
    if (!describeReply(reply).includes('"delay" must be at least'))
      throw new Error(`${PATH}: ${describeReply(reply)}`);
  }
}

/** The worst case for a lease: its holder's clock is the slowest. */
export function driftApart({ machines, failovers }: World): void {
  for (const machine of machines) machine.clock.drift(machine === failovers.primary ? 1 : DRIFT);
}

export async function configure(
  world: World,
  settings: Partial<FailoverSettings>,
  secondary?: string,
): Promise<Reply> {
  const { primary, changes } = world.failovers;
  const { mode, paused, ttlMs, delayMs, maxLossMs } = settings;
  const [ttl, delay, max_loss] = [ttlMs, delayMs, maxLossMs].map((ms) => ms && ms / 1000);
  const fields = Object.entries({ mode, paused, secondary, ttl, delay, max_loss });
  const body = Object.fromEntries(fields.filter(([, value]) => value !== undefined));
  const change: Change = { settings, begun: world.now, acknowledged: undefined };
  changes.push(change);
  const reply = await primary.call('update', PATH, { token: primary.rootTokens[0], body, timeoutMs: 30_000 });
  world.note('operator', `${JSON.stringify(body)} on ${primary.name}: ${describeReply(reply)}`);
  if (succeeded(reply)) change.acknowledged = world.now;
  return reply;
}

export async function statusOf(machine: Machine): Promise<Partial<AutoFailoverStatus>> {
  return dataOf(await machine.call('read', PATH, { token: machine.rootTokens[0] }));
}

/** Whether `machine` acknowledges a write. */
export async function acknowledges(world: World, machine: Machine): Promise<boolean> {
  const subject = `probe/${world.operations.all.length}`;
  return (await writeSecret(world, machine, subject, CANARY + subject)).outcome === 'acknowledged';
}

/** Isolates `site`, so that only its clients reach it. */
export function isolate(world: World, site: Machine): void {
  world.note('fault', `${site.name} is isolated`);
  world.witness.obstruct({ site: site.name });
  cutLinks(world, site);
}

export function cutLinks(world: World, site: Machine): void {
  for (const other of world.machines) if (other !== site) cut(world, site, other, false);
}

/** Waits for a promotion for as long as one can take, and returns whether there was one. */
export function outlastDelay(world: World, byMs: number = VERDICT_MS): Promise<boolean> {
  const { failovers } = world;
  const { primary } = failovers;
  return until(world, Math.max(...failovers.possible('delayMs')) + byMs, () => failovers.primary !== primary);
}

/**
 * Ends all faults, and waits until every cluster follows the primary and `isDone` holds; R53 bounds that. The operator does only what the
 * manual leaves to a person: `follow` after a manual promotion.
 */
export async function reunite(
  world: World,
  isDone: () => Promise<boolean> = async () => true,
): Promise<void> {
  const { failovers, machines } = world;
  failovers.begin('recovery', 'the faults end');
  world.witness.calm();
  await heal(world);
  for (; ; await world.scheduler.sleep(POLL_MS)) {
    const { primary, promotions } = failovers;
    const last = promotions.at(-1);
    const apart = machines.filter((machine) => machine !== primary && !inSync(world, primary, machine));
    for (const machine of apart) {
      const hasEpoch = world.history.standing(machine.name)?.head.epoch.id === last?.fact.record.epoch.id;
      if (last === undefined || hasEpoch || last.isAutomatic) continue;
      if (modeOf(machine) === 'primary') continue;
      world.links.delete(machine.name);
      await sendDrCommand(world, 'follow', machine, 'sys/replication/dr/follow', {
        primary_token: primary.rootTokens[0],
      });
    }
    if (apart.length === 0 && (await isDone()) && (await acknowledges(world, primary))) break;
  }
  failovers.begin('maintenance', 'a recovery');
}

/** Recovers the pair until it is armed again. The operator also ends a pause or a cooldown, and writes the mode if needed. */
export function recover(world: World): Promise<void> {
  return reunite(world, async () => {
    const { mode, paused, armed, reason } = await statusOf(world.failovers.primary);
    world.note('operator', armed ? 'armed' : `not armed: ${reason}`);
    if (mode === 'off' || mode === 'observe' || reason?.includes('no record'))
      await configure(world, { mode: 'on' });
    else if (paused || reason?.includes('cooldown')) await configure(world, { paused: false });
    return armed === true && (await statusOf(world.failovers.secondary)).armed === true;
  });
}

export async function mustFailOver(world: World, why: string): Promise<void> {
  if (!(await outlastDelay(world, TAKEOVER_MS_MAX)))
    world.violate('R53', `the secondary does not take over, although ${why}`);
  await world.scheduler.sleep(1000);
  await recover(world);
}

/** Leaves `machine` down, with a disk that lacks an acknowledged write. */
export async function setBack(world: World, machine: Machine, ageMs = 0): Promise<void> {
  const image = machine.disk.snapshot();
  await acknowledges(world, world.failovers.primary);
  await world.scheduler.sleep(ageMs);
  machine.crash(false);
  machine.disk.restore(image);
  world.rolledBack.add(machine.name);
}

/** A client calls the former primary at the moment of each promotion, when its lease has only just ended. */
function probeFormerPrimaries(world: World): void {
  world.observe({
    committed({ fresh }) {
      const last = world.failovers.promotions.at(-1);
      if (last === undefined || !fresh.includes(last.fact)) return;
      const written = world.operations.all.findLast(({ kind, fact }) => kind === 'put' && fact !== undefined);
      void acknowledges(world, last.from);
      if (written !== undefined) void readSecret(world, last.from, written.subject);
    },
  });
}
